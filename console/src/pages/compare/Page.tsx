import { lazy, Suspense, useMemo, useState } from "react";
import { Button, EmptyState, Group, Loader, Switch, Text, TextInput } from "@mantine/core";
import { useQuery, useQueryClient, type QueryClient } from "@tanstack/react-query";
import { getRouteApi, Navigate } from "@tanstack/react-router";
import { IconArrowsDiff, IconArrowUpRight, IconEqual, IconSearch } from "@tabler/icons-react";

import { comparisonQuery, environmentComparisonQuery } from "../../api/comparison";
import { environmentsQuery, rolesQuery, useCan } from "../../api/authorization";
import { useRecentConfigs } from "../../api/recentConfigs";
import { ErrorAlert } from "../../components/ErrorAlert";
import { KeyChanges } from "../../components/KeyChanges";
import { AnchorLink } from "../../components/links";
import { ScanProgress } from "../../components/Pagination";
import { Page as Frame } from "../../components/Page";
import { RelativeTime } from "../../components/RelativeTime";
import { useMessages } from "../../i18n";
import { ComparisonTable } from "./ComparisonTable";
import { ConfigPairDiff } from "./ConfigPairDiff";
import { completeScope, formatScope, resolveAddress, parseScope, suggestScopes, type Scope } from "./scopes";
import { ScopePickers } from "./ScopePickers";
import { configsQuery, draftsQuery, isSame, buildRows } from "./rows";
import { messages } from "./messages";

const PromoteDialog = lazy(() => import("../../promote/PromoteDialog"));

const route = getRouteApi("/compare");

// A comparison of whole environments does not follow commits.
const resetComparison = (client: QueryClient) =>
  client.resetQueries({ predicate: ({ queryKey: [name] }) => name === "compare" || name === "comparison" });

function Comparison({ from, to }: { from: Scope; to: Scope }) {
  const t = useMessages(messages);
  const can = useCan();
  const client = useQueryClient();
  const hasRoles = useQuery(rolesQuery).data !== undefined;
  const { open: opened, all: allKeys, q = "" } = route.useSearch();
  const all = allKeys !== undefined;
  const navigate = route.useNavigate();
  const left = useQuery(configsQuery(from));
  const right = useQuery(configsQuery(to));
  const drafts = useQuery(draftsQuery(to)).data ?? [];
  const [input, setInput] = useState(q);
  const comparison = useQuery({
    ...(from.app ? comparisonQuery : environmentComparisonQuery)(
      formatScope(from),
      formatScope(to),
      all || from.env === to.env,
    ),
    enabled: !from.name,
    retry: false,
  });
  const show = (search: { open?: string; all?: "keys"; q?: string }) =>
    void navigate({ search: (previous) => ({ ...previous, ...search }), replace: true, resetScroll: false });

  for (const [scope, query] of [
    [from, left],
    [to, right],
  ] as const)
    if (query.error && !query.data)
      return (
        <>
          <Text mb="xs">{t("failed_side", { place: formatScope(scope) })}</Text>
          <ErrorAlert error={query.error} onRetry={() => void query.refetch()} />
        </>
      );
  const isPartial = comparison.data?.next !== undefined;
  const progress = <ScanProgress remaining={comparison.data?.remaining} />;
  if (!left.data || !right.data || !hasRoles || comparison.isLoading) return from.app ? <Loader m="xl" /> : progress;

  if (from.name && to.name) {
    const [item, other] = [
      { ...from, name: undefined },
      { ...to, name: undefined },
    ];
    return (
      <>
        <AnchorLink
          to="/compare"
          search={{ from: formatScope(item), to: formatScope(other) }}
          size="sm"
          mb="sm"
          display="inline-block"
        >
          {t("all_configs", { place: from.app ?? from.env })}
        </AnchorLink>
        <ConfigPairDiff
          key={formatScope(from) + formatScope(to)}
          fromAddress={resolveAddress(item, from.name)}
          toAddress={resolveAddress(other, to.name)}
          from={left.data[0]}
          to={right.data[0]}
        />
      </>
    );
  }
  const rows = buildRows([from, to], [left.data, right.data], comparison.data, (environment, application) =>
    can("read", { environment, application }),
  );
  if (rows.length === 0 && !isPartial)
    return <EmptyState mt="xl" icon={<IconArrowsDiff size={36} stroke={1.5} />} title={t("no_configs")} />;
  const different = rows.filter((row) => !isSame(row) && row.state !== "hidden" && row.state !== "unreadable");
  const text = input.trim().toLowerCase();
  const result = rows.filter(({ name, keys = [] }) =>
    [name, ...keys.map(({ key }) => key)].some((item) => item.toLowerCase().includes(text)),
  );
  const specific = comparison.data?.environment_specific ?? [];
  const ignored = specific.reduce((sum, { keys }) => sum + keys.length, 0);
  return (
    <>
      {isPartial && comparison.error && <ErrorAlert error={comparison.error} mb="sm" />}
      {!from.app &&
        (comparison.isFetching ? (
          progress
        ) : (
          <Group gap="xs" mb="sm">
            <Text size="sm" c="dimmed">
              {t("compared_at")} <RelativeTime at={new Date(left.dataUpdatedAt).toISOString()} />
            </Text>
            <Button size="compact-sm" variant="subtle" onClick={() => void resetComparison(client)}>
              {t("again")}
            </Button>
          </Group>
        ))}
      <Group mb="sm" gap="sm">
        <TextInput
          value={input}
          onChange={({ currentTarget: { value } }) => {
            setInput(value);
            show({ q: value || undefined });
          }}
          placeholder={t("filter")}
          aria-label={t("filter")}
          leftSection={<IconSearch size={16} />}
          type="search"
          w={260}
        />
        <Text size="sm" fw={500} mr="auto">
          {isPartial
            ? t("differing_so_far", { count: different.length })
            : t(rows.length === 1 ? "differing_single" : "differing", { count: different.length, all: rows.length })}
          {comparison.data &&
            ` · ${t("keys", { count: different.reduce((sum, { keys = [] }) => sum + keys.length, 0) })}`}
        </Text>
        {(all || ignored > 0) && (
          <Switch
            label={all ? t("with_specific") : t("with_specific_count", { number: ignored })}
            checked={all}
            onChange={() => show({ all: all ? undefined : "keys" })}
          />
        )}
      </Group>
      {result.length === 0 && !isPartial && <Text size="sm">{t("nothing_found")}</Text>}
      {rows.every(isSame) && !isPartial && (
        <EmptyState
          my="xl"
          icon={<IconEqual size={36} stroke={1.5} />}
          title={t(ignored > 0 ? "only_specific" : "no_differences")}
          description={t("compared", { count: rows.length })}
        />
      )}
      <ComparisonTable
        from={from}
        to={to}
        rows={result}
        drafts={drafts}
        opened={opened}
        onOpen={(open) => show({ open })}
      />
      {specific.map((config) => (
        <section key={config.name} aria-label={t("specific", { name: config.name })}>
          <Text size="sm" fw={500} mt="md">
            {t("specific", { name: config.name })}
          </Text>
          <KeyChanges configs={[config]} limit={50} />
        </section>
      ))}
    </>
  );
}

