import { useState, type ReactNode } from "react";
import { Alert, Badge, Box, Button, Group, NumberInput, Skeleton, Stack, Text } from "@mantine/core";
import { useQuery } from "@tanstack/react-query";

import {
  getRequestApplications,
  isClosed,
  useCanComment,
  type ChangeRequestDetail,
  type ProposedConfig,
  type ReviewEvent,
} from "../../api/changeRequests";
import { parseAddress } from "../../api/address";
import { ApplicationName } from "../../components/ApplicationName";
import { ErrorAlert } from "../../components/ErrorAlert";
import { ConfigLink } from "../../components/links";
import { Diff } from "../../editor/Diff";
import type { DiffProps } from "../../editor/types";
import { useMessages } from "../../i18n";
import { releaseQuery } from "../config/queries";
import { CommentForm } from "./CommentForm";
import { messages } from "./messages";
import { startsThread, CommentThread } from "./CommentThread";

interface Props {
  request: ChangeRequestDetail;
  config: ProposedConfig;
}

// The texts to compare, if there are any. Of a published request: what it has changed then.
function useSides({ request, config }: Props): { sides?: { before: string; after: string }; error?: Error | null } {
  const { address, base_release: base } = config;
  const release = config.delete ? 0 : (config.release ?? 0);
  const isEnabled = request.status === "published" && !config.masked;
  const before = useQuery({ ...releaseQuery(parseAddress(address), base), enabled: isEnabled && base > 0 });
  const after = useQuery({ ...releaseQuery(parseAddress(address), release), enabled: isEnabled && release > 0 });
  if (config.masked || (request.status === "withdrawn" && config.content === undefined)) return {};
  if (!isEnabled) return { sides: { before: config.published_content ?? "", after: config.content ?? "" } };
  const isLoaded = (base === 0 || before.data) && (release === 0 || after.data);
  if (!isLoaded) return { error: before.error ?? after.error };
  return { sides: { before: before.data?.content ?? "", after: after.data?.content ?? "" } };
}

type ChangedProps = Props &
  ReturnType<typeof useSides> &
  Pick<DiffProps, "onLineClick" | "notes" | "unfoldedLines" | "onRendered">;

function ConfigDiff({ request, config, sides, error, ...comments }: ChangedProps) {
  const t = useMessages(messages);
  if (config.masked) return <Alert py="xs">{t("masked")}</Alert>;
  if (request.status === "withdrawn" && !sides) return <Text size="sm">{t("not_kept")}</Text>;
  if (!sides) return error ? <ErrorAlert error={error} /> : <Skeleton h={80} />;
  const live = isClosed(request) ? config.base_release : config.published_release;
  return (
    <Diff
      {...sides}
      {...comments}
      format={config.format ?? "text"}
      beforeLabel={{ name: live > 0 ? t("live", { version: live }) : t("nothing") }}
      afterLabel={{
        name: config.delete ? t("deletes") : config.release ? t("live", { version: config.release }) : t("proposed"),
      }}
    />
  );
}

// Only in a request over several applications, whose parts get their approvals from different users.
function ConfigApprovals({ request, config }: Pick<Props, "request" | "config">) {
  const t = useMessages(messages);
  const { approvals = [], approvals_needed: needed = 0 } = config;
  const hasParts = Boolean(request.other_configs) || getRequestApplications(request).length > 1;
  if (request.status !== "open" || !hasParts || needed === 0) return null;
  return (
    <Badge color={approvals.length >= needed ? "teal" : "caution"} title={approvals.join(", ")}>
      {t("approved", { given: approvals.length, needed })}
    </Badge>
  );
}

// What the publish changes besides the text.
function OtherChanges({ config }: Pick<Props, "config">) {
  const t = useMessages(messages);
  const { format: after, published_format: before, secret, published_secret: wasSecret } = config;
  const notes: string[] = [];
  if (before && after && before !== after) notes.push(t("format_changes", { before, after }));
  if (config.abandons) notes.push(t("abandons", { names: config.abandons.join(", ") }));
  if (secret === true && wasSecret === false) notes.push(t("becomes_secret"));
  if (secret === false && wasSecret === true) notes.push(t("stops_being_secret"));
  return (
    <>
      {notes.map((note) => (
        <Alert key={note} color="caution" py="xs" mb={6}>
          {note}
        </Alert>
      ))}
    </>
  );
}

