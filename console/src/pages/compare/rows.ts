// What there is on each side, found from two lists without contents and from the comparison of the node.
import { queryOptions } from "@tanstack/react-query";

import { api, fetchAllPages, type Schemas } from "../../api/client";
import { dependsOn } from "../../api/dependencies";
import { progressiveQuery } from "../../api/progressiveQuery";
import { formatScope, relativeName, type Scope } from "./scopes";

type Config = Schemas["Config"];

export interface ComparisonRow {
  name: string; // as of relativeName()
  from?: Config | undefined;
  to?: Config | undefined;
  // "equivalent": only comments, the order or environment-specific keys differ
  state: "differs" | "only_from" | "only_to" | "unreadable" | "hidden" | "equivalent" | "same";
  keys?: ConfigComparison["keys"]; // those that differ
}

async function listConfigs(scope: Scope, signal: AbortSignal) {
  const query = {
    environment: scope.env,
    application: scope.app,
    cluster: scope.cluster,
    prefix: scope.name,
    limit: 1000,
  };
  const configs = await fetchAllPages((cursor) =>
    api.GET("/v1/configs", { params: { query: { ...query, cursor } }, signal }),
  );
  return scope.name ? configs.filter((config) => config.name === scope.name) : configs;
}

export function configsQuery(scope: Scope) {
  const queryKey = ["compare", formatScope(scope)];
  return scope.app
    ? queryOptions<Config[]>({
        queryKey,
        queryFn: ({ signal }) => listConfigs(scope, signal),
        meta: dependsOn(["config"], scope),
      })
    : progressiveQuery(queryKey, (signal) => listConfigs(scope, signal));
}

export const draftsQuery = (scope: Scope) => ({
  queryKey: ["compare", formatScope(scope), "drafts"],
  queryFn: () => {
    const query = { environment: scope.env, application: scope.app, cluster: scope.cluster, limit: 1000 };
    return fetchAllPages((cursor) => api.GET("/v1/drafts", { params: { query: { ...query, cursor } } }));
  },
  meta: dependsOn(["config"], scope),
});

const order = ["differs", "unreadable", "only_from", "only_to", "hidden", "equivalent", "same"];

export const isSame = ({ state }: ComparisonRow) => state === "same" || state === "equivalent";

type ConfigComparison = Schemas["Comparison"]["configs"][number];

function getState(from: Config, to: Config, compared: ConfigComparison | undefined): ComparisonRow["state"] {
  if (compared?.difference === "hidden") return "hidden";
  if (compared && compared.difference !== "text") return "differs";
  // Lists have no checksums of secrets.
  return !compared && from.md5 === to.md5 ? "same" : "equivalent";
}

// A config that one side lacks may only be hidden from the user: that is no difference.
export function buildRows(
  [from, to]: readonly [Scope, Scope],
  [listFrom, listTo]: readonly [readonly Config[], readonly Config[]],
  comparison: Schemas["Comparison"] | undefined, // absent: only the checksums are compared
  canRead: (environment: string, application: string) => boolean,
): ComparisonRow[] {
  const others = new Map(listTo.map((config) => [relativeName(to, config), config]));
  const compared = new Map(comparison?.configs.map((config) => [config.name, config]));
  const rows = listFrom.map((config): ComparisonRow => {
    const name = relativeName(from, config);
    const other = others.get(name);
    others.delete(name);
    if (other && !comparison) {
      const state = config.secret || other.secret ? "hidden" : other.md5 === config.md5 ? "same" : "differs";
      return { name, from: config, to: other, state };
    }
    if (other) {
      const result = compared.get(name);
      return {
        name,
        from: config,
        to: other,
        state: getState(config, other, result),
        keys: result?.keys,
      };
    }
    return { name, from: config, state: canRead(to.env, to.app ?? config.application) ? "only_from" : "unreadable" };
  });
  for (const [name, config] of others)
    rows.push({
      name,
      to: config,
      state: canRead(from.env, from.app ?? config.application) ? "only_to" : "unreadable",
    });
  // While the comparison is not complete, only the differences that it has found are known.
  const known = comparison?.next ? rows.filter(({ name }) => compared.has(name)) : rows;
  return known.sort((a, b) => order.indexOf(a.state) - order.indexOf(b.state));
}
