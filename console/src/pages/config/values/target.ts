// The value that is to be encrypted, revealed or explained.
import type { ConfigAddress } from "../../../api/address";
import { encryptedValuePattern } from "../../../api/encryption";
import type { Cursor, Format } from "../../../editor/types";
import { findValueRange } from "../../../editor/findValueRange";
import { parseEntries, supportsTableView } from "../table/entries";
import type { Entry } from "../table/entry";

export interface ValueTarget {
  text: string; // in which the entry was found
  entry: Entry; // its key is empty if it is only a part of the text
}

export function cursorAt(text: string, position: number): Cursor {
  const lines = text.slice(0, position).split("\n");
  const column = lines.at(-1)?.length ?? 0;
  return { line: lines.length, from: column, to: column };
}

// The encrypted value at the cursor; else the value of its line; in formats without a table also the selection.
export async function findValueAtCursor(
  text: string,
  format: Format,
  cursor: Cursor,
): Promise<ValueTarget | undefined> {
  const lines = text.split("\n");
  const line = lines[cursor.line - 1] ?? "";
  const start = lines.slice(0, cursor.line - 1).reduce((sum, { length }) => sum + length + 1, 0);
  const inLine = (await parseEntries(text, format)).filter(({ from }) => from >= start && from <= start + line.length);
  const entry = inLine.find(({ to }) => to >= start + cursor.from) ?? inLine.at(-1);
  const part = (from: number, to: number): ValueTarget => ({
    text,
    entry: { key: entry?.key ?? "", value: line.slice(from, to), from: start + from, to: start + to, write: String },
  });

  const encrypted = [...line.matchAll(encryptedValuePattern())].filter(
    ({ index }) => !entry || (start + index >= entry.from && start + index < entry.to),
  );
  const chip = encrypted.find(({ 0: result, index }) => index + result.length > cursor.from) ?? encrypted.at(-1);
  if (chip) return part(chip.index, chip.index + chip[0].length);
  if (supportsTableView(format)) return entry && { text, entry };
  const { from, to } = cursor.to > cursor.from ? cursor : (findValueRange(line, format) ?? cursor);
  // With an escape, the text is not the value.
  const isLiteral = format === "text" || !/[\\&"'<]/.test(line.slice(from, to));
  const isInString = format !== "toml" || /["']/.test(line.slice(0, from));
  return to > from && isLiteral && isInString ? part(from, to) : undefined;
}

// The parameters of the tab Explain with which this config is among those that are merged.
export function explainSearchParams({ env, cluster, name }: ConfigAddress, key: string) {
  const stem = name.replace(/\.[^./]+$/, "");
  const profiles = /^application-(.+)/.exec(stem)?.[1];
  return {
    tab: "explain" as const,
    environment: env,
    cluster: cluster === "default" ? undefined : cluster,
    key,
    profiles,
    configs: profiles || stem === "application" ? undefined : stem,
  };
}
