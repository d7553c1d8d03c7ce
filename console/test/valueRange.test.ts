// Where the editor finds the value of a line. Without a browser or a node.
import assert from "node:assert/strict";
import { test } from "node:test";

import { findValueRange } from "../src/editor/findValueRange.ts";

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
