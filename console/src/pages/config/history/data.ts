import { api, ask, type Schemas } from "../../../api/client";
import { formatKey, type ConfigKey } from "../../../api/keys";
import type { Release } from "../data";

// Newest first. Old versions come from the archive in the same way.
export const historyQuery = (key: ConfigKey) => ({
  queryKey: ["config", formatKey(key), "history"],
  queryFn: async ({ pageParam }: { pageParam: string | undefined }) => {
    const params = { path: key, query: { limit: 50, cursor: pageParam } };
    return (await ask(api.GET("/v1/releases/{env}/{app}/{cluster}/{name}", { params }))) as Schemas["ReleasePage"];
  },
  initialPageParam: undefined as string | undefined,
  getNextPageParam: (last: Schemas["ReleasePage"]) => last.next,
});

export type PastGray = Schemas["GrayContent"];

export interface Chosen {
  before?: Release | undefined; // absent: there was nothing
  after: Release;
}

// By revision: a deletion has the version of the release before it.
export function choose(releases: readonly Release[], revision?: number, base?: number): Chosen | undefined {
  const index = releases.findIndex((one) => one.revision === revision);
  const after = releases[Math.max(index, 0)];
  if (!after) return undefined;
  const other = releases.find((one) => one.revision === base);
  if (!other) return { after, before: releases[Math.max(index, 0) + 1] };
  return other.revision < after.revision ? { before: other, after } : { before: after, after: other };
}
