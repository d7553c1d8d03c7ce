// The difference of two lists of lines, quick for long ones as well.
import { diff } from "@codemirror/merge";

// A range of `a` that corresponds to a range of `b`. One of them can be empty.
export interface DiffRange {
  fromA: number;
  toA: number;
  fromB: number;
  toB: number;
}

type Pair = readonly [number, number];

// The longest row of pairs that rises on both sides. `pairs` rise in their first number.
function longestIncreasingSubsequence(pairs: readonly Pair[]): Pair[] {
  const ends: number[] = []; // by length of a row: the pair that ends the lowest such row
  const before: number[] = [];
  pairs.forEach(([, b], index) => {
    let [low, high] = [0, ends.length];
    while (low < high) {
      const middle = (low + high) >> 1;
      if ((pairs[ends[middle] as number] as Pair)[1] < b) low = middle + 1;
      else high = middle;
    }
    before[index] = low > 0 ? (ends[low - 1] as number) : -1;
    ends[low] = index;
  });
  const row: Pair[] = [];
  for (let index = ends.at(-1) ?? -1; index >= 0; index = before[index] as number) row.push(pairs[index] as Pair);
  return row.reverse();
}

function uniqueIndexes(items: readonly string[]) {
  const result = new Map<string, number>();
  items.forEach((item, index) => result.set(item, result.has(item) ? -1 : index));
  return result;
}

// Items that stand once in each list, and in the same order: nothing is compared across them ("patience diff").
function anchors(a: readonly string[], b: readonly string[]): Pair[] {
  const inB = uniqueIndexes(b);
  const pairs: Pair[] = [];
  for (const [item, index] of uniqueIndexes(a)) {
    const other = inB.get(item) ?? -1;
    if (index >= 0 && other >= 0) pairs.push([index, other]);
  }
  return longestIncreasingSubsequence(pairs.sort(([item], [other]) => item - other));
}

// As the difference of two strings that have one character for each kind of item.
function diffShort(a: readonly string[], b: readonly string[]) {
  const characters = new Map<string, string>();
  const encode = (items: readonly string[]) =>
    items
      .map(
        (item) =>
          characters.get(item) ?? (characters.set(item, String.fromCharCode(characters.size)).get(item) as string),
      )
      .join("");
  const [item, other] = [encode(a), encode(b)];
  const exceedsAlphabet = characters.size >= 0xd800; // from there on characters are halves of others
  return exceedsAlphabet
    ? [{ fromA: 0, toA: a.length, fromB: 0, toB: b.length }]
    : diff(item, other, { scanLimit: 1000 });
}

export function diffItems(a: readonly string[], b: readonly string[]): DiffRange[] {
  const shorter = Math.min(a.length, b.length);
  let first = 0;
  while (first < shorter && a[first] === b[first]) first++;
  let last = 0;
  while (last < shorter - first && a[a.length - 1 - last] === b[b.length - 1 - last]) last++;
  const [endA, endB] = [a.length - last, b.length - last];
  const between = anchors(a.slice(first, endA), b.slice(first, endB)).map(
    ([toA, toB]) => [first + toA, first + toB] as const,
  );

  const ranges: DiffRange[] = [];
  let [fromA, fromB] = [first, first];
  for (const [toA, toB] of [...between, [endA, endB] as const]) {
    if (toA > fromA || toB > fromB) {
      for (const range of diffShort(a.slice(fromA, toA), b.slice(fromB, toB)))
        ranges.push({
          fromA: fromA + range.fromA,
          toA: fromA + range.toA,
          fromB: fromB + range.fromB,
          toB: fromB + range.toB,
        });
    }
    [fromA, fromB] = [toA + 1, toB + 1];
  }
  return ranges;
}
