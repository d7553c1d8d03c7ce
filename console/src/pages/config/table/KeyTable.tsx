import { useEffect, useState, type FormEvent } from "react";
import { ActionIcon, Badge, Button, Group, Loader, Stack, Text, TextInput, Tooltip } from "@mantine/core";
import { IconHelpCircle, IconLock, IconSearch, IconTrash, type Icon } from "@tabler/icons-react";

import { encryptedValuePattern } from "../../../api/encryption";
import { DataTable, type Column } from "../../../components/DataTable";
import { TextWithEncryptedChips } from "../../../components/TextWithEncryptedChips";
import type { Format, Problem } from "../../../editor/types";
import { useMessages } from "../../../i18n";
import { ProblemList } from "../ProblemList";
import { messages } from "../messages";
import { messages as valueMessages } from "../values/messages";
import { addKey, canAddKeys, replaceValue } from "./entries";
import type { Entry } from "./entry";
import classes from "./KeyTable.module.css";
import { buildRows, type Row, type Rows } from "./rows";

interface Props {
  text: string;
  published: string;
  format: Format;
  problems: readonly Problem[];
  onChange: ((text: string) => void) | undefined; // absent: it is only shown
  onShowLine: (line: number) => void; // in the text
  onExplain: (key: string) => void;
  onEncrypt: (entry: Entry) => void; // also for an encrypted one
}

const hasEncryptedValue = ({ value }: Entry) => encryptedValuePattern().test(value);

// Outside the order of Tab, which goes from value to value. The text has the same actions for the keyboard.
const Action = ({ label, icon: Icon, onClick }: { label: string; icon: Icon; onClick: () => void }) => (
  <Tooltip label={label}>
    <ActionIcon aria-label={label} onClick={onClick} tabIndex={-1}>
      <Icon size={16} />
    </ActionIcon>
  </Tooltip>
);

function ValueCell({ entry, onChange }: { entry: Entry; onChange: ((value: string) => void) | undefined }) {
  const t = useMessages(messages);
  if (hasEncryptedValue(entry)) return <TextWithEncryptedChips text={entry.value} />;
  if (!onChange || !entry.write || /[\r\n]/.test(entry.value)) {
    return (
      <span className="mono" title={entry.value}>
        {entry.value}
      </span>
    );
  }
  return (
    <input
      className={classes.value}
      aria-label={t("value_of", { key: entry.key })}
      defaultValue={entry.value}
      onBlur={(event) => event.currentTarget.value !== entry.value && onChange(event.currentTarget.value)}
      onKeyDown={(event) => {
        if (event.key === "Escape") event.currentTarget.value = entry.value;
        if (event.key === "Escape" || event.key === "Enter") event.currentTarget.blur();
      }}
    />
  );
}

// `onAdd` returns why it has failed.
function NewKeyForm({ onAdd }: { onAdd: (key: string, value: string) => Promise<string | undefined> }) {
  const t = useMessages(messages);
  const [error, setError] = useState<string>();
  const handleSubmit = (event: FormEvent<HTMLFormElement>) => {
    event.preventDefault();
    const form = event.currentTarget;
    const fields = new FormData(form);
    void onAdd(String(fields.get("key")).trim(), String(fields.get("value"))).then((failure) => {
      setError(failure);
      if (!failure) form.reset();
    });
  };
  return (
    <form onSubmit={handleSubmit}>
      <Group gap="xs" mt="sm">
        <TextInput name="key" aria-label={t("key")} placeholder={t("key")} required flex={1} />
        <TextInput name="value" aria-label={t("value")} placeholder={t("value")} flex={2} />
        <Button type="submit" variant="default">
          {t("add_key")}
        </Button>
      </Group>
      <Text size="sm" c="var(--mantine-color-error)" role="alert">
        {error}
      </Text>
    </form>
  );
}

// The values one by one. What is changed here changes only that place in the text.
export function KeyTable({ text, published, format, problems, onChange, onShowLine, onExplain, onEncrypt }: Props) {
  const t = useMessages(messages);
  const tValue = useMessages(valueMessages);
  const [parsed, setParsed] = useState<Rows>();
  const [filter, setFilter] = useState("");

  useEffect(() => {
    let isActive = true;
    void buildRows(text, published, format).then((rows) => isActive && setParsed(rows));
    return () => {
      isActive = false;
    };
  }, [text, published, format]);

  if (!parsed) return <Loader m="md" />;
  const isChanged = (row: Row) => published !== "" && row.value !== row.published;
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
            key={row.value}
            entry={row}
            onChange={onChange && ((value) => onChange(replaceValue(parsed.text, row, value)))}
          />
          {isChanged(row) && row.published !== undefined && !hasEncryptedValue(row) && (
            <Text size="xs" c="dimmed" lineClamp={1}>
              <TextWithEncryptedChips text={tValue("was", { value: row.published })} />
            </Text>
          )}
          {problems
            .filter(({ line }) => line === row.line)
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
      width: onChange ? 112 : 80,
      cell: (row) => {
        const { key, remove } = row;
        return (
          <Group gap={0} wrap="nowrap">
            <Action label={tValue("explain_key", { key })} icon={IconHelpCircle} onClick={() => onExplain(key)} />
            {(hasEncryptedValue(row) || (onChange && row.write)) && (
              <Action
                label={tValue(hasEncryptedValue(row) ? "open_key" : "encrypt_key", { key })}
                icon={IconLock}
                onClick={() => onEncrypt(row)}
              />
            )}
            {onChange && remove && (
              <Action
                label={t("remove_key", { key })}
                icon={IconTrash}
                onClick={() => onChange(parsed.text.slice(0, remove.from) + parsed.text.slice(remove.to))}
              />
            )}
          </Group>
        );
      },
    },
  ];

  const needle = filter.toLowerCase();
  const rows = parsed.rows.filter(({ key, value, comment }) =>
    `${key}\n${value}\n${comment}`.toLowerCase().includes(needle),
  );
  const lines = new Set(rows.map(({ line }) => line));
  const add = async (key: string, value: string) => {
    if (parsed.rows.some((row) => row.key === key)) return tValue("key_exists");
    const next = await addKey(parsed.text, format, key, value);
    if (next === undefined) return tValue("cannot_add");
    onChange?.(next);
    return undefined;
  };
  return (
    <>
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
      {parsed.removed.length > 0 && (
        <Text size="sm" mt="xs" lineClamp={3} className={classes.key}>
          {tValue("removed", { keys: parsed.removed.join(", ") })}
        </Text>
      )}
      <ProblemList
        problems={problems.filter(({ line = 0 }) => !lines.has(line))}
        onSelect={({ line = 1 }) => onShowLine(line)}
      />
      {onChange && canAddKeys(format) && <NewKeyForm onAdd={add} />}
    </>
  );
}
