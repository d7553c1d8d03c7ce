import { useEffect, useState, type FormEvent } from "react";
import { ActionIcon, Badge, Button, Group, Loader, Stack, Text, TextInput, Tooltip } from "@mantine/core";
import { IconHelpCircle, IconLock, IconSearch, IconTrash, type Icon } from "@tabler/icons-react";

import { sealedPattern } from "../../../api/sealed";
import { DataTable, type Column } from "../../../components/DataTable";
import { SealedText } from "../../../components/SealedText";
import type { Format, Problem } from "../../../editor/types";
import { useTexts } from "../../../i18n";
import { Problems } from "../Problems";
import { texts } from "../texts";
import { texts as valueTexts } from "../values/texts";
import { addKey, canAddKeys, replaceValue } from "./entries";
import type { Entry } from "./entry";
import classes from "./KeyTable.module.css";
import { rowsOf, type Row, type Rows } from "./rows";

interface Props {
  text: string;
  published: string;
  format: Format;
  problems: readonly Problem[];
  change: ((text: string) => void) | undefined; // absent: it is only shown
  showLine: (line: number) => void; // in the text
  explain: (key: string) => void;
  encrypt: (entry: Entry) => void; // also for an encrypted one
}

const hasSealed = ({ value }: Entry) => sealedPattern().test(value);

// Outside the order of Tab, which goes from value to value. The text has the same actions for the keyboard.
const Action = ({ label, icon: Icon, act }: { label: string; icon: Icon; act: () => void }) => (
  <Tooltip label={label}>
    <ActionIcon aria-label={label} onClick={act} tabIndex={-1}>
      <Icon size={16} />
    </ActionIcon>
  </Tooltip>
);

function ValueCell({ entry, change }: { entry: Entry; change: ((value: string) => void) | undefined }) {
  const t = useTexts(texts);
  if (hasSealed(entry)) return <SealedText text={entry.value} />;
  if (!change || !entry.write || /[\r\n]/.test(entry.value)) {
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
      onBlur={(event) => event.currentTarget.value !== entry.value && change(event.currentTarget.value)}
      onKeyDown={(event) => {
        if (event.key === "Escape") event.currentTarget.value = entry.value;
        if (event.key === "Escape" || event.key === "Enter") event.currentTarget.blur();
      }}
    />
  );
}

// `add` returns why it has failed.
function NewKey({ add }: { add: (key: string, value: string) => Promise<string | undefined> }) {
  const t = useTexts(texts);
  const [error, setError] = useState<string>();
  const submit = (event: FormEvent<HTMLFormElement>) => {
    event.preventDefault();
    const form = event.currentTarget;
    const fields = new FormData(form);
    void add(String(fields.get("key")).trim(), String(fields.get("value"))).then((failure) => {
      setError(failure);
      if (!failure) form.reset();
    });
  };
  return (
    <form onSubmit={submit}>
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
export function KeyTable({ text, published, format, problems, change, showLine, explain, encrypt }: Props) {
  const t = useTexts(texts);
  const v = useTexts(valueTexts);
  const [read, setRead] = useState<Rows>();
  const [filter, setFilter] = useState("");

  useEffect(() => {
    let isWanted = true;
    void rowsOf(text, published, format).then((rows) => isWanted && setRead(rows));
    return () => {
      isWanted = false;
    };
  }, [text, published, format]);

  if (!read) return <Loader m="md" />;
  const isChanged = (row: Row) => published !== "" && row.value !== row.published;
  const columns: Column<Row>[] = [
    {
      id: "key",
      title: t("key"),
      width: "38%",
      wrap: true,
      sort: ({ key }) => key,
      cell: (row) => (
        <div className={classes.key}>
          <span className="mono">{row.key}</span>{" "}
          {isChanged(row) && <Badge size="sm">{v(row.published === undefined ? "added" : "changed")}</Badge>}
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
            change={change && ((value) => change(replaceValue(read.text, row, value)))}
          />
          {isChanged(row) && row.published !== undefined && !hasSealed(row) && (
            <Text size="xs" c="dimmed" lineClamp={1}>
              <SealedText text={v("was", { value: row.published })} />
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
      width: change ? 112 : 80,
      cell: (row) => {
        const { key, remove } = row;
        return (
          <Group gap={0} wrap="nowrap">
            <Action label={v("explain_key", { key })} icon={IconHelpCircle} act={() => explain(key)} />
            {(hasSealed(row) || (change && row.write)) && (
              <Action
                label={v(hasSealed(row) ? "open_key" : "encrypt_key", { key })}
                icon={IconLock}
                act={() => encrypt(row)}
              />
            )}
            {change && remove && (
              <Action
                label={t("remove_key", { key })}
                icon={IconTrash}
                act={() => change(read.text.slice(0, remove.from) + read.text.slice(remove.to))}
              />
            )}
          </Group>
        );
      },
    },
  ];

  const wanted = filter.toLowerCase();
  const rows = read.rows.filter(({ key, value, comment }) =>
    `${key}\n${value}\n${comment}`.toLowerCase().includes(wanted),
  );
  const lines = new Set(rows.map(({ line }) => line));
  const add = async (key: string, value: string) => {
    if (read.rows.some((row) => row.key === key)) return v("key_exists");
    const next = await addKey(read.text, format, key, value);
    if (next === undefined) return v("cannot_add");
    change?.(next);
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
        <DataTable label={t("table")} columns={columns} rows={rows} id={({ id }) => id} mark={isChanged} />
      )}
      {read.removed.length > 0 && (
        <Text size="sm" mt="xs" lineClamp={3} className={classes.key}>
          {v("removed", { keys: read.removed.join(", ") })}
        </Text>
      )}
      <Problems
        problems={problems.filter(({ line = 0 }) => !lines.has(line))}
        goTo={({ line = 1 }) => showLine(line)}
      />
      {change && canAddKeys(format) && <NewKey add={add} />}
    </>
  );
}
