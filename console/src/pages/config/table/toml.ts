// The values of a TOML document. Arrays and inline tables count as one value, which is edited as TOML.
import type { Entry } from "./entry";

const token = /#.*|"""(?:[^\\]|\\[^])*?"{3,5}|'''[^]*?'{3,5}|"(?:[^"\\\n]|\\.)*"|'[^'\n]*'|[\w-]+|\S|\n/g;

// The tokens of each header and each assignment, without comments.
function* splitStatements(text: string) {
  let tokens: RegExpExecArray[] = [];
  let depth = 0;
  for (const result of text.matchAll(token)) {
    const [raw] = result;
    if (raw === "[" || raw === "{") depth++;
    if (raw === "]" || raw === "}") depth--;
    if (raw === "\n" && depth === 0) {
      yield tokens;
      tokens = [];
    } else if (raw[0] !== "#") tokens.push(result);
  }
  yield tokens;
}

function unquote(raw: string): string {
  if (/^("""|''')/.test(raw)) return raw.slice(3, -3);
  if (!/^["']/.test(raw)) return raw;
  try {
    return JSON.parse(raw) as string;
  } catch {
    return raw.slice(1, -1); // a literal string, or escapes that JSON does not have
  }
}

const isLiteral = (value: string) =>
  /^([+-]?(\d[\w.:+-]*|inf|nan)|\d{4}-\d\d-\d\d \d[\w.:+-]*|true|false|\[.*\]|\{.*\})$/.test(value);

function createWriter(raw: string): Entry["write"] {
  if (/^("""|''')|\n/.test(raw)) return null;
  if (raw[0] === '"') return JSON.stringify;
  if (raw[0] === "'") return (value) => (/['\r\n]/.test(value) ? JSON.stringify(value) : `'${value}'`);
  return (value) => (isLiteral(value) ? value : JSON.stringify(value));
}

const keySegments = (tokens: RegExpExecArray[]) =>
  tokens.flatMap(([raw]) => (/^[.[\]]$/.test(raw) ? [] : unquote(raw)));

export function readToml(text: string): Entry[] {
  const entries: Entry[] = [];
  const lastItems = new Map<string, number>(); // of the arrays of tables
  let table = "";
  for (const tokens of splitStatements(text)) {
    if (tokens[0]?.[0] === "[") {
      table = keySegments(tokens).reduce((above, name, at, { length }) => {
        const path = above + name;
        if (tokens[1]?.[0] === "[" && at === length - 1) lastItems.set(path, (lastItems.get(path) ?? -1) + 1);
        return lastItems.has(path) ? `${path}[${lastItems.get(path)}].` : `${path}.`;
      }, "");
      continue;
    }
    const sign = tokens.findIndex(([raw]) => raw === "=");
    const [first, last] = [tokens[sign + 1], tokens.at(-1)];
    if (sign < 1 || !first || !last) continue;
    const [from, to] = [first.index, last.index + last[0].length];
    const raw = text.slice(from, to);
    const key = table + keySegments(tokens.slice(0, sign)).join(".");
    entries.push({ key, value: unquote(raw), isQuoted: /^["']/.test(raw), from, to, write: createWriter(raw) });
  }
  return entries;
}
