// Which programs read which configs, and which version each of them has.
import { useQuery, type QueryClient } from "@tanstack/react-query";

import { api, ask, type Schemas } from "./client";
import { dependsOn } from "./dependencies";
import { formatKey, type ConfigKey } from "./keys";
import { environmentsQuery } from "./rights";

export type Instance = Schemas["Instance"];
export type NodeId = Schemas["NodeId"];
export type State = Instance["state"];
export type StateCounts = Schemas["StateCounts"];

export const states = ["applied", "running", "refused", "lost", "unknown"] as const;

const countEach = (count: (state: State) => number) =>
  Object.fromEntries(states.map((state) => [state, count(state)])) as StateCounts;
export const countStates = (instances: readonly Instance[]) =>
  countEach((state) => instances.filter((one) => one.state === state).length);
export const sumStates = (counts: readonly StateCounts[]) =>
  countEach((state) => counts.reduce((sum, one) => sum + one[state], 0));
export const totalOf = (counts: StateCounts) => states.reduce((sum, state) => sum + counts[state], 0);

export interface Instances {
  items: Instance[];
  missing: NodeId[]; // nodes that did not answer
  isFilling: boolean; // a node has just started, and has not heard from all instances yet
  isCut: boolean; // there are more than a browser should load
}

export const isComplete = ({ missing, isFilling, isCut }: Instances) => missing.length === 0 && !isFilling && !isCut;

// Of one config, of all configs of an application, or of all that the user may read.
export interface Readers {
  config?: ConfigKey | undefined;
  application?: string | undefined;
  environment?: string | undefined;
}

const mostPages = 10;

async function list(where: { address: string } | { prefix: string }): Promise<Instances> {
  const pages: Schemas["InstancePage"][] = [];
  let cursor: string | undefined;
  do {
    const page = await ask(api.GET("/v1/instances", { params: { query: { ...where, limit: 1000, cursor } } }));
    pages.push(page);
    cursor = page.next;
  } while (cursor && pages.length < mostPages);
  return join(
    pages.map(({ items, missing_nodes = [], filling = false }) => ({
      items,
      missing: missing_nodes,
      isFilling: filling,
      isCut: Boolean(cursor),
    })),
  );
}

const join = (parts: Instances[]): Instances => ({
  items: parts.flatMap(({ items }) => items),
  missing: [...new Set(parts.flatMap(({ missing }) => missing))],
  isFilling: parts.some(({ isFilling }) => isFilling),
  isCut: parts.some(({ isCut }) => isCut),
});

async function find({ config, application, environment }: Readers, client: QueryClient): Promise<Instances> {
  if (config) return list({ address: formatKey(config) });
  if (!application) return list({ prefix: environment ? `${environment}/` : "" });
  const environments = environment
    ? [environment]
    : (await client.ensureQueryData(environmentsQuery)).map(({ name }) => name);
  return join(await Promise.all(environments.map((name) => list({ prefix: `${name}/${application}/` }))));
}

export const nameOf = ({ instance, ip }: Instance) => instance || ip;
export const isHarmed = ({ state }: Instance) => state === "refused" || state === "lost";

// The gray release that it has got last, also if it has refused that; "": the published content.
export const grayOf = ({ state, refusal, gray }: Instance) => (state === "refused" ? (refusal?.gray ?? "") : gray);

const rank = ({ state, behind }: Instance) => (state === "refused" ? 0 : state === "lost" ? 1 : behind ? 2 : 3);
const collator = new Intl.Collator(undefined, { numeric: true });

// One program reads several configs.
const programOf = ({ ip, protocol, client, instance, application }: Instance) =>
  [ip, protocol, client, instance, application].join("\n");
export const idOf = (instance: Instance) => `${instance.address}\n${programOf(instance)}`;

// One for each program, with the config that needs attention most. Requires the order of useInstances().
export const programsOf = (instances: readonly Instance[]) => [
  ...new Map([...instances].reverse().map((one) => [programOf(one), one])).values(),
];

// Instances come and go without a commit. Many of them are work for all nodes.
const interval = (instances: number, isQuick = false) =>
  isQuick ? Math.max(1000, 3 * instances) : instances > 2000 ? 60_000 : 5000;

// Refused ones come first, then lost and outdated ones. `isQuick`: somebody watches them change.
export function useInstances(readers: Readers, { isQuick = false } = {}) {
  return useQuery({
    queryKey: ["instances", readers],
    queryFn: async ({ client }) => {
      const found = await find(readers, client);
      found.items.sort(
        (a, b) => rank(a) - rank(b) || collator.compare(a.address, b.address) || collator.compare(nameOf(a), nameOf(b)),
      );
      return found;
    },
    refetchInterval: ({ state }) => interval(state.data?.items.length ?? 0, isQuick),
    meta: dependsOn(["config"], readers.config ?? { env: readers.environment, app: readers.application }),
  });
}

export function useInstanceCounts(config: ConfigKey, { isQuick = false } = {}) {
  const key = formatKey(config);
  return useQuery({
    queryKey: ["instances", "counts", key],
    queryFn: () => ask(api.GET("/v1/instances/counts", { params: { query: { address: key } } })),
    refetchInterval: ({ state }) =>
      interval(state.data?.items.reduce((sum, { instances }) => sum + instances, 0) ?? 0, isQuick),
    meta: dependsOn(["config"], config),
  });
}
