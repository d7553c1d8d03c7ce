import { useMemo, useState } from "react";
import { Badge, Button, Group, Stack, Text, UnstyledButton } from "@mantine/core";
import { IconChevronDown, IconChevronRight, IconPencil } from "@tabler/icons-react";

import type { Schemas } from "../../api/client";
import { formatAddress } from "../../api/address";
import { DataTable, type Column } from "../../components/DataTable";
import { KeyChanges } from "../../components/KeyChanges";
import { RelativeTime } from "../../components/RelativeTime";
import { useMessages } from "../../i18n";
import classes from "./Compare.module.css";
import { ConfigPairDiff } from "./ConfigPairDiff";
import { formatScope, resolveAddress, type Scope } from "./scopes";
import { isSame, type ComparisonRow } from "./rows";
import { messages } from "./messages";

interface Props {
  from: Scope;
  to: Scope;
  rows: readonly ComparisonRow[];
  drafts: readonly Schemas["Draft"][];
  opened: string | undefined;
  onOpen: (name: string | undefined) => void;
}

// The shortest names that tell the two sides apart.
const shortNames = (from: Scope, to: Scope): [string, string] =>
  from.env !== to.env
    ? [from.env, to.env]
    : from.app !== to.app
      ? [from.app ?? "", to.app ?? ""]
      : [formatScope(from), formatScope(to)];

const colors = {
  differs: "brand",
  only_from: "cyan",
  only_to: "cyan",
  unreadable: "gray",
  hidden: "gray",
  equivalent: "gray",
  same: "gray",
} as const;

export function ComparisonTable({ from, to, rows, drafts, opened: selected, onOpen }: Props) {
  const t = useMessages(messages);
  const [showEqual, setShowEqual] = useState(false);
  const [left, right] = shortNames(from, to);
  const different = rows.filter((row) => !isSame(row));
  const same = rows.length - different.length;
  // A single result opens by itself.
  const [closed, setClosed] = useState<string>();
  const single = different.length === 1 ? different[0]?.name : undefined;
  const opened = rows.some(({ name }) => name === selected) ? selected : single === closed ? undefined : single;
  const visibleRows = useMemo(
    () => rows.filter((row) => showEqual || !isSame(row) || row.name === opened),
    [rows, showEqual, opened],
  );
  const draftsByAddress = useMemo(() => new Map(drafts.map((draft) => [draft.address, draft])), [drafts]);

  const getState = ({ state, from: existing, keys = [] }: ComparisonRow) =>
    keys.length > 0
      ? t("keys", { count: keys.length })
      : state === "only_from"
        ? t("only", { place: left })
        : state === "only_to"
          ? t("only", { place: right })
          : state === "unreadable"
            ? t("unreadable", { place: existing ? right : left })
            : t(state);
  const toggle = (row: ComparisonRow) => {
    setClosed(single);
    onOpen(row.name === opened ? undefined : row.name);
  };
  const released = (config: Schemas["Config"] | undefined) =>
    config && (
      <>
        {t("version", { version: config.release })} · <RelativeTime at={config.time} />
      </>
    );

  const columns: Column<ComparisonRow>[] = [
    {
      id: "name",
      title: t("config"),
      sortValue: (row) => row.name,
      cell: (row) => {
        const Icon = row.name === opened ? IconChevronDown : IconChevronRight;
        const draft = draftsByAddress.get(formatAddress(resolveAddress(to, row.name)));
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
      cell: (row) => <Badge color={colors[row.state]}>{getState(row)}</Badge>,
    },
    { id: "from", title: left, width: 225, hideOnMobile: true, cell: (row) => released(row.from) },
    { id: "to", title: right, width: 225, hideOnMobile: true, cell: (row) => released(row.to) },
  ];

  return (
    <>
      {visibleRows.length > 0 && (
        <DataTable
          label={t("title")}
          columns={columns}
          rows={visibleRows}
          id={(row) => row.name}
          onRowClick={toggle}
          isHighlighted={(row) => row.name === opened}
          isDimmed={isSame}
          renderDetails={(row) =>
            row.name === opened && row.state !== "unreadable" ? (
              <Stack gap="xs">
                {!!row.keys?.length && <KeyChanges configs={[{ difference: "keys", keys: row.keys }]} limit={50} />}
                <ConfigPairDiff
                  key={`${formatScope(from)} ${formatScope(to)}`} // "Undo" is about the draft of this side only
                  fromAddress={resolveAddress(from, row.name)}
                  toAddress={resolveAddress(to, row.name)}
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
          <Button size="compact-sm" variant="subtle" onClick={() => setShowEqual(!showEqual)} aria-expanded={showEqual}>
            {t(showEqual ? "hide_same" : "show_same")}
          </Button>
        </Group>
      )}
    </>
  );
}
