import { useEffect, useMemo, useState, type FormEvent } from "react";
import { ActionIcon, Button, Group, Loader, Text, TextInput, Tooltip } from "@mantine/core";
import { IconSearch, IconTrash } from "@tabler/icons-react";

import { DataTable, type Column } from "../../../components/DataTable";
import type { Format } from "../../../editor/types";
import { useTexts } from "../../../i18n";
import { texts } from "../texts";
import { entriesOf, idsOf, replaceValue } from "./entries";
import type { Entry } from "./entry";
import classes from "./KeyTable.module.css";

interface Props {
  text: string;
  format: Format;
  change: ((text: string) => void) | undefined; // absent: it is only shown
}

interface Read {
  text: string;
  entries: Entry[];
}

function ValueCell({ entry, change }: { entry: Entry; change: ((value: string) => void) | undefined }) {
  const t = useTexts(texts);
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

function NewKey({ add }: { add: (key: string, value: string) => void }) {
  const t = useTexts(texts);
  const submit = (event: FormEvent<HTMLFormElement>) => {
    event.preventDefault();
    const fields = new FormData(event.currentTarget);
    add(String(fields.get("key")), String(fields.get("value")));
    event.currentTarget.reset();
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
    </form>
  );
}

// The values one by one. What is changed here changes only that place in the text.
export function KeyTable({ text, format, change }: Props) {
  const t = useTexts(texts);
  const [read, setRead] = useState<Read>();
  const [filter, setFilter] = useState("");

  useEffect(() => {
    let isWanted = true;
    void entriesOf(text, format).then((entries) => isWanted && setRead({ text, entries }));
    return () => {
      isWanted = false;
    };
  }, [text, format]);

  const columns = useMemo((): Column<Entry>[] => {
    const edit = read && change;
    const all: Column<Entry>[] = [
      {
        id: "key",
        title: t("key"),
        width: "45%",
        sort: ({ key }) => key,
        cell: ({ key }) => (
          <span className="mono" title={key}>
            {key}
          </span>
        ),
      },
      {
        id: "value",
        title: t("value"),
        cell: (entry) => (
          <ValueCell
            key={entry.value}
            entry={entry}
            change={edit && ((value) => edit(replaceValue(read.text, entry, value)))}
          />
        ),
      },
      {
        id: "remove",
        title: "",
        width: 52,
        cell: ({ key, remove }) =>
          edit &&
          remove && (
            <Tooltip label={t("remove_key", { key })}>
              <ActionIcon
                aria-label={t("remove_key", { key })}
                onClick={() => edit(read.text.slice(0, remove.from) + read.text.slice(remove.to))}
              >
                <IconTrash size={16} />
              </ActionIcon>
            </Tooltip>
          ),
      },
    ];
    return all.slice(0, format === "properties" && edit ? 3 : 2);
  }, [t, read, change, format]);
  const ids = useMemo(() => idsOf(read?.entries ?? []), [read]);

  if (!read) return <Loader m="md" />;
  const wanted = filter.toLowerCase();
  const rows = read.entries.filter(({ key, value }) => `${key}\n${value}`.toLowerCase().includes(wanted));
  const add = async (key: string, value: string) =>
    change?.((await import("./properties")).addProperty(read.text, key, value));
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
        <DataTable label={t("table")} columns={columns} rows={rows} id={(entry) => ids.get(entry) ?? ""} />
      )}
      {change && format === "properties" && <NewKey add={(key, value) => void add(key, value)} />}
    </>
  );
}
