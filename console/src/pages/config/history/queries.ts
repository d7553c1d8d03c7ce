import { api, unwrap, type Schemas } from "../../../api/client";
import { dependsOn } from "../../../api/dependencies";
import { formatAddress, type ConfigAddress } from "../../../api/address";
import type { Release } from "../queries";

// Latest first. Old versions come from the archive in the same way.
export const historyQuery = (address: ConfigAddress) => ({
  queryKey: ["config", formatAddress(address), "history"],
  queryFn: async ({ pageParam }: { pageParam: string | undefined }) => {
    const params = { path: address, query: { limit: 50, cursor: pageParam } };
    return (await unwrap(api.GET("/v1/releases/{env}/{app}/{cluster}/{name}", { params }))) as Schemas["ReleasePage"];
  },
  initialPageParam: undefined as string | undefined,
  getNextPageParam: (last: Schemas["ReleasePage"]) => last.next,
  meta: dependsOn(["config"], address),
});

export interface ReleasePair {
  before?: Release | undefined; // absent: there was nothing
  after: Release;
}

// Names a release in an address. It is the revision, because a deletion has the version of the release before it. The
// history that a migration has brought shares one revision, so these releases have their negated version.
export function releaseId(releases: readonly Release[], release: Release): number {
  return releases.find((candidate) => candidate.revision === release.revision) === release
    ? release.revision
    : -release.release;
}

export const findReleaseIndex = (releases: readonly Release[], id: number | undefined) =>
  releases.findIndex((release) => release.revision === id || -release.release === id);

export function selectReleases(releases: readonly Release[], id?: number, base?: number): ReleasePair | undefined {
  const index = Math.max(findReleaseIndex(releases, id), 0);
  const after = releases[index];
  if (!after) return undefined;
  const otherIndex = findReleaseIndex(releases, base);
  const other = releases[otherIndex];
  if (!other) return { after, before: releases[index + 1] };
  return otherIndex > index ? { before: other, after } : { before: after, after: other };
}

// Whether a later rollback went back past this release. The console never suggests such a release; users can choose it.
export const wasRolledBack = (releases: readonly Release[], { release: releaseNumber }: Release) =>
  releases.some((later) => later.release > releaseNumber && (later.rolled_back_from ?? Infinity) < releaseNumber);
