// Merges the edit of a change with what was published since its base.
import type { Schemas } from "../../api/client";
import { readEntries, type Entry } from "../../api/entries";
import { isConflict, merge, type MergeRegion } from "../../editor/merge";

// Returns the range of the lines that an entry is on.
function findLines(text: string, { line, begin, end }: Entry) {
  const breaks = new TextEncoder()
    .encode(text)
    .subarray(begin, end)
    .filter((byte) => byte === 0x0a).length;
  return [line - 1, line + breaks] as const;
}

// Puts `theirs` in conflict with the lines `mine`.
function addConflict(parts: MergeRegion[], theirs: string[], mine: string[]): MergeRegion[] {
  const find = (lines: string[]) => lines.findIndex((_, at) => mine.every((line, index) => lines[at + index] === line));
  return parts.flatMap((part): MergeRegion[] => {
    if (isConflict(part)) return [find(part.mine) < 0 ? part : { ...part, theirs: [...part.theirs, ...theirs] }];
    const at = find(part);
    return at < 0 ? [part] : [part.slice(0, at), { base: [], theirs, mine }, part.slice(at + mine.length)];
  });
}

// Like merge(), but a key that both sides have added is a conflict even if they have added it in different places.
export async function mergeEdit(base: string, theirs: string, mine: string, format: Schemas["Format"]) {
  // In the other formats, the node refuses a text that has a key twice.
  if (format !== "properties" && format !== "env") return merge(base, theirs, mine);
  const readKeys = async (text: string) =>
    new Map((await readEntries(text, format)).entries.map((entry) => [entry.key, entry]));
  const [baseKeys, theirKeys, myKeys] = await Promise.all([readKeys(base), readKeys(theirs), readKeys(mine)]);
  const theirLines = theirs.split("\n");
  const conflicts: [string[], string[]][] = [];
  // From the end, so that the numbers of the other lines stay valid.
  for (const their of [...theirKeys.values()].sort((a, b) => b.line - a.line)) {
    const my = myKeys.get(their.key);
    if (!my || baseKeys.has(their.key)) continue;
    const [from, to] = findLines(theirs, their);
    const removed = theirLines.splice(from, to - from);
    if (my.value !== their.value) conflicts.push([removed, mine.split("\n").slice(...findLines(mine, my))]);
  }
  return conflicts.reduce((parts, sides) => addConflict(parts, ...sides), merge(base, theirLines.join("\n"), mine));
}
