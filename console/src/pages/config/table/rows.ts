// The entries of a text with what the table shows beside them.
import type { Format } from "../../../editor/types";
import { parseEntries, assignEntryIds } from "./entries";
import type { Entry } from "./entry";

export interface Row extends Entry {
  id: string;
  line: number; // where the value begins, from 1
  comment: string; // the comment lines directly above, and the one at the end of the line
  published: string | undefined; // undefined: the key is new
}

export interface Rows {
  text: string;
  rows: Row[];
  removed: string[]; // keys that only the published text has
}

const commentLine: Partial<Record<Format, RegExp>> = { yaml: /^\s*#+(.*)/, properties: /^\s*[#!]+(?!---)(.*)/ };

export async function buildRows(text: string, published: string, format: Format): Promise<Rows> {
  const before = new Map([...assignEntryIds(await parseEntries(published, format))].map(([entry, id]) => [id, entry]));
  const lines = text.split("\n");
  let line = 0; // of the entry, from 0
  let start = 0; // of that line
  let previous = -1; // the line of the entry before
  const rows = [...assignEntryIds(await parseEntries(text, format))].map(([entry, id]): Row => {
    while (start + (lines[line] ?? "").length < entry.from) start += (lines[line++] ?? "").length + 1;
    const comments: string[] = [];
    for (let above = line - 1; above > previous; above--) {
      const result = commentLine[format]?.exec(lines[above] ?? "");
      if (!result) break;
      comments.push(result[1] ?? "");
    }
    comments.reverse();
    if (format === "yaml") comments.push(/^\s+#+(.*)/.exec((lines[line] ?? "").slice(entry.to - start))?.[1] ?? "");
    previous = line;
    const publishedValue = before.get(id)?.value;
    before.delete(id);
    const comment = comments.map((comment) => comment.trim()).filter(Boolean);
    return { ...entry, id, line: line + 1, comment: comment.join(" "), published: publishedValue };
  });
  return { text, rows, removed: [...before.values()].map(({ key }) => key) };
}
