import { useRef, useState, type FormEvent } from "react";
import { Alert, Anchor, Button, Group, Text, Textarea, TextInput } from "@mantine/core";
import { useHotkeys } from "@mantine/hooks";
import { useQueryClient } from "@tanstack/react-query";
import { useNavigate } from "@tanstack/react-router";

import { openRequest } from "../../api/changeRequests";
import { isConflict } from "../../api/errors";
import { formatKey, inApplication, type ConfigKey } from "../../api/keys";
import { useStore } from "../../api/store";
import { awaySince } from "../../api/transport";
import { EnvironmentBadge } from "../../components/EnvironmentBadge";
import { Failure } from "../../components/Failure";
import { StepsNotice, useFollowRollout } from "../../components/gray/rollouts";
import { useWays } from "../../components/useWays";
import { Difference } from "../../editor/Difference";
import type { Format, Problem } from "../../editor/types";
import { useTexts } from "../../i18n";
import { discardDraft, publishDraft, publishText, type PublishedNow } from "./changes";
import { noteDraft, type Release } from "./data";
import { PanelFrame } from "./PanelFrame";
import { Problems } from "./Problems";
import { ReadBy } from "./Readers";
import { texts } from "./texts";
import type { Sheet } from "./useSheet";

interface Props {
  configKey: ConfigKey;
  newest: Release | null;
  sheet: Sheet;
  format: Format;
  problems: readonly Problem[];
  hasErrors: boolean;
  isOutdated: boolean; // the config was published after the text was opened
  close: () => void;
  published: (now: PublishedNow) => void;
  submitted?: (() => void) | undefined; // as a release, a rollout or a change request
  save: (() => Promise<number>) | undefined;
  mayPublish: boolean;
  startGray: () => void;
}

