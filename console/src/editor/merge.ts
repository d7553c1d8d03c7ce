// Joins two people's changes of one text, line by line.
import { Chunk } from "@codemirror/merge";
import { Text } from "@codemirror/state";

import { diffItems } from "./diff/patienceDiff";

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
  isOneKey?: boolean; // It changes or removes the line of one key, so an insertion before it is independent.
}

function computeEdits(base: Text, text: Text, lines: string[]): Edit[] {
  const index = (doc: Text, position: number) => (position > doc.length ? doc.lines : doc.lineAt(position).number - 1);
  return Chunk.build(base, text).map(({ fromA, toA, fromB, toB }) => ({
    from: index(base, fromA),
    to: index(base, toA),
    lines: lines.slice(index(text, fromB), index(text, toB)),
  }));
}

const keyOf = (line: string) => /^[^:=]+[:=]/.exec(line)?.[0];

// Returns whether each line is a key of the same level, so that none of them needs another one.
const areSiblingKeys = (lines: string[]) =>
  lines.every((line) => keyOf(line) !== undefined && line.search(/[^\s-]/) === lines[0]?.search(/\S/));

// Splits the replacement of lines that have no key in common with the new ones.
function splitReplacement(from: number, before: string[], after: string[]): Edit[] {
  if (after.length === 0 && areSiblingKeys(before))
    return before.map((_, index) => ({ from: from + index, to: from + index + 1, lines: [], isOneKey: true }));
  if (before.length !== after.length) return [{ from, to: from + before.length, lines: after }];
  return after.map((line, index) => ({ from: from + index, to: from + index + 1, lines: [line] }));
}

// Like computeEdits(), but an edit is a single line wherever possible. Lines are paired by their keys before their
// positions, because an insertion or a deletion shifts the lines beside it.
function computeLineEdits(base: string[], changed: string[]): Edit[] {
  const edits: Edit[] = [];
  for (const { fromA, toA, fromB, toB } of diffItems(base, changed)) {
    const [before, after] = [base.slice(fromA, toA), changed.slice(fromB, toB)];
    const keys = (lines: string[]) => lines.map((line) => keyOf(line) ?? line);
    const end = { fromA: before.length, toA: before.length, fromB: after.length, toB: after.length };
    let [a, b] = [0, 0];
    for (const gap of [...diffItems(keys(before), keys(after)), end]) {
      for (; a < gap.fromA; a++, b++)
        if (before[a] !== after[b])
          edits.push({ from: fromA + a, to: fromA + a + 1, lines: after.slice(b, b + 1), isOneKey: true });
      for (const edit of splitReplacement(fromA + a, before.slice(a, gap.toA), after.slice(b, gap.toB)))
        edits.push(edit);
      [a, b] = [gap.toA, gap.toB];
    }
  }
  return edits;
}

// Two edits meet when they change a common line, or insert at the same place.
const overlaps = (a: Edit, from: number, to: number) =>
  (a.from < to && from < a.to) || (a.from === from && (a.from === a.to || (from === to && !a.isOneKey)));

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

// Consumes `edits`, which are theirs and mine.
function mergeEdits(lines: string[], edits: [Edit[], Edit[]]): MergeRegion[] {
  const parts: MergeRegion[] = [];
  let at = 0;
  while (edits[0].length > 0 || edits[1].length > 0) {
    const first = Math.min(...edits.map((side) => side[0]?.from ?? Infinity));
    const candidates = edits.flatMap((side) => (side[0]?.from === first ? [side[0]] : []));
    // An insertion comes before the line at which it is made.
    const start = candidates.find((edit) => edit.to === first) ?? (candidates[0] as Edit);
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

// An edit spans all adjacent changed lines, so a conflict can hold lines that only one side has changed. Choosing the
// other side would undo those, so they are merged here.
function narrowConflict({ base, theirs, mine }: Conflict): MergeRegion[] {
  const parts: MergeRegion[] = [];
  for (const part of mergeEdits(base, [computeLineEdits(base, theirs), computeLineEdits(base, mine)])) {
    const last = parts.at(-1);
    // Adjacent conflicts stay one, because keeping both sides would otherwise interleave their lines.
    if (isConflict(part) && last && isConflict(last))
      for (const side of ["base", "theirs", "mine"] as const) last[side] = last[side].concat(part[side]);
    else if (isConflict(part) || part.length > 0) parts.push(part);
  }
  return parts;
}

export function merge(base: string, theirs: string, mine: string): MergeRegion[] {
  const lines = base.split("\n");
  const text = Text.of(lines);
  const edits = ([theirs, mine] as const).map((changed) => {
    const changedLines = changed.split("\n");
    return computeEdits(text, Text.of(changedLines), changedLines);
  }) as [Edit[], Edit[]];
  return mergeEdits(lines, edits).flatMap((part) => (isConflict(part) ? narrowConflict(part) : [part]));
}

// `resolve` gives the lines for each conflict.
export const resolveConflicts = (parts: MergeRegion[], resolve: (conflict: Conflict) => string[]) =>
  parts.flatMap((part) => (isConflict(part) ? resolve(part) : part)).join("\n");

// Performs a three-way merge that resolves each conflict by keeping their lines followed by ours.
export const mergeKeepingBoth = (base: string, theirs: string, mine: string) =>
  resolveConflicts(merge(base, theirs, mine), (conflict) => [...conflict.theirs, ...conflict.mine]);
