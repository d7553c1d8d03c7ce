// The lines of docs/users/connect.md, which a test of the project runs, for another server, environment and application.
import english from "../../../../../docs/users/connect.md?raw";
import chinese from "../../../../../docs/zh/users/connect.md?raw";

import type { Language } from "../../../i18n";
import { fileStem, placeholders } from "./snippet";

// Prose, or code to paste.
export interface GuideBlock {
  text?: string;
  code?: string;
  syntax?: string; // of the code, as its fence names it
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
        ? { code: part.slice(part.indexOf("\n") + 1).trimEnd(), syntax: part.slice(0, part.indexOf("\n")) }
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

const mentions = ({ parts }: GuideSection, text: string) =>
  parts.some(({ code }) => code?.toLowerCase().includes(text));

const formatsWithKeys = ["properties", "yaml", "json", "toml", "env"];

// Returns the message key that explains why the section's snippet cannot read this config, if it cannot.
export function findBlocker(section: GuideSection, { name, format }: { name: string; format: string }) {
  // Our libraries and `run` name only the application, and get all its configs with keys.
  if (['"prod/shop"', "config-center:prod/shop", "run prod/shop "].some((text) => mentions(section, text)))
    return formatsWithKeys.includes(format) ? undefined : "no_keys";
  if (mentions(section, placeholders.key)) return fileStem(name) ? undefined : "no_keys";
  if (!mentions(section, "configserver:")) return undefined;
  if (!fileStem(name)) return "no_keys";
  return /^application[.-]/.test(name) ? undefined : "needs_import";
}
