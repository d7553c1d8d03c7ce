import { lazy, Suspense, useMemo, useState } from "react";
import { Button, EmptyState, Group, Loader, Switch, Text, TextInput } from "@mantine/core";
import { useQuery, useQueryClient, type QueryClient } from "@tanstack/react-query";
import { getRouteApi } from "@tanstack/react-router";
import { IconArrowsDiff, IconArrowUpRight, IconEqual, IconSearch } from "@tabler/icons-react";

import { comparisonQuery, longComparisonQuery } from "../../api/comparison";
import { rolesQuery, useMay } from "../../api/rights";
import { Failure } from "../../components/Failure";
import { KeyChanges } from "../../components/KeyChanges";
import { AnchorLink } from "../../components/links";
import { Progress } from "../../components/More";
import { Page as Frame } from "../../components/Page";
import { Time } from "../../components/Time";
import { useTexts } from "../../i18n";
import { Configs } from "./Configs";
import { Pair } from "./Pair";
import { complete, formatPlace, keyIn, parsePlace, type Place } from "./places";
import { Places } from "./Places";
import { configsQuery, draftsQuery, isSame, match } from "./rows";
import { texts } from "./texts";

const Promote = lazy(() => import("../../promote/Promote"));

const route = getRouteApi("/compare");

// A comparison of whole environments does not follow commits.
const compareAgain = (client: QueryClient) =>
  client.resetQueries({ predicate: ({ queryKey: [name] }) => name === "compare" || name === "comparison" });

