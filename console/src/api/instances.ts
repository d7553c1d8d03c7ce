// Which programs read which configs, and which version each of them has.
import { useQuery, type QueryClient } from "@tanstack/react-query";

import { api, unwrap, type Schemas } from "./client";
import { dependsOn } from "./dependencies";
import { formatAddress, type ConfigAddress } from "./address";
import { environmentsQuery } from "./authorization";

export type Instance = Schemas["Instance"];
export type NodeId = Schemas["NodeId"];
export type InstanceState = Instance["state"];
export type StateCounts = Schemas["StateCounts"];

export const instanceStates = ["applied", "delivered", "running", "refused", "lost", "unknown"] as const;

const buildStateCounts = (count: (state: InstanceState) => number) =>
  Object.fromEntries(instanceStates.map((state) => [state, count(state)])) as StateCounts;
export const countStates = (instances: readonly Instance[]) =>
  buildStateCounts((state) => instances.filter((instance) => instance.state === state).length);
export const sumStates = (counts: readonly StateCounts[]) =>
  buildStateCounts((state) => counts.reduce((sum, count) => sum + count[state], 0));
export const totalInstances = (counts: StateCounts) => instanceStates.reduce((sum, state) => sum + counts[state], 0);

export interface InstanceList {
  items: Instance[];
  missingNodes: NodeId[]; // nodes that did not answer
  isFilling: boolean; // a node has just started, and has not heard from all instances yet
  hasOverflow: boolean; // a node has more instances than it can track
  isTruncated: boolean; // there are more than a browser should load
}

export const isComplete = ({ missingNodes, isFilling, hasOverflow, isTruncated }: InstanceList) =>
  missingNodes.length === 0 && !isFilling && !hasOverflow && !isTruncated;

// Selects instances by change, config, application or environment. An empty filter selects all that the user can see.
export interface InstanceFilter {
  change?: number | undefined;
  config?: ConfigAddress | undefined;
  application?: string | undefined;
  environment?: string | undefined;
}

const maxPages = 10;

async function fetchInstances(
  filter: { change: number } | { address: string } | { prefix: string },
): Promise<InstanceList> {
  const pages: Schemas["InstancePage"][] = [];
  let cursor: string | undefined;
  do {
    const page = await unwrap(api.GET("/v1/instances", { params: { query: { ...filter, limit: 1000, cursor } } }));
    pages.push(page);
    cursor = page.next;
  } while (cursor && pages.length < maxPages);
  return mergeLists(
    pages.map(({ items, missing_nodes = [], filling = false, overflow = false }) => ({
      items,
      missingNodes: missing_nodes,
      isFilling: filling,
      hasOverflow: overflow,
      isTruncated: Boolean(cursor),
    })),
  );
}

const mergeLists = (parts: InstanceList[]): InstanceList => ({
  items: parts.flatMap(({ items }) => items),
  missingNodes: [...new Set(parts.flatMap(({ missingNodes }) => missingNodes))],
  isFilling: parts.some(({ isFilling }) => isFilling),
  hasOverflow: parts.some(({ hasOverflow }) => hasOverflow),
  isTruncated: parts.some(({ isTruncated }) => isTruncated),
});

async function findInstances(
  { change, config, application, environment }: InstanceFilter,
  client: QueryClient,
): Promise<InstanceList> {
  if (change) return fetchInstances({ change });
  if (config) return fetchInstances({ address: formatAddress(config) });
  if (!application) return fetchInstances({ prefix: environment ? `${environment}/` : "" });
  const environments = environment
    ? [environment]
    : (await client.ensureQueryData(environmentsQuery)).map(({ name }) => name);
  return mergeLists(
    await Promise.all(environments.map((name) => fetchInstances({ prefix: `${name}/${application}/` }))),
  );
}

export const instanceName = ({ instance, ip }: Instance) => instance || ip;
export const isUnhealthy = ({ state }: Instance) => state === "refused" || state === "lost";

const rank = ({ state, behind }: Instance) => (state === "refused" ? 0 : state === "lost" ? 1 : behind ? 2 : 3);
const collator = new Intl.Collator(undefined, { numeric: true });

export const instanceId = ({ address, ip, protocol, client, instance, application }: Instance) =>
  [address, ip, protocol, client, instance, application].join("\n");

// An instance is one program, however many configs it reads.
export const configAddresses = ({ address, configs }: Instance) =>
  configs?.map((config) => config.address) ?? [address];

// Returns the instance as a reader of only those configs that `selects` accepts, or undefined if it reads none.
export function narrowInstance(instance: Instance, selects: (address: string) => boolean): Instance | undefined {
  if (!instance.configs) return selects(instance.address) ? instance : undefined;
  const configs = instance.configs.filter(({ address }) => selects(address));
  const shown = configs.find(({ address }) => address === instance.address) ?? configs[0];
  if (!shown) return undefined;
  const refusal = shown.address === instance.address ? instance.refusal : undefined;
  return {
    ...instance,
    ...shown,
    change: shown.change,
    behind: configs.some(({ behind }) => behind),
    refusal,
    configs,
  };
}

// Returns the numbers of the changes in progress that the instance runs.
export const runningChanges = (instance: Instance) => [
  ...new Set([instance, ...(instance.configs ?? [])].flatMap(({ change }) => change ?? [])),
];

// Instances come and go without a commit. Many of them are work for all nodes.
const pollIntervalMs = (instances: number, fastPolling = false) =>
  fastPolling ? Math.max(1000, 3 * instances) : instances > 2000 ? 60_000 : 5000;

// Polls the instances: refused first, then lost, then outdated. `fastPolling` is for views that show live progress.
export function useInstances(filter: InstanceFilter, { fastPolling = false } = {}) {
  return useQuery({
    queryKey: ["instances", filter],
    queryFn: async ({ client }) => {
      const result = await findInstances(filter, client);
      result.items.sort(
        (a, b) =>
          rank(a) - rank(b) ||
          collator.compare(a.address, b.address) ||
          collator.compare(instanceName(a), instanceName(b)),
      );
      return result;
    },
    refetchInterval: ({ state }) => pollIntervalMs(state.data?.items.length ?? 0, fastPolling),
    meta: dependsOn(["config"], filter.config ?? { env: filter.environment, app: filter.application }),
  });
}

export function useInstanceCounts(config: ConfigAddress, { fastPolling = false } = {}) {
  const key = formatAddress(config);
  return useQuery({
    queryKey: ["instances", "counts", key],
    queryFn: () => unwrap(api.GET("/v1/instances/counts", { params: { query: { address: key } } })),
    refetchInterval: ({ state }) =>
      pollIntervalMs(state.data?.items.reduce((sum, { instances }) => sum + instances, 0) ?? 0, fastPolling),
    meta: dependsOn(["config"], config),
  });
}
