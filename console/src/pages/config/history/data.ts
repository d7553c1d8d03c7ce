import { api, ask, type Schemas } from "../../../api/client";
import { dependsOn } from "../../../api/dependencies";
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
  meta: dependsOn(["config"], key),
});

export type PastGray = Schemas["GrayContent"];

export interface Chosen {
  before?: Release | undefined; // absent: there was nothing
  after: Release;
}

// Names a release in an address. It is the revision, because a deletion has the version of the release before it. The
// history that a migration has brought shares one revision, so these releases have their negated version.
export function idOf(releases: readonly Release[], release: Release): number {
  return releases.find((one) => one.revision === release.revision) === release ? release.revision : -release.release;
}

export const indexOf = (releases: readonly Release[], id: number | undefined) =>
  releases.findIndex((one) => one.revision === id || -one.release === id);

export function choose(releases: readonly Release[], id?: number, base?: number): Chosen | undefined {
  const index = Math.max(indexOf(releases, id), 0);
  const after = releases[index];
  if (!after) return undefined;
  const otherIndex = indexOf(releases, base);
  const other = releases[otherIndex];
  if (!other) return { after, before: releases[index + 1] };
  return otherIndex > index ? { before: other, after } : { before: after, after: other };
}

// Whether a later rollback went back past this release. The console never suggests such a release; users can choose it.
export const wasRolledBack = (releases: readonly Release[], { release: version }: Release) =>
  releases.some((later) => later.release > version && (later.rolled_back_from ?? Infinity) < version);
