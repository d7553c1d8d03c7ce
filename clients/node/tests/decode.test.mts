// What is particular to schemas. tests/conformance/vectors.toml has the types that all libraries share.
import assert from "node:assert/strict";
import { test } from "node:test";
import { Fake, type Format, type Schema } from "config-center";
import * as v from "valibot";
import { z } from "zod";
import { z as z3 } from "zod/v3";

/** Returns the config, and the keys of each warning. */
async function open(schema: Schema<unknown> | undefined, values: object, format: Format = "env") {
  const warnings: string[] = [];
  const logger = { info() {}, error() {}, warn: (message: string) => warnings.push(message.split(": ").at(-1)!) };
  const fake = await Fake.open(values, { schema, format, logger });
  return { fake, value: fake.value, warnings };
}

const schemas = {
  zod: z.object({
    maxItems: z.int().default(1),
    tls: z.boolean(),
    ports: z.array(z.number()),
    pool: z.object({ name: z.string() }),
    limits: z.record(z.string(), z.number()),
    version: z.enum(["1", "2"]),
    level: z.literal(7),
    either: z.union([z.boolean(), z.array(z.string())]),
    any: z.unknown(),
  }),
  "zod 3": z3.object({
    maxItems: z3.number().default(1),
    tls: z3.boolean(),
    ports: z3.array(z3.number()),
    pool: z3.object({ name: z3.string() }),
    limits: z3.record(z3.number()),
    version: z3.enum(["1", "2"]),
    level: z3.literal(7),
    either: z3.union([z3.boolean(), z3.array(z3.string())]),
    any: z3.unknown(),
  }),
  valibot: v.object({
    maxItems: v.optional(v.number(), 1),
    tls: v.boolean(),
    ports: v.array(v.number()),
    pool: v.object({ name: v.string() }),
    limits: v.record(v.string(), v.number()),
    version: v.picklist(["1", "2"]),
    level: v.literal(7),
    either: v.union([v.boolean(), v.array(v.string())]),
    any: v.unknown(),
  }),
};

for (const [name, schema] of Object.entries(schemas)) {
  test(`${name}: the type of a field decides how an untyped value is read`, async () => {
    const { value, warnings } = await open(schema, {
      MAX_ITEMS: "007",
      TLS: "Off",
      PORTS: "80, 443",
      POOL: '{"NAME": 1.10, "other": 1}',
      LIMITS: '{"A_b": "1"}',
      VERSION: 2,
      LEVEL: "07",
      EITHER: "True",
      ANY: { A: 5 },
      OTHER: "hunter2",
    });
    assert.deepEqual(value, {
      maxItems: 7,
      tls: false,
      ports: [80, 443],
      pool: { name: "1.10" },
      limits: { A_b: 1 },
      version: "2",
      level: 7,
      either: true,
      any: { A: 5 },
    });
    assert.deepEqual(warnings, ["OTHER, POOL.other"]);
  });
}

test("a schema for process.env gets what it got there", async () => {
  const cases: [z.ZodType, string | number | boolean][] = [
    [z.coerce.number(), 8080],
    [z.coerce.number(), "0.10"],
    [z.stringbool(), 1],
    [z.enum(["true", "false"]).transform((text) => text === "true"), true],
    [z.preprocess((text) => text === "true", z.boolean()), true],
    [z.preprocess((text) => (text as string).split(";"), z.array(z.string())), 80],
    [z.string().catch("default"), 80],
  ];
  for (const [KEY, sent] of cases) {
    assert.deepEqual((await open(z.object({ KEY }), { KEY: sent })).value, { KEY: KEY.parse(String(sent)) });
  }
});

test("a field that transforms or coerces a number or a boolean still gets it", async () => {
  const schema = z.object({ a: z.number().transform(String), b: z.coerce.boolean(), c: z.boolean().transform(Number) });
  assert.deepEqual((await open(schema, { a: "0.10", b: false, c: true })).value, { a: "0.1", b: false, c: 1 });
});

test("the alternatives of a union read their own fields", async () => {
  const kinds = [
    z.object({ kind: z.literal("1"), n: z.string() }),
    z.object({ kind: z.literal("2"), n: z.int() }),
  ] as const;
  for (const key of [z.union(kinds), z.discriminatedUnion("kind", kinds)]) {
    const { value } = await open(z.object({ key }), { key: { KIND: 2, N: "05" } });
    assert.deepEqual(value, { key: { kind: "2", n: 5 } });
  }
});

