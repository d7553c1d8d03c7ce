// Which programs read which configs, and which version each of them has.
import { useQuery, type QueryClient } from "@tanstack/react-query";

import { api, ask, type Schemas } from "./client";
import { formatKey, type ConfigKey } from "./keys";
import { environmentsQuery } from "./rights";

export type Instance = Schemas["Instance"];
export type NodeId = Schemas["NodeId"];

export interface Instances {
  items: Instance[];
  missing: NodeId[]; // nodes that did not answer
  isCut: boolean; // there are more than a browser should load
}

export const isComplete = ({ missing, isCut }: Instances) => missing.length === 0 && !isCut;

// Of one config, of all configs of an application, or of all that the user may read.
export interface Readers {
  config?: ConfigKey | undefined;
  application?: string | undefined;
  environment?: string | undefined;
}

const mostPages = 10;

async function list(where: { key: string } | { prefix: string }): Promise<Instances> {
  const pages: Schemas["InstancePage"][] = [];
  let cursor: string | undefined;
  do {
    const page = await ask(api.GET("/v1/instances", { params: { query: { ...where, limit: 1000, cursor } } }));
    pages.push(page);
    cursor = page.next;
  } while (cursor && pages.length < mostPages);
  return join(
    pages.map(({ items, missing_nodes = [] }) => ({ items, missing: missing_nodes, isCut: Boolean(cursor) })),
  );
}

const join = (parts: Instances[]): Instances => ({
  items: parts.flatMap(({ items }) => items),
  missing: [...new Set(parts.flatMap(({ missing }) => missing))],
  isCut: parts.some(({ isCut }) => isCut),
});

async function find({ config, application, environment }: Readers, client: QueryClient): Promise<Instances> {
  if (config) return list({ key: formatKey(config) });
  if (!application) return list({ prefix: environment ? `${environment}/` : "" });
  const environments = environment
    ? [environment]
    : (await client.ensureQueryData(environmentsQuery)).map(({ name }) => name);
  return join(await Promise.all(environments.map((name) => list({ prefix: `${name}/${application}/` }))));
}

// Apollo's clients ask every five minutes, all others more often.
const quietAfter = 6 * 60_000;
export const isQuiet = ({ seen }: Instance, now = Date.now()) => now - Date.parse(seen) > quietAfter;

// Those that lack the newest version come first, those that were not seen lately last.
const rank = (instance: Instance) => (isQuiet(instance) ? 2 : instance.behind ? 0 : 1);

// One program reads several configs.
const programOf = ({ address, protocol, client, instance }: Instance) =>
  [address, protocol, client, instance].join("\n");
export const countPrograms = (instances: readonly Instance[]) => new Set(instances.map(programOf)).size;

// Instances come and go without a commit. Many of them are work for all nodes.
const interval = (instances: number) => (instances > 2000 ? 60_000 : 5000);

export function useInstances(readers: Readers) {
  return useQuery({
    queryKey: ["instances", readers],
    queryFn: async ({ client }) => {
      const found = await find(readers, client);
      found.items.sort((a, b) => rank(a) - rank(b) || a.key.localeCompare(b.key));
      return found;
    },
    refetchInterval: ({ state }) => interval(state.data?.items.length ?? 0),
  });
}

// Of those that are not quiet.
export const sumActive = (counts: readonly Schemas["InstanceCount"][]) =>
  counts.reduce((sum, { active }) => sum + active, 0);

export function useInstanceCounts(config: ConfigKey) {
  const key = formatKey(config);
  return useQuery({
    queryKey: ["instances", "counts", key],
    queryFn: () => ask(api.GET("/v1/instances/counts", { params: { query: { key } } })),
    refetchInterval: ({ state }) => interval(sumActive(state.data?.items ?? [])),
  });
}