// Leads to a comparison, so that the page does not open empty. It is of the application that the user opened last.
function Suggestion({ from, to }: { from: Scope | undefined; to: Scope | undefined }) {
  const t = useMessages(messages);
  const can = useCan();
  const { data: environments = [], isPending } = useQuery(environmentsQuery);
  const recent = useRecentConfigs()[0]?.app;
  if (isPending) return <Loader m="xl" />;
  const application = (from ?? to ?? { app: recent }).app;
  const readable = environments.filter(({ name }) => can("read", { environment: name, application }));
  const sides = suggestScopes(
    from,
    to,
    readable.map(({ name }) => name),
    application,
  );
  if (sides)
    return <Navigate to="/compare" search={{ from: formatScope(sides[0]), to: formatScope(sides[1]) }} replace />;
  return (
    <EmptyState
      mt="xl"
      icon={<IconArrowsDiff size={36} stroke={1.5} />}
      title={t("choose")}
      description={t("choose_help")}
    />
  );
}

export default function Page() {
  const t = useMessages(messages);
  const search = route.useSearch();
  const navigate = route.useNavigate();
  const [from, to] = useMemo(() => [parseScope(search.from), parseScope(search.to)], [search.from, search.to]);
  const change = (nextFrom: Scope | undefined, nextTo: Scope | undefined) =>
    void navigate({
      search: { ...search, from: nextFrom && formatScope(nextFrom), to: nextTo && formatScope(nextTo) },
      replace: true,
    });
  const sides = from && to && ([completeScope(from, to), completeScope(to, from)] as const);
  const title = from?.name ?? t("title");
  const can = useCan();
  const [isPromoting, setPromoting] = useState(false);
  const [left, right] = sides ?? [];
  const app = left?.app === right?.app && left?.env !== right?.env ? (left?.app ?? "") : undefined;
  const canPromote = app !== undefined && can("edit_draft", { environment: right?.env ?? "", application: app });
  return (
    <Frame
      title={title}
      documentTitle={title}
      actions={
        canPromote && (
          <Button variant="default" leftSection={<IconArrowUpRight size={16} />} onClick={() => setPromoting(true)}>
            {t("promote", { env: right?.env ?? "" })}
          </Button>
        )
      }
    >
      {app !== undefined && isPromoting && (
        <Suspense fallback={null}>
          <PromoteDialog
            app={app}
            cluster={left?.cluster}
            configs={left?.name ? [left.name] : undefined}
            from={left?.env}
            to={right?.env}
            onClose={() => setPromoting(false)}
          />
        </Suspense>
      )}
      <ScopePickers from={from} to={to} onChange={change} />
      {!sides ? (
        <Suggestion from={from} to={to} />
      ) : formatScope(sides[0]) === formatScope(sides[1]) ? (
        <Text>{t("same_scope")}</Text>
      ) : (
        <Comparison from={sides[0]} to={sides[1]} />
      )}
    </Frame>
  );
}
