import { EditorView } from "@codemirror/view";

import "./theme.css";

const removed = { background: "var(--diff-removed-text)", borderRadius: "2px" };
const added = { background: "var(--diff-added-text)", borderRadius: "2px" };

export const diffTheme = EditorView.theme({
  "&": { height: "auto" },
  ".cm-content": { paddingBlock: "0" },
  "&.cm-merge-a .cm-changedLine, & .cm-deletedChunk": { backgroundColor: "var(--diff-removed)" },
  "&.cm-merge-b .cm-changedLine": { backgroundColor: "var(--diff-added)" },
  "&.cm-merge-a .cm-changedText, & .cm-deletedChunk .cm-deletedText": removed,
  "&.cm-merge-b .cm-changedText": added,
  "&.cm-merge-a .cm-changedLineGutter, & .cm-deletedLineGutter": { background: "var(--diff-removed-edge)" },
  "&.cm-merge-b .cm-changedLineGutter": { background: "var(--diff-added-edge)" },
  ".cm-currentBlock": { boxShadow: "inset 0 0 0 9999px var(--code-line)" },
  "&.cm-clickableLines .cm-lineNumbers .cm-gutterElement": {
    cursor: "pointer",
    "&:hover": { color: "var(--mantine-primary-color-light-color)", textDecoration: "underline" },
  },
  ".cm-note": { padding: "4px 8px", fontFamily: "var(--mantine-font-family)", whiteSpace: "normal" },
  ".cm-arrowGutter": { minWidth: "26px" },
  ".cm-arrows": { display: "flex", justifyContent: "flex-end" },
  ".cm-arrows button, & .cm-deletedChunk button": {
    display: "inline-flex",
    padding: "0",
    border: "none",
    borderRadius: "4px",
    background: "none",
    color: "var(--mantine-primary-color-light-color)",
    cursor: "pointer",
    "&:hover": { background: "var(--mantine-primary-color-light-hover)" },
  },
  ".cm-arrows svg": { width: "20px", height: "20px" },
  ".cm-deletedChunk svg": { width: "26px", height: "26px" },
  ".cm-arrows svg, .cm-deletedChunk svg": {
    fill: "none",
    stroke: "currentColor",
    strokeWidth: "2",
    strokeLinecap: "round",
    strokeLinejoin: "round",
  },
  "& .cm-collapsedLines": {
    background: "var(--diff-folded)",
    color: "var(--code-comment)",
    fontFamily: "var(--mantine-font-family)",
    fontSize: "12px",
    padding: "3px 12px",
    "&:before, &:after": { content: "none" },
    "&:hover, &:focus-visible": { color: "var(--mantine-color-text)", textDecoration: "underline" },
  },
});
