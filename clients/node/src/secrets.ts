// Finds the secrets in the body of a snapshot.
import { joinPointer } from "./values.js";

type Tree = Record<string, unknown>;

interface Body {
  values: Tree;
  literals?: Record<string, string>;
  secret?: boolean;
  secrets?: unknown;
}

/** Returns each secret as the program gets it, and as it was written. */
export function secretTexts(body: string): string[] {
  const snapshot: Body = JSON.parse(body);
  return [...secretLeaves(snapshot)].flatMap(([parent, name, pointer]) => [
    String(parent[name]),
    snapshot.literals?.[pointer] ?? "",
  ]);
}

/** Returns the content of a copy that lacks the secrets, or nothing if there are none. */
export function omitSecrets(body: string): string | undefined {
  const snapshot: Body = JSON.parse(body);
  const omitted: string[] = [];
  for (const [parent, name, pointer] of secretLeaves(snapshot)) {
    parent[name] = "***";
    delete snapshot.literals?.[pointer];
    omitted.push(pointer);
  }
  return omitted.length > 0 ? JSON.stringify({ omitted, snapshot }) : undefined;
}

/** Returns whether one of the values is neither an unused key nor below one. */
export function takesAny(pointers: readonly string[], unusedPointers: ReadonlySet<string>): boolean {
  const prefixes = [...unusedPointers].map((unused) => `${unused}/`);
  return pointers.some((pointer) => !prefixes.some((prefix) => `${pointer}/`.startsWith(prefix)));
}

/** Yields the parent, the name and the pointer of each secret scalar. Without a list of them, all are secret. */
function* secretLeaves({ values, secret, secrets }: Body): Generator<[Tree, string, string]> {
  const listed = new Set<unknown>(Array.isArray(secrets) ? secrets : [""]);
  function* walk(parent: Tree, path: string, isBelowSecret: boolean): Generator<[Tree, string, string]> {
    for (const [name, value] of Object.entries(parent)) {
      const pointer = joinPointer(path, name);
      const isSecret = isBelowSecret || listed.has(pointer);
      if (typeof value === "object") yield* walk((value ?? {}) as Tree, pointer, isSecret);
      else if (isSecret) yield [parent, name, pointer];
    }
  }
  if (secret) yield* walk(values, "", listed.has(""));
}
