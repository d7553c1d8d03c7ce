// The value that is to be encrypted, revealed or explained.
import type { ConfigAddress } from "../../../api/address";
import { encryptedValuePattern } from "../../../api/encryption";
import { editKeys, hasKeys, readEntries, type Entry, type ParsedText } from "../../../api/entries";
import type { Cursor, Format } from "../../../editor/types";

export interface ValueTarget {
  text: string; // in which the value was found
  key: string; // empty if it is not known
  value: string;
  replace: ((value: string) => Promise<string>) | undefined; // returns the new text
}

const toTextTarget = (text: string, key: string, from: number, to: number): ValueTarget => ({
  text,
  key,
  value: text.slice(from, to),
  replace: (value) => Promise.resolve(text.slice(0, from) + value + text.slice(to)),
});

// Returns the encrypted value at `position` or after it, or else the last one, between `from` and `to`.
function findEncrypted(text: string, key: string, from: number, to: number, position: number) {
  const all = [...text.slice(from, to).matchAll(encryptedValuePattern())];
  const match = all.find(({ 0: value, index }) => from + index + value.length > position) ?? all.at(-1);
  return match && toTextTarget(text, key, from + match.index, from + match.index + match[0].length);
}

// The node counts bytes of UTF-8, and JavaScript counts UTF-16.
const toBytes = (text: string) => new TextEncoder().encode(text);
const toIndex = (text: string, offset: number) =>
  new TextDecoder("utf-8", { ignoreBOM: true }).decode(toBytes(text).subarray(0, offset)).length;

// The encrypted part of the entry that is nearest to `position`, or else its whole value.
function toValueTarget({ text, format }: ParsedText, entry: Entry, position = 0): ValueTarget {
  const { key, value, document, editable, begin, end } = entry;
  const replace = async (value: string) => (await editKeys(text, format, [{ key, document, value }])).text;
  const encrypted = findEncrypted(text, key, toIndex(text, begin), toIndex(text, end), position);
  return encrypted ?? { text, key, value, replace: editable ? replace : undefined };
}

// The encrypted value at the cursor; else the value of its line; in formats without keys, the selection.
export async function findValueAtCursor(
  text: string,
  format: Format,
  cursor: Cursor,
): Promise<ValueTarget | undefined> {
  const lines = text.split("\n");
  const start = lines.slice(0, cursor.line - 1).reduce((sum, { length }) => sum + length + 1, 0);
  const [from, to] = [start + cursor.from, start + cursor.to];
  const encrypted = findEncrypted(text, "", start, start + (lines[cursor.line - 1] ?? "").length, from);
  if (!hasKeys(format)) {
    // With an escape of XML, the text is not the value.
    const isLiteral = format === "text" || !/[\\&"'<]/.test(text.slice(from, to));
    return encrypted ?? (to > from && isLiteral ? toTextTarget(text, "", from, to) : undefined);
  }
  // An encrypted value can also be revealed while the text has a syntax error.
  const parsed = await readEntries(text, format).catch((error: Error) => (encrypted ? null : Promise.reject(error)));
  const inLine = parsed?.entries.filter(({ line, editable }) => line === cursor.line && editable) ?? [];
  const offset = toBytes(text.slice(0, from)).length;
  const entry = inLine.find(({ end }) => end >= offset) ?? inLine.at(-1);
  if (parsed && entry) return toValueTarget(parsed, entry, from);
  const alias = parsed?.entries.find(({ line }) => line === cursor.line);
  return encrypted ?? (parsed && alias ? toValueTarget(parsed, alias) : undefined);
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
