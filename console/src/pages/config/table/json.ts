import { jsonLanguage } from "@codemirror/lang-json";
import type { SyntaxNode } from "@lezer/common";

import type { Entry, ReadOptions } from "./entry";

const isLiteral = (value: string) => /^(-?(0|[1-9]\d*)(\.\d+)?([eE][+-]?\d+)?|true|false|null)$/.test(value);

const read = (raw: string): string => {
  try {
    return String(JSON.parse(raw));
  } catch {
    return raw; // not finished yet
  }
};

export function readJson(text: string, { resolved }: ReadOptions = {}): Entry[] {
  const entries: Entry[] = [];
  const visit = (node: SyntaxNode, path: string) => {
    const raw = text.slice(node.from, node.to);
    if (node.name === "Object") {
      for (const property of node.getChildren("Property")) {
        const name = property.getChild("PropertyName");
        const value = property.lastChild;
        if (!name || !value || value.from === name.from) continue;
        const key = read(text.slice(name.from, name.to));
        visit(value, path ? `${path}.${key}` : key);
      }
    } else if (node.name === "Array") {
      let index = 0;
      for (let item = node.firstChild; item; item = item.nextSibling)
        if (![",", "[", "]", "⚠"].includes(item.name)) visit(item, `${path}[${index++}]`);
      if (resolved && index === 0)
        entries.push({ key: path, value: "[]", isQuoted: false, from: node.from, to: node.to, write: null });
    } else if (["String", "Number", "True", "False", "Null"].includes(node.name)) {
      const isQuoted = node.name === "String";
      const write = isQuoted ? JSON.stringify : (value: string) => (isLiteral(value) ? value : JSON.stringify(value));
      entries.push({ key: path, value: isQuoted ? read(raw) : raw, isQuoted, from: node.from, to: node.to, write });
    }
  };
  for (let node = jsonLanguage.parser.parse(text).topNode.firstChild; node; node = node.nextSibling) visit(node, "");
  return entries;
}
