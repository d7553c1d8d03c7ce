#!/usr/bin/env node
// Reads each case with a usual loader and with the library. See "The differential test" in ../../README.md.
import { readFileSync } from "node:fs";
import { json } from "node:stream/consumers";
import { open } from "config-center";
import YAML from "yaml";
import { z } from "zod";

const SCALARS = { string: z.string(), bool: z.boolean(), int: z.int(), float: z.number(), any: z.unknown() };
const LOADERS = { yaml: (text) => YAML.parse(text, { logLevel: "error" }), "JSON.parse": JSON.parse };

function makeSchema(type) {
  if (typeof type === "string") return SCALARS[type];
  if (type.list) return z.array(makeSchema(type.list));
  if (type.map) return z.record(z.string(), makeSchema(type.map));
  const fields = Object.entries(type.struct).map(([key, member]) => [key, makeSchema(member).nullish()]);
  return z.object(Object.fromEntries(fields));
}

async function read(config, schema) {
  const client = await open(process.argv[2], { schema, configs: [config] });
  await client.close();
  return client.value;
}

async function attempt(load) {
  try {
    return { value: await load() };
  } catch (error) {
    return { error: error.message };
  }
}

// Keeps the differences that JSON would hide.
const replacer = (_, value) => (typeof value === "number" && !Number.isFinite(value) ? `<${value}>` : value);

for (const { loader, file, config, type } of await json(process.stdin)) {
  const schema = makeSchema(type);
  const results = {
    loader: await attempt(() => schema.parse(LOADERS[loader](readFileSync(file, "utf8")))),
    library: await attempt(() => read(config, schema)),
  };
  console.log(JSON.stringify(results, replacer));
}