function Comparison({ from, to }: { from: Place; to: Place }) {
  const t = useTexts(texts);
  const may = useMay();
  const client = useQueryClient();
  const hasRoles = useQuery(rolesQuery).data !== undefined;
  const { open: opened, all: allKeys, q = "" } = route.useSearch();
  const all = allKeys !== undefined;
  const navigate = route.useNavigate();
  const left = useQuery(configsQuery(from));
  const right = useQuery(configsQuery(to));
  const drafts = useQuery(draftsQuery(to)).data ?? [];
  const [typed, setTyped] = useState(q);
  const comparison = useQuery({
    ...(from.app ? comparisonQuery : longComparisonQuery)(
      formatPlace(from),
      formatPlace(to),
      all || from.env === to.env,
    ),
    enabled: !from.name,
    retry: false,
  });
  const show = (search: { open?: string; all?: "keys"; q?: string }) =>
    void navigate({ search: (now) => ({ ...now, ...search }), replace: true, resetScroll: false });

  for (const [place, query] of [
    [from, left],
    [to, right],
  ] as const)
    if (query.error && !query.data)
      return (
        <>
          <Text mb="xs">{t("failed_side", { place: formatPlace(place) })}</Text>
          <Failure error={query.error} retry={() => void query.refetch()} />
        </>
      );
  const isPartial = comparison.data?.next !== undefined;
  const progress = <Progress remaining={comparison.data?.remaining} />;
  if (!left.data || !right.data || !hasRoles || comparison.isLoading) return from.app ? <Loader m="xl" /> : progress;

  if (from.name && to.name) {
    const [one, other] = [
      { ...from, name: undefined },
      { ...to, name: undefined },
    ];
    return (
      <>
        <AnchorLink
          to="/compare"
          search={{ from: formatPlace(one), to: formatPlace(other) }}
          size="sm"
          mb="sm"
          display="inline-block"
        >
          {t("all_configs", { place: from.app ?? from.env })}
        </AnchorLink>
        <Pair
          key={formatPlace(from) + formatPlace(to)}
          fromKey={keyIn(one, from.name)}
          toKey={keyIn(other, to.name)}
          from={left.data[0]}
          to={right.data[0]}
        />
      </>
    );
  }
  const rows = match([from, to], [left.data, right.data], comparison.data, (environment, application) =>
    may("read", { environment, application }),
  );
  if (rows.length === 0 && !isPartial)
    return <EmptyState mt="xl" icon={<IconArrowsDiff size={36} stroke={1.5} />} title={t("no_configs")} />;
  const different = rows.filter((row) => !isSame(row) && row.state !== "hidden" && row.state !== "unreadable");
  const text = typed.trim().toLowerCase();
  const found = rows.filter(({ name, keys = [] }) =>
    [name, ...keys.map(({ key }) => key)].some((one) => one.toLowerCase().includes(text)),
  );
  const specific = comparison.data?.environment_specific ?? [];
  const ignored = specific.reduce((sum, { keys }) => sum + keys.length, 0);
  return (
    <>
      {isPartial && comparison.error && <Failure error={comparison.error} mb="sm" />}
      {!from.app &&
        (comparison.isFetching ? (
          progress
        ) : (
          <Group gap="xs" mb="sm">
            <Text size="sm" c="dimmed">
              {t("compared_at")} <Time at={new Date(left.dataUpdatedAt).toISOString()} />
            </Text>
            <Button size="compact-sm" variant="subtle" onClick={() => void compareAgain(client)}>
              {t("again")}
            </Button>
          </Group>
        ))}
      <Group mb="sm" gap="sm">
        <TextInput
          value={typed}
          onChange={({ currentTarget: { value } }) => {
            setTyped(value);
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
            : t("differing", { count: different.length, all: rows.length })}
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
      {found.length === 0 && !isPartial && <Text size="sm">{t("nothing_found")}</Text>}
      {rows.every(isSame) && !isPartial && (
        <EmptyState
          my="xl"
          icon={<IconEqual size={36} stroke={1.5} />}
          title={t(ignored > 0 ? "only_specific" : "no_differences")}
          description={t("compared", { count: rows.length })}
        />
      )}
      <Configs from={from} to={to} rows={found} drafts={drafts} opened={opened} open={(open) => show({ open })} />
      {specific.map((config) => (
        <section key={config.name} aria-label={t("specific", { name: config.name })}>
          <Text size="sm" fw={500} mt="md">
            {t("specific", { name: config.name })}
          </Text>
          <KeyChanges configs={[config]} most={50} />
        </section>
      ))}
    </>
  );
}

export default function Page() {
  const t = useTexts(texts);
  const search = route.useSearch();
  const navigate = route.useNavigate();
  const [from, to] = useMemo(() => [parsePlace(search.from), parsePlace(search.to)], [search.from, search.to]);
  const change = (nextFrom: Place | undefined, nextTo: Place | undefined) =>
    void navigate({
      search: { ...search, from: nextFrom && formatPlace(nextFrom), to: nextTo && formatPlace(nextTo) },
      replace: true,
    });
  const sides = from && to && ([complete(from, to), complete(to, from)] as const);
  const title = from?.name ?? t("title");
  const may = useMay();
  const [isPromoting, setPromoting] = useState(false);
  const [left, right] = sides ?? [];
  const app = left?.app === right?.app && left?.env !== right?.env ? (left?.app ?? "") : undefined;
  const mayPromote = app !== undefined && may("edit_draft", { environment: right?.env ?? "", application: app });
  return (
    <Frame
      title={title}
      name={title}
      actions={
        mayPromote && (
          <Button variant="default" leftSection={<IconArrowUpRight size={16} />} onClick={() => setPromoting(true)}>
            {t("promote", { env: right?.env ?? "" })}
          </Button>
        )
      }
    >
      {app !== undefined && isPromoting && (
        <Suspense fallback={null}>
          <Promote
            app={app}
            cluster={left?.cluster}
            configs={left?.name ? [left.name] : undefined}
            from={left?.env}
            to={right?.env}
            close={() => setPromoting(false)}
          />
        </Suspense>
      )}
      <Places from={from} to={to} change={change} />
      {!sides ? (
        <EmptyState
          mt="xl"
          icon={<IconArrowsDiff size={36} stroke={1.5} />}
          title={t("choose")}
          description={t("choose_advice")}
        />
      ) : formatPlace(sides[0]) === formatPlace(sides[1]) ? (
        <Text>{t("same_place")}</Text>
      ) : (
        <Comparison from={sides[0]} to={sides[1]} />
      )}
    </Frame>
  );
}
