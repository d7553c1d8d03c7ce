import { yamlLanguage } from "@codemirror/lang-yaml";
import type { SyntaxNode } from "@lezer/common";
import { CST } from "yaml";

import type { Entry, ReadOptions } from "./entry";

const quoteDouble = (value: string) => JSON.stringify(value);
const quoteSingle = (value: string) => (/[\r\n]/.test(value) ? quoteDouble(value) : `'${value.replace(/'/g, "''")}'`);

// What YAML reads as the same text without quotation marks, also within [...] and {...}.
const isPlain = (value: string) =>
  /^[^\s\-?:,[\]{}#&*!|>'"%@`][^\r\n,[\]{}]*$|^-?[\w.][^\r\n,[\]{}]*$/.test(value) && !/: |:$| #|\s$/.test(value);
const writePlain = (value: string) => (isPlain(value) ? value : quoteDouble(value));

// The text may be unfinished, so an error leaves the best guess.
const decode = (token: CST.FlowScalar | CST.BlockScalar) => CST.resolveAsScalar(token, false, () => undefined).value;

function readScalar(source: string): string {
  const type = source[0] === "'" ? "single-quoted-scalar" : source[0] === '"' ? "double-quoted-scalar" : "scalar";
  return decode({ type, offset: 0, indent: 0, source });
}

const marks = new Set(["Key", "Comment", ":", "-", "?", ",", "[", "]", "{", "}", "Anchor", "Tag", "⚠"]);
const children = (node: SyntaxNode) => {
  const result: SyntaxNode[] = [];
  for (let child = node.firstChild; child; child = child.nextSibling) if (!marks.has(child.name)) result.push(child);
  return result;
};

const lineStart = (text: string, at: number) => (at === 0 ? 0 : text.lastIndexOf("\n", at - 1) + 1);

// A tag such as !!str or !!int overrides the way in which the value is written.
function hasQuotes(text: string, { name, parent }: SyntaxNode): boolean {
  const tag = (parent?.name === "Anchored" ? parent.parent : parent)?.getChild("Tag");
  const type = tag && /^!!(str|int|float|bool|null)$/.exec(text.slice(tag.from, tag.to))?.[1];
  return type ? type === "str" : name === "QuotedLiteral" || name === "BlockLiteral";
}

// The value of a block scalar, which begins with | or >.
function readBlock(text: string, node: SyntaxNode): string {
  // The node ends before its last line end and the empty lines after it. They can be part of the value.
  const written = text.slice(node.from, node.to) + (/^(?: *\r?\n)*/.exec(text.slice(node.to))?.[0] ?? "");
  const [, header = "", source = ""] = /^([|>][\d+-]*).*\r?\n?([^]*)/.exec(written) ?? [];
  let parent = node.parent;
  while (parent && parent.name !== "Pair" && parent.name !== "BlockSequence") parent = parent.parent;
  const position = { offset: 0, indent: parent ? parent.from - lineStart(text, parent.from) : 0 };
  const props: CST.Token[] = [{ type: "block-scalar-header", ...position, source: header }];
  const value = decode({ type: "block-scalar", ...position, props, source });
  // The library adds a line end that the text lacks. The server's parser does not.
  return /\n *$/.test(source) ? value : value.replace(/\n$/, "");
}

// After the line end of the node's last value. Comments below it may belong to what follows.
function endOfLines(text: string, node: SyntaxNode): number {
  let last = node.lastChild;
  while (last?.name === "Comment") last = last.prevSibling;
  if (last) return endOfLines(text, last);
  const end = text.indexOf("\n", node.to - 1);
  return end < 0 ? text.length : end + 1;
}

function nextOf({ name, nextSibling: next }: SyntaxNode) {
  while (next && next.name !== name) next = next.nextSibling;
  return next;
}

// What is cut out to remove the key or the item around a value, with the maps and lists that it would leave empty.
function removalOf(text: string, value: SyntaxNode): Entry["remove"] {
  const member = value.name === "Pair" ? value : value.parent;
  const around = member?.parent;
  if (!member || !around || !["BlockMapping", "BlockSequence"].includes(around.name)) return undefined;
  const isOnly = around.getChild(member.name)?.from === member.from && !nextOf(member);
  if (isOnly && around.parent?.name !== "Document") return removalOf(text, around);
  const from = lineStart(text, member.from);
  if ((member.name === "Pair" ? /^ *$/ : /^ *- *$/).test(text.slice(from, member.from)))
    return { from, to: endOfLines(text, member) };
  // The first key of an item shares its line with the dash.
  const next = member.name === "Pair" && nextOf(member);
  return next ? { from: member.from, to: next.from } : undefined;
}

interface Member {
  key: string;
  pair: SyntaxNode;
  via?: SyntaxNode; // the merge key that brings it in
}

// In characters. Nested aliases grow exponentially, so those beyond this limit are shown as written.
const maxExpansion = 200_000;

export function readYaml(text: string, { resolved }: ReadOptions = {}): Entry[] {
  const entries: Entry[] = [];
  const tree = yamlLanguage.parser.parse(text);
  const raw = ({ from, to }: SyntaxNode) => text.slice(from, to);

  const anchors: { name: string; node: SyntaxNode }[] = [];
  if (resolved && text.includes("&"))
    tree.iterate({
      enter({ name, node }) {
        if (name === "Anchor" && node.parent) anchors.push({ name: raw(node).slice(1), node: node.parent });
      },
    });
  let expansion = 0;
  const targetOf = (alias: SyntaxNode) => {
    const requested = raw(alias).slice(1);
    const target = anchors.findLast(({ name, node }) => name === requested && node.to <= alias.from)?.node;
    return target && (expansion += target.to - target.from) <= maxExpansion ? target : undefined;
  };

  // A map's own keys override merged keys, and earlier merged keys override later ones.
  const membersOf = (node: SyntaxNode | undefined): Member[] => {
    if (!node) return [];
    if (node.name === "Alias") return membersOf(targetOf(node));
    if (!node.name.endsWith("Mapping")) return children(node).flatMap(membersOf);
    const own = node.getChildren("Pair").flatMap((pair) => {
      const name = pair.getChild("Key");
      const written = name && raw(name).trim();
      return written === null ? [] : { key: readScalar(written), pair, merges: /^(!!merge +)?<<$/.test(written) };
    });
    const taken = new Set(own.map(({ key }) => key));
    return own.flatMap(({ key, pair, merges }): Member[] => {
      const merged = resolved && merges ? membersOf(pair) : [];
      if (merged.length === 0) return [{ key, pair }];
      return merged
        .filter((member) => !taken.has(member.key) && taken.add(member.key))
        .map((member) => ({ ...member, via: pair }));
    });
  };

  const visit = (node: SyntaxNode, key: string, via?: SyntaxNode) => {
    const add = (write: Entry["write"], value = readScalar(raw(node))) => {
      const isQuoted = hasQuotes(text, node);
      if (via) return entries.push({ key, value, isQuoted, from: via.from, to: via.to, write: null });
      const from = node.name === "Pair" ? node.to : node.from;
      const remove = removalOf(text, node);
      return entries.push({ key, value, isQuoted, from, to: node.to, write, ...(remove && { remove }) });
    };
    switch (node.name) {
      case "BlockMapping":
      case "FlowMapping":
        for (const member of membersOf(node))
          visit(member.pair, key ? `${key}.${member.key}` : member.key, via ?? member.via);
        break;
      case "Pair": {
        const [value] = children(node);
        if (value) visit(value, key, via);
        else if (text[node.to - 1] === ":") add((next) => ` ${writePlain(next)}`, "");
        break;
      }
      case "BlockSequence":
      case "FlowSequence": {
        const items = node.getChildren("Item");
        items.forEach((item, index) => children(item).forEach((value) => visit(value, `${key}[${index}]`, via)));
        if (resolved && items.length === 0) add(null, "[]");
        break;
      }
      case "Tagged":
      case "Anchored":
        children(node).forEach((value) => visit(value, key, via));
        break;
      case "Literal":
        add(/[\r\n]/.test(raw(node)) ? null : writePlain);
        break;
      case "QuotedLiteral":
        add(text[node.from] === "'" ? quoteSingle : quoteDouble);
        break;
      case "BlockLiteral":
        add(null, resolved ? readBlock(text, node) : raw(node));
        break;
      case "Alias": {
        const target = targetOf(node);
        if (target) visit(target, key, via ?? node);
        else add(null);
        break;
      }
    }
  };

  for (const document of tree.topNode.getChildren("Document")) children(document).forEach((node) => visit(node, ""));
  return entries;
}

// Adds the key to the deepest map of the first document that is on its way. undefined: it would change other keys.
export function addYamlKey(text: string, key: string, value: string): string | undefined {
  const document = yamlLanguage.parser.parse(text).topNode.getChild("Document");
  let map = document?.getChild("BlockMapping");
  if (document && !map && children(document).length > 0) return undefined;
  let rest = key;
  let step = 2;
  const columnOf = ({ from }: SyntaxNode) => from - lineStart(text, from);
  const nameOf = (pair: SyntaxNode) => {
    const name = pair.getChild("Key");
    return name ? readScalar(text.slice(name.from, name.to).trim()) : "";
  };
  while (map) {
    const pair: SyntaxNode | undefined = map.getChildren("Pair").find((node) => rest.startsWith(`${nameOf(node)}.`));
    if (!pair) break;
    const inner: SyntaxNode | null = pair.getChild("BlockMapping");
    if (!inner) return undefined;
    rest = rest.slice(nameOf(pair).length + 1);
    step = columnOf(inner.getChild("Pair") ?? inner) - columnOf(pair);
    map = inner;
  }
  const names = rest.split(".");
  if (names.some((name) => name === "" || name.includes("["))) return undefined;
  if (map?.getChildren("Pair").some((pair) => nameOf(pair) === rest)) return undefined;

  const end = text.includes("\r\n") ? "\r\n" : "\n";
  const indent = map ? columnOf(map.getChild("Pair") ?? map) : 0;
  const lines = names.map((name, depth) => `${" ".repeat(indent + depth * step)}${writePlain(name)}:`);
  const at = map ? endOfLines(text, map) : text.length;
  const before = at === 0 || text[at - 1] === "\n" ? "" : end;
  const next = `${text.slice(0, at)}${before}${lines.join(end)} ${writePlain(value)}${end}${text.slice(at)}`;

  const pairs = (of: string) => readYaml(of).map((entry) => `${entry.key}\n${entry.value.trimEnd()}`);
  const expected = [...pairs(text), `${key}\n${value.trimEnd()}`];
  return JSON.stringify(pairs(next).sort()) === JSON.stringify(expected.sort()) ? next : undefined;
}
