// The syntax of java.util.Properties.
import type { Entry } from "./entry";

// A line, with those that a "\" at its end adds to it. A comment is never continued.
const logicalLine = /^\uFEFF|[ \t\f]*[#!][^\r\n]*|(?:[^\\\r\n]|\\(?:\r\n|[^]))+/g;
const parts = /^([\uFEFF \t\f]*)((?:[^\\=: \t\f]|\\(?:\r\n|[^]))*)([ \t\f]*[=:]?[ \t\f]*)([^]*)$/;

const named: Record<string, string> = { t: "\t", n: "\n", r: "\r", f: "\f" };
const unescape = (raw: string) =>
  raw.replace(/\\(?:(?:\r\n|\r|\n)[ \t\f]*|u([0-9a-fA-F]{4})|([^]))/g, (_, code?: string, other?: string) =>
    code ? String.fromCharCode(parseInt(code, 16)) : other ? (named[other] ?? other) : "",
  );

const escape = (value: string) =>
  value
    .replace(/\\/g, "\\\\")
    .replace(/\n/g, "\\n")
    .replace(/\r/g, "\\r")
    .replace(/\t/g, "\\t")
    .replace(/\f/g, "\\f")
    .replace(/^ /, "\\ ");

const escapeNonAscii = (text: string) =>
  text.replace(/[^\x00-\x7f]/g, (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`);

// A text that has written its characters beyond ASCII as \uXXXX so far goes on doing so.
const createWriter = (text: string) =>
  /\\u[0-9a-fA-F]{4}/.test(text) && /^[\x00-\x7f]*$/.test(text)
    ? (value: string) => escapeNonAscii(escape(value))
    : escape;

export function readProperties(text: string): Entry[] {
  const entries: Entry[] = [];
  const write = createWriter(text);
  for (const { 0: line, index } of text.matchAll(logicalLine)) {
    const [, indent = "", key = "", separator = "", value = ""] = parts.exec(line) ?? [];
    if (/^[#!]/.test(key) || (key === "" && separator.trim() === "")) continue;
    const from = index + indent.length + key.length + separator.length;
    const to = index + line.length;
    const end = /^(\r\n|\r|\n)/.exec(text.slice(to, to + 2))?.[0].length ?? 0;
    entries.push({
      key: unescape(key),
      value: unescape(value),
      from,
      to,
      write: (next) => (separator === "" ? "=" : "") + write(next),
      remove: { from: index, to: to + end },
    });
  }
  return entries;
}

const escapeKey = (key: string) =>
  escape(key)
    .replace(/[=: #!]/g, "\\$&")
    .replace(/^\\\\ /, "\\ ");

export function addProperty(text: string, key: string, value: string): string {
  const end = text.includes("\r\n") ? "\r\n" : "\n";
  const write = createWriter(text);
  return `${text}${text === "" || /[\r\n]$/.test(text) ? "" : end}${escapeKey(key)}=${write(value)}${end}`;
}
