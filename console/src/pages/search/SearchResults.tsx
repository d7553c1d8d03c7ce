import { useMemo } from "react";
import { Highlight, Text } from "@mantine/core";

import { formatAddress } from "../../api/address";
import type { SearchHit } from "../../api/search";
import { ApplicationName } from "../../components/ApplicationName";
import { DataTable, type Column } from "../../components/DataTable";
import { EnvironmentBadge } from "../../components/EnvironmentBadge";
import { AnchorLink, ConfigLink } from "../../components/links";
import { TextWithEncryptedChips } from "../../components/TextWithEncryptedChips";
import { toCsv, saveFile } from "../../components/saveFile";
import { useMessages } from "../../i18n";
import { messages } from "./messages";

// The whole line, unless it has one key.
const hitValue = ({ text = "", path, value = "" }: SearchHit) => (path === undefined ? text.trim() : value);

// A line such as "redis:", which only has other keys below it.
const isParent = (hit: SearchHit) => hit.path !== undefined && hit.text !== undefined && hitValue(hit) === "";

const configLabel = ({ address }: SearchHit) =>
  address.cluster === "default" ? address.name : `${address.cluster} / ${address.name}`;

export function exportHits(hits: readonly SearchHit[]) {
  const rows = hits.map((hit) => {
    const { app, env, cluster, name } = hit.address;
    return [app, env, cluster, name, hit.line, hit.path, hit.secret ? "***" : hitValue(hit)];
  });
  const head = ["application", "environment", "cluster", "config", "line", "key", "value"];
  saveFile("search.csv", "text/csv;charset=utf-8", toCsv([head, ...rows]));
}

export function SearchResults({
  hits,
  words,
  noValues,
}: {
  hits: readonly SearchHit[];
  words: string[];
  noValues?: boolean;
}) {
  const t = useMessages(messages);
  const marked = (text: string) => (
    <Highlight span inherit highlight={words.flatMap((word) => word.split("="))} title={text}>
      {text}
    </Highlight>
  );
  const value = (hit: SearchHit) => {
    if (hit.line === undefined) return null;
    const text = hitValue(hit);
    return hit.secret ? (
      <Text span inherit c="dimmed" fs="italic">
        {t("secret")}
      </Text>
    ) : (
      <span className="mono">{text.includes("SEALED(") ? <TextWithEncryptedChips text={text} /> : marked(text)}</span>
    );
  };
  const columns: Column<SearchHit>[] = [
    {
      id: "application",
      title: t("application"),
      width: 150,
      hideOnMobile: true,
      sortValue: ({ address }) => address.app,
      cell: ({ address }) => (
        <AnchorLink to="/apps/$app" params={{ app: address.app }} c="inherit" inherit>
          <ApplicationName name={address.app} />
        </AnchorLink>
      ),
    },
    {
      id: "environment",
      title: t("environment"),
      width: 136,
      hideOnMobile: true,
      sortValue: ({ address }) => address.env,
      cell: ({ address }) => <EnvironmentBadge name={address.env} size="sm" />,
    },
    {
      id: "config",
      title: t("config"),
      sortValue: configLabel,
      cell: (hit) => (
        <>
          <Text size="xs" c="dimmed" hiddenFrom="sm" truncate>
            {hit.address.env} · <ApplicationName name={hit.address.app} />
          </Text>
          <ConfigLink to={hit.address} line={hit.line}>
            {configLabel(hit)}
            {hit.line !== undefined && `:${hit.line}`}
          </ConfigLink>
        </>
      ),
    },
    {
      id: "key",
      title: t("key"),
      hideOnMobile: !noValues,
      sortValue: ({ path = "" }) => path,
      cell: ({ path = "" }) => <span className="mono">{marked(path)}</span>,
    },
    {
      id: "value",
      title: t("value"),
      sortValue: hitValue,
      cell: (hit) => (
        <>
          <Text size="xs" c="dimmed" hiddenFrom="sm" truncate="start">
            {hit.path}
          </Text>
          {value(hit)}
        </>
      ),
    },
  ];
  const rows = useMemo(() => [...hits].sort((a, b) => Number(isParent(a)) - Number(isParent(b))), [hits]);
  return (
    <DataTable
      label={t("results")}
      columns={noValues ? columns.slice(0, -1) : columns}
      rows={rows}
      id={(hit) => `${formatAddress(hit.address)} ${hit.line} ${hit.path}`}
    />
  );
}
