// Text that was typed and neither saved nor published yet: kept in this browser for its user, so that closing the page
// loses nothing. That of secrets stays in memory. A logout removes it.
import { formatAddress, parseAddress, type ConfigAddress } from "../../api/address";
import { session } from "../../api/session";

// The release and draft on which unsaved text is based. Each base has a separate autosave.
export interface AutosaveBase {
  from: { version: number; revision: number } | null; // a release; null: the latest
  draft: number | null; // the revision of the draft that it continues
}

export interface Autosave extends AutosaveBase {
  text: string;
  time: string;
}

const memory = new Map<string, Autosave[]>();
const userPrefix = () => `typed:${session.get()?.user?.name ?? ""}:`;
export const storageKey = (address: ConfigAddress) => userPrefix() + formatAddress(address);

// For each open editor of this tab, a function that brings it and the autosaves up to date with each other.
export const editorSyncs = new Set<() => void>();

export const isSameBase = (a: AutosaveBase, b: AutosaveBase) =>
  a.draft === b.draft && (!a.from || !b.from || a.from.revision === b.from.revision);

function read(address: ConfigAddress): Autosave[] {
  const result = memory.get(storageKey(address));
  if (result) return result;
  try {
    const list: unknown = JSON.parse(localStorage.getItem(storageKey(address)) ?? "[]");
    return Array.isArray(list) ? (list as Autosave[]) : [];
  } catch {
    return [];
  }
}

function write(address: ConfigAddress, list: Autosave[], isSecret: boolean) {
  const key = storageKey(address);
  memory.delete(key);
  if (isSecret || list.length === 0) localStorage.removeItem(key);
  if (list.length === 0) return;
  try {
    if (!isSecret) return localStorage.setItem(key, JSON.stringify(list));
  } catch {
    // the browser's space is used up
  }
  memory.set(key, list);
}

const others = (address: ConfigAddress, base: AutosaveBase) => read(address).filter((key) => !isSameBase(key, base));

export const writeAutosave = (address: ConfigAddress, autosave: Autosave, isSecret: boolean) =>
  write(address, [...others(address, autosave), autosave], isSecret);

export const removeAutosave = (address: ConfigAddress, base: AutosaveBase) =>
  write(address, others(address, base), memory.has(storageKey(address)));

// Returns the autosave for `base`, or the latest one if no base is given.
export const findAutosave = (address: ConfigAddress, base?: AutosaveBase): Autosave | undefined =>
  read(address).findLast((key) => !base || isSameBase(key, base));

// Whether closing the page would lose something.
export const isOnlyInMemory = (address: ConfigAddress) => memory.has(storageKey(address));

export interface UnsavedText {
  address: ConfigAddress;
  autosave: Autosave;
}

// Returns all autosaves of the current user, with what was typed a moment ago. The latest of a config comes first.
export function listUnsavedTexts(): UnsavedText[] {
  for (const sync of editorSyncs) sync();
  const keys = new Set([...Object.keys(localStorage), ...memory.keys()].filter((key) => key.startsWith(userPrefix())));
  return [...keys].sort().flatMap((key) => {
    const address = parseAddress(key.slice(userPrefix().length));
    return read(address)
      .toReversed()
      .map((autosave) => ({ address, autosave }));
  });
}
