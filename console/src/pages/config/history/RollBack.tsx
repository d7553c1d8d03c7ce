import { useState } from "react";
import { Alert, Anchor, Button, Group, Stack, Text, TextInput, Title } from "@mantine/core";
import { useQuery } from "@tanstack/react-query";

import { isConflict } from "../../../api/errors";
import { formatKey, type ConfigKey } from "../../../api/keys";
import { useMay } from "../../../api/rights";
import { previewQuery } from "../../../api/rollback";
import { Failure } from "../../../components/Failure";
import { useWays } from "../../../components/useWays";
import { useTexts } from "../../../i18n";
import { Changes } from "../../../rollback/Changes";
import { texts as rollbackTexts } from "../../../rollback/texts";
import { Warnings } from "../../../rollback/Warnings";
import type { Release } from "../data";
import { texts as configTexts } from "../texts";
import { useHiddenByGray, useRollout } from "../useHiddenByGray";
import { Releases } from "./Releases";
import { texts } from "./texts";
import { useRollBack } from "./useRollBack";

interface Props {
  configKey: ConfigKey;
  live: Release;
  target: Release;
  close: () => void;
}

// Shows the changes before the rollback. If another user publishes in the meantime, the new version is shown first. Where
// changes need approvals, a change request is opened.
export function RollBack({ configKey, live, target, close }: Props) {
  const t = useTexts(texts);
  const inGeneral = useTexts(configTexts);
  const ofRollbacks = useTexts(rollbackTexts);
  const may = useMay();
  const { rollBack, propose, askAgain } = useRollBack(configKey);
  const { env, app } = configKey;
  const { way, choose, notes, others } = useWays(
    [configKey],
    true,
    may("edit_draft", { environment: env, application: app, config: configKey.name }),
  );
  const hiddenByGray = useHiddenByGray(configKey);
  const rollout = useRollout(configKey);
  const [seen, setSeen] = useState(live.revision);
  const [comment, setComment] = useState("");
  const [busy, setBusy] = useState(false);
  const [error, setError] = useState<unknown>();
  const [keep, setKeep] = useState(false);
  const query = previewQuery({
    scope: formatKey(configKey),
    release: target.release,
    keep_passwords: keep || undefined,
  });
  const preview = useQuery({ ...query, queryKey: [...query.queryKey, live.revision], retry: false });
  // With the current passwords, the result is not the earlier release: only the preview knows it.
  const hasChanges = !keep || Boolean(preview.data?.config_count);
  const isNoted = way === "publish" || comment.trim() !== "";

  const act = async () => {
    setBusy(true);
    setError(undefined);
    try {
      if (way === "request") return await propose(target.release, comment, live, keep);
      if (way === "emergency") await rollBack(target.release, "", live, comment, keep);
      else await rollBack(target.release, comment, live, undefined, keep);
      close();
    } catch (refusal) {
      if (isConflict(refusal)) await askAgain();
      else setError(refusal);
      setBusy(false);
    }
  };

  const label = {
    publish: t("comment"),
    request: inGeneral("request_title"),
    emergency: inGeneral("emergency_reason"),
  }[way];
  const now = t("roll_back_now", { env, version: target.release });
  return (
    <Stack gap="sm" component="section" aria-label={t("roll_back", { version: target.release })}>
      <Title order={2}>{t("roll_back_question", { env })}</Title>
      {notes.length > 0 && (
        <Alert color={way === "emergency" ? "caution" : "blue"} py="xs">
          {notes.map((note, index) => (
            <div key={index}>{note}</div>
          ))}
        </Alert>
      )}
      <Warnings preview={preview.data} keep={keep} setKeep={setKeep} />
      {rollout && (
        <Alert color="violet" role="status" py="xs">
          {t("abandons", { rollout })}
        </Alert>
      )}
      {hiddenByGray && (
        <Alert color="yellow" role="status" py="xs">
          {hiddenByGray}
        </Alert>
      )}
      {live.revision !== seen && (
        <Alert color="yellow" role="alert" py="xs">
          {t("changed", { version: live.release, author: live.author })}
          <Button size="xs" variant="default" ml="sm" onClick={() => setSeen(live.revision)}>
            {t("go_on")}
          </Button>
        </Alert>
      )}
      {error !== undefined && <Failure error={error} />}
      {preview.error && <Failure error={preview.error} retry={() => void preview.refetch()} />}
      <Group gap="xs" align="end">
        <TextInput
          label={label}
          value={comment}
          onChange={(event) => setComment(event.currentTarget.value)}
          required={way !== "publish"}
          maxLength={way === "request" ? 200 : 1000}
          flex="1 1 200px"
          data-autofocus
        />
        <Button variant="default" onClick={close}>
          {t("cancel")}
        </Button>
        <Button
          color={way === "emergency" ? "caution" : undefined}
          onClick={() => void act()}
          loading={busy}
          disabled={live.revision !== seen || !isNoted || preview.isPending || !hasChanges}
        >
          {way === "request" ? inGeneral("open_request") : now}
        </Button>
      </Group>
      {others.length > 0 && (
        <Group gap="md" justify="flex-end">
          {others.map((one) => (
            <Anchor key={one.way} component="button" type="button" size="sm" onClick={() => choose(one.way)}>
              {one.label}
            </Anchor>
          ))}
        </Group>
      )}
      {!keep && (
        <Releases configKey={configKey} before={live} after={target} height="max(240px, calc(100vh - 520px))" />
      )}
      {keep &&
        preview.data &&
        (hasChanges ? <Changes preview={preview.data} /> : <Text size="sm">{ofRollbacks("no_configs")}</Text>)}
    </Stack>
  );
}
