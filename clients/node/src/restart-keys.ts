import { isDeepStrictEqual } from "node:util";
import type { LogFunction } from "./log.js";
import type { RawSnapshot } from "./protocol.js";
import { type Node, parseValues } from "./values.js";

const MAX_REPORTED = 20;

/** Finds the keys that have changed since the start, among those that the program only reads then. */
export class RestartKeys {
  readonly #prefixes: readonly string[];
  readonly #log: LogFunction;
  #first: Map<string, unknown> | undefined;
  #changed: string[] = [];

  constructor(prefixes: readonly string[], log: LogFunction) {
    this.#prefixes = prefixes;
    this.#log = log;
  }

  /** Takes each applied snapshot. Returns the keys to report, if any, and logs those that are new among them. */
  update({ body }: RawSnapshot): string[] | undefined {
    if (this.#prefixes.length === 0) return undefined;
    const leaves = new Map(this.#findLeaves(toComparable(parseValues(body)) as object, ""));
    const first = (this.#first ??= leaves);
    const keys = new Set([...first.keys(), ...leaves.keys()]);
    const changed = [...keys].filter((key) => !isDeepStrictEqual(first.get(key), leaves.get(key))).sort();
    const added = changed.filter((key) => !this.#changed.includes(key));
    if (added.length > 0) this.#log("warn", `These keys have changed, and need a restart: ${added.join(", ")}`);
    this.#changed = changed;
    return changed.length > 0 ? changed.slice(0, MAX_REPORTED) : undefined;
  }

  *#findLeaves(values: object, parent: string): Iterable<[string, unknown]> {
    for (const [name, value] of Object.entries(values)) {
      const key = parent + name;
      if (value === null) continue;
      if (typeof value === "object" && !Array.isArray(value)) yield* this.#findLeaves(value, `${key}.`);
      else if (this.#prefixes.some((prefix) => `${key}.`.startsWith(`${prefix}.`))) yield [key, value];
    }
  }
}

/** Returns JSON data with the text of each large integer, because two of them can round to the same number. */
function toComparable(node: Node): unknown {
  if (Array.isArray(node.content)) return node.content.map(toComparable);
  if (node.content instanceof Map)
    return Object.fromEntries(node.children.map(([name, child]) => [name, toComparable(child)]));
  return node.isRoundedIn(node.content) ? node.text : node.content;
}
