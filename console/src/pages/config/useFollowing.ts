import { useEffect } from "react";
import { useQueryClient } from "@tanstack/react-query";

import type { ConfigKey } from "../../api/keys";
import { discardDraft } from "./changes";
import { noteDraft, readDraft, type Draft, type Release } from "./data";
import { loadOrigin } from "./open";
import type { Sheet } from "./useSheet";

// What others did since the text was opened. Where nothing was typed, the editor shows it at once; else it is for the
// user to decide, and it is returned.
export function useFollowing(
  key: ConfigKey,
  sheet: Sheet,
  newest: Release | null,
  saved: Draft | null | undefined,
  user: string,
) {
  const client = useQueryClient();
  const { origin, draft, isUnsaved, followRelease, followDraft } = sheet;
  const release = newest && newest.revision > origin.revision ? newest : null;
  const isFree = !isUnsaved && !draft;

  useEffect(() => {
    if (!release) return;
    void loadOrigin(client, key, release)
      .then(async (next) => {
        const published = followRelease(next);
        if (!published) return;
        await discardDraft(key, published.revision);
        await noteDraft(client, key, null);
      })
      .catch(() => undefined); // the next look at the node tries again
  }, [client, key, release, sheet, followRelease]);

  // The draft was published or discarded elsewhere.
  const isGone = draft !== null && saved === null;
  useEffect(() => {
    if (isGone) followDraft(null);
  }, [isGone, followDraft]);

  // The user has saved it on another tab or with the command line.
  const other = saved && saved.revision > (draft?.revision ?? 0) ? saved : null;
  const isOwn = other?.author === user && !isUnsaved;
  useEffect(() => {
    if (isOwn) void readDraft(key).then(followDraft, () => undefined); // gone again
  }, [isOwn, other?.revision, key, sheet, followDraft]);

  return { release: isFree ? null : release, other: isOwn ? null : other };
}
