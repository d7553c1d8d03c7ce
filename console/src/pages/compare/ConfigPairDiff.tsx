import type { ReactNode } from "react";
import { Alert, Button, Group, Loader, SegmentedControl, Stack, Text } from "@mantine/core";
import { useQuery } from "@tanstack/react-query";
import { IconArrowUpRight, IconChevronsRight } from "@tabler/icons-react";

import type { Schemas } from "../../api/client";
import { formatAddress, configRouteParams, type ConfigAddress } from "../../api/address";
import { useRevealed } from "../../api/revealed";
import { EnvironmentBadge } from "../../components/EnvironmentBadge";
import { ErrorAlert } from "../../components/ErrorAlert";
import { ButtonLink } from "../../components/links";
import { RelativeTime } from "../../components/RelativeTime";
import { Diff } from "../../editor/Diff";
import type { DiffLabel } from "../../editor/types";
import { useMessages } from "../../i18n";
import { usePromote } from "../../promote/usePromote";
import { releaseQuery } from "../config/queries";
import { SecretPlaceholder } from "../config/SecretPlaceholder";
import { messages } from "./messages";
import { useTargetDraft } from "./useTargetDraft";

type Config = Schemas["Config"];

function useContent(address: ConfigAddress, config: Config | undefined, isEnabled: boolean) {
  const query = useQuery({
    ...releaseQuery(address, config?.release ?? 0),
    enabled: config !== undefined && isEnabled,
  });
  return { ...query, content: config ? query.data?.content : "" };
}

const side = (env: string, label: string, by?: { author: string; time: string }): DiffLabel => ({
  name: `${env} · ${label}`,
  title: (
    <Group gap={8}>
      <EnvironmentBadge name={env} size="sm" />
      <Text span size="sm" fw={600}>
        {label}
      </Text>
      {by && (
        <Text span size="xs">
          {by.author} · <RelativeTime at={by.time} />
        </Text>
      )}
    </Group>
  ),
});

interface Props {
  fromAddress: ConfigAddress;
  toAddress: ConfigAddress;
  from: Config | undefined;
  to: Config | undefined;
}

// Shows the diff of two configs, and lets the user apply lines to a draft of the right one.
export function ConfigPairDiff({ fromAddress, toAddress, from, to }: Props) {
  const t = useMessages(messages);
  const [isFromRevealed, revealFrom] = useRevealed(formatAddress(fromAddress));
  const [isToRevealed, revealTo] = useRevealed(formatAddress(toAddress));
  const isMasked = (from?.secret && !isFromRevealed) || (to?.secret && !isToRevealed) || false;
  const left = useContent(fromAddress, from, !isMasked);
  const right = useContent(toAddress, to, !isMasked);
  const target = useTargetDraft(toAddress, to);
  const { draft, shownDraft } = target;
  const promote = usePromote(fromAddress);
  // Between environments, a whole config is promoted: a copy would have the addresses of the source.
  const isPromotion = formatAddress({ ...fromAddress, env: toAddress.env }) === formatAddress(toAddress);

  if (isMasked) {
    const reveal = () => {
      revealFrom();
      revealTo();
    };
    return <SecretPlaceholder addresses={[fromAddress, toAddress]} onReveal={reveal} />;
  }
  const failed = [left, right, target.text].find((query) => query.error && !query.data);
  if (failed) return <ErrorAlert error={failed.error} onRetry={() => void failed.refetch()} />;
  const after = shownDraft ? target.text.data?.text : right.content;
  if (left.content === undefined || after === undefined) return <Loader m="md" />;

  const before = left.content;
  const format = from?.format ?? to?.format ?? "text";
  const wouldLeak = from?.secret === true && to?.secret !== true;
  const canApply = from !== undefined && !wouldLeak && target.canEdit && (!draft || shownDraft !== undefined);
  const formatRelease = (config: Config | undefined) =>
    config ? t("version", { version: config.release }) : t("not_present");
  const notes: ReactNode[] = [
    wouldLeak && !isPromotion && target.canEdit && t("secret_help", { env: toAddress.env }),
    draft && !shownDraft && target.canEdit && t("has_draft", { author: draft.author, env: toAddress.env }),
    shownDraft &&
      to &&
      shownDraft.base_release < to.release &&
      t("outdated", { author: to.author, version: to.release }),
  ].filter(Boolean);
  return (
    <Stack gap="xs">
      <Group gap="xs" justify="flex-end">
        {draft && (
          <SegmentedControl
            size="xs"
            mr="auto"
            aria-label={t("shown", { place: toAddress.env })}
            value={shownDraft ? "draft" : "live"}
            onChange={(value) => target.setShowDraft(value === "draft")}
            data={[
              { value: "live", label: t("live") },
              { value: "draft", label: t("draft_by", { author: draft.author }) },
            ]}
          />
        )}
        {target.undo && (
          <Button size="xs" variant="default" onClick={() => void target.undo?.()} disabled={target.isLoading}>
            {t("undo")}
          </Button>
        )}
        {isPromotion && from && target.canEdit && before !== after && (
          <Button
            size="xs"
            variant="default"
            leftSection={<IconArrowUpRight size={15} />}
            onClick={() => promote.open(toAddress.env)}
          >
            {t("promote_config")}
          </Button>
        )}
        {promote.dialog}
        {!isPromotion && canApply && before !== after && (
          <Button
            size="xs"
            variant="default"
            leftSection={<IconChevronsRight size={15} />}
            onClick={() => void target.save(before, format)}
            disabled={target.isLoading}
          >
            {to || shownDraft ? t("apply_all") : t("create", { env: toAddress.env })}
          </Button>
        )}
        <ButtonLink
          size="xs"
          variant={shownDraft ? "filled" : "default"}
          to="/apps/$app/$env/$cluster/$"
          params={configRouteParams(to || draft ? toAddress : fromAddress)}
        >
          {shownDraft ? t(target.canPublish ? "publish" : "open_draft") : t("open_config")}
        </ButtonLink>
      </Group>
      {target.isConflict && (
        <Alert color="yellow" role="alert" py="xs">
          {draft ? t("conflict", { author: draft.author }) : t("conflict_gone")}
        </Alert>
      )}
      {target.error !== undefined && <ErrorAlert error={target.error} />}
      {notes.map((note, index) => (
        <Text key={index} size="sm">
          {note}
        </Text>
      ))}
      <Diff
        before={before}
        after={after}
        format={format}
        beforeLabel={side(fromAddress.env, formatRelease(from), from)}
        afterLabel={
          shownDraft ? side(toAddress.env, t("draft"), shownDraft) : side(toAddress.env, formatRelease(to), to)
        }
        onApply={canApply ? (text) => void target.save(text, to?.format ?? format) : undefined}
      />
      {shownDraft && (
        <Text size="sm" role="status">
          {t("taken", { env: toAddress.env })}
        </Text>
      )}
    </Stack>
  );
}
