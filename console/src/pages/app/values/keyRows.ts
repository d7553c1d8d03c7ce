// The keys of a config as rows, with the value that each environment has, and the values that are on their way.
import { encryptedValuePattern } from "../../../api/encryption";
import { isSameValue, type KeyName, type Value, type Values } from "./document";

export type Origin = "own" | "default" | "shared";

export interface Layer {
  config: string;
  origin: Origin;
  values: Values;
  // What would replace `values`: the draft (change: undefined), or the edit of a change in progress.
  next: { change: number | undefined; values: Values }[];
}

export interface Column {
  layers: Layer[]; // in order of priority
  siblings: Values[];
  state: "published" | "absent" | "secret" | "unknown"; // what it means if no layer has a key
}

export interface KeyCell {
  value: (Value & Pick<Layer, "config" | "origin">) | undefined;
  overrides: Value | undefined; // the shared value
  next: { change: number | undefined; value: Value | undefined }[];
  state: Column["state"];
  differsFrom?: number; // the nearest column to the left that has a value
}

export interface KeyRow extends KeyName {
  id: string;
  cells: KeyCell[];
  isPublished: boolean; // in any environment
  differs: boolean;
}

export const hasEncryptedValue = (value: string | undefined) => encryptedValuePattern().test(value ?? "");

// Lists are not merged: the first layer that has one provides all of it.
const listPrefix = (id: string) => id.replace(/\[\d[^]*/, "");

function merge(layers: readonly Layer[], siblings: readonly Values[]) {
  const merged = new Map<string, NonNullable<KeyCell["value"]>>();
  for (const { config, origin, values } of layers) {
    const above = origin === "shared" ? [merged, ...siblings] : [];
    const taken = new Set(above.flatMap((item) => [...item.keys()].map(listPrefix)));
    for (const [id, value] of values) if (!taken.has(listPrefix(id))) merged.set(id, { ...value, config, origin });
  }
  return merged;
}

function resolve({ layers, siblings, state }: Column) {
  const live = merge(layers, siblings);
  const shared = layers.filter(({ origin }) => origin === "shared");
  const pending = layers.flatMap((layer) =>
    layer.next.map(({ change, values }) => {
      const replaced = layers.map((candidate) => (candidate === layer ? { ...layer, values } : candidate));
      return { change, values: merge(replaced, siblings) };
    }),
  );
  const getCell = (id: string): KeyCell => {
    const value = live.get(id);
    const overridden = value && value.origin !== "shared" ? shared.find(({ values }) => values.has(id)) : undefined;
    const next = pending.map(({ change, values }) => ({ change, value: values.get(id) }));
    return {
      value,
      overrides: overridden?.values.get(id),
      next: next.filter((item) => !isSameValue(item.value, value)),
      state,
    };
  };
  return { all: [live, ...pending.map(({ values }) => values)].flatMap((values) => [...values]), getCell };
}

// Equal secrets have different ciphertexts, so these are not compared.
function markDifferences(cells: KeyCell[]) {
  let left: { column: number; value: Value } | undefined;
  for (const [column, cell] of cells.entries()) {
    if (!cell.value || hasEncryptedValue(cell.value.value)) continue;
    if (left && !isSameValue(left.value, cell.value)) cell.differsFrom = left.column;
    left = { column, value: cell.value };
  }
}

// In the order of the documents; keys that are only inherited come last.
export function buildKeyRows(columns: readonly Column[]): KeyRow[] {
  const resolved = columns.map(resolve);
  const all = resolved.flatMap((column) => column.all);
  const names = new Map([...all.filter(([, value]) => value.origin !== "shared"), ...all]);
  return [...names].map(([id, { key, section }]) => {
    const cells = resolved.map(({ getCell }) => getCell(id));
    markDifferences(cells);
    const isPublished = cells.some(({ value }) => value);
    const isMissing = isPublished && cells.some(({ value, state }) => !value && state === "published");
    const differs = isMissing || cells.some(({ differsFrom }) => differsFrom !== undefined);
    return { id, key, section, cells, isPublished, differs };
  });
}
