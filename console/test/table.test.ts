// How the table shows and queues edits. Without a browser or a node: the tests answer in the node's place.
import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate } from "node:timers/promises";

import type { Entry, KeyEdit } from "../src/api/entries.ts";
import { ContentError } from "../src/api/errors.ts";
import { findValueRange } from "../src/editor/findValueRange.ts";
import { createEditQueue } from "../src/pages/config/table/editQueue.ts";
import { buildRows, rowId } from "../src/pages/config/table/rows.ts";

// Its node appends each value to the text, refuses the value "!", and answers only when it is told to.
function setUpQueue() {
  const requests: (() => void)[] = [];
  const buffer = { text: "", getText: () => buffer.text, replace: (text: string) => void (buffer.text = text) };
  const queue = createEditQueue(buffer, async (text, format, edits) => {
    await new Promise<void>((resolve) => requests.push(resolve));
    const values = edits.map(({ value }) => value);
    if (values.includes("!")) throw new ContentError({ message: "refused" }, values.indexOf("!"));
    return { text: text + values.join(""), format, entries: [] };
  });
  const push = (key: string, value: string) => queue.push(key, { key, value }, "yaml");
  // Returns the number of requests.
  const answerAll = async () => {
    let count = 0;
    for (; requests.length > 0; count++) {
      requests.shift()?.();
      await setImmediate();
    }
    return count;
  };
  return { buffer, queue, push, answerAll };
}

test("edits that are made during a request keep their order, and share the next request", async () => {
  const { buffer, queue, push, answerAll } = setUpQueue();
  push("a", "1");
  push("b", "2");
  push("a", "3");
  assert.ok(queue.hasPending());
  assert.equal(await answerAll(), 2);
  await queue.settled();
  assert.equal(buffer.text, "123");
  assert.deepEqual(queue.state.get().edits, []);
});

test("a late response does not replace what was typed into the text meanwhile", async () => {
  const { buffer, push, answerAll } = setUpQueue();
  push("a", "1");
  buffer.text = "typed ";
  await answerAll();
  assert.equal(buffer.text, "typed 1");
});

test("a refused edit stays until it is corrected, and does not hold up the others", async () => {
  const { buffer, queue, push, answerAll } = setUpQueue();
  for (const [key, value] of Object.entries({ a: "1", b: "2", c: "!", d: "4" })) push(key, value);
  await answerAll();
  assert.equal(buffer.text, "124");
  assert.deepEqual(
    queue.state.get().edits.map(({ edit, error }) => [edit.value, String(error)]),
    [["!", "ApiError: refused"]],
  );
  push("c", "3");
  await answerAll();
  assert.equal(buffer.text, "1243");
  assert.deepEqual(queue.state.get().edits, []);
});

test("a discarded edit is not applied when its response arrives", async () => {
  const { buffer, queue, push, answerAll } = setUpQueue();
  push("a", "1");
  queue.clear();
  push("b", "2");
  await answerAll();
  assert.equal(buffer.text, "2");
});

const toEntries = (values: Record<string, string>) =>
  Object.entries(values).map(([key, value]): Entry => ({
    document: 0,
    section: "",
    key,
    value,
    type: "string",
    editable: true,
    line: 1,
    begin: 0,
    end: 0,
  }));
const queued = (edit: KeyEdit) => ({ rowId: rowId("", edit.key), edit });

test("rows show pending edits at once, beside the published values", () => {
  const entries = toEntries({ a: "1", b: "2" });
  const edits = [
    { key: "a", value: "5" },
    { key: "b", value: null },
    { key: "c", value: "3", add: true },
  ];
  const { rows, removed } = buildRows(entries, entries, edits.map(queued));
  assert.deepEqual(
    rows.map(({ key, value, published }) => [key, value, published?.value]),
    [
      ["a", "5", "1"],
      ["c", "3", undefined],
    ],
  );
  assert.deepEqual(removed, ["b"]);
});

test("a list cannot be edited while the removal of an item shifts its indexes", () => {
  const entries = toEntries({ "l[0]": "x", "l[1]": "y", "m[0]": "z" });
  const { rows } = buildRows(entries, [], [queued({ key: "l[0]", value: null })]);
  assert.deepEqual(Object.fromEntries(rows.map(({ key, editable }) => [key, editable])), {
    "l[1]": false,
    "m[0]": true,
  });
});

test("the value of a line is found without its quotation marks and its comment", () => {
  for (const [format, line, value] of [
    ["yaml", "  size: 5 # keep small", "5"],
    ["yaml", '- url: "http://a#b" # c', "http://a#b"],
    ["yaml", "  - http://a:80", "http://a:80"],
    ["yaml", "server: # all", undefined],
    ["yaml", "  # size: 5", undefined],
    ["properties", "a.b = x # y", "x # y"],
    ["json", '  "a:b": 5,', "5"],
    ["toml", 'a.b = "x" # y', "x"],
    ["text", "a=1", undefined],
  ] as const) {
    const result = findValueRange(line, format);
    assert.equal(result && line.slice(result.from, result.to), value, line);
  }
});
