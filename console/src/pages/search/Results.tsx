import { useMemo } from "react";
import { Highlight, Text } from "@mantine/core";

import { formatKey } from "../../api/keys";
import type { Hit } from "../../api/search";
import { ApplicationName } from "../../components/ApplicationName";
import { DataTable, type Column } from "../../components/DataTable";
import { EnvironmentBadge } from "../../components/EnvironmentBadge";
import { AnchorLink, ConfigLink } from "../../components/links";
import { SealedText } from "../../components/SealedText";
import { csvText, saveFile } from "../../components/saveFile";
import { valueInLine } from "../../editor/valueInLine";
import { useTexts } from "../../i18n";
import { texts } from "./texts";

// The whole line, unless it has one key.
function valueOf({ text = "", path, format }: Hit) {
  const found = path === undefined ? undefined : valueInLine(text, format);
  return found ? text.slice(found.from, found.to) : path === undefined ? text.trim() : "";
}

// A line such as "redis:", which only has other keys below it.
const isParent = (hit: Hit) => hit.path !== undefined && hit.text !== undefined && valueOf(hit) === "";

const configOf = ({ to }: Hit) => (to.cluster === "default" ? to.name : `${to.cluster} / ${to.name}`);

export function saveHits(hits: readonly Hit[]) {
  const rows = hits.map((hit) => {
    const { app, env, cluster, name } = hit.to;
    return [app, env, cluster, name, hit.line, hit.path, hit.secret ? "***" : valueOf(hit)];
  });
  const head = ["application", "environment", "cluster", "config", "line", "key", "value"];
  saveFile("search.csv", "text/csv;charset=utf-8", csvText([head, ...rows]));
}

export function Results({ hits, words, noValues }: { hits: readonly Hit[]; words: string[]; noValues?: boolean }) {
  const t = useTexts(texts);
  const marked = (text: string) => (
    <Highlight span inherit highlight={words.flatMap((word) => word.split("="))} title={text}>
      {text}
    </Highlight>
  );
  const value = (hit: Hit) => {
    if (hit.line === undefined) return null;
    const text = valueOf(hit);
    return hit.secret ? (
      <Text span inherit c="dimmed" fs="italic">
        {t("secret")}
      </Text>
    ) : (
      <span className="mono">{text.includes("SEALED(") ? <SealedText text={text} /> : marked(text)}</span>
    );
  };
  const columns: Column<Hit>[] = [
    {
      id: "application",
      title: t("application"),
      width: "15%",
      wide: true,
      sort: ({ to }) => to.app,
      cell: ({ to }) => (
        <AnchorLink to="/apps/$app" params={{ app: to.app }} c="inherit" inherit>
          <ApplicationName name={to.app} />
        </AnchorLink>
      ),
    },
    {
      id: "environment",
      title: t("environment"),
      width: 136,
      wide: true,
      sort: ({ to }) => to.env,
      cell: ({ to }) => <EnvironmentBadge name={to.env} size="sm" />,
    },
    {
      id: "config",
      title: t("config"),
      sort: configOf,
      cell: (hit) => (
        <>
          <Text size="xs" c="dimmed" hiddenFrom="sm" truncate>
            {hit.to.env} · <ApplicationName name={hit.to.app} />
          </Text>
          <ConfigLink to={hit.to} line={hit.line}>
            {configOf(hit)}
            {hit.line !== undefined && `:${hit.line}`}
          </ConfigLink>
        </>
      ),
    },
    {
      id: "key",
      title: t("key"),
      wide: !noValues,
      sort: ({ path = "" }) => path,
      cell: ({ path = "" }) => <span className="mono">{marked(path)}</span>,
    },
    {
      id: "value",
      title: t("value"),
      sort: valueOf,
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
      id={(hit) => `${formatKey(hit.to)} ${hit.line} ${hit.path}`}
    />
  );
}
