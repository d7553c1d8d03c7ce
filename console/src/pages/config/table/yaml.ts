import { yamlLanguage } from "@codemirror/lang-yaml";
import type { SyntaxNode } from "@lezer/common";

import type { Entry } from "./entry";

const quoteDouble = (value: string) => JSON.stringify(value);
const quoteSingle = (value: string) => (/[\r\n]/.test(value) ? quoteDouble(value) : `'${value.replace(/'/g, "''")}'`);

// What YAML reads as the same text without quotation marks, also within [...] and {...}.
const isPlain = (value: string) =>
  /^[^\s\-?:,[\]{}#&*!|>'"%@`][^\r\n,[\]{}]*$|^-?[\w.][^\r\n,[\]{}]*$/.test(value) && !/: |:$| #|\s$/.test(value);
const writePlain = (value: string) => (isPlain(value) ? value : quoteDouble(value));

function readScalar(raw: string): string {
  if (raw.startsWith("'")) return raw.slice(1, -1).replace(/''/g, "'");
  if (!raw.startsWith('"')) return raw;
  try {
    return JSON.parse(raw) as string;
  } catch {
    return raw.slice(1, -1); // escapes that JSON does not have
  }
}

const marks = new Set(["Key", "Comment", ":", "-", "?", ",", "[", "]", "{", "}", "Anchor", "Tag", "⚠"]);
const children = (node: SyntaxNode) => {
  const found: SyntaxNode[] = [];
  for (let child = node.firstChild; child; child = child.nextSibling) if (!marks.has(child.name)) found.push(child);
  return found;
};

export function readYaml(text: string): Entry[] {
  const entries: Entry[] = [];
  const add = (key: string, from: number, to: number, write: Entry["write"]) =>
    entries.push({ key, value: readScalar(text.slice(from, to)), from, to, write });

  const visit = (node: SyntaxNode, path: string) => {
    switch (node.name) {
      case "BlockMapping":
      case "FlowMapping":
        for (const pair of node.getChildren("Pair")) {
          const name = pair.getChild("Key");
          if (!name) continue;
          const key = readScalar(text.slice(name.from, name.to).trim());
          const full = path ? `${path}.${key}` : key;
          const [value] = children(pair);
          if (value) visit(value, full);
          else if (text[pair.to - 1] === ":") add(full, pair.to, pair.to, (next) => ` ${writePlain(next)}`);
        }
        break;
      case "BlockSequence":
      case "FlowSequence":
        node
          .getChildren("Item")
          .forEach((item, index) => children(item).forEach((value) => visit(value, `${path}[${index}]`)));
        break;
      case "Tagged":
      case "Anchored":
        children(node).forEach((value) => visit(value, path));
        break;
      case "Literal": {
        const isOneLine = !/[\r\n]/.test(text.slice(node.from, node.to));
        add(path, node.from, node.to, isOneLine ? writePlain : null);
        break;
      }
      case "QuotedLiteral":
        add(path, node.from, node.to, text[node.from] === "'" ? quoteSingle : quoteDouble);
        break;
      case "BlockLiteral":
      case "Alias":
        add(path, node.from, node.to, null);
        break;
    }
  };

  for (const document of yamlLanguage.parser.parse(text).topNode.getChildren("Document"))
    children(document).forEach((node) => visit(node, ""));
  return entries;
}
