// Which keys the fields of a schema have taken, and what that says about a misspelled key.

const MAX_REPORTED = 200;
// The reason of a refusal is short, and must have room for both kinds of keys.
const MAX_NAMED = 3;

export interface KeyUsage {
  /** Lists the keys that no field takes, sorted. */
  unused: string[];
  /** Has the JSON Pointers of the same keys, because different keys can have one name. */
  unusedPointers: Set<string>;
  /** Has the key that has filled each field, if there is one. */
  fields: Map<string, string | undefined>;
}

/** Returns nothing for a schema without fields, which takes every key. */
export function reportUnused({ unused, fields }: KeyUsage): string[] | undefined {
  return fields.size > 0 ? unused.slice(0, MAX_REPORTED) : undefined;
}

/** Returns the reason for a refusal if a field has lost its key, and a new key is unused. */
export function findMisspelling(next: KeyUsage, applied: KeyUsage): string | undefined {
  const lost = [...next.fields].flatMap(([field, key]) => (key ? [] : (applied.fields.get(field) ?? []))).sort();
  const known = new Set(applied.unused.map(withoutIndexes));
  const added = next.unused.filter((key) => !known.has(withoutIndexes(key)));
  if (lost.length === 0 || added.length === 0) return undefined;
  const name = (keys: string[]) => keys.slice(0, MAX_NAMED).join(", ");
  const gone = `${name(lost)} ${lost.length > 1 ? "are" : "is"} gone`;
  return `${gone}, and no field takes the new ${added.length > 1 ? "keys" : "key"} ${name(added)}`;
}

// An unused key that moves with its item is not new.
function withoutIndexes(key: string): string {
  return key.replace(/\[\d+\]/g, "[]");
}