test("only the keys of untyped formats match loosely, and an exact one comes first", async () => {
  const schema = z.object({ port: z.int().default(1) });
  assert.deepEqual((await open(schema, { PORT: 2 }, "yaml")).value, { port: 1 });
  assert.deepEqual((await open(z.strictObject(schema.shape), { PORT: 2 })).value, { port: 2 });
  const { value, warnings } = await open(schema, { PORT: 2, port: 3 });
  assert.deepEqual([value, warnings], [{ port: 3 }, ["PORT"]]);
});

test("a reason names the key as it is written", async () => {
  await assert.rejects(open(z.object({ ports: z.array(z.int()) }), { PORTS: "1,hunter2" }), {
    message: /: PORTS\[1\] is invalid \(expected number\)\./,
  });
});

test("each unused key is logged once, unless the schema keeps it", async () => {
  const { fake, warnings } = await open(z.object({ a: z.array(z.object({ b: z.int() })) }), { a: [{ b: 1, c: 2 }] });
  await fake.set({ a: [{ b: 2, c: 2 }], d: { e: 1 } });
  await fake.set({ a: [], d: 1 });
  assert.deepEqual(warnings, ["a[0].c", "d"]);
  for (const schema of [undefined, z.looseObject({ a: z.int() }), z.any().refine((value) => value.a)]) {
    assert.deepEqual((await open(schema, { a: 1, b: 2 })).warnings, []);
  }
});

test("only an item or an entry that remains can lose a key", async () => {
  const backend = z.object({ host: z.string().default(""), port: z.int().default(80) });
  const schema = z.object({ backends: z.array(backend), zones: z.record(z.string(), backend) });
  const a = { host: "a", port: 1 };
  const b = { host: "b", note: "unused" };
  const first = { backends: [a, b], zones: { eu: a } };
  const set = async (change: object) => (await open(schema, first)).fake.set({ ...first, ...change });
  await assert.rejects(set({ backends: [{ host: "a", prot: 1 }, b] }), /\[0\].port is gone, .* key backends\[0\].prot/);
  await assert.rejects(set({ zones: { eu: { hots: "a", prot: 1 } } }), /zones.eu.host, zones.eu.port are gone/);
  for (const change of [{ backends: [b, a] }, { backends: [a], new: 1 }, { zones: { us: b } }]) await set(change);
});

test("a value is plain data, which can be cloned", async () => {
  const { value } = await open(z.object({ a: z.any(), b: z.any().transform((b) => structuredClone(b)) }), {
    a: {},
    b: {},
  });
  assert.deepEqual(structuredClone(value), { a: {}, b: {} });
});

const LARGE = "9007199254740993";

test("an integer beyond 2^53 is refused by its key wherever it would become a number", async () => {
  const fields: [Schema<unknown>, unknown, string][] = [
    [z.object({ id: z.number() }), LARGE, "id"],
    [z.object({ id: z.number() }), `-${LARGE}`, "id"],
    [z.object({ id: z.coerce.number() }), LARGE, "id"],
    [z.object({ id: z.number().transform((id) => ({ id })) }), LARGE, "id"],
    [z.object({ id: z.array(z.number()) }), `1, ${LARGE}`, "id[1]"],
    [z.object({ id: z.record(z.string(), z.unknown()) }), `{"a": ${LARGE}}`, "id.a"],
    [z.object({ id: z.unknown() }), 2 ** 53, "id"],
    [z.looseObject({}), 2 ** 53, "id"],
    [z3.object({ id: z3.number() }), LARGE, "id"],
    [v.object({ id: v.number() }), LARGE, "id"],
  ];
  for (const [schema, id, key] of fields) {
    await assert.rejects(open(schema, { id }), (error: Error) => {
      assert.ok(error.message.includes(`${key} is an integer that a number cannot hold exactly`), error.message);
      assert.doesNotMatch(error.message, /900719/);
      return true;
    });
  }
});

test("an integer beyond 2^53 fills a string or a bigint, and does not disturb other fields", async () => {
  const schema = z.object({ text: z.string(), big: z.bigint(), safe: z.number(), float: z.number() });
  const values = { text: LARGE, big: LARGE, safe: "9007199254740991", float: "1e30", unused: { id: 2 ** 53 } };
  const { value } = await open(schema, values);
  assert.deepEqual(value, { text: LARGE, big: BigInt(LARGE), safe: Number.MAX_SAFE_INTEGER, float: 1e30 });
});

test("without a schema, only reading an integer beyond 2^53 throws", async () => {
  const value: any = (await open(undefined, { shop: { port: 80, ids: [1, 2 ** 53] } }, "yaml")).value;
  assert.equal(value.shop.port, 80);
  assert.equal(value.shop.ids[0], 1);
  assert.ok(Object.isFrozen(value.shop.ids));
  assert.throws(() => value.shop.ids[1], { code: "refused", message: /shop\.ids\[1\] is an integer that/ });
});