// For a comment on the whole config, and for users who do not click a line.
function NewComment({ request, config }: Props) {
  const t = useMessages(messages);
  const [line, setLine] = useState<number | "" | null>(null); // "": the whole config; null: the form is closed
  if (line === null) {
    return (
      <Button size="compact-sm" variant="subtle" color="gray" mr="auto" onClick={() => setLine("")}>
        {t("comment_here")}
      </Button>
    );
  }
  return (
    <CommentForm
      request={request}
      target={{ address: config.address, ...(line !== "" && { line }) }}
      label={t("comment_on", { name: parseAddress(config.address).name })}
      onClose={() => setLine(null)}
    >
      <NumberInput
        aria-label={t("line_field")}
        placeholder={t("line_field")}
        value={line}
        onChange={(value) => setLine(typeof value === "number" ? value : "")}
        min={1}
        allowDecimal={false}
        w={84}
        size="xs"
        mr="auto"
      />
    </CommentForm>
  );
}

// One config of a request: what changes, and what is said about its lines.
export function ConfigChange({ request, config, onRendered }: Props & { onRendered: () => void }) {
  const t = useMessages(messages);
  const address = parseAddress(config.address);
  const { sides, error } = useSides({ request, config });
  // The lines with a new comment, and the request as it was then: the contents may change while the user types.
  const [picked, setPicked] = useState<ReadonlyMap<number, ChangeRequestDetail>>(new Map());
  const threads = request.events.filter((event) => startsThread(event) && event.address === config.address);
  const getLine = (first: ReviewEvent) => (sides && !config.delete ? first.current_line : undefined);
  const lines = threads.flatMap((first) => getLine(first) ?? []);
  const canComment = useCanComment(request);
  const noteAt = (line: number): ReactNode => {
    const seen = picked.get(line);
    const close = () => setPicked((all) => new Map([...all].filter(([item]) => item !== line)));
    return (
      <Stack gap={6}>
        {threads
          .filter((first) => getLine(first) === line)
          .map((first) => (
            <CommentThread key={first.id} request={request} first={first} isAtLine />
          ))}
        {seen && (
          <CommentForm
            request={seen}
            target={{ address: config.address, line }}
            label={t("comment_on", { name: address.name })}
            onClose={close}
          />
        )}
      </Stack>
    );
  };
  return (
    <Box component="section" aria-label={config.address} id={config.address} style={{ scrollMarginTop: 72 }}>
      <Group gap="xs" mb={6}>
        <Text size="sm" fw={600} component="h2">
          <ApplicationName name={address.app} /> / {address.cluster !== "default" && `${address.cluster} / `}
          <ConfigLink to={address} />
        </Text>
        {config.delete && <Badge color="caution">{t("deletes")}</Badge>}
        {!config.delete && config.base_release === 0 && <Badge color="teal">{t("is_new")}</Badge>}
        {config.format && config.base_release === 0 && (
          <Badge color="gray">{t("new_format", { after: config.format })}</Badge>
        )}
        {config.outdated && <Badge color="caution">{t("outdated")}</Badge>}
        <ConfigApprovals request={request} config={config} />
      </Group>
      <OtherChanges config={config} />
      <ConfigDiff
        request={request}
        config={config}
        sides={sides}
        error={error}
        onLineClick={
          canComment && !config.delete ? (line) => setPicked((all) => new Map([[line, request], ...all])) : undefined
        }
        notes={new Map([...lines, ...picked.keys()].map((line) => [line, noteAt(line)]))}
        unfoldedLines={lines}
        onRendered={onRendered}
      />
      <Stack gap="xs" mt="xs">
        {threads
          .filter((first) => !getLine(first))
          .map((first) => (
            <CommentThread key={first.id} request={request} first={first} />
          ))}
        {canComment && <NewComment request={request} config={config} />}
      </Stack>
    </Box>
  );
}
