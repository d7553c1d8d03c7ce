/** Any validator of [Standard Schema](https://standardschema.dev) version 1, such as zod or valibot. */
export interface Schema<T> {
  readonly "~standard": {
    readonly validate: (input: unknown) => Result<T> | Promise<Result<T>>;
  };
}

type Result<T> = { readonly value: T; readonly issues?: undefined } | { readonly issues: readonly Issue[] };

interface Issue {
  readonly path?: readonly (PropertyKey | { readonly key: PropertyKey })[] | undefined;
}

/** `T`, read-only at every depth. Instances of classes, such as `Date` or `URL`, keep their type. */
export type Frozen<T> = T extends readonly unknown[] | Record<string, unknown>
  ? { readonly [K in keyof T]: Frozen<T[K]> }
  : T;

/** A value, or the reason why there is none. The reason quotes no value. */
export type Decoded<T> = { value: T; refusal?: undefined } | { refusal: string };

type Tree = Record<PropertyKey, unknown>;

/** Makes a fresh value from the member `values` of the JSON text `body`. Never throws. */
export async function decode<T>(body: string, schema: Schema<T> | undefined): Promise<Decoded<Frozen<T>>> {
  try {
    const values: Tree = JSON.parse(body).values;
    if (!schema) return { value: freeze(values as T) };
    let spellings: Tree | undefined;
    for (;;) {
      const result = await schema["~standard"].validate(values);
      if (!result.issues) return { value: freeze(result.value) };

      // `pool:` without keys below it arrives as null.
      const nulls = result.issues
        .map((issue) => pathOf(issue, values))
        .filter((path) => at(values, path) === null && !Array.isArray(parentOf(values, path)));
      for (const path of nulls) delete parentOf(values, path)[path.at(-1)!];
      if (nulls.length > 0) continue;

      // `password=1234` arrives as a number. Only its issues tell where a schema wants a string.
      const untyped = result.issues
        .filter((issue) => /\bstring\b/.test(detail(issue, "expected") ?? ""))
        .map((issue) => pathOf(issue, values))
        .filter((path) => ["number", "boolean"].includes(typeof at(values, path)));
      if (untyped.length === 0) return { refusal: result.issues.map((issue) => describe(issue, values)).join("; ") };
      spellings ??= JSON.parse(quoteScalars(body)).values;
      for (const path of untyped) parentOf(values, path)[path.at(-1)!] = at(spellings, path);
    }
  } catch (error) {
    // The message can quote a value, as those of JSON.parse and BigInt do.
    return { refusal: `the schema has thrown ${error instanceof Error ? error.name : "an exception"}` };
  }
}

// Keeps the spelling of `1.10` and of long integers. JSON.parse shows the source text only from Node.js 21.
function quoteScalars(json: string): string {
  const tokens = /"[^"\\]*(?:\\.[^"\\]*)*"|(-?\d[\d.eE+-]*|true|false)/g;
  return json.replace(tokens, (token, scalar) => (scalar ? `"${scalar}"` : token));
}

// Leaves out `issue.message`, which can quote the value: valibot's messages do so by default.
function describe(issue: Issue, values: Tree): string {
  const path = pathOf(issue, values);
  const key = path.map(String).join(".") || "the config";
  if (at(values, path) === undefined) return `${key} is missing`;
  const expected = detail(issue, "expected");
  const rule = expected ? `expected ${expected}` : (detail(issue, "code") ?? detail(issue, "type"));
  return rule ? `${key} is invalid (${rule})` : `${key} is invalid`;
}

// These members are not in the standard. The common validators fill them from the schema, not from the value.
function detail(issue: Issue, name: "expected" | "code" | "type"): string | undefined {
  const member = (issue as Tree)[name];
  return typeof member === "string" ? member : undefined;
}

// Ends at the first scalar: if the schema parses a string, the keys below it are parts of a value.
function pathOf(issue: Issue, values: Tree): PropertyKey[] {
  const path: PropertyKey[] = [];
  for (const segment of issue.path ?? []) {
    if (!isTree(at(values, path))) break;
    path.push(typeof segment === "object" ? segment.key : segment);
  }
  return path;
}

function at(root: unknown, path: PropertyKey[]): unknown {
  return path.reduce<unknown>((node, key) => (isTree(node) && Object.hasOwn(node, key) ? node[key] : undefined), root);
}

function parentOf(root: Tree, path: PropertyKey[]): Tree {
  return at(root, path.slice(0, -1)) as Tree;
}

function isTree(value: unknown): value is Tree {
  return typeof value === "object" && value !== null;
}

// Skips instances of classes, which a schema can make: freezing breaks a RegExp, and throws for a Buffer.
function freeze<T>(value: T, seen = new Set<unknown>()): Frozen<T> {
  if (isTree(value) && !seen.has(value) && (Array.isArray(value) || isPlain(value))) {
    seen.add(Object.freeze(value));
    for (const member of Object.values(value)) freeze(member, seen);
  }
  return value as Frozen<T>;
}

function isPlain(value: object): boolean {
  const prototype = Object.getPrototypeOf(value);
  return prototype === null || prototype === Object.prototype;
}
