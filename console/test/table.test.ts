// How the table reads and changes a text. Without a browser.
import assert from "node:assert/strict";
import { test } from "node:test";

import { findValueRange } from "../src/editor/findValueRange.ts";
import { valueId, isSameValue, parseValues, setValueInText } from "../src/pages/app/values/document.ts";
import { buildRows } from "../src/pages/config/table/rows.ts";
import { addYamlKey, readYaml } from "../src/pages/config/table/yaml.ts";

function without(text: string, key: string) {
  const remove = readYaml(text).find((entry) => entry.key === key)?.remove;
  return remove && text.slice(0, remove.from) + text.slice(remove.to);
}

test("removing a key of YAML removes its lines, and the maps that it leaves empty", () => {
  assert.equal(without("a:\n  b: 1 # one\n  c: 2\n", "a.b"), "a:\n  c: 2\n");
  assert.equal(without("a:\r\n  b:\r\n    c: 1\r\n# next\r\nd: 2", "a.b.c"), "# next\r\nd: 2");
  assert.equal(without("a: |\n  x\n  y\nb:\nc: 1\n", "a"), "b:\nc: 1\n");
  assert.equal(without("a: 1\nb:\nc: 1\n", "b"), "a: 1\nc: 1\n");
  assert.equal(without("l:\n  - x\n  - y\n", "l[0]"), "l:\n  - y\n");
  assert.equal(without("l:\n  - a: 1\n    b: 2\n  - a: 3\n", "l[0].a"), "l:\n  - b: 2\n  - a: 3\n");
  assert.equal(without("l:\n  - a: 1\n  - a: 3\n", "l[1].a"), "l:\n  - a: 1\n");
  assert.equal(without("a: {b: 1, c: 2}\n", "a.b"), undefined);
  assert.equal(without("a: &x 1\nb: *x\n", "a"), undefined);
});

test("a new key of YAML goes into its map, with the indentation of the text", () => {
  assert.equal(
    addYamlKey("a:\n    b: 1\n\n# z\nz: 1\n", "a.c.d", "x"),
    "a:\n    b: 1\n    c:\n        d: x\n\n# z\nz: 1\n",
  );
  assert.equal(addYamlKey("a: 1\r\nb: 2", "c", "x: y"), 'a: 1\r\nb: 2\r\nc: "x: y"\r\n');
  assert.equal(addYamlKey("a: |\n  x\n---\na: 2\n", "b", "1"), "a: |\n  x\nb: 1\n---\na: 2\n");
  assert.equal(addYamlKey("", "a.b", ""), 'a:\n  b: ""\n');
  for (const [text, key] of [
    ["a: 1\n", "a.b"],
    ["a:\n  b: 1\n", "a"],
    ["a: {b: 1}\n", "a.c"],
    ["- 1\n", "a"],
    ["{a: 1}\n", "b"],
    ["a: 1\n", "l[0]"],
  ] as const)
    assert.equal(addYamlKey(text, key, "1"), undefined, `${key} in ${text}`);
});

