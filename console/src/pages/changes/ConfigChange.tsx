import { useState, type FormEvent } from "react";
import { Alert, Badge, Box, Button, Group, NumberInput, Skeleton, Text, TextInput } from "@mantine/core";
import { useMutation, useQuery, useQueryClient } from "@tanstack/react-query";

import { isClosed, reviewRequest, type OpenedRequest, type Proposed } from "../../api/changeRequests";
import { parseKey } from "../../api/keys";
import { Failure } from "../../components/Failure";
import { ConfigLink } from "../../components/links";
import { Time } from "../../components/Time";
import { Difference } from "../../editor/Difference";
import { useTexts } from "../../i18n";
import { releaseQuery } from "../config/data";
import { texts } from "./texts";

interface Props {
  request: OpenedRequest;
  config: Proposed;
}

// Of a published request: what it has changed then.
function usePublished({ key, version = 0, base_version: base }: Proposed, isWanted: boolean) {
  const path = parseKey(key);
  const before = useQuery({ ...releaseQuery(path, base), enabled: isWanted && base > 0 });
  const after = useQuery({ ...releaseQuery(path, version), enabled: isWanted && version > 0 });
  const isThere = (base === 0 || before.data) && (version === 0 || after.data);
  return isThere ? { before: before.data?.content ?? "", after: after.data?.content ?? "" } : undefined;
}

function Changed({ request, config, pick }: Props & { pick: ((line: number) => void) | undefined }) {
  const t = useTexts(texts);
  const wasPublished = request.status === "published";
  const then = usePublished(config, wasPublished && !config.masked);
  const shown = wasPublished ? then : { before: config.published_content ?? "", after: config.content ?? "" };
  if (config.masked) return <Alert py="xs">{t("masked")}</Alert>;
  if (request.status === "withdrawn") return <Text size="sm">{t("not_kept")}</Text>;
  if (!shown) return <Skeleton h={80} />;
  const live = wasPublished ? config.base_version : config.published_version;
  return (
    <Difference
      before={shown.before}
      after={shown.after}
      format={config.format ?? "text"}
      beforeLabel={{ name: live > 0 ? t("live", { version: live }) : t("nothing") }}
      afterLabel={{
        name: config.delete ? t("deletes") : config.version ? t("live", { version: config.version }) : t("proposed"),
      }}
      pickLine={pick}
      height="26rem"
    />
  );
}

// What the publish changes besides the text.
function OtherChanges({ config }: Pick<Props, "config">) {
  const t = useTexts(texts);
  const { format: after, published_format: before, secret, published_secret: wasSecret } = config;
  const notes: string[] = [];
  if (before && after && before !== after) notes.push(t("format_changes", { before, after }));
  if (secret === true && wasSecret === false) notes.push(t("becomes_secret"));
  if (secret === false && wasSecret === true) notes.push(t("stops_being_secret"));
  return (
    <>
      {notes.map((note) => (
        <Alert key={note} color="orange" py="xs" mb={6}>
          {note}
        </Alert>
      ))}
    </>
  );
}

interface CommentProps extends Props {
  line: number | ""; // "": the whole config
  setLine: (line: number | "") => void;
  close: () => void;
}

function Comment({ request, config, line, setLine, close }: CommentProps) {
  const t = useTexts(texts);
  const client = useQueryClient();
  const { name } = parseKey(config.key);
  const [text, setText] = useState("");
  const send = useMutation({
    mutationFn: () =>
      reviewRequest(request, { verdict: "comment", text, key: config.key, ...(line !== "" && { line }) }),
    onSuccess: () => {
      close();
      return client.invalidateQueries({ queryKey: ["change-requests"] });
    },
  });
  const submit = (event: FormEvent) => {
    event.preventDefault();
    if (text.trim()) send.mutate();
  };
  return (
    <form onSubmit={submit}>
      <Group gap="xs" mt="xs" wrap="nowrap">
        <NumberInput
          aria-label={t("line_field")}
          placeholder={t("line_field")}
          value={line}
          onChange={(value) => setLine(typeof value === "number" ? value : "")}
          min={1}
          allowDecimal={false}
          w={84}
          size="xs"
        />
        <TextInput
          aria-label={t("comment_on", { name })}
          placeholder={t("comment_hint")}
          autoFocus
          value={text}
          onChange={(event) => setText(event.currentTarget.value)}
          maxLength={1000}
          flex={1}
          size="xs"
        />
        <Button type="submit" size="xs" variant="default" loading={send.isPending} disabled={!text.trim()}>
          {t("add_comment")}
        </Button>
      </Group>
      {send.error && <Failure error={send.error} />}
    </form>
  );
}

// One config of a request: what changes, and what is said about its lines.
export function ConfigChange({ request, config }: Props) {
  const t = useTexts(texts);
  const [line, setLine] = useState<number | "" | null>(null); // that is commented on now; null: none
  const key = parseKey(config.key);
  const comments = request.events.filter((event) => event.key === config.key);
  const lines = config.content?.split("\n") ?? [];
  const mayComment = !isClosed(request);
  return (
    <Box component="section" aria-label={config.key}>
      <Group gap="xs" mb={6}>
        <Text size="sm" fw={600} component="h2">
          {key.app} / {key.cluster !== "default" && `${key.cluster} / `}
          <ConfigLink to={key} />
        </Text>
        {config.delete && <Badge color="red">{t("deletes")}</Badge>}
        {!config.delete && config.base_version === 0 && <Badge color="teal">{t("is_new")}</Badge>}
        {config.format && config.base_version === 0 && (
          <Badge color="gray">{t("new_format", { after: config.format })}</Badge>
        )}
        {config.outdated && <Badge color="orange">{t("outdated")}</Badge>}
      </Group>
      <OtherChanges config={config} />
      <Changed request={request} config={config} pick={mayComment && !config.delete ? setLine : undefined} />
      {comments.length > 0 && (
        <Box component="ul" aria-label={t("comments", { name: key.name })} m={0} mt="xs" p={0}>
          {comments.map((event) => (
            <Group component="li" key={event.time + event.user} gap="xs" py={4} wrap="wrap">
              <Badge color={event.revision < request.revision ? "gray" : "blue"}>
                {event.line ? t("line", { line: event.line }) : t("whole")}
              </Badge>
              {event.revision < request.revision ? (
                <Text size="xs" c="dimmed">
                  {t("old")}
                </Text>
              ) : (
                event.line && (
                  <Text size="xs" className="mono" c="dimmed" truncate maw={320}>
                    {lines[event.line - 1]?.trim()}
                  </Text>
                )
              )}
              <Text size="sm" fw={600}>
                {event.user}
              </Text>
              <Text size="sm" style={{ overflowWrap: "anywhere" }}>
                {event.text}
              </Text>
              <Text size="xs" c="dimmed">
                <Time at={event.time} />
              </Text>
            </Group>
          ))}
        </Box>
      )}
      {mayComment && line === null && (
        <Button size="compact-sm" variant="subtle" color="gray" mt={4} onClick={() => setLine("")}>
          {t("comment_here")}
        </Button>
      )}
      {line !== null && (
        <Comment request={request} config={config} line={line} setLine={setLine} close={() => setLine(null)} />
      )}
    </Box>
  );
}
