// Where in a document the cursor is: the way to it, and whether a key or a value is being typed.
import type { Text } from "@codemirror/state";

import type { Format } from "../types";
import type { Path } from "./schema";

export interface CursorContext {
  path: Path; // of what holds the key, or of the value
  kind: "key" | "value";
  from: number; // where the word begins
}

const unquote = (text: string) => text.trim().replace(/^(["'])(.*)\1$/, "$2");

const yamlLine = /^(\s*)((?:-\s+)*)(.*)$/;
const yamlKey = /^("[^"]*"|'[^']*'|[^\s#"'[{][^#]*?)\s*:(?=\s|$)/;

// Parents are lines above that begin further left. The lists of "- " count as one element each.
function yamlParents(text: Text, number: number, indent: number, dashes: string): Path {
  const path: Path = [];
  let limit = indent; // parents begin before this column
  let list = -1; // the column of the list's "-" that one is in
  const enter = (start: number, marks: string) => {
    path.unshift(...(marks.match(/-/g) ?? []).map(() => null));
    if (marks) [limit, list] = [start + 1, start];
  };
  enter(indent, dashes);
  for (let at = number - 1; at >= 1 && limit > 0; at--) {
    const line = text.line(at).text;
    if (/^(---|\.\.\.)/.test(line)) break;
    const [, spaces = "", marks = "", rest = ""] = yamlLine.exec(line) ?? [];
    if (rest === "" || rest.startsWith("#")) continue;
    const start = spaces.length;
    const key = yamlKey.exec(rest)?.[1];
    const column = start + marks.length;
    if (marks && start === list) continue; // another element of the same list
    if (key !== undefined && column < limit) {
      path.unshift(unquote(key));
      limit = column;
      list = -1;
      enter(start, marks);
    } else if (marks && start < limit) enter(start, marks);
  }
  return path;
}

function yaml(text: Text, position: number): CursorContext | null {
  const line = text.lineAt(position);
  const input = line.text.slice(0, position - line.from);
  const [, spaces = "", marks = "", rest = ""] = yamlLine.exec(input) ?? [];
  if (rest.includes("#")) return null;
  const parents = yamlParents(text, line.number, spaces.length, marks);
  const result = yamlKey.exec(rest);
  if (!result) return { path: parents, kind: "key", from: position - rest.length };
  const value = rest.slice(result[0].length);
  return { path: [...parents, unquote(result[1] ?? "")], kind: "value", from: position - value.trimStart().length };
}

// Reads from the beginning: strings may hold brackets.
function json(text: Text, position: number): CursorContext | null {
  const before = text.sliceString(0, position);
  const path: Path = [];
  const isList: boolean[] = [];
  let kind: CursorContext["kind"] = "value";
  let from = position;
  const tokens = /"((?:[^"\\]|\\.)*)("?)|[{}[\],:]|[^\s{}[\],:"]+/g;
  for (let token = tokens.exec(before); token; token = tokens.exec(before)) {
    const [all, string, end] = token;
    const isLast = token.index + all.length === position;
    from = position;
    if (string !== undefined && end === "")
      return { path: kind === "key" ? path.slice(0, -1) : path, kind, from: token.index + 1 };
    if (string !== undefined && kind === "key") path[path.length - 1] = string;
    else if (all === "{" || all === "[") {
      isList.push(all === "[");
      path.push(null);
      kind = all === "{" ? "key" : "value";
    } else if (all === "}" || all === "]") {
      isList.pop();
      path.pop();
      kind = "value";
    } else if (all === ":") kind = "value";
    else if (all === ",") kind = isList.at(-1) ? "value" : "key";
    else if (isLast && string === undefined) from = token.index;
  }
  if (isList.length === 0) return null;
  return { path: kind === "key" ? path.slice(0, -1) : path, kind, from };
}

const segments = (key: string): Path =>
  key
    .trim()
    .split(".")
    .flatMap((part) => [unquote(part.replace(/\[\d*\]?$/, "")), ...(/\[\d+\]$/.test(part) ? [null] : [])]);

// server.port=80; in TOML below a [table].
function dottedKeyContext(text: Text, position: number, format: Format): CursorContext | null {
  const line = text.lineAt(position);
  const input = line.text.slice(0, position - line.from);
  if (/^\s*[#![]/.test(input)) return null;
  const parents: Path = [];
  for (let at = line.number - 1; format === "toml" && at >= 1; at--) {
    const table = /^\s*(\[\[?)([^\]]+)\]/.exec(text.line(at).text);
    if (!table) continue;
    parents.push(...segments(table[2] ?? ""), ...(table[1] === "[[" ? [null] : []));
    break;
  }
  const sign = input.search(format === "toml" ? /=/ : /[=:]/);
  if (sign < 0) {
    const word = input.slice(Math.max(input.lastIndexOf("."), -1) + 1).trimStart();
    const above = input.includes(".") ? segments(input.slice(0, input.lastIndexOf("."))) : [];
    return { path: [...parents, ...above], kind: "key", from: position - word.length };
  }
  const value = input.slice(sign + 1).trimStart();
  return { path: [...parents, ...segments(input.slice(0, sign))], kind: "value", from: position - value.length };
}

export function getCursorContext(text: Text, position: number, format: Format): CursorContext | null {
  if (format === "yaml") return yaml(text, position);
  if (format === "json") return json(text, position);
  return format === "properties" || format === "toml" ? dottedKeyContext(text, position, format) : null;
}
