import { useMemo, useState, type FormEvent } from "react";
import { ActionIcon, Alert, Badge, Box, Button, Group, Loader, Stack, Text, TextInput, Tooltip } from "@mantine/core";
import { IconHelpCircle, IconLock, IconSearch, IconTrash, type Icon } from "@tabler/icons-react";

import { encryptedValuePattern } from "../../../api/encryption";
import { hasKeys, isInlineEditable, type Entry, type ParsedText } from "../../../api/entries";
import { formatError } from "../../../api/errors";
import { useStore } from "../../../api/store";
import { DataTable, type Column } from "../../../components/DataTable";
import { ErrorAlert } from "../../../components/ErrorAlert";
import { TextWithEncryptedChips } from "../../../components/TextWithEncryptedChips";
import type { Format, Problem } from "../../../editor/types";
import { useMessages } from "../../../i18n";
import { ProblemList } from "../ProblemList";
import { messages } from "../messages";
import { messages as valueMessages } from "../values/messages";
import type { EditorBuffer } from "../useBuffer";
import { isPending, type EditQueue } from "./editQueue";
import classes from "./KeyTable.module.css";
import { buildRows, rowId, type Row } from "./rows";
import { useEntries } from "./useEntries";

interface Props {
  buffer: EditorBuffer;
  format: Format;
  problems: readonly Problem[];
  canEdit: boolean;
  onShowLine: (line: number) => void; // in the text
  onExplain: (key: string) => void;
  onEncrypt: (parsed: ParsedText, entry: Entry) => void; // also for an encrypted one
}

const hasEncryptedValue = ({ value }: Row) => encryptedValuePattern().test(value);

// Outside the order of Tab, which goes from value to value. The text has the same actions for the keyboard.
const Action = ({ label, icon: Icon, onClick }: { label: string; icon: Icon; onClick: () => void }) => (
  <Tooltip label={label}>
    <ActionIcon aria-label={label} onClick={onClick} tabIndex={-1}>
      <Icon size={16} />
    </ActionIcon>
  </Tooltip>
);

interface ValueCellProps {
  row: Row;
  onChange: ((value: string) => void) | undefined; // absent: it is only shown
  onDismiss: () => void;
}

function ValueCell({ row, onChange, onDismiss }: ValueCellProps) {
  const t = useMessages(messages);
  const [typed, setTyped] = useState<string>(); // No response replaces what is being typed.
  if (hasEncryptedValue(row)) return <TextWithEncryptedChips text={row.value} />;
  if (!onChange || !isInlineEditable(row)) {
    return (
      <span className="mono" title={row.value}>
        {row.value}
      </span>
    );
  }
  return (
    <input
      className={classes.value}
      aria-label={t("value_of", { key: row.key })}
      aria-invalid={row.error !== undefined}
      value={typed ?? row.value}
      onChange={(event) => setTyped(event.currentTarget.value)}
      onBlur={() => {
        if (typed !== undefined && typed !== row.value) onChange(typed);
        setTyped(undefined);
      }}
      onKeyDown={(event) => {
        if (event.nativeEvent.isComposing) return;
        if (event.key === "Enter") event.currentTarget.blur();
        if (event.key !== "Escape") return;
        setTyped(undefined);
        onDismiss();
      }}
      autoCapitalize="off"
      autoComplete="off"
      spellCheck={false}
    />
  );
}

// `onAdd` returns false if the key exists.
function NewKeyForm({ onAdd }: { onAdd: (key: string, value: string) => boolean }) {
  const t = useMessages(messages);
  const tValue = useMessages(valueMessages);
  const [exists, setExists] = useState(false);
  const handleSubmit = (event: FormEvent<HTMLFormElement>) => {
    event.preventDefault();
    const fields = new FormData(event.currentTarget);
    const isAdded = onAdd(String(fields.get("key")).trim(), String(fields.get("value")));
    setExists(!isAdded);
    if (isAdded) event.currentTarget.reset();
  };
  return (
    <form onSubmit={handleSubmit} autoComplete="off">
      <Group gap="xs" mt="sm">
        <TextInput name="key" aria-label={t("key")} placeholder={t("key")} required flex={1} />
        <TextInput name="value" aria-label={t("value")} placeholder={t("value")} flex={2} />
        <Button type="submit" variant="default">
          {t("add_key")}
        </Button>
      </Group>
      <Text size="sm" c="var(--mantine-color-error)" role="alert">
        {exists && tValue("key_exists")}
      </Text>
    </form>
  );
}

// For the other tabs: the user can leave the table before the node refuses an edit.
export function RefusedEdits({ queue }: { queue: EditQueue }) {
  const t = useMessages(valueMessages);
  const refused = useStore(queue.state).edits.filter((item) => !isPending(item));
  return refused.map(({ rowId, edit, error }, index) => (
    <Alert
      key={index}
      color="failure"
      py="xs"
      mb="xs"
      withCloseButton
      closeButtonLabel={t("close")}
      onClose={() => queue.dismiss(rowId)}
    >
      {t("not_applied", { key: edit.key, reason: formatError(error) })}
    </Alert>
  ));
}

