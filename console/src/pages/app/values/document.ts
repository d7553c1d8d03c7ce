// The values of one config, under IDs that are the same in every environment.
import type { Format } from "../../../editor/types";
import { addKey, canAddKeys, parseEntries, replaceValue } from "../../config/table/entries";
import type { Entry } from "../../config/table/entry";

export interface KeyName {
  key: string;
  section: string; // in a config with several documents: the profile, or "#2"; "" for the main document
}

export interface Value extends Entry, KeyName {
  line: number;
}

export type Values = ReadonlyMap<string, Value>;

export const valueId = ({ section, key }: KeyName) => `${section}\n${key}`;

export const hasKeys = (format: Format) => format !== "text" && format !== "xml";

// Without quotation marks, a parser can read these as a number, a date, a boolean, null, a list or a map.
const literal =
  /^([+-]?(\.?\d[\d_]*(\.[\d_]*)?(e[+-]?\d+)?|0[box][\da-f_]+|\.inf|\.nan)|\d{4}-\d\d-\d\d([t ][\d:.z+-]+)?|true|false|yes|no|on|off|null|~|\[.*\]|\{.*\}|)$/i;

// Returns whether the value is a string that would look like another type without quotes, such as "5".
export const needsQuotes = ({ value, isQuoted }: Entry) => isQuoted === true && literal.test(value);

// "5" differs from 5, but "a" does not differ from a. A format without types is compared by its text.
export function isSameValue(a: Entry | undefined, b: Entry | undefined) {
  if (!a || !b) return a === b;
  const haveTypes = a.isQuoted !== undefined && b.isQuoted !== undefined;
  return a.value === b.value && (!haveTypes || needsQuotes(a) === needsQuotes(b));
}

const separators: Partial<Record<Format, RegExp>> = { yaml: /^---(\s|$)/, properties: /^[#!]---\s*$/ };
const profileKey = /^spring\.(config\.activate\.on-profile|profiles)(\[\d+\])?$/;

async function parseDocuments(text: string, format: Format) {
  const lines = text.split("\n");
  const documents: Omit<Value, "section">[][] = [[]];
  let [line, end] = [0, 0];
  for (const entry of await parseEntries(text, format, { resolved: true })) {
    while (end <= entry.from) {
      const passed = lines[line++] ?? "";
      end += passed.length + 1;
      if (separators[format]?.test(passed)) documents.push([]);
    }
    documents.at(-1)?.push({ ...entry, line });
  }
  return documents.filter((entries) => entries.length > 0);
}

// If a key is repeated, its last value counts.
export async function parseValues(text: string, format: Format): Promise<Values> {
  const values = (await parseDocuments(text, format)).flatMap((entries, index) => {
    const profiles = entries.filter(({ key }) => profileKey.test(key)).map(({ value }) => value);
    const section = profiles.join(", ") || (index > 0 ? `#${index + 1}` : "");
    return entries.map((entry) => ({ ...entry, section }));
  });
  return new Map(values.map((value) => [valueId(value), value]));
}

// With such a key, a program can get other values than the table shows.
export const isUnmerged = ({ key, section }: KeyName) =>
  section !== "" || /^spring\.config\.(import|activate)\b/.test(key);

// Returns whether the table can add this key. List items are excluded, because one would replace the inherited list.
export const canAddKey = ({ key, section }: KeyName, format: Format) =>
  canAddKeys(format) && section === "" && !key.includes("[");

// Leaves all other bytes unchanged. undefined: the change has to be made in the editor.
// `isQuoted`: a new key is a string, even if its value looks like a number or a boolean.
export async function setValueInText(text: string, format: Format, name: KeyName, value: string, isQuoted = false) {
  const before = await parseValues(text, format);
  const result = before.get(valueId(name));
  if (!result && !canAddKey(name, format)) return undefined;
  const next = result ? replaceValue(text, result, value) : await addKey(text, format, name.key, value);
  if (next === undefined) return undefined;
  const after = await parseValues(next, format);
  const written = after.get(valueId(name));
  // A new map replaces a merged one of the same name, with all of its keys.
  const losesKeys = !result && [...before.keys()].some((id) => !after.has(id));
  if (written?.value !== value || losesKeys) return undefined;
  const addsQuotes = !result && isQuoted && format === "yaml";
  return addsQuotes ? replaceValue(next, { ...written, write: JSON.stringify }, value) : next;
}
