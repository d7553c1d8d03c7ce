import { useMemo, useState } from "react";
import { Badge, Button, Group, Stack, Text, UnstyledButton } from "@mantine/core";
import { IconChevronDown, IconChevronRight, IconPencil } from "@tabler/icons-react";

import type { Schemas } from "../../api/client";
import { formatKey } from "../../api/keys";
import { DataTable, type Column } from "../../components/DataTable";
import { KeyChanges } from "../../components/KeyChanges";
import { Time } from "../../components/Time";
import { useTexts } from "../../i18n";
import classes from "./Compare.module.css";
import { Pair } from "./Pair";
import { formatPlace, keyIn, type Place } from "./places";
import { isSame, type Row } from "./rows";
import { texts } from "./texts";

interface Props {
  from: Place;
  to: Place;
  rows: readonly Row[];
  drafts: readonly Schemas["Draft"][];
  opened: string | undefined;
  open: (name: string | undefined) => void;
}

// The shortest names that tell the two sides apart.
const shortNames = (from: Place, to: Place): [string, string] =>
  from.env !== to.env
    ? [from.env, to.env]
    : from.app !== to.app
      ? [from.app ?? "", to.app ?? ""]
      : [formatPlace(from), formatPlace(to)];

const colors = {
  differs: "brand",
  only_from: "cyan",
  only_to: "grape",
  unreadable: "gray",
  hidden: "gray",
  equivalent: "gray",
  same: "gray",
} as const;

export function Configs({ from, to, rows, drafts, opened: chosen, open }: Props) {
  const t = useTexts(texts);
  const [showsSame, setShowsSame] = useState(false);
  const [left, right] = shortNames(from, to);
  const different = rows.filter((row) => !isSame(row));
  const same = rows.length - different.length;
  // A single result opens by itself.
  const [closed, setClosed] = useState<string>();
  const single = different.length === 1 ? different[0]?.name : undefined;
  const opened = rows.some(({ name }) => name === chosen) ? chosen : single === closed ? undefined : single;
  const shown = useMemo(
    () => rows.filter((row) => showsSame || !isSame(row) || row.name === opened),
    [rows, showsSame, opened],
  );
  const draftOf = useMemo(() => new Map(drafts.map((draft) => [draft.address, draft])), [drafts]);

  const stateOf = ({ state, from: there, keys = [] }: Row) =>
    keys.length > 0
      ? t("keys", { count: keys.length })
      : state === "only_from"
        ? t("only", { place: left })
        : state === "only_to"
          ? t("only", { place: right })
          : state === "unreadable"
            ? t("unreadable", { place: there ? right : left })
            : t(state);
  const toggle = (row: Row) => {
    setClosed(single);
    open(row.name === opened ? undefined : row.name);
  };
  const released = (config: Schemas["Config"] | undefined) =>
    config && (
      <>
        {t("version", { version: config.release })} · <Time at={config.time} />
      </>
    );

  const columns: Column<Row>[] = [
    {
      id: "name",
      title: t("config"),
      sort: (row) => row.name,
      cell: (row) => {
        const Icon = row.name === opened ? IconChevronDown : IconChevronRight;
        const draft = draftOf.get(formatKey(keyIn(to, row.name)));
        return (
          <Group gap="xs" wrap="nowrap">
            <UnstyledButton className={classes.name} onClick={() => toggle(row)} aria-expanded={row.name === opened}>
              <Icon size={15} style={{ flex: "none" }} />
              <Text span size="sm" fw={500} truncate title={row.name}>
                {row.name}
              </Text>
            </UnstyledButton>
            {draft && (
              <Badge
                size="sm"
                color="caution"
                visibleFrom="sm"
                leftSection={<IconPencil size={11} />}
                style={{ flex: "none" }}
              >
                {t("draft_by", { author: draft.author })}
              </Badge>
            )}
          </Group>
        );
      },
    },
    {
      id: "state",
      title: t("difference"),
      width: 170,
      cell: (row) => <Badge color={colors[row.state]}>{stateOf(row)}</Badge>,
    },
    { id: "from", title: left, width: 225, wide: true, cell: (row) => released(row.from) },
    { id: "to", title: right, width: 225, wide: true, cell: (row) => released(row.to) },
  ];

  return (
    <>
      {shown.length > 0 && (
        <DataTable
          label={t("title")}
          columns={columns}
          rows={shown}
          id={(row) => row.name}
          open={toggle}
          mark={(row) => row.name === opened}
          fade={isSame}
          details={(row) =>
            row.name === opened && row.state !== "unreadable" ? (
              <Stack gap="xs">
                {!!row.keys?.length && <KeyChanges configs={[{ difference: "keys", keys: row.keys }]} most={50} />}
                <Pair
                  key={`${formatPlace(from)} ${formatPlace(to)}`} // "Undo" is about the draft of this side only
                  fromKey={keyIn(from, row.name)}
                  toKey={keyIn(to, row.name)}
                  from={row.from}
                  to={row.to}
                />
              </Stack>
            ) : null
          }
        />
      )}
      {same > 0 && (
        <Group gap="xs" mt="sm">
          <Text size="sm">{t("same_count", { count: same })}</Text>
          <Button size="compact-sm" variant="subtle" onClick={() => setShowsSame(!showsSame)} aria-expanded={showsSame}>
            {t(showsSame ? "hide_same" : "show_same")}
          </Button>
        </Group>
      )}
    </>
  );
}
