// The three-way merge of texts: a conflict holds only the lines that both sides have changed.
import assert from "node:assert/strict";
import { test } from "node:test";

import { isConflict, merge, resolveConflicts } from "../src/editor/merge.ts";

// Each case has the base, theirs and mine, then the results of choosing theirs and of choosing mine. A comma ends a line.
const cases: Record<string, [string, string, string, string, string?]> = {
  "adjacent edits": ["a: 1,b: 1,c: 1", "a: 1,b: 5,c: 1", "a: 1,b: 1,c: 2", "a: 1,b: 5,c: 2"],
  "an equal edit beside another": ["b: 1,c: 1", "b: 5,c: 2", "b: 1,c: 2", "b: 5,c: 2"],
  "a conflict beside an edit": [
    "a: 1,b: 1,c: 1,d: 1",
    "a: 1,b: 5,c: 5,d: 1",
    "a: 1,b: 1,c: 2,d: 1",
    "a: 1,b: 5,c: 5,d: 1",
    "a: 1,b: 5,c: 2,d: 1",
  ],
  "a conflict between edits": ["a=1,b=1,c=1", "a=5,b=5,c=1", "a=1,b=2,c=2", "a=5,b=5,c=2", "a=5,b=2,c=2"],
  "an insertion before an edit": ["a=1,b=1", "a=1,x=5,b=1", "a=1,b=2", "a=1,x=5,b=2"],
  "insertions around a conflict": ["b=1", "x=5,b=5", "b=2,y=2", "x=5,b=5,y=2", "x=5,b=2,y=2"],
  "a deletion beside a conflict": ["a=1,b=1,c=1", "a=1,c=5", "a=1,b=1,c=2", "a=1,c=5", "a=1,c=2"],
  "an edit among deleted keys": ["a=1,b=1,c=1", "a=1", "a=1,b=1,c=2", "a=1", "a=1,c=2"],
  "shifted lines": ["b=1,c=1", "x=5,b=5", "b=1,c=2", "x=5,b=5", "x=5,b=5,c=2"],
  "an edit in a deleted block": ["a: 1,b:,  c: 1", "a: 1", "a: 1,b:,  c: 2", "a: 1", "a: 1,b:,  c: 2"],
  "insertions at one place": ["a=1,b=1", "a=1,x=5,b=5", "a=1,x=2,b=1", "a=1,x=5,b=5", "a=1,x=2,b=5"],
  "lines without keys": ["one,two", "uno,dos", "one,zwei", "uno,dos", "uno,zwei"],
};

for (const [name, [base, theirs, mine, withTheirs, withMine = withTheirs]] of Object.entries(cases)) {
  for (const ending of ["\n", "\r\n"]) {
    test(`${name}, with ${JSON.stringify(ending)}`, () => {
      const text = (lines: string) => `${lines},`.replaceAll(",", ending);
      for (const [first, second, ...expected] of [
        [theirs, mine, withTheirs, withMine],
        [mine, theirs, withMine, withTheirs],
      ] as const) {
        const parts = merge(text(base), text(first), text(second));
        const results = (["theirs", "mine"] as const).map((side) =>
          resolveConflicts(parts, (conflict) => conflict[side]),
        );
        assert.deepEqual(results, expected.map(text));
        assert.equal(parts.filter(isConflict).length, withTheirs === withMine ? 0 : 1);
      }
    });
  }
}

test("no edit is lost, whichever keys the sides change, remove or insert", () => {
  const base = ["a=1", "b=1", "c=1"];
  const variants = (value: number) =>
    base.reduce<string[][]>(
      (texts, line) => {
        const edits = [[line], [`${line[0]}=${value}`], [], [`${line[0]}${value}=new`, line]];
        return texts.flatMap((lines) => edits.map((edit) => [...lines, ...edit]));
      },
      [[]],
    );
  const text = (lines: string[]) => [...lines, ""].join("\n");
  for (const theirs of variants(5)) {
    for (const mine of variants(2)) {
      const parts = merge(text(base), text(theirs), text(mine));
      for (const [side, lines] of [
        ["theirs", theirs],
        ["mine", mine],
      ] as const) {
        const result = resolveConflicts(parts, (conflict) => conflict[side]).split("\n");
        const message = JSON.stringify({ theirs, mine, side, result });
        for (const line of lines) assert.ok(base.includes(line) || result.includes(line), message);
        for (const line of base) assert.ok(lines.includes(line) || !result.includes(line), message);
      }
    }
  }
});
