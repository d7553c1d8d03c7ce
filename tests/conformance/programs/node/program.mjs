#!/usr/bin/env node
// The program that ../../README.md describes.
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
    resolve: { type: "boolean" },
  },
});

const schema = z.object({
  greeting: z.string().default(""),
  pool: z.object({ size: z.int().default(1) }).prefault({}),
  hosts: z.array(z.string()).default([]),
});

function check({ greeting, pool }) {
  if (pool.size < 1) throw new Error("pool.size must be positive");
  if (greeting === "throw in check") throw new TypeError("the check has a bug");
}

const print = (value) => console.log(JSON.stringify(value));

try {
  const config = await open(positionals[0], {
    schema,
    check,
    profiles: flags.profile,
    configs: flags.config,
    resolve: flags.resolve,
    startTimeoutMs: flags["start-timeout"] && flags["start-timeout"] * 1000,
  });
  const listener = (value) => {
    print(value);
    if (value.greeting === "throw in listener") throw new Error("the listener has a bug");
  };
  config.onChange(listener);

  for await (const _ of createInterface({ input: process.stdin })) {
    const values = await Promise.all([1, 2, 3, 4].map(() => setImmediate().then(() => config.value)));
    print(values.at(-1));
  }
  await config.close();
} catch (error) {
  if (!(error instanceof ConfigError)) throw error;
  console.error(error.message);
  process.exitCode = 1;
}
