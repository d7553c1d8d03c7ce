import type { Diagnostic } from "@codemirror/lint";
import type { Text } from "@codemirror/state";

import type { Problem } from "./types";

// From the problem's column to the end of its line; the whole line where nothing is left to mark.
export const toDiagnostics = (text: Text, problems: readonly Problem[]): Diagnostic[] =>
  problems
    .map(({ severity, message, line = 1, column = 1 }) => {
      const at = text.line(Math.min(Math.max(line, 1), text.lines));
      const from = Math.min(at.from + Math.max(column, 1) - 1, at.to);
      return {
        severity: severity === "note" ? ("info" as const) : severity,
        message,
        from: from < at.to ? from : at.from,
        to: at.to,
      };
    })
    .sort((a, b) => a.from - b.from);
