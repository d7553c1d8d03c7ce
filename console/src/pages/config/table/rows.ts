import type { Entry } from "../../../api/entries";
import { isPending, type QueuedEdit } from "./editQueue";

export interface Row extends Omit<Entry, "document" | "line"> {
  id: string;
  document?: number | undefined;
  line?: number; // absent: the key is not in the text yet
  published: Entry | undefined; // undefined: the key is new
  error?: unknown; // why `value` was refused
}

// Several documents can have the same profile, and so the same key in one section.
export const rowId = (section: string, key: string, occurrence = 0) => `${occurrence}\n${section}\n${key}`;

function indexById(entries: readonly Entry[]) {
  const result = new Map<string, Entry>();
  for (const entry of entries) {
    let occurrence = 0;
    while (result.has(rowId(entry.section, entry.key, occurrence))) occurrence++;
    result.set(rowId(entry.section, entry.key, occurrence), entry);
  }
  return result;
}

// Returns the rows as they will be after `edits`, and the keys that only the published text has.
export function buildRows(entries: readonly Entry[], published: readonly Entry[], edits: readonly QueuedEdit[]) {
  const before = indexById(published);
  const rows = new Map<string, Row>();
  for (const [id, entry] of indexById(entries)) rows.set(id, { ...entry, id, published: before.get(id) });
  for (const item of edits) {
    const { rowId: id, edit, error } = item;
    const { key, document } = edit;
    const added = {
      id,
      key,
      document,
      section: "",
      value: "",
      type: "string",
      editable: true,
      begin: 0,
      end: 0,
    } as const;
    const row = rows.get(id) ?? { ...added, published: before.get(id) };
    if (edit.value !== null || !isPending(item)) {
      rows.set(id, { ...row, value: edit.value ?? row.value, error });
      continue;
    }
    rows.delete(id);
    // The later items of a list are about to get other indexes, so an edit would hit the wrong one.
    const list = /^[^[]*\[/.exec(key)?.[0];
    for (const other of rows.values()) if (list && other.key.startsWith(list)) other.editable = false;
  }
  return { rows: [...rows.values()], removed: [...before].flatMap(([id, { key }]) => (rows.has(id) ? [] : key)) };
}
