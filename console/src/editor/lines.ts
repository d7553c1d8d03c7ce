// CodeMirror holds lines. What ends them must come out as it went in: a change of one value changes no other byte.
import { Compartment, EditorState, Text } from "@codemirror/state";
import type { EditorView } from "@codemirror/view";

export const separator = new Compartment();

// A text with several kinds of line ends is split at "\n", and its "\r" are shown.
export const detectLineSeparator = (text: string) =>
  text.includes("\r\n") && !/(^|[^\r])\n|\r(?!\n)/.test(text) ? "\r\n" : "\n";

export const splitLines = (text: string) => Text.of(text.split(detectLineSeparator(text)));

// Replaces only the part of the document that differs, which preserves the cursor, folds and marks.
export function replaceText(view: EditorView, text: string) {
  const before = view.state.doc.toString();
  const after = splitLines(text).toString();
  let from = 0;
  while (from < before.length && from < after.length && before[from] === after[from]) from++;
  let same = 0;
  while (same < before.length - from && same < after.length - from && before.at(-1 - same) === after.at(-1 - same))
    same++;
  view.dispatch({
    changes: { from, to: before.length - same, insert: Text.of(after.slice(from, after.length - same).split("\n")) },
    effects: separator.reconfigure(EditorState.lineSeparator.of(detectLineSeparator(text))),
  });
}
