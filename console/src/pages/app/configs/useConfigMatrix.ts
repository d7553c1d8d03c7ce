import { useMemo } from "react";
import { useQueries, useQuery, type UseQueryResult } from "@tanstack/react-query";

import type { Schemas } from "../../../api/client";
import { comparisonQuery } from "../../../api/comparison";
import { environmentsQuery } from "../../../api/authorization";
import { listDrafts, pairsToCompare, buildMatrix } from "./matrix";
import { configsQuery, draftsQuery } from "./queries";

// null: the comparison has failed.
const combineComparisons = (results: UseQueryResult<Schemas["Comparison"]>[]) =>
  results.map(({ data, isError }) => data ?? (isError ? null : undefined));

// Loads the configs and drafts of an application, with a row per config and a column per environment.
export function useConfigMatrix(app: string, enabled: boolean) {
  const environments = useQuery(environmentsQuery);
  const configs = useQuery({ ...configsQuery(app), enabled });
  const drafts = useQuery({ ...draftsQuery(app), enabled }); // without permission, the matrix has no drafts
  const names = useMemo(() => environments.data?.map((item) => item.name) ?? [], [environments.data]);
  const pairs = useMemo(() => pairsToCompare(configs.data ?? [], names), [configs.data, names]);
  const comparisons = useQueries({
    queries: pairs.map(([from, to]) => comparisonQuery(`${from}/${app}`, `${to}/${app}`, false, true)),
    combine: combineComparisons,
  });
  const rows = useMemo(() => {
    const result = comparisons.map(
      (comparison) => comparison && new Map(comparison.configs.map(({ name, difference }) => [name, difference])),
    );
    return buildMatrix(configs.data ?? [], drafts.data ?? [], names, (id, from, to) => {
      const differences = result[pairs.findIndex(([left, right]) => left === from && right === to)];
      if (differences === null) return true; // the texts differ, and nothing more is known
      const difference = differences?.get(id);
      if (!differences || difference === "hidden") return undefined;
      return difference === "keys" || difference === "other";
    });
  }, [configs.data, drafts.data, names, pairs, comparisons]);
  return {
    environments: names,
    rows,
    drafts: useMemo(() => listDrafts(rows, names), [rows, names]),
    isReady: environments.data !== undefined && configs.data !== undefined,
    error: environments.error ?? configs.error,
    refetch: () => void Promise.all([environments.refetch(), configs.refetch()]),
  };
}

export type ConfigMatrix = ReturnType<typeof useConfigMatrix>;
