// The texts of the edit form, merged with what others have published or saved.
import type { QueryClient } from "@tanstack/react-query";

import { parseAddress } from "../../api/address";
import type { Change, Edit } from "../../api/changes";
import { isConflict, resolveConflicts, type MergeRegion } from "../../editor/merge";
import { latestReleaseQuery, releaseQuery } from "../config/queries";
import { mergeEdit } from "./mergeEdit";

export interface EditState {
  edit: Edit; // as the change had it when the text was last merged
  text: string;
  live: number; // the revision that a deletion expects; 0: nothing is published
  baseRelease: number; // that the text is based on; the node merges it with later ones
  merged?: number | "change"; // the release, or the newer content of the change, that is joined with the text
  conflicts?: MergeRegion[] | undefined; // the result of that, if the user has to choose; then `text` is not merged
}

async function join(state: EditState, ancestor: string, theirs: string, merged: number | "change") {
  const parts = await mergeEdit(ancestor, theirs, state.text, state.edit.format ?? "text");
  const result = parts.some(isConflict) ? { conflicts: parts } : { text: resolveConflicts(parts, () => []) };
  return { ...state, ...result, merged };
}

async function loadEditState(client: QueryClient, edit: Edit, typed: EditState | undefined): Promise<EditState> {
  const address = parseAddress(edit.address);
  const latest = await client.fetchQuery({ ...latestReleaseQuery(address), staleTime: 0 });
  const existing = latest && !latest.deleted ? latest : null;
  const state = {
    edit,
    text: typed?.text ?? edit.content ?? "",
    live: existing?.revision ?? 0,
    baseRelease: existing?.release ?? 0,
  };
  if (edit.remove) return state;
  const base = typed?.baseRelease ?? edit.base_release ?? 0;
  // Someone has saved the change, or the node shows it merged with a release.
  if (typed && !edit.release && edit.content !== typed.edit.content) {
    const baseRelease = Math.max(base, edit.base_release ?? 0);
    return join({ ...state, baseRelease }, typed.edit.content ?? "", edit.content ?? "", "change");
  }
  if (!existing || (!edit.outdated && base === existing.release)) return state;
  const getContent = async (release: number) =>
    release > 0 ? (await client.ensureQueryData(releaseQuery(address, release))).content : "";
  // Once the change is published, its content is what the text and the release have in common.
  const isPublished = (edit.release ?? 0) > base;
  const ancestor = isPublished ? ((typed?.edit ?? edit).content ?? "") : await getContent(base);
  return join(state, ancestor, await getContent(existing.release), existing.release);
}

// Returns a text for each edit of the change. `typed` has those of a form that could not be saved: they are continued,
// and stay even if the change has lost their edits.
export async function loadEditStates(client: QueryClient, change: Change, typed: EditState[]) {
  const altered = typed.filter(({ edit, text }) => !edit.remove && text !== edit.content);
  const find = (address: string) => altered.find(({ edit }) => edit.address === address);
  const edits = change.edits.filter(({ address, remove }) => !(remove && find(address)));
  const lost = altered.filter(({ edit }) => !edits.some(({ address }) => address === edit.address));
  return Promise.all(
    [...edits, ...lost.map(({ edit }) => edit)].map((edit) => loadEditState(client, edit, find(edit.address))),
  );
}
