#!/usr/bin/env node
// The program that ../../README.md describes.
import { EventEmitter, on } from "node:events";
import { createInterface } from "node:readline";
import { setImmediate } from "node:timers/promises";
import { parseArgs } from "node:util";
import { ConfigError, open } from "config-center";
import { z } from "zod";

const { values: flags, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    "start-timeout": { type: "string" },
    profile: { type: "string", multiple: true },
    config: { type: "string", multiple: true },
    "restart-key": { type: "string", multiple: true },
    resolve: { type: "boolean" },
    vectors: { type: "boolean" },
  },
});

const schema = z.object({
  greeting: z.string().default(""),
  pool: z.object({ size: z.int().default(1) }).prefault({}),
  hosts: z.array(z.string()).default([]),
});

function check({ greeting, pool }) {
  if (pool.size < 1) throw new Error("pool.size must be positive");
  if (greeting.startsWith("refuse: ")) throw new Error(greeting.slice("refuse: ".length));
  if (greeting === "throw in check") throw new TypeError("the check has a bug");
}

const print = (value) => console.log(JSON.stringify(value));

const item = z.object({ name: z.string().default("default"), maxItems: z.int().default(-1) });

// Each type of vectors.toml, with its default.
const fields = {
  string: z.string().default("default"),
  bool: z.boolean().default(false),
  int: z.int().default(-1),
  uint8: z.int().min(0).max(255).default(1),
  float: z.union([z.number(), z.nan(), z.literal([Infinity, -Infinity])]).default(-1),
  "list<string>": z.array(z.string()).default([]),
  "list<int>": z.array(z.int()).default([]),
  "list<bool>": z.array(z.boolean()).default([]),
  "map<string>": z.record(z.string(), z.string()).default({}),
  "map<int>": z.record(z.string(), z.int()).default({}),
  struct: item.prefault({}),
  "list<struct>": z.array(item).default([]),
  any: z.unknown().default(null),
};

async function readVector(type, ...configs) {
  try {
    const config = await open(positionals[0], { schema: z.object({ value: fields[type] }), configs });
    await config.close();
    return type === "float" ? { value: String(config.value.value) } : config.value;
  } catch (error) {
    if (error.code !== "refused") throw error;
    return { refused: error.message };
  }
}

if (flags.vectors) {
  for await (const line of createInterface({ input: process.stdin })) print(await readVector(...line.split(" ")));
  process.exit();
}

try {
  const config = await open(positionals[0], {
    schema,
    check,
    profiles: flags.profile,
    configs: flags.config,
    resolve: flags.resolve,
    restartKeys: flags["restart-key"],
    startTimeoutMs: flags["start-timeout"] && flags["start-timeout"] * 1000,
  });
  const commands = new EventEmitter();
  const releases = on(commands, "release");
  const listener = async (value) => {
    print(value);
    if (["wait in listener", "wait and throw"].includes(value.greeting)) await releases.next();
    if (["throw in listener", "wait and throw"].includes(value.greeting)) throw new Error("the listener has a bug");
  };
  config.onChange(listener);

  for await (const line of createInterface({ input: process.stdin })) {
    const [command, argument, outcome] = line.split(" ");
    if (command === "request") config.recordRequest(argument * 1000, outcome === "failed");
    if (command === "healthy") config.setHealthy(argument === "true");
    if (command === "release") commands.emit("release");
    if (command === "exit") process.exit(Number(argument));
    const values = await Promise.all([1, 2, 3, 4].map(() => setImmediate().then(() => config.value)));
    print(values.at(-1));
  }
  await config.close();
} catch (error) {
  if (!(error instanceof ConfigError)) throw error;
  console.error(error.message);
  process.exitCode = 1;
}
