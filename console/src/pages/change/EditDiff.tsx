import { use, useState, type ReactNode } from "react";
import { Alert, Badge, Box, Button, Group, NumberInput, Stack, Text } from "@mantine/core";

import type { Change, Edit, TimelineEvent } from "../../api/changes";
import { parseAddress } from "../../api/address";
import { messages as statusMessages } from "../../components/changes/messages";
import { ConfigLink } from "../../components/links";
import { Diff } from "../../editor/Diff";
import type { DiffProps } from "../../editor/types";
import { useMessages } from "../../i18n";
import { CommentForm } from "./CommentForm";
import { messages } from "./messages";
import { startsThread, CommentThread } from "./CommentThread";
import { TypedTexts } from "./typedTexts";

interface Props {
  change: Change;
  edit: Edit;
}

// Returns the texts to compare, unless they are masked or no longer kept.
const getSides = ({ masked, content, base_content: base }: Edit) =>
  masked || (content ?? base) === undefined ? undefined : { before: base ?? "", after: content ?? "" };

function ConfigDiff({
  edit,
  ...comments
}: { edit: Edit } & Pick<DiffProps, "onLineClick" | "notes" | "unfoldedLines" | "onRendered">) {
  const t = useMessages(messages);
  const sides = getSides(edit);
  const isSecret = edit.secret || edit.base_secret || edit.summary?.difference === "hidden";
  if (!sides) return <Alert py="xs">{t(!edit.masked ? "not_kept" : isSecret ? "masked" : "hidden")}</Alert>;
  const base = t("live", { version: edit.base_release ?? 0 });
  return (
    <Diff
      {...sides}
      {...comments}
      format={edit.format ?? edit.base_format ?? "text"}
      beforeLabel={{ name: edit.create ? t("nothing") : base }}
      afterLabel={{
        name: edit.remove ? t("deletes") : edit.release ? t("live", { version: edit.release }) : t("proposed"),
      }}
    />
  );
}

// Shared configs can have different owners, so each gets its own approvals.
function ConfigApprovals({ change, edit }: Props) {
  const t = useMessages(statusMessages);
  const { approvals = [], approvals_needed: needed = 0 } = edit;
  const differs = (other: Edit) =>
    String(other.approvals ?? []) !== String(approvals) || other.approvals_needed !== needed;
  if (change.state !== "open" || needed === 0 || !(change.hidden_edit_count || change.edits.some(differs))) return null;
  return (
    <Badge color={approvals.length >= needed ? "teal" : "caution"} title={approvals.join(", ")}>
      {t("in_review", { given: approvals.length, needed })}
    </Badge>
  );
}

// What the publish changes besides the text.
function OtherChanges({ edit }: Pick<Props, "edit">) {
  const t = useMessages(messages);
  const { format: after, base_format: before, secret, base_secret: wasSecret } = edit;
  const notes: string[] = [];
  if (before && after && before !== after) notes.push(t("format_changes", { before, after }));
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
function NewComment({ change, edit }: Props) {
  const t = useMessages(messages);
  const name = `comment ${edit.address}`;
  // "": the whole edit; null: the form is closed
  const [line, setLine] = useState<number | "" | null>(use(TypedTexts).has(name) ? "" : null);
  if (line === null) {
    if (!change.can_comment) return null;
    return (
      <Button size="compact-sm" variant="subtle" color="gray" mr="auto" onClick={() => setLine("")}>
        {t("comment_here")}
      </Button>
    );
  }
  return (
    <CommentForm
      change={change}
      target={{ address: edit.address, ...(line !== "" && { line }) }}
      name={name}
      label={t("comment_on", { name: parseAddress(edit.address).name })}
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

// One config of a change: what changes, and what is said about its lines.
export function EditDiff({ change, edit, onRendered }: Props & { onRendered: () => void }) {
  const t = useMessages(messages);
  const address = parseAddress(edit.address);
  const sides = getSides(edit);
  // The lines with a new comment, and the change as it was then: the contents may change while the user types.
  const prefix = `line of ${edit.address} `;
  const typedLines = [...use(TypedTexts).keys()].filter((name) => name.startsWith(prefix));
  const [picked, setPicked] = useState<ReadonlyMap<number, Change>>(
    () => new Map(typedLines.map((name) => [Number(name.slice(prefix.length)), change])),
  );
  const threads = (change.events ?? []).filter((event) => startsThread(event) && event.address === edit.address);
  const getLine = (first: TimelineEvent) => (sides && !edit.remove ? first.current_line : undefined);
  const lines = threads.flatMap((first) => getLine(first) ?? []);
  const noteAt = (line: number): ReactNode => {
    const seen = picked.get(line);
    const close = () => setPicked((all) => new Map([...all].filter(([item]) => item !== line)));
    return (
      <Stack gap={6}>
        {threads
          .filter((first) => getLine(first) === line)
          .map((first) => (
            <CommentThread key={first.id} change={change} first={first} isAtLine />
          ))}
        {seen && (
          <CommentForm
            change={seen}
            target={{ address: edit.address, line }}
            name={prefix + line}
            label={t("comment_on", { name: address.name })}
            // After the refusal, the user has seen the new content.
            onError={() => setPicked((all) => new Map(all).set(line, change))}
            onClose={close}
          />
        )}
      </Stack>
    );
  };
  return (
    <Box component="section" aria-label={edit.address} id={edit.address} style={{ scrollMarginTop: 72 }}>
      <Group gap="xs" mb={6}>
        <Text size="sm" fw={600} component="h2">
          {address.cluster !== "default" && `${address.cluster} / `}
          <ConfigLink to={address} />
        </Text>
        {edit.remove && <Badge color="caution">{t("deletes")}</Badge>}
        {edit.create && <Badge color="teal">{t("is_new")}</Badge>}
        {edit.format && edit.create && <Badge color="gray">{t("new_format", { after: edit.format })}</Badge>}
        {edit.outdated && <Badge color="caution">{t("outdated")}</Badge>}
        <ConfigApprovals change={change} edit={edit} />
      </Group>
      <OtherChanges edit={edit} />
      <ConfigDiff
        edit={edit}
        onLineClick={
          change.can_comment && !edit.remove
            ? (line) => setPicked((all) => new Map([[line, change], ...all]))
            : undefined
        }
        notes={new Map([...lines, ...picked.keys()].map((line) => [line, noteAt(line)]))}
        unfoldedLines={lines}
        onRendered={onRendered}
      />
      <Stack gap="xs" mt="xs">
        {threads
          .filter((first) => !getLine(first))
          .map((first) => (
            <CommentThread key={first.id} change={change} first={first} />
          ))}
        <NewComment change={change} edit={edit} />
      </Stack>
    </Box>
  );
}
