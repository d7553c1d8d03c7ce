// What the editor proposes from a schema, at each place of a document in each format. "|" is the cursor.
import assert from "node:assert/strict";
import { test } from "node:test";
import { Text } from "@codemirror/state";

import { getCursorContext } from "../src/editor/completion/cursorContext.ts";
import { getSchemaProperties, getSchemaValues } from "../src/editor/completion/schema.ts";

const schema = {
  properties: {
    server: { $ref: "#/$defs/server" },
    hosts: { type: "array", items: { properties: { name: {}, zone: { enum: ["a", "b"] } } } },
  },
  $defs: { server: { type: "object", properties: { port: { default: 8080 }, ssl: { type: "boolean" } } } },
};

function proposed(format: "yaml" | "json" | "properties" | "toml", content: string) {
  const position = content.indexOf("|");
  const scope = getCursorContext(Text.of(content.replace("|", "").split("\n")), position, format);
  if (!scope) return null;
  const typed = content.slice(scope.from, position);
  const options =
    scope.kind === "key"
      ? getSchemaProperties(schema, scope.path).map(({ name }) => name)
      : getSchemaValues(schema, scope.path).map(String);
  return `${typed}: ${options.join(" ")}`;
}

for (const [format, cases] of Object.entries({
  yaml: {
    "|": ": server hosts",
    "server:\n  port: 1\n  s|": "s: port ssl",
    "server:\n  ssl: |": ": true false",
    "server:\n  port: 80\nho|": "ho: server hosts",
    "hosts:\n  - name: a\n    |": ": name zone",
    "hosts:\n  - name: a\n  - zo|": "zo: name zone",
    "hosts:\n- name: a\n- zone: |": ": a b",
    "other:\n  deep:\n    x: 1\nserver:\n\n  # more\n  |": ": port ssl",
    "server: # |": null,
  },
  json: {
    '{"|': ": server hosts",
    '{"server": {"port": 80, "s|"': "s: port ssl",
    '{"server": {"ssl": t|': "t: true false",
    '{"hosts": [{"name": "}"}, {"zone": "|': ": a b",
    '{"server": {"port": 80}, "|': ": server hosts",
  },
  properties: { "server.p|": "p: port ssl", "server.port=|": ": 8080", "hosts[0].|": ": name zone" },
  toml: { "[server]\np|": "p: port ssl", "[[hosts]]\nzone = |": ": a b", "server.ssl = |": ": true false" },
}))
  for (const [content, expected] of Object.entries(cases))
    test(`${format}: ${JSON.stringify(content)}`, () => assert.equal(proposed(format as "yaml", content), expected));