export function PublishPanel({
  configKey,
  newest,
  sheet,
  format,
  problems,
  hasErrors,
  isOutdated,
  close,
  published,
  submitted,
  save,
  mayPublish,
  startGray,
}: Props) {
  const t = useTexts(texts);
  const client = useQueryClient();
  const navigate = useNavigate();
  const isAway = useStore(awaySince) !== null;
  const [error, setError] = useState<unknown>();
  const [stop, setStop] = useState<AbortController>();
  const form = useRef<HTMLFormElement>(null);
  const followRollout = useFollowRollout();
  const { way, choose, notes, others } = useWays([configKey], mayPublish, save !== undefined);
  const { origin, draft } = sheet;
  const { env } = configKey;
  const isSame = origin.exists && sheet.text === origin.text;
  // The draft, if it has this text and the chosen format.
  const savedAs = (text: string) => (draft?.text === text && draft.format === format ? draft : null);

  // Others see the text as a draft until it is published with the request.
  const propose = async (title: string, description: string) => {
    if (!save) return;
    const revision = savedAs(sheet.current())?.revision ?? (await save());
    const item = { address: formatKey(configKey), draft_revision: revision, if_match: origin.exists ? origin.revision : 0 };
    const { number } = await openRequest(title, description, [item]);
    void client.invalidateQueries({ queryKey: ["change-requests"] });
    await navigate({ to: "/changes/$number", params: { number: String(number) } });
  };

  const publish = async (comment: string, emergency: string | undefined, signal: AbortSignal) => {
    const text = sheet.current();
    const saved = savedAs(text);
    const done = saved
      ? await publishDraft(configKey, saved.revision, { comment, seen: origin, emergency, signal })
      : await publishText(configKey, { text, format, comment, seen: origin, emergency, signal });
    followRollout({ rollout: done.rollout, published: [done] });
    // The text and its draft stay until the rollout is published: after a stop, they can be mended.
    if (done.release === undefined) return close();
    // Its text, and more, is live now. One that was saved meanwhile stays.
    if (draft && !saved) await discardDraft(configKey, draft.revision).catch(() => undefined);
    if (draft) await noteDraft(client, configKey, null);
    sheet.settle({ origin: { version: done.release, revision: done.revision, exists: true, text }, draft: null });
    void client.invalidateQueries({ queryKey: ["config"], predicate: (query) => query.meta?.["live"] !== false });
    published({ version: done.release, before: newest && !newest.deleted ? newest.release : 0 });
  };

  const submit = async (event: FormEvent<HTMLFormElement>) => {
    event.preventDefault();
    const fields = new FormData(event.currentTarget);
    const line = String(fields.get("comment"));
    const abort = new AbortController();
    setStop(abort);
    setError(undefined);
    try {
      if (way === "request") await propose(line, String(fields.get("description")));
      else if (way === "emergency") await publish("", line, abort.signal);
      else await publish(line, undefined, abort.signal);
      submitted?.();
    } catch (failure) {
      if (abort.signal.aborted) return;
      if (isConflict(failure))
        await client.invalidateQueries({ queryKey: ["config"], predicate: (query) => query.meta?.["live"] !== false });
      setError(failure);
    } finally {
      setStop(undefined);
    }
  };

  useHotkeys([["mod+Enter", () => form.current?.requestSubmit()]], [], true);

  const action = { publish: t("publish_to", { env }), request: t("open_request"), emergency: t("emergency") }[way];
  return (
    <PanelFrame title={action} close={close}>
      {notes.length > 0 && (
        <Alert color={way === "emergency" ? "caution" : "blue"} py="xs">
          {notes.map((note, index) => (
            <div key={index}>{note}</div>
          ))}
        </Alert>
      )}
      {newest?.source && !newest.deleted && (
        <Alert color="yellow" role="status" py="xs">
          {t("from_pipeline")}
        </Alert>
      )}
      {way !== "emergency" && origin.exists && <StepsNotice environments={[env]} apps={[inApplication(configKey)]} />}
      <form
        ref={form}
        onSubmit={(event) => void (stop || hasErrors || isSame || isOutdated ? event.preventDefault() : submit(event))}
      >
        <Group align="flex-end" gap="xs" wrap="nowrap">
          <TextInput
            key={way}
            name="comment"
            label={t(way === "publish" ? "comment" : way === "request" ? "request_title" : "emergency_reason")}
            placeholder={way === "publish" ? t("comment_hint") : way === "request" ? t("request_hint") : undefined}
            required={way !== "publish"}
            maxLength={way === "request" ? 200 : 1000}
            autoFocus
            flex={1}
          />
          <Button
            type="submit"
            color={way === "emergency" ? "caution" : undefined}
            loading={stop !== undefined}
            disabled={hasErrors || isSame || isOutdated}
            title="Ctrl-Enter"
          >
            {action}
          </Button>
        </Group>
        {way === "request" && (
          <Textarea name="description" label={t("description")} maxLength={10_000} autosize minRows={1} mt="xs" />
        )}
      </form>
      {stop && isAway && (
        <Alert color="yellow" role="status" py="xs">
          <Group justify="space-between">
            {t("waits")}
            <Button size="compact-sm" variant="default" onClick={() => stop.abort()}>
              {t("stop_waiting")}
            </Button>
          </Group>
        </Alert>
      )}
      {error !== undefined && !isOutdated && <Failure error={error} />}
      <Group gap="xs">
        <EnvironmentBadge name={env} />
        <Text size="sm" c="dimmed">
          <ReadBy configKey={configKey} />
        </Text>
        <Group gap="md" ml="auto">
          {way === "publish" && origin.exists && !isSame && (
            <Anchor component="button" type="button" size="sm" onClick={startGray}>
              {t("some_first")}
            </Anchor>
          )}
          {others.map((one) => (
            <Anchor key={one.way} component="button" type="button" size="sm" onClick={() => choose(one.way)}>
              {one.label}
            </Anchor>
          ))}
        </Group>
      </Group>
      <Problems problems={problems} goTo={(at) => sheet.editor.current?.goTo(at.line ?? 1, at.column)} />
      {isSame ? (
        <Text size="sm">{t("same_as_live")}</Text>
      ) : (
        <Difference
          before={origin.text}
          after={sheet.text}
          format={format}
          beforeLabel={{
            name: origin.exists ? t("live_version", { env, version: origin.version }) : t("nothing"),
          }}
          afterLabel={{ name: t("new_version", { version: (newest?.release ?? 0) + 1 }) }}
          height="100%"
        />
      )}
    </PanelFrame>
  );
}