// The values one by one. What is changed here changes only that place in the text.
export function KeyTable({ buffer, format, problems, canEdit, onShowLine, onExplain, onEncrypt }: Props) {
  const t = useMessages(messages);
  const tValue = useMessages(valueMessages);
  const { text, origin, keyEdits } = buffer;
  const { edits, parsed: edited } = useStore(keyEdits.state);
  const { loaded: parsed, isCurrent, retry } = useEntries(text, format, edited);
  const published = useEntries(origin.text, format).loaded;
  const [filter, setFilter] = useState("");
  const { rows: allRows, removed } = useMemo(
    () => buildRows(parsed?.entries ?? [], published?.entries ?? [], edits),
    [parsed, published, edits],
  );

  if (!parsed || !published) return <Loader m="md" />;
  if (parsed.error)
    return (
      <Box mt="sm">
        <ErrorAlert error={parsed.error} onRetry={retry} />
      </Box>
    );
  const isChanged = (row: Row) => published.entries.length > 0 && !row.error && row.value !== row.published?.value;
  const change = (row: Pick<Row, "id" | "key" | "document" | "line" | "published">, value: string | null) => {
    const { id, key, document, line, published } = row;
    // A value is a string if it was published as one, not because of a typo since then.
    const infer_type = published?.type !== "string";
    keyEdits.push(id, { key, document, value, add: line === undefined, infer_type }, format);
  };
  const add = (key: string, value: string) => {
    const document = parsed.entries.find(({ section }) => section === "")?.document;
    // Without a main document, the node would change a profile that has the key.
    const isTaken = allRows.some((row) => row.key === key && (row.section === "" || document === undefined));
    if (!isTaken) change({ id: rowId("", key), key, document, published: undefined }, value);
    return !isTaken;
  };
  // A click on the lock can end an input, whose edit is then still on its way.
  const encrypt = async ({ key, document }: Row) => {
    await keyEdits.settled();
    const latest = [keyEdits.state.get().parsed, parsed].find((item) => item?.text === buffer.getText());
    const entry = latest?.entries.find((entry) => entry.key === key && entry.document === document);
    if (latest && entry) onEncrypt(latest, entry);
  };
  const columns: Column<Row>[] = [
    {
      id: "key",
      title: t("key"),
      width: "38%",
      wrap: true,
      sortValue: ({ key }) => key,
      cell: (row) => (
        <div className={classes.key}>
          <span className="mono">{row.key}</span>{" "}
          {row.section && (
            <>
              <Badge size="sm" color="gray">
                {row.section}
              </Badge>{" "}
            </>
          )}
          {row.needs_quotes && (
            <>
              <Badge size="sm" color="gray">
                {tValue("string")}
              </Badge>{" "}
            </>
          )}
          {isChanged(row) && <Badge size="sm">{tValue(row.published === undefined ? "added" : "changed")}</Badge>}
          {row.comment && (
            <Text size="xs" c="dimmed" lineClamp={2} title={row.comment}>
              {row.comment}
            </Text>
          )}
        </div>
      ),
    },
    {
      id: "value",
      title: t("value"),
      stacked: true,
      wrap: true,
      cell: (row) => (
        <Stack gap={4} align="flex-start" className={classes.key}>
          <ValueCell
            row={row}
            onChange={canEdit ? (value) => change(row, value) : undefined}
            onDismiss={() => keyEdits.dismiss(row.id)}
          />
          {row.error !== undefined && (
            <Text size="xs" className={classes.problem} data-severity="error" role="alert">
              {tValue("not_applied", { key: row.key, reason: formatError(row.error) })}
            </Text>
          )}
          {isChanged(row) && row.published !== undefined && !hasEncryptedValue(row) && (
            <Text size="xs" c="dimmed" lineClamp={1}>
              <TextWithEncryptedChips text={tValue("was", { value: row.published.value })} />
            </Text>
          )}
          {problems
            .filter(({ line }) => line !== undefined && line === row.line)
            .map(({ message, severity }) => (
              <Text key={message} size="xs" className={classes.problem} data-severity={severity}>
                {message}
              </Text>
            ))}
        </Stack>
      ),
    },
    {
      id: "actions",
      title: "",
      width: canEdit ? 112 : 80,
      cell: (row) => {
        const { id, key, line, editable, error } = row;
        return (
          <Group gap={0} wrap="nowrap">
            <Action label={tValue("explain_key", { key })} icon={IconHelpCircle} onClick={() => onExplain(key)} />
            {line !== undefined && (hasEncryptedValue(row) || (canEdit && isInlineEditable(row))) && (
              <Action
                label={tValue(hasEncryptedValue(row) ? "open_key" : "encrypt_key", { key })}
                icon={IconLock}
                onClick={() => void encrypt(row)}
              />
            )}
            {canEdit && editable && (
              <Action
                label={t("remove_key", { key })}
                icon={IconTrash}
                onClick={() => (line === undefined && error ? keyEdits.dismiss(id) : change(row, null))}
              />
            )}
          </Group>
        );
      },
    },
  ];

  const needle = filter.toLowerCase();
  const rows = allRows.filter(({ key, value, comment = "" }) =>
    `${key}\n${value}\n${comment}`.toLowerCase().includes(needle),
  );
  const lines = new Set(rows.map(({ line }) => line));
  return (
    <div aria-busy={!isCurrent || buffer.hasPendingEdits}>
      <TextInput
        my="sm"
        maw={360}
        leftSection={<IconSearch size={15} />}
        aria-label={t("filter_keys")}
        placeholder={t("filter_keys")}
        value={filter}
        onChange={(event) => setFilter(event.currentTarget.value)}
      />
      {rows.length === 0 ? (
        <Text size="sm" c="dimmed">
          {t("no_keys")}
        </Text>
      ) : (
        <DataTable label={t("table")} columns={columns} rows={rows} id={({ id }) => id} isHighlighted={isChanged} />
      )}
      {removed.length > 0 && (
        <Text size="sm" mt="xs" lineClamp={3} className={classes.key}>
          {tValue("removed", { keys: removed.join(", ") })}
        </Text>
      )}
      <ProblemList
        problems={problems.filter(({ line = 0 }) => !lines.has(line))}
        onSelect={({ line = 1 }) => onShowLine(line)}
      />
      {canEdit && hasKeys(format) && <NewKeyForm onAdd={add} />}
    </div>
  );
}
