import assert from "node:assert/strict";
import { test } from "node:test";
import { type Config, ConfigError, Fake } from "config-center";
import * as v from "valibot";
import { z } from "zod";

const zod = z.object({
  greeting: z.string().default(""),
  pool: z.object({ size: z.int().min(1).default(1) }).prefault({}),
  hosts: z.array(z.string()).default([]),
});
const valibot = v.object({
  greeting: v.optional(v.string(), ""),
  pool: v.optional(v.object({ size: v.optional(v.pipe(v.number(), v.minValue(1)), 1) }), {}),
  hosts: v.optional(v.array(v.string()), []),
});
type Shop = z.output<typeof zod>;

async function refusalReason(refused: Promise<unknown>): Promise<string | undefined> {
  const error = await refused.catch((error: unknown) => error);
  assert(error instanceof ConfigError && error.code === "refused");
  return /^The program has refused its config: (.*)\. Correct the config\.$/.exec(error.message)?.[1];
}

for (const [name, schema] of Object.entries({ zod, valibot })) {
  test(`${name}: missing keys get defaults`, async () => {
    const config: Config<Shop> = await Fake.open<Shop>({}, { schema });
    assert.deepEqual(config.snapshot, { value: { greeting: "", pool: { size: 1 }, hosts: [] }, revision: 1 });
  });

  test(`${name}: null counts as a missing key, but not as a missing item`, async () => {
    const { value } = await Fake.open<Shop>({ greeting: null, pool: { size: null }, hosts: null }, { schema });
    assert.deepEqual(value, { greeting: "", pool: { size: 1 }, hosts: [] });
    const refused = Fake.open<Shop>({ hosts: [null] }, { schema });
    assert.equal(await refusalReason(refused), "hosts[0] is invalid (expected string)");
  });

  test(`${name}: a string takes a number or a boolean`, async () => {
    const { value } = await Fake.open<Shop>({ greeting: 1234, pool: { size: 2 }, hosts: ["a", true] }, { schema });
    assert.deepEqual(value, { greeting: "1234", pool: { size: 2 }, hosts: ["a", "true"] });
  });

  test(`${name}: a reason names the key and not the value`, async () => {
    const refused = Fake.open<Shop>({ greeting: 1, pool: { size: "hunter2" } }, { schema });
    assert.equal(await refusalReason(refused), "pool.size is invalid (expected number)");
  });
}

test("a reason has no value from a custom message, an exception or a parsed string", async () => {
  const reason = (key: z.ZodType) => refusalReason(Fake.open({ key: "hunter2" }, { schema: z.object({ key }) }));
  assert.equal(await reason(z.url({ error: (issue) => `${issue.input}?` })), "key is invalid (invalid_format)");
  assert.equal(await reason(z.string().transform(BigInt)), "the schema has thrown SyntaxError");
  const parsed = z.string().transform((text): unknown => ({ [text]: "" }));
  assert.equal(await reason(parsed.pipe(z.record(z.string(), z.number()))), "key is invalid (expected number)");
  assert.equal(await refusalReason(Fake.open({}, { schema: v.object({ port: v.number() }) })), "port is missing");
});

test("a number does not become a string to pass another rule", async () => {
  const schema = z.object({ port: z.unknown().refine((port) => port !== 0) });
  assert.equal(await refusalReason(Fake.open({ port: 0 }, { schema })), "port is invalid (custom)");
});

test("a check refuses by throwing or rejecting, and its reason is cut between characters", async () => {
  const reason = (check: () => void) => refusalReason(Fake.open({}, { check }));
  assert.equal(await reason(() => assert.fail("too small")), "too small");
  assert.equal(await reason(() => Promise.reject(new Error(`a${"😀".repeat(99)}`))), `a${"😀".repeat(74)}`);
  assert.equal(await reason(() => Promise.reject(Object.create(null))), "an exception without a message");
  assert.equal(await reason(() => false), "the check has returned false");
});

test("values are typed and deeply frozen, except instances of classes", async () => {
  const schema = zod.extend({ key: z.string().transform((text) => Buffer.from(text)) }).readonly();
  const { value } = await Fake.open({ key: "k" }, { schema, check: ({ pool }) => assert(pool.size > 0) });
  // @ts-expect-error
  assert.throws(() => (value.pool.size = 2), TypeError);
  // @ts-expect-error
  assert.throws(() => value.hosts.push("a"), TypeError);
  assert.equal((value.key satisfies Buffer).toString(), "k");
  assert(Object.isFrozen((await Fake.open({ a: { b: 1 } })).value.a));
});

test("changes keep their order with an asynchronous schema, and a refusal keeps the old value", async () => {
  const slowForOne = v.checkAsync(async (n: number) => (n === 1 ? new Promise(setImmediate).then(() => true) : n < 3));
  const fake = await Fake.open({ n: 0 }, { schema: v.objectAsync({ n: v.pipeAsync(v.number(), slowForOne) }) });
  const seen: number[] = [];
  fake.onChange(({ n }) => seen.push(n));
  await Promise.all([fake.set({ n: 1 }), fake.set({ n: 2 }), refusalReason(fake.set({ n: 3 }))]);
  assert.deepEqual(seen, [0, 1, 2]);
  assert.deepEqual(fake.snapshot, { value: { n: 2 }, revision: 3 });
});

test("a listener that rejects refuses, and those that got the value get the old one", async (t) => {
  const logger = { info() {}, warn() {}, error: t.mock.fn(() => assert.fail("the logger is broken, too")) };
  const fake = await Fake.open({ n: 1 }, { logger });
  const seen: string[] = [];
  fake.onChange(({ n }) => seen.push(`earlier ${n}`));
  fake.onChange(async function resize({ n }) {
    seen.push(`own ${n}`);
    await new Promise(setImmediate);
    if (n === 2) throw new RangeError("hunter2");
  });
  fake.onChange(({ n }) => seen.push(`later ${n}`));
  assert.equal(await refusalReason(fake.set({ n: 2 })), "the listener resize has thrown RangeError");
  assert.deepEqual(seen.slice(3), ["earlier 2", "own 2", "earlier 1", "own 1"]);
  assert.deepEqual(fake.snapshot, { value: { n: 1 }, revision: 1 });
  assert.equal(logger.error.mock.callCount(), 1);
});

test("a listener is removed by its function, its signal and await using", async () => {
  const fake = await Fake.open({});
  const seen: string[] = [];
  const controller = new AbortController();
  {
    await using config = fake;
    const remove = config.onChange(() => seen.push("function"));
    config.onChange(() => seen.push("signal"), { signal: controller.signal });
    config.onChange(() => seen.push("using"));
    remove();
    controller.abort();
    await fake.set({ n: 1 });
  }
  await fake.set({ n: 2 });
  assert.deepEqual(seen, ["function", "signal", "using", "using"]);
  fake.onChange((value) => seen.push(`closed at ${value.n}`));
  assert.equal(seen.at(-1), "closed at 1");
});
