// Where in a document the cursor is: the way to it, and whether a key or a value is being typed.
import type { Text } from "@codemirror/state";

import type { Format } from "../types";
import type { Path } from "./schema";

export interface Place {
  path: Path; // of what holds the key, or of the value
  what: "key" | "value";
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

function yaml(text: Text, position: number): Place | null {
  const line = text.lineAt(position);
  const typed = line.text.slice(0, position - line.from);
  const [, spaces = "", marks = "", rest = ""] = yamlLine.exec(typed) ?? [];
  if (rest.includes("#")) return null;
  const parents = yamlParents(text, line.number, spaces.length, marks);
  const found = yamlKey.exec(rest);
  if (!found) return { path: parents, what: "key", from: position - rest.length };
  const value = rest.slice(found[0].length);
  return { path: [...parents, unquote(found[1] ?? "")], what: "value", from: position - value.trimStart().length };
}

// Reads from the beginning: strings may hold brackets.
function json(text: Text, position: number): Place | null {
  const before = text.sliceString(0, position);
  const path: Path = [];
  const isList: boolean[] = [];
  let what: Place["what"] = "value";
  let from = position;
  const tokens = /"((?:[^"\\]|\\.)*)("?)|[{}[\],:]|[^\s{}[\],:"]+/g;
  for (let token = tokens.exec(before); token; token = tokens.exec(before)) {
    const [all, string, end] = token;
    const isLast = token.index + all.length === position;
    from = position;
    if (string !== undefined && end === "")
      return { path: what === "key" ? path.slice(0, -1) : path, what, from: token.index + 1 };
    if (string !== undefined && what === "key") path[path.length - 1] = string;
    else if (all === "{" || all === "[") {
      isList.push(all === "[");
      path.push(null);
      what = all === "{" ? "key" : "value";
    } else if (all === "}" || all === "]") {
      isList.pop();
      path.pop();
      what = "value";
    } else if (all === ":") what = "value";
    else if (all === ",") what = isList.at(-1) ? "value" : "key";
    else if (isLast && string === undefined) from = token.index;
  }
  if (isList.length === 0) return null;
  return { path: what === "key" ? path.slice(0, -1) : path, what, from };
}

const segments = (key: string): Path =>
  key
    .trim()
    .split(".")
    .flatMap((part) => [unquote(part.replace(/\[\d*\]?$/, "")), ...(/\[\d+\]$/.test(part) ? [null] : [])]);

// server.port=80; in TOML below a [table].
function dotted(text: Text, position: number, format: Format): Place | null {
  const line = text.lineAt(position);
  const typed = line.text.slice(0, position - line.from);
  if (/^\s*[#![]/.test(typed)) return null;
  const parents: Path = [];
  for (let at = line.number - 1; format === "toml" && at >= 1; at--) {
    const table = /^\s*(\[\[?)([^\]]+)\]/.exec(text.line(at).text);
    if (!table) continue;
    parents.push(...segments(table[2] ?? ""), ...(table[1] === "[[" ? [null] : []));
    break;
  }
  const sign = typed.search(format === "toml" ? /=/ : /[=:]/);
  if (sign < 0) {
    const word = typed.slice(Math.max(typed.lastIndexOf("."), -1) + 1).trimStart();
    const above = typed.includes(".") ? segments(typed.slice(0, typed.lastIndexOf("."))) : [];
    return { path: [...parents, ...above], what: "key", from: position - word.length };
  }
  const value = typed.slice(sign + 1).trimStart();
  return { path: [...parents, ...segments(typed.slice(0, sign))], what: "value", from: position - value.length };
}

export function placeAt(text: Text, position: number, format: Format): Place | null {
  if (format === "yaml") return yaml(text, position);
  if (format === "json") return json(text, position);
  return format === "properties" || format === "toml" ? dotted(text, position, format) : null;
}
