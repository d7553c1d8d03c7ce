import { useEffect, useEffectEvent, useImperativeHandle, useLayoutEffect, useRef, useState } from "react";
import { defaultKeymap, history, historyKeymap, indentWithTab } from "@codemirror/commands";
import { bracketMatching, foldGutter, foldKeymap, indentOnInput, indentUnit } from "@codemirror/language";
import { lintGutter, nextDiagnostic, previousDiagnostic, setDiagnostics } from "@codemirror/lint";
import { highlightSelectionMatches, search, searchKeymap } from "@codemirror/search";
import { Compartment, EditorState } from "@codemirror/state";
import {
  drawSelection,
  EditorView,
  highlightActiveLine,
  highlightActiveLineGutter,
  highlightSpecialChars,
  keymap,
  lineNumbers,
  placeholder as hint,
} from "@codemirror/view";

import { getLanguage } from "../i18n";
import { toDiagnostics } from "./diagnostics";
import { loadLanguage } from "./languages";
import { detectLineSeparator, replaceText, separator, splitLines } from "./lines";
import { editorTheme } from "./theme";
import { phrases } from "./phrases";
import { encryptedChips } from "./encryptedChips";
import type { Cursor, EditorHandle, EditorProps, Format } from "./types";
import { findValueRange } from "./findValueRange";

// Ctrl-Enter belongs to the page: it publishes.
const keys = defaultKeymap.filter((binding) => binding.key !== "Mod-Enter");

const baseExtensions = [
  lineNumbers(),
  highlightSpecialChars(),
  history(),
  foldGutter(),
  drawSelection(),
  indentOnInput(),
  indentUnit.of("  "),
  bracketMatching(),
  highlightActiveLine(),
  highlightActiveLineGutter(),
  highlightSelectionMatches(),
  search({ top: true }),
  lintGutter(),
  keymap.of([
    { key: "F8", run: nextDiagnostic, shift: previousDiagnostic },
    indentWithTab, // Escape, then Tab leaves the editor
    ...searchKeymap,
    ...historyKeymap,
    ...foldKeymap,
    ...keys,
  ]),
  editorTheme,
];

const readOnlyExtension = (readOnly: boolean) => [EditorState.readOnly.of(readOnly)];

const labelExtension = (label: string) => EditorView.contentAttributes.of({ "aria-label": label, tabindex: "0" });

// Without a column, the value is selected: after a search for a key, typing replaces it.
function goTo(view: EditorView, format: Format, line: number, column?: number) {
  const at = view.state.doc.line(Math.min(Math.max(line, 1), view.state.doc.lines));
  const position = Math.min(Math.max(column ?? Infinity, 1) - 1, at.length);
  const { from, to } = (column === undefined && findValueRange(at.text, format)) || { from: position, to: position };
  view.dispatch({
    selection: { anchor: at.from + from, head: at.from + to },
    effects: EditorView.scrollIntoView(at.from + from, { y: "center" }),
  });
  view.focus();
}

function getCursor({ state }: EditorView): Cursor {
  const { from, to } = state.selection.main;
  const line = state.doc.lineAt(from);
  return { line: line.number, from: from - line.from, to: Math.min(to, line.to) - line.from };
}

// What changes while the editor is open.
function createCompartments() {
  return {
    language: new Compartment(),
    readOnly: new Compartment(),
    name: new Compartment(),
    hint: new Compartment(),
    completion: new Compartment(),
    blame: new Compartment(),
  };
}

export default function CodeEditor({
  text,
  format,
  label,
  readOnly = false,
  problems,
  schema,
  line,
  onChange,
  blame,
  onEncryptedClick,
  height,
  placeholder,
  autoFocus,
  ref,
}: EditorProps) {
  const container = useRef<HTMLDivElement>(null);
  const [view, setView] = useState<EditorView>();
  const [compartments] = useState(createCompartments);
  const onChangeRef = useRef(onChange);
  const renderedText = useRef(text);
  useEffect(() => {
    onChangeRef.current = onChange;
  }, [onChange]);
  const handleEncryptedClick = useEffectEvent(() => onEncryptedClick?.());

  useEffect(() => {
    const created = new EditorView({
      parent: container.current as HTMLDivElement,
      state: EditorState.create({
        doc: splitLines(renderedText.current),
        extensions: [
          baseExtensions,
          separator.of(EditorState.lineSeparator.of(detectLineSeparator(renderedText.current))),
          EditorState.phrases.of(phrases[getLanguage()]),
          compartments.language.of([]),
          compartments.readOnly.of([]),
          compartments.name.of([]),
          compartments.hint.of([]),
          compartments.completion.of([]),
          compartments.blame.of([]),
          encryptedChips(() => handleEncryptedClick()),
          EditorView.updateListener.of((update) => {
            if (update.docChanged) onChangeRef.current?.(() => update.state.sliceDoc());
          }),
        ],
      }),
    });
    setView(created);
    return () => created.destroy();
  }, [compartments]);

  // In the same step as the handle below: done later, this would revert a text that was set with the handle.
  useLayoutEffect(() => {
    if (!view || renderedText.current === text) return;
    renderedText.current = text;
    replaceText(view, text);
  }, [view, text]);

  useEffect(() => {
    if (!view) return;
    let isActive = true;
    void loadLanguage(format).then(
      (support) => isActive && view.dispatch({ effects: compartments.language.reconfigure(support) }),
    );
    return () => {
      isActive = false;
    };
  }, [view, compartments, format]);

  useEffect(() => {
    if (!view || !schema || Object.keys(schema).length === 0) return;
    let isActive = true;
    void import("./completion/completion").then(
      ({ schemaCompletion }) =>
        isActive && view.dispatch({ effects: compartments.completion.reconfigure(schemaCompletion(schema, format)) }),
    );
    return () => {
      isActive = false;
    };
  }, [view, compartments, schema, format]);

  useEffect(() => {
    if (!view || !blame) return;
    let isActive = true;
    void import("./blame").then(
      ({ blameGutter }) => isActive && view.dispatch({ effects: compartments.blame.reconfigure(blameGutter(blame)) }),
    );
    return () => {
      isActive = false;
      view.dispatch({ effects: compartments.blame.reconfigure([]) });
    };
  }, [view, compartments, blame]);

  useEffect(
    () => view?.dispatch({ effects: compartments.readOnly.reconfigure(readOnlyExtension(readOnly)) }),
    [view, compartments, readOnly],
  );
  useEffect(
    () => view?.dispatch({ effects: compartments.name.reconfigure(labelExtension(label)) }),
    [view, compartments, label],
  );
  useEffect(
    () => view?.dispatch({ effects: compartments.hint.reconfigure(placeholder ? hint(placeholder) : []) }),
    [view, compartments, placeholder],
  );
  useEffect(
    () => view?.dispatch(setDiagnostics(view.state, toDiagnostics(view.state.doc, problems ?? []))),
    [view, problems],
  );
  const show = useEffectEvent((open: EditorView, to: number) => goTo(open, format, to));
  useEffect(() => {
    if (view && line) show(view, line);
    else if (view && autoFocus) view.focus();
  }, [view, line, autoFocus]);

  // null until the view exists: a text that is set before that must not get lost.
  useImperativeHandle<EditorHandle | null, EditorHandle | null>(
    ref,
    () =>
      view
        ? {
            text: () => view.state.sliceDoc(),
            replace: (next) => replaceText(view, next),
            goTo: (to, column) => goTo(view, format, to, column),
            cursor: () => getCursor(view),
            focus: () => view.focus(),
          }
        : null,
    [view, format],
  );

  return <div ref={container} style={{ height, overflow: "hidden" }} />;
}
