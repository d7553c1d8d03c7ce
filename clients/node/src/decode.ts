// A Standard Schema does not describe its fields. So the schema is run until it has what it needs: its issues tell the
// types that it wants, and the names that it looks up tell its fields.
import { refusedError } from "./error.js";
import type { KeyUsage } from "./keys.js";
import { type Content, joinKey, type Node, parseValues, type Type, TYPES } from "./values.js";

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

/** A value and the keys that its fields take, or the reason why there is no value. The reason quotes no value. */
export type DecodeResult<T> = { value: T; keys: KeyUsage; refusal?: undefined } | { refusal: string };

type Tree = Record<PropertyKey, unknown>;

/** What a schema has done with a map. */
interface Usage {
  /** The names that it has looked up by itself, whether they are there or not. */
  fields: Set<string>;
  /** Whether it has listed the keys, as a record or a loose object does. */
  isListed: boolean;
}

/** Makes a fresh value from the snapshot in the JSON text `body`. Never throws. */
export async function decode<T>(body: string, schema: Schema<T> | undefined): Promise<DecodeResult<Frozen<T>>> {
  try {
    const root = parseValues(body);
    if (!schema) return { value: toPlain(root) as Frozen<T>, keys: keyUsage(new Map()) };
    for (;;) {
      const usages = new Map<Node, Usage>();
      // The program must not get the proxies, and they can make a schema throw, so the result is of a second run.
      await validate(schema, toInput(root, usages)).then((trial) => trial.issues ?? deepFreeze(trial.value), ignore);
      if (matchNames(usages)) continue;

      const result = await validate(schema, toInput(root)).catch((error: unknown) => {
        if (!readUntypedAsText(root)) throw error;
      });
      if (!result) continue;
      if (!result.issues) {
        if (readConvertedAsText(root, result.value)) continue;
        const keys = keyUsage(usages);
        const rounded = findRounded(root, result.value, keys);
        return rounded ? { refusal: describeRounded(rounded) } : { value: deepFreeze(result.value), keys };
      }
      if (!resolveIssues(root, result.issues)) {
        return { refusal: result.issues.map((issue) => formatIssue(issue, root)).join("; ") };
      }
    }
  } catch (error) {
    // The message can quote a value, as those of JSON.parse and BigInt do.
    return { refusal: `the schema has thrown ${error instanceof Error ? error.name : "an exception"}` };
  }
}

async function validate<T>(schema: Schema<T>, input: unknown): Promise<ValidationResult<T>> {
  return schema["~standard"].validate(input);
}

function ignore(): void {}

/** Returns frozen JSON data. Without a schema, only reading a rounded integer shows that the program uses it. */
function toPlain(node: Node): unknown {
  if (!isTree(node.content)) return node.content;
  const tree = Array.isArray(node.content) ? [] : {};
  for (const [name, child] of node.children) {
    const refuse = () => {
      throw refusedError(describeRounded(child));
    };
    const access = child.isRoundedIn(child.content) ? { get: refuse } : { value: toPlain(child) };
    Object.defineProperty(tree, name, { ...access, enumerable: true });
  }
  return Object.freeze(tree);
}

/** Finds an integer that a field has got as a rounded number, or has rounded itself, as `z.coerce.number()` does. */
function findRounded(node: Node, output: unknown, keys: KeyUsage): Node | undefined {
  if (keys.unusedPointers.has(node.pointer)) return undefined;
  if (node.isRoundedIn(node.content) || node.isRoundedIn(output)) return node;
  for (const [name, child] of node.children) {
    const rounded = findRounded(child, ownValue(output, name), keys);
    if (rounded) return rounded;
  }
  return undefined;
}

function describeRounded({ key }: Node): string {
  return `${key} is an integer that a number cannot hold exactly, so it needs a string or bigint in the schema`;
}

/** Returns fresh JSON data. With `usages`, its maps record there what is done with them. */
function toInput(node: Node, usages?: Map<Node, Usage>): unknown {
  if (Array.isArray(node.content)) return node.content.map((item) => toInput(item, usages));
  if (!(node.content instanceof Map)) return node.content;
  const members = Object.fromEntries(node.children.map(([name, member]) => [name, toInput(member, usages)]));
  if (!usages) return members;

  const usage: Usage = { fields: new Set(), isListed: false };
  usages.set(node, usage);
  const lookUp = (name: string | symbol) => {
    // Validators and `await` also look up `constructor` and `then`.
    const isAbsentField = !(name in members) && name !== "then";
    if (typeof name === "string" && (Object.hasOwn(members, name) ? !usage.isListed : isAbsentField)) {
      usage.fields.add(name);
    }
  };
  return new Proxy(members, {
    get: (_, name) => (lookUp(name), Reflect.get(members, name)),
    has: (_, name) => (lookUp(name), name in members),
    ownKeys: () => ((usage.isListed = true), Reflect.ownKeys(members)),
  });
}

/** Gives the keys of untyped formats the names of the fields that they match. Returns whether there was one. */
function matchNames(usages: Map<Node, Usage>): boolean {
  const relax = (name: string) => name.toLowerCase().replace(/[_-]/g, "");
  let hasChanged = false;
  for (const [node, { fields }] of usages) {
    const members = node.content as Map<string, Node>;
    for (const [name, member] of [...members]) {
      if (!member.isUntyped || member.isRenamed || fields.has(name)) continue;
      const field = [...fields].find((field) => !members.has(field) && relax(field) === relax(name));
      if (field === undefined) continue;
      members.delete(name);
      members.set(field, member);
      hasChanged = member.isRenamed = true;
    }
  }
  return hasChanged;
}

