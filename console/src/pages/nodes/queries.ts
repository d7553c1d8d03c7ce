import { api, unwrap, type Schemas } from "../../api/client";
import { dependsOn } from "../../api/dependencies";
import { isNodeAway, isNotFound } from "../../api/errors";

export type NodeStatus = Schemas["Node"];
export type Member = Schemas["Member"];

// Which nodes are reachable, and how far behind they are, changes without a commit.
export const clusterQuery = {
  queryKey: ["cluster"],
  queryFn: () => unwrap(api.GET("/v1/cluster")),
  refetchInterval: 3000,
  meta: dependsOn(["node"]),
};

export const healthQuery = {
  queryKey: ["health"],
  queryFn: () => unwrap(api.GET("/healthz")),
  refetchInterval: 10_000,
  meta: dependsOn(["node"]),
};

// null: the node has none.
const nullIfNotFound = <T>(response: Promise<T>): Promise<T | null> =>
  response.catch((error: unknown) => {
    if (isNotFound(error)) return null;
    throw error;
  });

export const archiveQuery = {
  queryKey: ["archive"],
  queryFn: () => nullIfNotFound(unwrap(api.GET("/v1/archive"))),
  refetchInterval: 10_000,
  meta: { live: false },
};

export const edgeQuery = {
  queryKey: ["edge"],
  queryFn: () => nullIfNotFound(unwrap(api.GET("/v1/edge"))),
  refetchInterval: 10_000,
  meta: { live: false },
};

export interface BackupListing {
  list?: Schemas["Backups"] | null;
  failure?: unknown; // why the node cannot list them
}

// Lists the backups. This reads the backup storage, so it is polled rarely and ignores commits. A failure is a result:
// it is shown at once, and stays while the next attempt runs.
export const backupsQuery = {
  queryKey: ["backups"],
  queryFn: async (): Promise<BackupListing> => {
    try {
      return { list: await nullIfNotFound(unwrap(api.GET("/v1/backups"))) };
    } catch (failure) {
      if (isNodeAway(failure)) throw failure;
      return { failure };
    }
  },
  refetchInterval: 60_000,
  meta: { live: false },
};

// Fetches the recent metrics of one node, or of all nodes if `node` is undefined.
export const metricsQuery = (node: string | undefined) => ({
  queryKey: ["metrics", node],
  queryFn: () => unwrap(api.GET("/v1/metrics/recent", { params: { query: { node } } })),
  refetchInterval: 10_000,
  meta: { live: false },
});
