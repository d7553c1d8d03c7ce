// Merges into the text what another user has published or saved in the meantime.
import type { QueryClient } from "@tanstack/react-query";

import type { ConfigKey } from "../../api/keys";
import { readDraft, type Draft, type DraftText, type Release } from "./data";
import { loadOrigin, loadVersion, type Origin } from "./open";
import type { Sheet } from "./useSheet";

export type Theirs = { release: Release; draft?: undefined } | { draft: Draft; release?: undefined };

export interface Offer {
  theirs: Theirs;
  text: string;
  ancestor: string; // what both texts were made from
  now: { origin?: Origin; draft?: DraftText }; // what the text is made from once it has theirs
}

export async function loadOffer(
  client: QueryClient,
  key: ConfigKey,
  sheet: Sheet,
  theirs: Theirs,
  newest: Release | null,
): Promise<Offer> {
  const { origin } = sheet;
  if (theirs.release) {
    const next = await loadOrigin(client, key, theirs.release);
    return { theirs, text: next.text, ancestor: origin.text, now: { origin: next } };
  }
  const draft = await readDraft(key);
  const base = await loadVersion(client, key, theirs.draft.base_release, newest);
  const isOlder = base.version < origin.version;
  return { theirs, text: draft.text, ancestor: isOlder ? base.text : origin.text, now: { draft } };
}
