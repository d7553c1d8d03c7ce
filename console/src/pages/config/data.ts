// What the page of a config asks the node for.
import type { QueryClient } from "@tanstack/react-query";

import { api, ask, askAll, type Schemas } from "../../api/client";
import { dependsOn } from "../../api/dependencies";
import { isNotFound } from "../../api/errors";
import { formatKey, type ConfigKey } from "../../api/keys";

export type Release = Schemas["Release"];
export type Draft = Schemas["Draft"];
type ReleaseWithContent = Schemas["ReleaseWithContent"];

// The largest revision that this page has created or received. The next node that is asked may not have it yet, and
// would show what was before.
let known = 0;
export const noteRevision = (revision: number) => {
  known = Math.max(known, revision);
};

const nullWhenMissing = (error: unknown) => {
  if (isNotFound(error)) return null;
  throw error;
};

// The newest line of the history: a release or a deletion; null: there never was such a config.
export const newestQuery = (key: ConfigKey) => ({
  queryKey: ["config", formatKey(key), "newest"],
  queryFn: async (): Promise<Release | null> => {
    const params = { path: key, query: { limit: 1, min_revision: known } };
    const page = await ask(api.GET("/v1/releases/{env}/{app}/{cluster}/{name}", { params })).catch(nullWhenMissing);
    const newest = (page as Schemas["ReleasePage"] | null)?.items[0] ?? null;
    if (newest) noteRevision(newest.revision); // its text is requested next
    return newest;
  },
  meta: dependsOn(["config"], key),
});

export const releasesQuery = (key: ConfigKey) => ({
  queryKey: ["config", formatKey(key), "releases"],
  queryFn: async () => {
    const params = { path: key, query: { limit: 100, min_revision: known } };
    return (await ask(api.GET("/v1/releases/{env}/{app}/{cluster}/{name}", { params }))) as Schemas["ReleasePage"];
  },
  meta: dependsOn(["config"], key),
});

// A release never changes. Its text comes within JSON: that keeps a byte order mark, which the browser cuts off otherwise.
export const releaseQuery = (key: ConfigKey, version: number) => ({
  queryKey: ["config", formatKey(key), "release", version],
  queryFn: async () => {
    const params = { path: key, query: { release: version, min_revision: known } };
    return (await ask(api.GET("/v1/releases/{env}/{app}/{cluster}/{name}", { params }))) as ReleaseWithContent;
  },
  staleTime: Infinity,
  meta: { live: false },
});

export const draftQuery = (key: ConfigKey) => ({
  queryKey: ["config", formatKey(key), "draft"],
  queryFn: async (): Promise<Draft | null> => {
    const { env: environment, app: application, cluster, name: prefix } = key;
    const query = { environment, application, cluster, prefix, limit: 1, min_revision: known };
    const { items } = await ask(api.GET("/v1/drafts", { params: { query } }));
    return items.find((draft) => draft.address === formatKey(key)) ?? null;
  },
  meta: dependsOn(["config"], key),
});

// After the user has saved or removed it: an answer that is still under way would bring the old one back.
export async function noteDraft(client: QueryClient, key: ConfigKey, draft: Draft | null) {
  const { queryKey } = draftQuery(key);
  await client.cancelQueries({ queryKey });
  client.setQueryData(queryKey, draft);
}

export interface DraftText {
  revision: number;
  text: string;
  format: Draft["format"];
}

export async function readDraft(key: ConfigKey): Promise<DraftText> {
  const { data, response } = await api.GET("/v1/drafts/{env}/{app}/{cluster}/{name}", {
    params: { path: key, query: { min_revision: known } },
    parseAs: "arrayBuffer",
  });
  return {
    revision: Number(response.headers.get("X-Config-Revision")),
    text: new TextDecoder("utf-8", { ignoreBOM: true }).decode(data as ArrayBuffer),
    format: response.headers.get("X-Config-Format") as Draft["format"],
  };
}

// The config of the same name in all environments.
export const siblingsQuery = ({ app, cluster, name }: ConfigKey) => ({
  queryKey: ["siblings", app, cluster, name],
  queryFn: async () => {
    const query = { application: app, cluster, prefix: name, limit: 1000, min_revision: known };
    const items = await askAll((cursor) => api.GET("/v1/configs", { params: { query: { ...query, cursor } } }));
    return items.filter((config) => config.name === name);
  },
  meta: dependsOn(["config"], { app }),
});
