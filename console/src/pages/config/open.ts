// The text that the editor begins with, and what it was made from.
import type { QueryClient } from "@tanstack/react-query";

import type { ConfigKey } from "../../api/keys";
import { draftQuery, newestQuery, readDraft, releaseQuery, type DraftText, type Release } from "./data";
import { findKept, type Kept } from "./kept";

// A release or a deletion, with its text. Version 0: nothing was ever published.
export interface Origin {
  version: number;
  revision: number;
  exists: boolean;
  text: string;
}

export interface Opened {
  text: string;
  origin: Origin;
  draft: DraftText | null; // that the text continues
  typed: string | null; // when it was typed, if it was neither saved nor published then
  kept: Kept | null; // that, as it was kept
  join: (base: string, theirs: string, mine: string) => string;
}

export async function loadOrigin(client: QueryClient, key: ConfigKey, newest: Release | null): Promise<Origin> {
  if (!newest) return { version: 0, revision: 0, exists: false, text: "" };
  const { release: version, revision, deleted } = newest;
  if (deleted) return { version, revision, exists: false, text: "" };
  return { version, revision, exists: true, text: (await client.ensureQueryData(releaseQuery(key, version))).content };
}

export async function loadVersion(
  client: QueryClient,
  key: ConfigKey,
  version: number,
  newest: Release | null,
): Promise<Origin> {
  if (version === 0) return loadOrigin(client, key, null);
  if (newest?.release === version) return loadOrigin(client, key, newest);
  const { revision, content } = await client.ensureQueryData(releaseQuery(key, version));
  return { version, revision, exists: true, text: content };
}

// What was typed here last and is not saved; else the user's own draft; else what is live. Another person's draft is
// opened only when it is asked for.
export async function open(
  client: QueryClient,
  key: ConfigKey,
  user: string,
  seesDrafts: boolean,
  { restoresTyped = true } = {},
): Promise<Opened> {
  const loading = import("../../editor/merge"); // wanted when the page is closed: that waits for nothing
  const newest = await client.fetchQuery({ ...newestQuery(key), staleTime: 2000 });
  const saved = seesDrafts ? await client.fetchQuery({ ...draftQuery(key), staleTime: 2000 }) : null;
  const { join } = await loading;
  const kept = restoresTyped && findKept(key);
  if (kept) {
    const origin =
      !kept.from || kept.from.revision === newest?.revision
        ? await loadOrigin(client, key, newest)
        : await loadVersion(client, key, kept.from.version, newest);
    const draft = saved && saved.revision === kept.draft ? await readDraft(key) : null;
    return { text: kept.text, origin, draft, typed: kept.time, kept, join };
  }
  if (saved?.author === user) {
    const draft = await readDraft(key);
    const origin = await loadVersion(client, key, saved.base_release, newest);
    return { text: draft.text, origin, draft, typed: null, kept: null, join };
  }
  const origin = await loadOrigin(client, key, newest);
  return { text: origin.text, origin, draft: null, typed: null, kept: null, join };
}
