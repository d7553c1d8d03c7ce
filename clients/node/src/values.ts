// The values of a snapshot, and how the type of a field reads one. docs/reference/client-protocol.md has the rules.

/** Names the format of a config. */
export type Format = "json" | "yaml" | "toml" | "properties" | "env";

export type Scalar = string | number | boolean | bigint;
export type Content = Scalar | null | Node[] | Map<string, Node>;

/** The types that a value can be read as, in the order of preference. */
export const TYPES = ["number", "bigint", "boolean", "string", "array", "object"] as const;
export type Type = (typeof TYPES)[number];

const DECIMAL = /^[+-]?(\d+\.?\d*|\.\d+)(e[+-]?\d+)?$/i;
const INTEGER = /^[+-]?(\d[\d_]*|0x[\da-f_]+|0[ob][\d_]+)$/i;
const NOT_FINITE: Partial<Record<Format, RegExp>> = {
  yaml: /^([+-]?\.(inf|Inf|INF)|\.(nan|NaN|NAN))$/,
  toml: /^[+-]?(inf|nan)$/,
};

/** A value of a config, and what the schema is given for it. */
export class Node {
  /** Starts as the value that the server has sent. `readAs` changes it. */
  content: Content;
  /** Whether the value is in its map under the name of a field, instead of its own. */
  isRenamed = false;
  readonly #sent: Content;
  readonly #tried = new Set<Type>();

  /**
   * @param key names the value in messages, such as `pool.hosts[0]`
   * @param pointer is its JSON Pointer, which unlike the key tells the name `a.b` from a nested one
   * @param text is a scalar as it is written
   */
  constructor(
    readonly key: string,
    readonly pointer: string,
    readonly format: Format,
    content: Content,
    readonly text?: string,
  ) {
    this.content = this.#sent = content;
  }

  get isUntyped(): boolean {
    return this.format === "env" || this.format === "properties";
  }

  get isAsSent(): boolean {
    return this.#tried.size === 0;
  }

  /** Returns whether `value` is a number that may have lost digits of the integer that is written here. */
  isRoundedIn(value: unknown): boolean {
    return (
      typeof value === "number" && Math.abs(value) > Number.MAX_SAFE_INTEGER && INTEGER.test(this.text?.trim() ?? "")
    );
  }

  /** Returns the items or members, with their indexes or names. */
  get children(): [string | number, Node][] {
    return typeof this.content === "object" && this.content ? [...this.content.entries()] : [];
  }

  child(name: PropertyKey): Node | undefined {
    if (this.content instanceof Map) return this.content.get(String(name));
    return Array.isArray(this.content) ? this.content[Number(name)] : undefined;
  }

  /** Returns whether the content has changed. Each type is tried once, so attempts come to an end. */
  readAs(type: Type, accept: (content: Content) => boolean = () => true): boolean {
    const content = this.text === undefined || this.#tried.has(type) ? undefined : this.#read(type, this.text);
    if (content === undefined || Object.is(content, this.content) || !accept(content)) return false;
    this.#tried.add(type);
    this.content = content;
    return true;
  }

  #read(type: Type, text: string): Content | undefined {
    if (type === "string") return text;
    if (typeof this.#sent === type) return this.#sent;
    if (type === "boolean") {
      if (this.isUntyped && /^(true|t|1|false|f|0)$/i.test(text)) return /^[t1]/i.test(text);
      const hasWords = this.isUntyped || this.format === "yaml";
      return hasWords && /^(y|yes|on|n|no|off)$/i.test(text) ? /^(y|on)/i.test(text) : undefined;
    }
    if (type === "number" && NOT_FINITE[this.format]?.test(text)) return Number(text.replace(/\.?inf/i, "Infinity"));

    const trimmed = text.trim();
    const isDecimal = this.isUntyped && DECIMAL.test(trimmed) && Number.isFinite(Number(trimmed));
    const number = typeof this.#sent === "number" ? this.#sent : isDecimal ? Number(trimmed) : undefined;
    if (type === "number") return number;
    if (type === "bigint") return number === undefined ? undefined : toBigInt(number, trimmed);
    if (!this.isUntyped) return undefined;
    if (trimmed.startsWith(type === "array" ? "[" : "{")) return this.#parseJson(trimmed);
    if (type === "object") return undefined;
    const items = trimmed ? trimmed.split(",").map((item) => item.trim()) : [];
    return items.map(
      (item, index) => new Node(joinKey(this.key, index), joinPointer(this.pointer, index), this.format, item, item),
    );
  }

  #parseJson(json: string): Content | undefined {
    let value: unknown;
    try {
      value = JSON.parse(json);
    } catch {
      return undefined;
    }
    // Before Node.js 21, JSON.parse does not show how a number is written.
    const texts = JSON.parse(json.replace(/"(?:[^"\\]|\\.)*"|(-?\d[\d.eE+-]*)/g, (all, n) => (n ? `"${n}"` : all)));
    const textAt = (path: Path) => String(path.reduce((parent, name) => parent[name], texts));
    return buildNode(value, this.key, this.pointer, [], () => this.format, textAt).content;
  }
}

function toBigInt(number: number, text: string): bigint | undefined {
  if (Number.isSafeInteger(number)) return BigInt(number);
  const [, sign, digits] = /^([+-]?)([1-9]\d*|0x[\da-f]+)$/i.exec(text.replaceAll("_", "")) ?? [];
  return digits ? BigInt(digits) * (sign === "-" ? -1n : 1n) : undefined;
}

type Path = (string | number)[];

/** Joins the members `values`, `literals` and `formats` of a snapshot. */
export function parseValues(body: string): Node {
  const { values, literals, formats } = JSON.parse(body);
  const pointer = (path: Path) => path.reduce(joinPointer, "");
  const formatAt = (path: Path, inherited: Format): Format => formats?.[pointer(path)] ?? inherited;
  return buildNode(values, "", "", [], formatAt, (path) => literals?.[pointer(path)]);
}

export function joinPointer(pointer: string, name: string | number): string {
  return `${pointer}/${String(name).replaceAll("~", "~0").replaceAll("/", "~1")}`;
}

function buildNode(
  value: unknown,
  key: string,
  pointer: string,
  path: Path,
  formatAt: (path: Path, inherited: Format) => Format,
  textAt: (path: Path) => string | undefined,
  inherited: Format = "json",
): Node {
  const format = formatAt(path, inherited);
  const child = (item: unknown, name: string | number) =>
    buildNode(item, joinKey(key, name), joinPointer(pointer, name), [...path, name], formatAt, textAt, format);
  if (value === null) return new Node(key, pointer, format, null);
  if (Array.isArray(value)) return new Node(key, pointer, format, value.map(child));
  if (typeof value !== "object") return new Node(key, pointer, format, value as Scalar, textAt(path) ?? String(value));
  return new Node(
    key,
    pointer,
    format,
    new Map(Object.entries(value).map(([name, item]) => [name, child(item, name)])),
  );
}

export function joinKey(key: string, name: PropertyKey): string {
  return typeof name === "number" ? `${key}[${name}]` : key ? `${key}.${String(name)}` : String(name);
}
