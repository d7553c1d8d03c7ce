// The values of one config, under IDs that are the same in every environment.
import { editKeys, readEntries, type Entry } from "../../../api/entries";
import type { Format } from "../../../editor/types";

export type KeyName = Pick<Entry, "key" | "section">;

export interface Value extends Entry {
  hasType: boolean; // false in properties and env
}

export type Values = ReadonlyMap<string, Value>;

const valueId = ({ section, key }: KeyName) => `${section}\n${key}`;

// "5" differs from 5, but "a" does not differ from a. A format without types is compared by its text.
export function isSameValue(a: Value | undefined, b: Value | undefined) {
  if (!a || !b) return a === b;
  return a.value === b.value && (!a.hasType || !b.hasType || a.type === b.type);
}

export async function readValues(text: string, format: Format): Promise<Values> {
  const hasType = format !== "properties" && format !== "env";
  const { entries } = await readEntries(text, format);
  return new Map(entries.map((entry) => [valueId(entry), { ...entry, hasType }]));
}

// Returns `current` with the keys that `edited` has added, changed or removed since `base`.
export function rebaseValues(base: Values, edited: Values, current: Values): Values {
  const result = new Map(current);
  for (const id of base.keys()) if (!edited.has(id)) result.delete(id);
  for (const [id, value] of edited) if (!isSameValue(value, base.get(id))) result.set(id, value);
  return result;
}

// With such a key, a program can get other values than the table shows.
export const isUnmerged = ({ key, section }: KeyName) =>
  section !== "" || /^spring\.config\.(import|activate)\b/.test(key);

// Returns whether the table can add this key. List items are excluded, because one would replace the inherited list.
export const canAddKey = ({ key, section }: KeyName) => section === "" && !key.includes("[");

// Leaves all other bytes unchanged. undefined: the change has to be made in the editor.
// `isString`: the key is published as a string, here or else in another environment, and stays one.
export async function setValueInText(text: string, format: Format, name: KeyName, value: string, isString: boolean) {
  const { entries } = await readEntries(text, format);
  const existing = entries.findLast((entry) => valueId(entry) === valueId(name));
  const document = (existing ?? entries.find(({ section }) => section === ""))?.document;
  // Without a main document, the node would choose a profile that has the key.
  const isAmbiguous = document === undefined && entries.some(({ key }) => key === name.key);
  if (!existing && (!canAddKey(name) || isAmbiguous)) return undefined;
  const options = existing ? { infer_type: !isString } : { add: true, string: isString };
  return (await editKeys(text, format, [{ key: name.key, value, document, ...options }])).text;
}
