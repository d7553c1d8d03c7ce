// What can be taken over from the left text to the right one: whole blocks, and the single lines of each.
import type { Text } from "@codemirror/state";
import type { Chunk } from "@codemirror/merge";

import { detectLineSeparator } from "../lines";
import { MAX_BLOCK_LINES, pairLines } from "./changes";
import type { DiffRange } from "./patienceDiff";

export interface ApplyAction {
  block: DiffRange;
  line?: DiffRange; // absent in a block that is this one line
  isFirst: boolean;
}

// Maps line numbers to gutter actions. An action is on the right side only if it has no line on the left.
export interface ApplyActions {
  left: Map<number, ApplyAction>;
  right: Map<number, ApplyAction>;
}

// Lines from 0. The end of a block may lie behind the text's end.
function toLineRange(text: Text, from: number, to: number): [number, number] {
  const first = text.lineAt(Math.min(from, text.length)).number - 1;
  return from === to
    ? [from > text.length ? text.lines : first, from > text.length ? text.lines : first]
    : [first, text.lineAt(Math.max(from, to - 1)).number];
}

export function chunkToRange(before: Text, after: Text, chunk: Chunk): DiffRange {
  const [fromA, toA] = toLineRange(before, chunk.fromA, chunk.toA);
  const [fromB, toB] = toLineRange(after, chunk.fromB, chunk.toB);
  return { fromA, toA, fromB, toB };
}

const slice = (text: Text, from: number, to: number) =>
  Array.from({ length: to - from }, (_, index) => text.line(from + index + 1).text);

const cache = new WeakMap<readonly Chunk[], ApplyActions>();

export function computeApplyActions(chunks: readonly Chunk[], before: Text, after: Text): ApplyActions {
  const result = cache.get(chunks);
  if (result) return result;
  const steps: ApplyActions = { left: new Map(), right: new Map() };
  const add = (step: ApplyAction, { fromA, toA, fromB }: DiffRange) =>
    toA > fromA ? steps.left.set(fromA, step) : steps.right.set(fromB, step);
  for (const chunk of chunks) {
    const block = chunkToRange(before, after, chunk);
    const { fromA, toA, fromB, toB } = block;
    const pairs =
      toA - fromA + toB - fromB > MAX_BLOCK_LINES ? [] : pairLines(slice(before, fromA, toA), slice(after, fromB, toB));
    if (pairs.length < 2) add({ block, isFirst: true }, block);
    else
      pairs.forEach((pair, index) => {
        const line = {
          fromA: fromA + pair.fromA,
          toA: fromA + pair.toA,
          fromB: fromB + pair.fromB,
          toB: fromB + pair.toB,
        };
        add({ block, line, isFirst: index === 0 }, line);
      });
  }
  cache.set(chunks, steps);
  return steps;
}

const stripFinalNewline = (text: string) => text.replace(/\r?\n$/, "");

// Returns `after` with the range replaced by the corresponding lines of `before`. All other bytes are preserved.
export function applyRange(before: string, after: string, { fromA, toA, fromB, toB }: DiffRange): string {
  const model = after === "" ? before : after;
  const end = detectLineSeparator(model);
  const lines = after === "" ? [] : stripFinalNewline(after).split(detectLineSeparator(after));
  lines.splice(fromB, toB - fromB, ...stripFinalNewline(before).split(detectLineSeparator(before)).slice(fromA, toA));
  return lines.join(end) + (model.endsWith("\n") && lines.length > 0 ? end : "");
}
