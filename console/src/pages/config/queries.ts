// What the page of a config asks the node for.
import type { QueryClient } from "@tanstack/react-query";

import { api, unwrap, fetchAllPages, type Schemas } from "../../api/client";
import { dependsOn } from "../../api/dependencies";
import { isNotFound } from "../../api/errors";
import { formatAddress, type ConfigAddress } from "../../api/address";

export type Release = Schemas["Release"];
export type Draft = Schemas["Draft"];
type ReleaseWithContent = Schemas["ReleaseWithContent"];

// The largest revision that this page has created or received. The next node that is asked may not have it yet, and
// would show what was before.
let latestRevision = 0;
export const recordRevision = (revision: number) => {
  latestRevision = Math.max(latestRevision, revision);
};

const nullIfNotFound = (error: unknown) => {
  if (isNotFound(error)) return null;
  throw error;
};

// The latest line of the history: a release or a deletion; null: there never was such a config.
export const latestReleaseQuery = (address: ConfigAddress) => ({
  queryKey: ["config", formatAddress(address), "newest"],
  queryFn: async (): Promise<Release | null> => {
    const params = { path: address, query: { limit: 1, min_revision: latestRevision } };
    const page = await unwrap(api.GET("/v1/releases/{env}/{app}/{cluster}/{name}", { params })).catch(nullIfNotFound);
    const latest = (page as Schemas["ReleasePage"] | null)?.items[0] ?? null;
    if (latest) recordRevision(latest.revision); // its text is requested next
    return latest;
  },
  meta: dependsOn(["config"], address),
});

export const releasesQuery = (address: ConfigAddress) => ({
  queryKey: ["config", formatAddress(address), "releases"],
  queryFn: async () => {
    const params = { path: address, query: { limit: 100, min_revision: latestRevision } };
    return (await unwrap(api.GET("/v1/releases/{env}/{app}/{cluster}/{name}", { params }))) as Schemas["ReleasePage"];
  },
  meta: dependsOn(["config"], address),
});

// A release never changes. Its text comes within JSON: that keeps a byte order mark, which the browser cuts off otherwise.
export const releaseQuery = (address: ConfigAddress, releaseNumber: number) => ({
  queryKey: ["config", formatAddress(address), "release", releaseNumber],
  queryFn: async () => {
    const params = { path: address, query: { release: releaseNumber, min_revision: latestRevision } };
    return (await unwrap(api.GET("/v1/releases/{env}/{app}/{cluster}/{name}", { params }))) as ReleaseWithContent;
  },
  staleTime: Infinity,
  meta: { live: false },
});

export const draftQuery = (address: ConfigAddress) => ({
  queryKey: ["config", formatAddress(address), "draft"],
  queryFn: async (): Promise<Draft | null> => {
    const { env: environment, app: application, cluster, name: prefix } = address;
    const query = { environment, application, cluster, prefix, limit: 1, min_revision: latestRevision };
    const { items } = await unwrap(api.GET("/v1/drafts", { params: { query } }));
    return items.find((draft) => draft.address === formatAddress(address)) ?? null;
  },
  meta: dependsOn(["config"], address),
});

// Updates the cached draft, and cancels requests in flight that would restore the old one.
export async function setCachedDraft(client: QueryClient, address: ConfigAddress, draft: Draft | null) {
  const { queryKey } = draftQuery(address);
  await client.cancelQueries({ queryKey });
  client.setQueryData(queryKey, draft);
}

export interface DraftText {
  revision: number;
  text: string;
  format: Draft["format"];
}

export async function readDraft(address: ConfigAddress): Promise<DraftText> {
  const { data, response } = await api.GET("/v1/drafts/{env}/{app}/{cluster}/{name}", {
    params: { path: address, query: { min_revision: latestRevision } },
    parseAs: "arrayBuffer",
  });
  return {
    revision: Number(response.headers.get("X-Config-Revision")),
    text: new TextDecoder("utf-8", { ignoreBOM: true }).decode(data as ArrayBuffer),
    format: response.headers.get("X-Config-Format") as Draft["format"],
  };
}

// The config of the same name in all environments.
export const siblingsQuery = ({ app, cluster, name }: ConfigAddress) => ({
  queryKey: ["siblings", app, cluster, name],
  queryFn: async () => {
    const query = { application: app, cluster, prefix: name, limit: 1000, min_revision: latestRevision };
    const items = await fetchAllPages((cursor) => api.GET("/v1/configs", { params: { query: { ...query, cursor } } }));
    return items.filter((config) => config.name === name);
  },
  meta: dependsOn(["config"], { app }),
});
