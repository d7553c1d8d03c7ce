import type { ReactNode } from "react";
import { Alert, Button, Group, Loader, SegmentedControl, Stack, Text } from "@mantine/core";
import { useQuery } from "@tanstack/react-query";
import { IconArrowUpRight, IconChevronsRight } from "@tabler/icons-react";

import type { Schemas } from "../../api/client";
import { formatKey, linkTo, type ConfigKey } from "../../api/keys";
import { useRevealed } from "../../api/revealed";
import { EnvironmentBadge } from "../../components/EnvironmentBadge";
import { Failure } from "../../components/Failure";
import { ButtonLink } from "../../components/links";
import { Time } from "../../components/Time";
import { Difference } from "../../editor/Difference";
import type { Side } from "../../editor/types";
import { useTexts } from "../../i18n";
import { usePromote } from "../../promote/usePromote";
import { releaseQuery } from "../config/data";
import { Masked } from "../config/Masked";
import { texts } from "./texts";
import { useTarget } from "./useTarget";

type Config = Schemas["Config"];

function useContent(key: ConfigKey, config: Config | undefined, isWanted: boolean) {
  const query = useQuery({ ...releaseQuery(key, config?.release ?? 0), enabled: config !== undefined && isWanted });
  return { ...query, content: config ? query.data?.content : "" };
}

const side = (env: string, what: string, by?: { author: string; time: string }): Side => ({
  name: `${env} · ${what}`,
  title: (
    <Group gap={8}>
      <EnvironmentBadge name={env} size="sm" />
      <Text span size="sm" fw={600}>
        {what}
      </Text>
      {by && (
        <Text span size="xs">
          {by.author} · <Time at={by.time} />
        </Text>
      )}
    </Group>
  ),
});

interface Props {
  fromKey: ConfigKey;
  toKey: ConfigKey;
  from: Config | undefined;
  to: Config | undefined;
}

// The lines of one config on both sides, and what takes them over into the draft of the right one.
export function Pair({ fromKey, toKey, from, to }: Props) {
  const t = useTexts(texts);
  const [isFromRevealed, revealFrom] = useRevealed(formatKey(fromKey));
  const [isToRevealed, revealTo] = useRevealed(formatKey(toKey));
  const isMasked = (from?.secret && !isFromRevealed) || (to?.secret && !isToRevealed) || false;
  const left = useContent(fromKey, from, !isMasked);
  const right = useContent(toKey, to, !isMasked);
  const target = useTarget(toKey, to);
  const { draft, shown } = target;
  const promote = usePromote(fromKey);
  // Between environments, a whole config is promoted: a copy would have the addresses of the source.
  const isPromotion = formatKey({ ...fromKey, env: toKey.env }) === formatKey(toKey);

  if (isMasked) {
    const reveal = () => {
      revealFrom();
      revealTo();
    };
    return <Masked configKeys={[fromKey, toKey]} reveal={reveal} />;
  }
  const failed = [left, right, target.text].find((query) => query.error && !query.data);
  if (failed) return <Failure error={failed.error} retry={() => void failed.refetch()} />;
  const after = shown ? target.text.data?.text : right.content;
  if (left.content === undefined || after === undefined) return <Loader m="md" />;

  const before = left.content;
  const format = from?.format ?? to?.format ?? "text";
  const wouldLeak = from?.secret === true && to?.secret !== true;
  const canTake = from !== undefined && !wouldLeak && target.mayEdit && (!draft || shown !== undefined);
  const version = (config: Config | undefined) => (config ? t("version", { version: config.release }) : t("not_there"));
  const notes: ReactNode[] = [
    wouldLeak && !isPromotion && target.mayEdit && t("secret_advice", { env: toKey.env }),
    draft && !shown && target.mayEdit && t("has_draft", { author: draft.author, env: toKey.env }),
    shown && to && shown.base_release < to.release && t("outdated", { author: to.author, version: to.release }),
  ].filter(Boolean);
  return (
    <Stack gap="xs">
      <Group gap="xs" justify="flex-end">
        {draft && (
          <SegmentedControl
            size="xs"
            mr="auto"
            aria-label={t("shown", { place: toKey.env })}
            value={shown ? "draft" : "live"}
            onChange={(value) => target.setWanted(value === "draft")}
            data={[
              { value: "live", label: t("live") },
              { value: "draft", label: t("draft_by", { author: draft.author }) },
            ]}
          />
        )}
        {target.undo && (
          <Button size="xs" variant="default" onClick={() => void target.undo?.()} disabled={target.isBusy}>
            {t("undo")}
          </Button>
        )}
        {isPromotion && from && target.mayEdit && before !== after && (
          <Button
            size="xs"
            variant="default"
            leftSection={<IconArrowUpRight size={15} />}
            onClick={() => promote.open(toKey.env)}
          >
            {t("promote_config")}
          </Button>
        )}
        {promote.dialog}
        {!isPromotion && canTake && before !== after && (
          <Button
            size="xs"
            variant="default"
            leftSection={<IconChevronsRight size={15} />}
            onClick={() => void target.save(before, format)}
            disabled={target.isBusy}
          >
            {to || shown ? t("take_all") : t("create", { env: toKey.env })}
          </Button>
        )}
        <ButtonLink
          size="xs"
          variant={shown ? "filled" : "default"}
          to="/apps/$app/$env/$cluster/$"
          params={linkTo(to || draft ? toKey : fromKey)}
        >
          {shown ? t(target.mayPublish ? "publish" : "open_draft") : t("open_config")}
        </ButtonLink>
      </Group>
      {target.isConflict && (
        <Alert color="yellow" role="alert" py="xs">
          {draft ? t("conflict", { author: draft.author }) : t("conflict_gone")}
        </Alert>
      )}
      {target.error !== undefined && <Failure error={target.error} />}
      {notes.map((note, index) => (
        <Text key={index} size="sm">
          {note}
        </Text>
      ))}
      <Difference
        before={before}
        after={after}
        format={format}
        beforeLabel={side(fromKey.env, version(from), from)}
        afterLabel={shown ? side(toKey.env, t("draft"), shown) : side(toKey.env, version(to), to)}
        takeOver={canTake ? (text) => void target.save(text, to?.format ?? format) : undefined}
      />
      {shown && (
        <Text size="sm" role="status">
          {t("taken", { env: toKey.env })}
        </Text>
      )}
    </Stack>
  );
}
