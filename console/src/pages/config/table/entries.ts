// The single values of a text, and how one of them is replaced: every other byte stays as it was.
import type { Format } from "../../../editor/types";
import type { Entry, ReadOptions } from "./entry";

export const supportsTableView = (format: Format) => format === "properties" || format === "yaml" || format === "json";

export const replaceValue = (text: string, { from, to, write }: Entry, value: string) =>
  write ? text.slice(0, from) + write(value) + text.slice(to) : text;

// Names for the rows of a table, which stay while values change: the key, and how many equal keys stand before it.
export function assignEntryIds(entries: readonly Entry[]): Map<Entry, string> {
  const counts = new Map<string, number>();
  return new Map(
    entries.map((entry) => {
      const before = counts.get(entry.key) ?? 0;
      counts.set(entry.key, before + 1);
      return [entry, `${before}:${entry.key}`];
    }),
  );
}

export async function parseEntries(text: string, format: Format, options?: ReadOptions): Promise<Entry[]> {
  switch (format) {
    case "properties":
      return (await import("./properties")).readProperties(text);
    case "yaml":
      return (await import("./yaml")).readYaml(text, options);
    case "json":
      return (await import("./json")).readJson(text, options);
    case "toml":
      return (await import("./toml")).readToml(text);
    case "env":
      return (await import("./env")).readEnv(text);
    default:
      return [];
  }
}

export const canAddKeys = (format: Format) => format === "properties" || format === "yaml";

// undefined: it cannot be added without changing other keys.
export const addKey = async (text: string, format: Format, key: string, value: string) =>
  format === "yaml"
    ? (await import("./yaml")).addYamlKey(text, key, value)
    : (await import("./properties")).addProperty(text, key, value);
