// How JavaScript parsers read documents. Input and output: script/parsers.
const readline = require("node:readline");
const jsYaml4 = require("js-yaml4"), jsYaml5 = require("js-yaml5"), yaml = require("yaml"), iarna = require("@iarna/toml");

function tagTypes(value) {
  if (value === undefined) return { $nothing: "" };
  if (value === null || typeof value === "string" || typeof value === "boolean") return value;
  if (typeof value === "number" || typeof value === "bigint") return { $num: String(value) };
  if (value instanceof Date) return { $date: isNaN(value) ? "invalid" : value.toISOString() };
  if (Array.isArray(value)) return value.map(tagTypes);
  if (value instanceof Map) value = Object.fromEntries(value);
  if (value instanceof Uint8Array) return { $bytes: Buffer.from(value).toString("base64") };
  return Object.fromEntries(Object.entries(value).map(([key, item]) => [key, tagTypes(item)]));
}

async function main() {
  const smol = await import("smol-toml"), properties = await import("dot-properties");
  const parsers = {
    yaml: { "js-yaml 4": (text) => jsYaml4.load(text), "js-yaml 5": (text) => jsYaml5.load(text), "yaml (npm)": (text) => yaml.parse(text) },
    toml: { "smol-toml": (text) => smol.parse(text), "@iarna/toml": (text) => iarna.parse(text) },
    json: { "JSON.parse": (text) => JSON.parse(text) },
    properties: { "dot-properties": (text) => properties.parse(text) },
  };
  console.warn = process.emitWarning = () => {};
  for await (const line of readline.createInterface({ input: process.stdin })) {
    const [name, format, content] = line.split("\t");
    for (const [parser, parse] of Object.entries(parsers[format] ?? {})) {
      let result;
      try {
        result = tagTypes(parse(Buffer.from(content, "base64").toString()));
      } catch (error) {
        result = { refuses: String(error) };
      }
      console.log(JSON.stringify([parser, name, result]));
    }
  }
}
main();
