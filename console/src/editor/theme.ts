// Colours of CodeMirror, for the editor and the diff view. The values for light and dark are in theme.css.
import { HighlightStyle, syntaxHighlighting } from "@codemirror/language";
import { EditorView } from "@codemirror/view";
import { tags } from "@lezer/highlight";

import "./theme.css";

const highlightStyle = HighlightStyle.define([
  { tag: [tags.propertyName, tags.definition(tags.variableName), tags.tagName], color: "var(--code-key)" },
  { tag: [tags.string, tags.quote, tags.attributeValue], color: "var(--code-string)" },
  { tag: [tags.number], color: "var(--code-number)" },
  {
    tag: [tags.bool, tags.null, tags.atom, tags.keyword, tags.typeName, tags.labelName, tags.meta],
    color: "var(--code-word)",
  },
  { tag: tags.attributeName, color: "var(--code-number)" },
  { tag: tags.heading, color: "var(--code-word)", fontWeight: "600" },
  { tag: tags.comment, color: "var(--code-comment)" },
  { tag: [tags.punctuation, tags.separator, tags.bracket, tags.angleBracket], color: "var(--code-comment)" },
]);

const frame = EditorView.theme({
  "&": {
    height: "100%",
    fontSize: "13px",
    backgroundColor: "var(--code-background)",
    color: "var(--mantine-color-text)",
  },
  "&.cm-focused": { outline: "none" },
  ".cm-scroller": { fontFamily: "var(--mantine-font-family-monospace)", lineHeight: "1.6" },
  ".cm-content": { paddingBlock: "8px", caretColor: "var(--mantine-color-text)" },
  ".cm-cursor": { borderLeftColor: "var(--mantine-color-text)", borderLeftWidth: "2px" },
  ".cm-gutters": { backgroundColor: "var(--code-background)", color: "var(--code-comment)", border: "none" },
  ".cm-activeLine, .cm-activeLineGutter": { backgroundColor: "var(--code-line)" },
  "&.cm-focused > .cm-scroller > .cm-selectionLayer .cm-selectionBackground, .cm-selectionBackground": {
    background: "var(--code-selection)",
  },
  ".cm-selectionMatch": { backgroundColor: "var(--code-match)" },
  ".cm-searchMatch": { backgroundColor: "var(--code-found)" },
  ".cm-searchMatch-selected": { backgroundColor: "var(--code-found-now)" },
  ".cm-placeholder": { color: "var(--code-comment)" },
  ".cm-foldPlaceholder": {
    background: "var(--code-line)",
    border: "none",
    color: "var(--code-comment)",
    paddingInline: "6px",
  },
  ".cm-panels": { backgroundColor: "var(--mantine-color-body)", color: "var(--mantine-color-text)" },
  ".cm-panels-top": { borderBottom: "1px solid var(--mantine-color-default-border)" },
  ".cm-panel.cm-search": { fontFamily: "var(--mantine-font-family)", padding: "6px 32px 6px 8px" },
  ".cm-panel.cm-search label": {
    fontSize: "12px",
    display: "inline-flex",
    alignItems: "center",
    gap: "4px",
    minHeight: "24px",
  },
  ".cm-panel.cm-search [name=close]": { fontSize: "18px", width: "24px", height: "24px", top: "4px", right: "4px" },
  ".cm-textfield, .cm-button": {
    background: "var(--mantine-color-default)",
    color: "var(--mantine-color-text)",
    border: "1px solid var(--mantine-color-default-border)",
    borderRadius: "6px",
    fontSize: "12px",
    minHeight: "26px",
    paddingInline: "8px",
  },
  ".cm-button": { cursor: "pointer" },
  ".cm-button:active": { background: "var(--mantine-color-default-hover)" },
  ".cm-tooltip": {
    background: "var(--mantine-color-body)",
    color: "var(--mantine-color-text)",
    border: "1px solid var(--mantine-color-default-border)",
    borderRadius: "6px",
    fontFamily: "var(--mantine-font-family)",
    maxWidth: "480px",
  },
  ".cm-tooltip.cm-tooltip-autocomplete > ul": { fontFamily: "var(--mantine-font-family-monospace)", padding: "4px" },
  ".cm-tooltip.cm-tooltip-autocomplete > ul > li": { padding: "3px 8px", borderRadius: "4px" },
  ".cm-tooltip-autocomplete ul li[aria-selected]": {
    background: "var(--mantine-primary-color-light)",
    color: "var(--mantine-color-text)",
  },
  ".cm-completionDetail": { color: "var(--code-comment)", fontStyle: "normal" },
  ".cm-tooltip.cm-completionInfo": { padding: "6px 10px" },
  ".cm-encrypted": {
    padding: "1px 8px",
    borderRadius: "9px",
    background: "var(--mantine-color-gray-light)",
    color: "var(--mantine-color-text)",
    fontFamily: "var(--mantine-font-family)",
    fontSize: "12px",
    cursor: "pointer",
  },
  ".cm-blame": { width: "min(190px, 22vw)", borderRight: "1px solid var(--mantine-color-default-border)" },
  ".cm-blame .cm-gutterElement": {
    paddingInline: "8px",
    overflow: "hidden",
    textOverflow: "ellipsis",
    whiteSpace: "nowrap",
    cursor: "pointer",
  },
  ".cm-blame-first:not(:first-child)": { boxShadow: "inset 0 1px var(--mantine-color-default-border)" },
  ".cm-diagnostic": { padding: "6px 10px", borderLeftWidth: "3px" },
});

export const editorTheme = [frame, syntaxHighlighting(highlightStyle)];
