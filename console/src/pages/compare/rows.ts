// What there is on each side, found from two lists without contents and from the comparison of the node.
import { queryOptions } from "@tanstack/react-query";

import { api, askAll, type Schemas } from "../../api/client";
import { dependsOn } from "../../api/dependencies";
import { longQuery } from "../../api/longQuery";
import { formatPlace, nameIn, type Place } from "./places";

type Config = Schemas["Config"];

export interface Row {
  name: string; // as of nameIn()
  from?: Config | undefined;
  to?: Config | undefined;
  // "equivalent": only comments, the order or environment-specific keys differ
  state: "differs" | "only_from" | "only_to" | "unreadable" | "hidden" | "equivalent" | "same";
  keys?: Compared["keys"]; // those that differ
}

async function listConfigs(place: Place, signal: AbortSignal) {
  const query = {
    environment: place.env,
    application: place.app,
    cluster: place.cluster,
    prefix: place.name,
    limit: 1000,
  };
  const configs = await askAll((cursor) => api.GET("/v1/configs", { params: { query: { ...query, cursor } }, signal }));
  return place.name ? configs.filter((config) => config.name === place.name) : configs;
}

export function configsQuery(place: Place) {
  const queryKey = ["compare", formatPlace(place)];
  return place.app
    ? queryOptions<Config[]>({
        queryKey,
        queryFn: ({ signal }) => listConfigs(place, signal),
        meta: dependsOn(["config"], place),
      })
    : longQuery(queryKey, (signal) => listConfigs(place, signal));
}

export const draftsQuery = (place: Place) => ({
  queryKey: ["compare", formatPlace(place), "drafts"],
  queryFn: () => {
    const query = { environment: place.env, application: place.app, cluster: place.cluster, limit: 1000 };
    return askAll((cursor) => api.GET("/v1/drafts", { params: { query: { ...query, cursor } } }));
  },
  meta: dependsOn(["config"], place),
});

const order = ["differs", "unreadable", "only_from", "only_to", "hidden", "equivalent", "same"];

export const isSame = ({ state }: Row) => state === "same" || state === "equivalent";

type Compared = Schemas["Comparison"]["configs"][number];

function stateOf(from: Config, to: Config, compared: Compared | undefined): Row["state"] {
  if (compared?.difference === "hidden") return "hidden";
  if (compared && compared.difference !== "text") return "differs";
  // Lists have no checksums of secrets.
  return !compared && from.md5 === to.md5 ? "same" : "equivalent";
}

// A config that one side lacks may only be hidden from the user: that is no difference.
export function match(
  [from, to]: readonly [Place, Place],
  [listFrom, listTo]: readonly [readonly Config[], readonly Config[]],
  comparison: Schemas["Comparison"] | undefined, // absent: only the checksums are compared
  mayRead: (environment: string, application: string) => boolean,
): Row[] {
  const others = new Map(listTo.map((config) => [nameIn(to, config), config]));
  const compared = new Map(comparison?.configs.map((one) => [one.name, one]));
  const rows = listFrom.map((config): Row => {
    const name = nameIn(from, config);
    const other = others.get(name);
    others.delete(name);
    if (other && !comparison) {
      const state = config.secret || other.secret ? "hidden" : other.md5 === config.md5 ? "same" : "differs";
      return { name, from: config, to: other, state };
    }
    if (other) {
      const found = compared.get(name);
      return {
        name,
        from: config,
        to: other,
        state: stateOf(config, other, found),
        keys: found?.keys,
      };
    }
    return { name, from: config, state: mayRead(to.env, to.app ?? config.application) ? "only_from" : "unreadable" };
  });
  for (const [name, config] of others)
    rows.push({
      name,
      to: config,
      state: mayRead(from.env, from.app ?? config.application) ? "only_to" : "unreadable",
    });
  // While the comparison is not complete, only the differences that it has found are known.
  const known = comparison?.next ? rows.filter(({ name }) => compared.has(name)) : rows;
  return known.sort((a, b) => order.indexOf(a.state) - order.indexOf(b.state));
}
