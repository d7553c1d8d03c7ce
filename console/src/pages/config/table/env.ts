// The syntax of src/documents/formats/env.h.
import type { Entry } from "./entry";

const variable =
  /^(\uFEFF?[ \t]*(?:export[ \t]+)?([\w.-]+)[ \t]*=(?:[ \t]+(?=[^\s#]))?)("(?:[^"\\]|\\[^])*"|'[^']*'|.*)/gm;

const escapes: Record<string, string> = { n: "\n", r: "\r", t: "\t" };
const unescape = (raw: string) => raw.replace(/\\([nrt"\\$`])/g, (_, sign: string) => escapes[sign] ?? sign);

const quoteDouble = (value: string) =>
  `"${value
    .replace(/["\\$`]/g, "\\$&")
    .replace(/\n/g, "\\n")
    .replace(/\r/g, "\\r")}"`;
const quoteSingle = (value: string) => (/['\\\r\n]/.test(value) ? quoteDouble(value) : `'${value}'`);
const writePlain = (value: string) => (/^[\w./:,@%+=-]*$/.test(value) ? value : quoteSingle(value));

export const readEnv = (text: string): Entry[] =>
  [...text.matchAll(variable)].map(({ 1: before = "", 2: key = "", 3: raw = "", index }) => {
    const from = index + before.length;
    const to = from + raw.length;
    if (raw[0] === '"') return { key, value: unescape(raw.slice(1, -1)), from, to, write: quoteDouble };
    if (raw[0] === "'") return { key, value: raw.slice(1, -1), from, to, write: quoteSingle };
    const value = raw.replace(/[ \t]#.*/, "").trimEnd();
    return { key, value, from, to: from + value.length, write: writePlain };
  });
