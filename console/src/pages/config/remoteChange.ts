// Merges into the text what another user has published or saved in the meantime.
import type { QueryClient } from "@tanstack/react-query";

import type { ConfigAddress } from "../../api/address";
import { readDraft, type Draft, type DraftText, type Release } from "./queries";
import { loadBase, loadBaseByNumber, type BaseRelease } from "./initialBuffer";
import type { EditorBuffer } from "./useBuffer";

export type RemoteChange = { release: Release; draft?: undefined } | { draft: Draft; release?: undefined };

export interface MergeInput {
  theirs: RemoteChange;
  text: string;
  ancestor: string; // what both texts were made from
  base: { origin?: BaseRelease; draft?: DraftText }; // what the text is made from once it has theirs
}

export async function loadMergeInput(
  client: QueryClient,
  address: ConfigAddress,
  buffer: EditorBuffer,
  theirs: RemoteChange,
  latest: Release | null,
): Promise<MergeInput> {
  const { origin } = buffer;
  if (theirs.release) {
    const next = await loadBase(client, address, theirs.release);
    return { theirs, text: next.text, ancestor: origin.text, base: { origin: next } };
  }
  const draft = await readDraft(address);
  const base = await loadBaseByNumber(client, address, theirs.draft.base_release, latest);
  const isOlder = base.releaseNumber < origin.releaseNumber;
  return { theirs, text: draft.text, ancestor: isOlder ? base.text : origin.text, base: { draft } };
}
