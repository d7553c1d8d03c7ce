import { useEffect } from "react";
import { useQueryClient } from "@tanstack/react-query";

import type { ConfigAddress } from "../../api/address";
import { discardDraft } from "./mutations";
import { setCachedDraft, readDraft, type Draft, type Release } from "./queries";
import { loadBase } from "./initialBuffer";
import type { EditorBuffer } from "./useBuffer";

// Applies newer releases and the user's own newer drafts to an unmodified buffer. Returns the changes that need a
// decision by the user.
export function useRemoteChanges(
  address: ConfigAddress,
  buffer: EditorBuffer,
  latest: Release | null,
  saved: Draft | null | undefined,
  user: string,
) {
  const client = useQueryClient();
  const { origin, draft, isUnsaved, syncRelease, syncDraft } = buffer;
  const release = latest && latest.revision > origin.revision ? latest : null;
  const isPristine = !isUnsaved && !draft;

  useEffect(() => {
    if (!release) return;
    void loadBase(client, address, release)
      .then(async (next) => {
        const published = syncRelease(next);
        if (!published) return;
        await discardDraft(address, published.revision);
        await setCachedDraft(client, address, null);
      })
      .catch(() => undefined); // the next look at the node tries again
  }, [client, address, release, buffer, syncRelease]);

  // The draft was published or discarded elsewhere.
  const isGone = draft !== null && saved === null;
  useEffect(() => {
    if (isGone) syncDraft(null);
  }, [isGone, syncDraft]);

  // The user has saved it on another tab or with the command line.
  const other = saved && saved.revision > (draft?.revision ?? 0) ? saved : null;
  const isOwn = other?.author === user && !isUnsaved;
  useEffect(() => {
    if (isOwn) void readDraft(address).then(syncDraft, () => undefined); // gone again
  }, [isOwn, other?.revision, address, buffer, syncDraft]);

  return { release: isPristine ? null : release, other: isOwn ? null : other };
}
