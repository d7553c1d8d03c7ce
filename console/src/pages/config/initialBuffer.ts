// The text that the editor begins with, and what it was made from.
import type { QueryClient } from "@tanstack/react-query";

import type { ConfigAddress } from "../../api/address";
import { draftQuery, latestReleaseQuery, readDraft, releaseQuery, type DraftText, type Release } from "./queries";
import { findAutosave, type Autosave } from "./autosave";

// The release or deletion on which an edit is based. Its number is 0 if nothing was ever published.
export interface BaseRelease {
  releaseNumber: number;
  revision: number;
  exists: boolean;
  text: string;
}

export interface InitialBuffer {
  text: string;
  origin: BaseRelease;
  draft: DraftText | null; // that the text continues
  autosavedAt: string | null; // when it was typed, if it was neither saved nor published then
  autosave: Autosave | null; // that, as it was kept
  merge: (base: string, theirs: string, mine: string) => string;
}

export async function loadBase(
  client: QueryClient,
  address: ConfigAddress,
  latest: Release | null,
): Promise<BaseRelease> {
  if (!latest) return { releaseNumber: 0, revision: 0, exists: false, text: "" };
  const { release: releaseNumber, revision, deleted } = latest;
  if (deleted) return { releaseNumber, revision, exists: false, text: "" };
  return {
    releaseNumber,
    revision,
    exists: true,
    text: (await client.ensureQueryData(releaseQuery(address, releaseNumber))).content,
  };
}

export async function loadBaseByNumber(
  client: QueryClient,
  address: ConfigAddress,
  releaseNumber: number,
  latest: Release | null,
): Promise<BaseRelease> {
  if (releaseNumber === 0) return loadBase(client, address, null);
  if (latest?.release === releaseNumber) return loadBase(client, address, latest);
  const { revision, content } = await client.ensureQueryData(releaseQuery(address, releaseNumber));
  return { releaseNumber, revision, exists: true, text: content };
}

// Loads the editor's initial text: the latest autosave, else the user's own draft, else the published content. It never
// opens another user's draft.
export async function loadInitialBuffer(
  client: QueryClient,
  address: ConfigAddress,
  user: string,
  canReadDrafts: boolean,
  { restoreAutosave = true } = {},
): Promise<InitialBuffer> {
  const loading = import("../../editor/merge"); // wanted when the page is closed: that waits for nothing
  const latest = await client.fetchQuery({ ...latestReleaseQuery(address), staleTime: 2000 });
  const saved = canReadDrafts ? await client.fetchQuery({ ...draftQuery(address), staleTime: 2000 }) : null;
  const { mergeKeepingBoth } = await loading;
  const autosave = restoreAutosave && findAutosave(address);
  if (autosave) {
    const origin =
      !autosave.from || autosave.from.revision === latest?.revision
        ? await loadBase(client, address, latest)
        : await loadBaseByNumber(client, address, autosave.from.version, latest);
    const draft = saved && saved.revision === autosave.draft ? await readDraft(address) : null;
    return { text: autosave.text, origin, draft, autosavedAt: autosave.time, autosave, merge: mergeKeepingBoth };
  }
  if (saved?.author === user) {
    const draft = await readDraft(address);
    const origin = await loadBaseByNumber(client, address, saved.base_release, latest);
    return { text: draft.text, origin, draft, autosavedAt: null, autosave: null, merge: mergeKeepingBoth };
  }
  const origin = await loadBase(client, address, latest);
  return { text: origin.text, origin, draft: null, autosavedAt: null, autosave: null, merge: mergeKeepingBoth };
}
