// Only for placing the cursor, which cannot wait for the node. It guesses from one line, so never read a value with it.
import type { Format } from "./types";

const quoted = /^(?:"(?:[^"\\]|\\.)*"|'(?:[^']|'')*')/;

// What stands before a value: its key, or the dash of a list.
const before: Partial<Record<Format, RegExp>> = {
  properties: /^\s*(?![#!])(?:[^\\=:\s]|\\.)+\s*[=:]?\s*/,
  yaml: /^\s*(?![#\s])(?:- +)*(?:(?:"[^"]*"|'[^']*'|[^\s"'#](?:(?! #).)*?):(?: +|$))?(?:[&!]\S+ +)*/,
  json: /^\s*(?:"(?:[^"\\]|\\.)*"\s*:\s*)?/,
  env: /^\s*(?:export\s+)?[\w.-]+\s*=\s*/,
  toml: /^\s*(?:"[^"]*"|[^\s"=#[])+\s*=\s*/,
};

// The columns (from 0) of the value in one line, without its quotation marks and its comment.
export function findValueRange(line: string, format: Format): { from: number; to: number } | undefined {
  const from = before[format]?.exec(line)?.[0].length;
  if (from === undefined) return undefined;
  const rest = line.slice(from).replace(/\r$/, "");
  if (format === "properties") return { from, to: from + rest.length };
  const text = quoted.exec(rest)?.[0];
  if (text) return { from: from + 1, to: from + text.length - 1 };
  const value = (format === "json" ? rest.replace(/,\s*$/, "") : rest.replace(/(^|\s)#.*/, "")).trimEnd();
  return /^([[{}\]]?|[|>][-+\d]*)$/.test(value) ? undefined : { from, to: from + value.length };
}
