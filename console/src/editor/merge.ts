// Joins two people's changes of one text, line by line.
import { Chunk } from "@codemirror/merge";
import { Text } from "@codemirror/state";

export interface Conflict {
  base: string[];
  theirs: string[];
  mine: string[];
}

// Either cleanly merged lines or a conflict.
export type MergeRegion = string[] | Conflict;

export const isConflict = (part: MergeRegion): part is Conflict => !Array.isArray(part);

interface Edit {
  from: number; // lines of the base, from 0; the last one is left out
  to: number;
  lines: string[];
}

function computeEdits(base: Text, text: Text, lines: string[]): Edit[] {
  const index = (doc: Text, position: number) => (position > doc.length ? doc.lines : doc.lineAt(position).number - 1);
  return Chunk.build(base, text).map(({ fromA, toA, fromB, toB }) => ({
    from: index(base, fromA),
    to: index(base, toA),
    lines: lines.slice(index(text, fromB), index(text, toB)),
  }));
}

// Two edits meet when they change a common line, or insert at the same place.
const overlaps = (a: Edit, from: number, to: number) =>
  (a.from < to && from < a.to) || (a.from === from && (a.from === a.to || from === to));

// What `edits` make of the base's lines `from` to `to`.
function applyEdits(base: string[], edits: Edit[], from: number, to: number): string[] {
  const lines: string[] = [];
  let at = from;
  for (const edit of edits) {
    lines.push(...base.slice(at, edit.from), ...edit.lines);
    at = edit.to;
  }
  return [...lines, ...base.slice(at, to)];
}

const linesEqual = (a: string[], b: string[]) => a.length === b.length && a.every((line, index) => line === b[index]);

export function merge(base: string, theirs: string, mine: string): MergeRegion[] {
  const lines = base.split("\n");
  const text = Text.of(lines);
  const edits = ([theirs, mine] as const).map((changed) => {
    const changedLines = changed.split("\n");
    return computeEdits(text, Text.of(changedLines), changedLines);
  }) as [Edit[], Edit[]];

  const parts: MergeRegion[] = [];
  let at = 0;
  while (edits[0].length > 0 || edits[1].length > 0) {
    const first = Math.min(...edits.map((side) => side[0]?.from ?? Infinity));
    const [start] = edits.map((side) => side[0]).filter((edit) => edit?.from === first) as [Edit];
    let { from, to } = start;
    const group: [Edit[], Edit[]] = [[], []];
    for (let grown = true; grown;) {
      grown = false;
      for (const side of [0, 1] as const) {
        const next = edits[side][0];
        if (!next || !(next === start || overlaps(next, from, to))) continue;
        group[side].push(next);
        edits[side].shift();
        from = Math.min(from, next.from);
        to = Math.max(to, next.to);
        grown = true;
      }
    }
    parts.push(lines.slice(at, from));
    at = to;
    const [their, my] = group.map((side) => applyEdits(lines, side, from, to)) as [string[], string[]];
    if (group[0].length === 0) parts.push(my);
    else if (group[1].length === 0 || linesEqual(their, my)) parts.push(their);
    else parts.push({ base: lines.slice(from, to), theirs: their, mine: my });
  }
  parts.push(lines.slice(at));
  return parts;
}

// `resolve` gives the lines for each conflict.
export const resolveConflicts = (parts: MergeRegion[], resolve: (conflict: Conflict) => string[]) =>
  parts.flatMap((part) => (isConflict(part) ? resolve(part) : part)).join("\n");

// Performs a three-way merge that resolves each conflict by keeping their lines followed by ours.
export const mergeKeepingBoth = (base: string, theirs: string, mine: string) =>
  resolveConflicts(merge(base, theirs, mine), (conflict) => [...conflict.theirs, ...conflict.mine]);
