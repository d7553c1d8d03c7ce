// The lines of docs/users/connect.md, which a test of the project runs, for another server, environment and application.
import english from "../../../../../docs/users/connect.md?raw";
import chinese from "../../../../../docs/zh/users/connect.md?raw";

import type { Language } from "../../../i18n";

// Prose, or code to paste.
export interface GuideBlock {
  text?: string;
  code?: string;
}

export interface GuideSection {
  title: string;
  parts: GuideBlock[];
}

const isPart = ({ text, code }: GuideBlock) => Boolean(text ?? code);

// The links of the page lead to other pages of the documentation.
const withoutLinks = (text: string) => text.replace(/\[([^\]]+)\]\([^)]+\)/g, "$1");

// Of "```yaml\n…\n```" the "…"; what stands between is prose.
const parseBlocks = (body: string): GuideBlock[] =>
  body
    .split(/^```/m)
    .map((part, index): GuideBlock =>
      index % 2 === 1
        ? { code: part.slice(part.indexOf("\n") + 1).trimEnd() }
        : { text: withoutLinks(part.trim()) || undefined },
    )
    .filter(isPart);

// One for each language: the sections that have something to paste.
export const guideSections = (language: Language): GuideSection[] =>
  (language === "zh" ? chinese : english)
    .split(/^## /m)
    .slice(1)
    .map((section) => {
      const end = section.indexOf("\n");
      return { title: section.slice(0, end), parts: parseBlocks(section.slice(end)) };
    })
    .filter(({ parts }) => parts.some((part) => part.code));

export interface SnippetParams {
  server: URL;
  environment: string;
  application: string;
  config: string; // its name
  key: string; // in that config
}

// The sample names in the guide, which renderSnippet() replaces.
export const placeholders = { config: "application.properties", key: "greeting" };

// Returns whether the name can be inserted into code and shell commands without quoting.
export const isShellSafe = (name: string) => /^[\p{L}\p{N}_][\p{L}\p{N}_./-]*$/u.test(name);

// The name without its extension, as Apollo and Spring use it; undefined for a format without keys.
export const fileStem = (config: string) => /^(.+)\.(properties|ya?ml|json|toml)$/.exec(config)?.[1];

const mentions = ({ parts }: GuideSection, text: string) =>
  parts.some(({ code }) => code?.toLowerCase().includes(text));

const formatsWithKeys = ["properties", "yaml", "json", "toml", "env"];

// Returns the message key that explains why the section's snippet cannot read this config, if it cannot.
export function findBlocker(section: GuideSection, { name, format }: { name: string; format: string }) {
  // Our libraries name only the application, and get all its configs with keys.
  if (mentions(section, '"prod/shop"') || mentions(section, "config-center:prod/shop"))
    return formatsWithKeys.includes(format) ? undefined : "no_keys";
  if (mentions(section, placeholders.key)) return fileStem(name) ? undefined : "no_keys";
  if (!mentions(section, "configserver:")) return undefined;
  if (!fileStem(name)) return "no_keys";
  return /^application[.-]/.test(name) ? undefined : "needs_import";
}

export function renderSnippet(code: string, { server, environment, application, config, key }: SnippetParams): string {
  const port = server.port || (server.protocol === "https:" ? "443" : "80");
  const path = server.pathname.replace(/\/$/, "");
  const replacements: Record<string, string> = {
    "http://127.0.0.1:8848": server.origin + path,
    // Only Nacos has an address without a scheme.
    "127.0.0.1:8848": `${server.hostname}:${port}${path && `\n    context-path: ${path}/nacos`}`,
    prod: environment,
    shop: application,
    [`=${placeholders.config}`]: `=${config.split("/").at(-1)}`, // a local file
    [placeholders.config]: config,
    '"application"': `"${fileStem(config) ?? config}"`,
    [`["${placeholders.key}"]`]: `["${key.replaceAll(".", ":")}"]`, // .NET
    [placeholders.key]: key,
    [placeholders.key.toUpperCase()]: key.toUpperCase().replaceAll("-", "").replaceAll(".", "_"),
  };
  // In one pass: the name of a config may contain "prod".
  const patterns = Object.keys(replacements).map((text) =>
    /^\w+$/.test(text) ? `\\b${text}\\b` : text.replace(/[.[\]]/g, "\\$&"),
  );
  return code.replace(new RegExp(patterns.join("|"), "g"), (text) => replacements[text] ?? text);
}
