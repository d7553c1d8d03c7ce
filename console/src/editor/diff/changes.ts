// What differs between two texts: first by whole lines, then within the lines that belong together.
import { Change, presentableDiff } from "@codemirror/merge";

import { diffItems, type DiffRange } from "./patienceDiff";

// "server.port" of "server.port=8080", and "port" of "  port: 8080".
const extractKey = (line: string) => /^\s*(?:-\s+)?["']?([^\s=:"'#<][^=:"']*?)["']?\s*[=:]/.exec(line)?.[1];

// Which line replaces which: lines with the same key, and lines without a key in their order.
export function pairLines(a: readonly string[], b: readonly string[]): readonly DiffRange[] {
  const pairs: DiffRange[] = [];
  const keys = (lines: readonly string[]) => lines.map((line) => extractKey(line) ?? "");
  const [keysA, keysB] = [keys(a), keys(b)];
  let [atA, atB] = [0, 0];
  const pairUpTo = (toA: number, toB: number) => {
    while (atA < toA || atB < toB) {
      const together = atA < toA && atB < toB && keysA[atA] === keysB[atB];
      const takeA = together || atA < toA;
      const takeB = together || !takeA;
      pairs.push({ fromA: atA, toA: (atA += Number(takeA)), fromB: atB, toB: (atB += Number(takeB)) });
    }
  };
  for (const range of diffItems(keysA, keysB)) {
    pairUpTo(range.fromA, range.fromB);
    pairUpTo(range.toA, range.toB);
  }
  pairUpTo(a.length, b.length);
  return pairs;
}

// Where each line begins; one more for the end, as if a line break followed.
function lineOffsets(lines: readonly string[]) {
  const starts = [0];
  for (const line of lines) starts.push((starts.at(-1) as number) + line.length + 1);
  return starts;
}

const MAX_WORD_LENGTH = 12;
const wordBefore = (text: string, at: number) =>
  /[\p{L}\p{N}]*$/u.exec(text.slice(Math.max(at - MAX_WORD_LENGTH, 0), at))?.[0].length ?? 0;
const wordAfter = (text: string, at: number) =>
  /^[\p{L}\p{N}]*/u.exec(text.slice(at, at + MAX_WORD_LENGTH))?.[0].length ?? 0;

// "8080" became "9090", not "808" "909". Of long values only the part that differs is marked.
function expandToWords(change: Change, text: string): Change {
  const before = wordBefore(text, change.fromA) % MAX_WORD_LENGTH;
  const after = wordAfter(text, change.toA) % MAX_WORD_LENGTH;
  return new Change(change.fromA - before, change.toA + after, change.fromB - before, change.toB + after);
}

// Two lines that have little in common are marked whole.
function changesWithin(a: string, b: string): readonly Change[] {
  const changes = presentableDiff(a, b, { scanLimit: 300 }).map((change) => expandToWords(change, a));
  const changed = changes.reduce((sum, { fromA, toA, fromB, toB }) => sum + toA - fromA + toB - fromB, 0);
  return changed > 0.8 * (a.length + b.length) ? [new Change(0, a.length, 0, b.length)] : changes;
}

export const MAX_BLOCK_LINES = 2000;

// A line-aware replacement for the diff algorithm of CodeMirror's merge view.
export function findChanges(a: string, b: string): readonly Change[] {
  const [linesA, linesB] = [a.split("\n"), b.split("\n")];
  const [startsA, startsB] = [lineOffsets(linesA), lineOffsets(linesB)];
  const changes: Change[] = [];
  const add = (range: DiffRange) => {
    const [fromA, toA, fromB, toB] = [
      startsA[range.fromA],
      startsA[range.toA],
      startsB[range.fromB],
      startsB[range.toB],
    ] as [number, number, number, number];
    if (range.toA > range.fromA && range.toB > range.fromB) {
      for (const change of changesWithin(a.slice(fromA, toA - 1), b.slice(fromB, toB - 1)))
        changes.push(new Change(fromA + change.fromA, fromA + change.toA, fromB + change.fromB, fromB + change.toB));
    } else {
      // The last line has a break before it, not behind it.
      const before = toA > a.length || toB > b.length ? 1 : 0;
      changes.push(
        new Change(
          Math.max(fromA - before, 0),
          Math.max(toA - before, 0),
          Math.max(fromB - before, 0),
          Math.max(toB - before, 0),
        ),
      );
    }
  };
  for (const range of diffItems(linesA, linesB)) {
    if (range.toA - range.fromA + range.toB - range.fromB > MAX_BLOCK_LINES) {
      add(range);
      continue;
    }
    for (const pair of pairLines(linesA.slice(range.fromA, range.toA), linesB.slice(range.fromB, range.toB)))
      add({
        fromA: range.fromA + pair.fromA,
        toA: range.fromA + pair.toA,
        fromB: range.fromB + pair.fromB,
        toB: range.fromB + pair.toB,
      });
  }
  return changes;
}