test("rows have their comments and their published values", async () => {
  const { rows, removed } = await buildRows(
    "p:\n  # at most\n  size: 3 # small\n  n: '#1'\n",
    "p: {size: 5}\nx: 1\n",
    "yaml",
  );
  assert.deepEqual(
    rows.map(({ key, line, comment, published }) => [key, line, comment, published]),
    [
      ["p.size", 3, "at most small", "5"],
      ["p.n", 4, "", undefined],
    ],
  );
  assert.deepEqual(removed, ["x"]);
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

test("an edit in place changes only its value, in each format", async () => {
  for (const [format, text, key, value, written] of [
    ["json", '{"a": {"id": @}}', "a.id", "12345678901234567890", "12345678901234567890"],
    ["properties", "a=0\n# c\na = @\n", "a", "2", "2"],
    ["properties", "\uFEFFa=@\n", "a", "2", "2"],
    ["properties", "# C:\\\na=@\n", "a", "2", "2"],
    ["yaml", "\uFEFFa: @\n", "a", "x: y", '"x: y"'],
    ["env", 'export A=@ # c\r\nB="x\nA=0"\n', "A", "x #y", "'x #y'"],
    ["env", 'E= # c\nA="@"', "A", '$x"', '\\$x\\"'],
    ["toml", '[db]\r\n"a b".c = @ # c\r\ns = """\n[x]\n"""', "db.a b.c", "text", '"text"'],
    ["toml", "at = @", "at", "2027-01-01 08:00:00Z", "2027-01-01 08:00:00Z"],
    ["toml", "l = [\n [1], # ]\n]\n[[s]]\n[s.t]\np = 1\n[[s]]\n[s.t]\np = @", "s[1].t.p", "-2.5", "-2.5"],
  ] as const) {
    const changed = await setValueInText(text.replace("@", "1"), format, { key, section: "" }, value);
    assert.equal(changed, text.split("@").join(written));
  }
});

test("an edit in place finds the document of its profile, and refuses what it cannot write", async () => {
  const text = (value: number) => `a: 1\nb: |\n  x\n---\nspring.profiles: eu\na: ${value}\n`;
  assert.equal(await setValueInText(text(2), "yaml", { key: "a", section: "eu" }, "3"), text(3));
  for (const [key, section] of [
    ["b", ""],
    ["c", "eu"],
    ["list[0]", ""],
  ] as const)
    assert.equal(await setValueInText(text(2), "yaml", { key, section }, "3"), undefined);
});

test("values are shown as a program gets them, through aliases and merge keys and with empty lists", async () => {
  for (const [format, text, visible] of [
    ["yaml", "a: &x 1\nb: *x\nc: &x [2]\nd: *x\n", "a=1 b=1 c[0]=2 d[0]=2"],
    ["yaml", "a: &x\n  p: 1\n  q: {r: 2}\nb:\n  q: 3\n  <<: *x\n", "a.p=1 a.q.r=2 b.q=3 b.p=1"],
    ["yaml", "a: &x {p: 1}\nb: &y {p: 2, q: 2}\nc:\n  <<: [*x, *y]\n", "a.p=1 b.p=2 b.q=2 c.p=1 c.q=2"],
    ["yaml", "a: &x [*x]\nb: []\n", "a[0]=*x b=[]"],
    ["json", '{"a": [ ]}', "a=[]"],
  ] as const) {
    const values = [...(await parseValues(text, format)).values()];
    assert.equal(values.map(({ key, value }) => `${key}=${value}`).join(" "), visible);
  }
  const levels = Array.from({ length: 40 }, (_, index) => `a${index + 1}: &a${index + 1} [*a${index}, *a${index}]\n`);
  assert.ok((await parseValues(`a0: &a0 x\n${levels.join("")}`, "yaml")).size < 50_000);
});

test("an edit in place neither writes through an alias nor drops merged keys", async () => {
  const text = "a: &x\n  pool:\n    min: 1\nb:\n  <<: *x\n";
  for (const key of ["b.pool.min", "b.pool.max"])
    assert.equal(await setValueInText(text, "yaml", { key, section: "" }, "2"), undefined);
  assert.equal(await setValueInText(text, "yaml", { key: "b.wait", section: "" }, "2"), `${text}  wait: 2\n`);
});

test("a key that is quoted elsewhere is added as a string", async () => {
  const [quoted, plain] = (await parseValues("api: '1.9'\nratio: 1.9\n", "yaml")).values();
  assert.ok(quoted && plain);
  assert.equal(await setValueInText("", "yaml", quoted, "1.10", quoted.isQuoted), 'api: "1.10"\n');
  assert.equal(await setValueInText("", "yaml", plain, "1.10", plain.isQuoted), "ratio: 1.10\n");
  assert.equal(await setValueInText("", "properties", quoted, "1.10", quoted.isQuoted), "api=1.10\n");
});

test("a block scalar is shown as its value, without its header and its indentation", async () => {
  for (const [text, value] of [
    ["a: | # 1-2\n  x\n   y\n\nb: 1\n", "x\n y\n"],
    ["a: |-\r\n    x\r\n    y\r\n", "x\ny"],
    ["a: |+\n  x\n\nb: 1\n", "x\n\n"],
    ["a: |\n  x", "x"],
    ["a: |\nb: 1\n", ""],
    ["a: >\n\n  x\n  y\n\n  z\n    code\n  end\n", "\nx y\nz\n  code\nend\n"],
    ["a:\n  - |2\n     x\n    y\n", " x\ny\n"],
    ["a:\n  - b: >1-\n      x\n", " x"],
  ] as const) {
    const [first] = (await parseValues(text, "yaml")).values();
    assert.equal(first?.value, value, text);
  }
});

test("a scalar is shown with its escapes decoded and its lines folded", async () => {
  for (const [text, value] of [
    ['a: "\\x41\\e\\U00004e2d"\n', "A\x1b中"],
    ['a: "x\n  y\\\n  z"\n', "x yz"],
    ["a: 'it''s\n\n  so'\n", "it's\nso"],
    ["a: x\n  y\n", "x y"],
  ] as const) {
    const [first] = (await parseValues(text, "yaml")).values();
    assert.equal(first?.value, value, text);
  }
});

test("a string differs from a number or a boolean with the same text", async () => {
  for (const [leftFormat, left, rightFormat, right, differs] of [
    ["yaml", "a: 5", "yaml", "a: '5'", true],
    ["yaml", "a: true", "yaml", "a: !!str true", true],
    ["yaml", "a:", "yaml", "a: ''", true],
    ["json", '{"a": 5}', "json", '{"a": "5"}', true],
    ["toml", "a = 1.5", "toml", 'a = "1.5"', true],
    ["yaml", "a: '5'", "yaml", 'b: &x "5"\na: *x', false],
    ["yaml", "a: 30s", "yaml", "a: '30s'", false],
    ["yaml", "a: 10.0.0.1", "json", '{"a": "10.0.0.1"}', false],
    ["env", "a=5", "env", 'a="5"', false],
    ["properties", "a=5", "yaml", "a: '5'", false],
  ] as const) {
    const [before, after] = [await parseValues(left, leftFormat), await parseValues(right, rightFormat)];
    const id = valueId({ key: "a", section: "" });
    assert.equal(!isSameValue(before.get(id), after.get(id)), differs, `${left} and ${right}`);
  }
});
