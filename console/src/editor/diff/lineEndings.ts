// Differences that no line shows.
type LineEnding = "windows" | "unix" | "mixed" | undefined;

function detectLineEnding(text: string): LineEnding {
  const windows = text.includes("\r\n");
  const unix = /(^|[^\r])\n/.test(text);
  return windows && unix ? "mixed" : windows ? "windows" : unix ? "unix" : undefined;
}

export interface LineEndingDiff {
  lines?: { before: NonNullable<LineEnding>; after: NonNullable<LineEnding> };
  last?: "last_before" | "last_after";
}

export function compareLineEndings(before: string, after: string): LineEndingDiff {
  if (before === "" || after === "") return {};
  const [a, b] = [detectLineEnding(before), detectLineEnding(after)];
  const [endsA, endsB] = [before.endsWith("\n"), after.endsWith("\n")];
  return {
    lines: a && b && a !== b ? { before: a, after: b } : undefined,
    last: endsA === endsB ? undefined : endsA ? "last_before" : "last_after",
  };
}