function keyUsage(usages: Map<Node, Usage>): KeyUsage {
  const keys: KeyUsage = { unused: [], unusedPointers: new Set(), fields: new Map() };
  for (const [node, { fields, isListed }] of usages) {
    for (const name of fields) {
      const member = node.child(name);
      keys.fields.set(joinKey(node.key, name), member?.content === null ? undefined : member?.key);
    }
    if (fields.size === 0 || isListed) continue;
    for (const [name, member] of node.children) {
      if (fields.has(String(name))) continue;
      keys.unused.push(member.key);
      keys.unusedPointers.add(member.pointer);
    }
  }
  keys.unused.sort();
  return keys;
}

/** A schema that was written for `process.env` can call a method of strings. Returns whether anything has changed. */
function readUntypedAsText(node: Node): boolean {
  const changes = node.children.map(([, child]) => readUntypedAsText(child));
  return (node.isUntyped && node.isAsSent && node.readAs("string")) || changes.includes(true);
}

/**
 * Gives the text to fields that convert their input without an issue, as `z.coerce.string()` does, which would make
 * "1.1" of `1.10`. Returns whether anything has changed.
 */
function readConvertedAsText(node: Node, output: unknown): boolean {
  const { content } = node;
  if (typeof content === "number" || typeof content === "boolean") {
    if (typeof output === "bigint") return node.readAs("bigint");
    const isKept =
      output === undefined || (typeof output === "number" ? typeof content === "number" : output === content);
    return !isKept && node.isAsSent && (node.isUntyped || typeof output === "string") && node.readAs("string");
  }
  if (!isTree(output)) return false;
  return node.children.map(([name, child]) => readConvertedAsText(child, ownValue(output, name))).includes(true);
}

/** Reads values as the types that the issues ask for. Returns whether anything has changed. */
function resolveIssues(root: Node, issues: readonly Issue[]): boolean {
  const located = issues.flatMap((issue) => withAlternatives(issue, []));
  const wanted = new Map<Node, string[]>();
  for (const [issue, path] of located) {
    const node = find(root, path);
    if (node) wanted.set(node, [...(wanted.get(node) ?? []), ...expectations(issue)]);
  }
  let hasChanged = false;
  for (const [node, words] of wanted) {
    const accepts = (type: Type) => (content: Content) =>
      words.some((word) => (TYPE_WORDS.get(word) ?? word) === type || word === describeChoice(content));
    if (TYPES.some((type) => node.readAs(type, accepts(type)))) hasChanged = true;
  }
  if (hasChanged) return true;

  // `pool:` without keys below it arrives as null. This comes last, because another alternative can allow null.
  for (const [, path] of located) {
    const parent = find(root, path.slice(0, -1))?.content;
    if (find(root, path)?.content === null && parent instanceof Map) hasChanged = parent.delete(String(path.at(-1)));
  }
  return hasChanged;
}

const TYPE_WORDS = new Map<string, Type>([
  ["int", "number"],
  ["integer", "number"],
  ["Array", "array"],
  ["tuple", "array"],
  ["Object", "object"],
  ["record", "object"],
]);

// The members of issues that the following functions read are not in the standard. The common validators fill them
// from the schema, not from the value.

/** Returns the issue and, for a union, those of its alternatives, each with its path from the root. */
function withAlternatives(issue: Issue, prefix: PropertyKey[]): [Issue, PropertyKey[]][] {
  const path = [...prefix, ...issuePath(issue)];
  const { errors, issues, unionErrors } = issue as { [name: string]: any[] | undefined };
  return [
    [issue, path],
    ...[errors ?? issues ?? []].flat(2).flatMap((inner) => withAlternatives(inner, path)), // zod 4 and valibot
    ...(unionErrors ?? []).flatMap((error) => error.issues).flatMap((inner) => withAlternatives(inner, prefix)), // zod 3
  ];
}

/** Returns names of types, and choices in the form of `describeChoice`. */
function expectations(issue: Issue): string[] {
  const { values, options, expected, code } = issue as Tree;
  const choices = values ?? options ?? (code === "invalid_literal" ? [expected] : []);
  const words =
    issueField(issue, "expected")
      ?.replaceAll("'", '"')
      .match(/"[^"]*"|[^\s|()]+/g) ?? [];
  return [...words, ...(Array.isArray(choices) ? choices.map(describeChoice) : [])];
}

function describeChoice(value: unknown): string {
  return typeof value === "string" ? `"${value}"` : isTree(value) ? "" : String(value);
}

// Leaves out `issue.message`, which can quote the value: valibot's messages do so by default.
function formatIssue(issue: Issue, root: Node): string {
  let node = root;
  for (const name of issuePath(issue)) {
    // If the schema parses a string, the keys below it are parts of a value.
    if (!isTree(node.content)) break;
    const child = node.child(name);
    if (!child) return `${joinKey(node.key, name)} is missing`;
    node = child;
  }
  const key = node.key || "the config";
  const expected = issueField(issue, "expected");
  const rule = expected ? `expected ${expected}` : (issueField(issue, "code") ?? issueField(issue, "type"));
  return rule ? `${key} is invalid (${rule})` : `${key} is invalid`;
}

function issueField(issue: Issue, name: "expected" | "code" | "type"): string | undefined {
  const member = (issue as Tree)[name];
  return typeof member === "string" ? member : undefined;
}

function issuePath(issue: Issue): PropertyKey[] {
  return Array.from(issue.path ?? [], (segment) => (typeof segment === "object" ? segment.key : segment));
}

function find(root: Node, path: PropertyKey[]): Node | undefined {
  return path.reduce<Node | undefined>((node, name) => node?.child(name), root);
}

function ownValue(parent: unknown, name: PropertyKey): unknown {
  return isTree(parent) ? Object.getOwnPropertyDescriptor(parent, name)?.value : undefined;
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
