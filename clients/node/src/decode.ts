/** Matches any [Standard Schema](https://standardschema.dev) version 1 validator, such as zod or valibot. */
export interface Schema<T> {
  readonly "~standard": {
    readonly validate: (input: unknown) => ValidationResult<T> | Promise<ValidationResult<T>>;
  };
}

type ValidationResult<T> = { readonly value: T; readonly issues?: undefined } | { readonly issues: readonly Issue[] };

interface Issue {
  readonly path?: readonly (PropertyKey | { readonly key: PropertyKey })[] | undefined;
}

/** Makes `T` deeply read-only. Class instances, such as `Date` or `URL`, keep their type. */
export type Frozen<T> = T extends readonly unknown[] | Record<string, unknown>
  ? { readonly [K in keyof T]: Frozen<T[K]> }
  : T;

/** A value, or the reason why there is none. The reason quotes no value. */
export type DecodeResult<T> = { value: T; refusal?: undefined } | { refusal: string };

type Tree = Record<PropertyKey, unknown>;

/** Makes a fresh value from the member `values` of the JSON text `body`. Never throws. */
export async function decode<T>(body: string, schema: Schema<T> | undefined): Promise<DecodeResult<Frozen<T>>> {
  try {
    const values: Tree = JSON.parse(body).values;
    if (!schema) return { value: deepFreeze(values as T) };
    let scalarTexts: Tree | undefined;
    for (;;) {
      const result = await schema["~standard"].validate(values);
      if (!result.issues) return { value: deepFreeze(result.value) };

      // `pool:` without keys below it arrives as null.
      const nulls = result.issues
        .map((issue) => issuePath(issue, values))
        .filter((path) => getAtPath(values, path) === null && !Array.isArray(getParent(values, path)));
      for (const path of nulls) delete getParent(values, path)[path.at(-1)!];
      if (nulls.length > 0) continue;

      // `password=1234` arrives as a number. Only its issues tell where a schema wants a string.
      const untyped = result.issues
        .filter((issue) => /\bstring\b/.test(issueField(issue, "expected") ?? ""))
        .map((issue) => issuePath(issue, values))
        .filter((path) => ["number", "boolean"].includes(typeof getAtPath(values, path)));
      if (untyped.length === 0) return { refusal: result.issues.map((issue) => formatIssue(issue, values)).join("; ") };
      scalarTexts ??= JSON.parse(quoteScalars(body)).values;
      for (const path of untyped) getParent(values, path)[path.at(-1)!] = getAtPath(scalarTexts, path);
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
function formatIssue(issue: Issue, values: Tree): string {
  const path = issuePath(issue, values);
  const key = path.map(String).join(".") || "the config";
  if (getAtPath(values, path) === undefined) return `${key} is missing`;
  const expected = issueField(issue, "expected");
  const rule = expected ? `expected ${expected}` : (issueField(issue, "code") ?? issueField(issue, "type"));
  return rule ? `${key} is invalid (${rule})` : `${key} is invalid`;
}

// These members are not in the standard. The common validators fill them from the schema, not from the value.
function issueField(issue: Issue, name: "expected" | "code" | "type"): string | undefined {
  const member = (issue as Tree)[name];
  return typeof member === "string" ? member : undefined;
}

// Ends at the first scalar: if the schema parses a string, the keys below it are parts of a value.
function issuePath(issue: Issue, values: Tree): PropertyKey[] {
  const path: PropertyKey[] = [];
  for (const segment of issue.path ?? []) {
    if (!isTree(getAtPath(values, path))) break;
    path.push(typeof segment === "object" ? segment.key : segment);
  }
  return path;
}

function getAtPath(root: unknown, path: PropertyKey[]): unknown {
  return path.reduce<unknown>((node, key) => (isTree(node) && Object.hasOwn(node, key) ? node[key] : undefined), root);
}

function getParent(root: Tree, path: PropertyKey[]): Tree {
  return getAtPath(root, path.slice(0, -1)) as Tree;
}

function isTree(value: unknown): value is Tree {
  return typeof value === "object" && value !== null;
}

// Skips instances of classes, which a schema can make: freezing breaks a RegExp, and throws for a Buffer.
function deepFreeze<T>(value: T, seen = new Set<unknown>()): Frozen<T> {
  if (isTree(value) && !seen.has(value) && (Array.isArray(value) || isPlainObject(value))) {
    seen.add(Object.freeze(value));
    for (const member of Object.values(value)) deepFreeze(member, seen);
  }
  return value as Frozen<T>;
}

function isPlainObject(value: object): boolean {
  const prototype = Object.getPrototypeOf(value);
  return prototype === null || prototype === Object.prototype;
}
