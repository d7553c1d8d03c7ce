// The lines of docs/users/connect.md, which a test of the project runs, for another server, environment and application.
import english from "../../../../../docs/users/connect.md?raw";
import chinese from "../../../../../docs/zh/users/connect.md?raw";

import type { Language } from "../../../i18n";

// Prose, or code to paste.
export interface Part {
  text?: string;
  code?: string;
}

export interface Section {
  title: string;
  parts: Part[];
}

const isPart = ({ text, code }: Part) => Boolean(text ?? code);

// Of "```yaml\n…\n```" the "…"; what stands between is prose.
const partsOf = (body: string): Part[] =>
  body
    .split(/^```/m)
    .map((part, at): Part =>
      at % 2 === 1 ? { code: part.slice(part.indexOf("\n") + 1).trimEnd() } : { text: part.trim() || undefined },
    )
    .filter(isPart);

// One for each language: the sections that have something to paste.
export const sections = (language: Language): Section[] =>
  (language === "zh" ? chinese : english)
    .split(/^## /m)
    .slice(1)
    .map((section) => {
      const end = section.indexOf("\n");
      return { title: section.slice(0, end), parts: partsOf(section.slice(end)) };
    })
    .filter(({ parts }) => parts.some((part) => part.code));

export interface Place {
  server: URL;
  environment: string;
  application: string;
  configs: string[]; // names of those that are there
}

const ending = (name: string) => name.slice(name.lastIndexOf("."));

// The page is written for http://127.0.0.1:8848, prod and shop.
export function fill(code: string, { server, environment, application, configs }: Place): string {
  const isSecure = server.protocol === "https:";
  const port = server.port || (isSecure ? "443" : "80");
  const existing = (name: string) =>
    configs.includes(name) ? name : (configs.find((one) => ending(one) === ending(name)) ?? name);
  return code
    .replace(/(?<=prod\/shop\/default\/)[\w.]+/g, existing)
    .replace(/\bprod\b/g, () => environment)
    .replace(/\bshop\b/g, () => application)
    .replaceAll("http://127.0.0.1:8848", () => server.origin)
    .replaceAll("127.0.0.1", () => server.hostname)
    .replaceAll("port: 8848", () => `port: ${port}${isSecure ? ", secure: true" : ""}`);
}
