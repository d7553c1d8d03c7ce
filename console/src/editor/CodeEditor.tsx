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

import { language } from "../i18n";
import { toDiagnostics } from "./diagnostics";
import { languageOf } from "./languages";
import { lineSeparatorOf, replaceText, separator, splitLines } from "./lines";
import { look } from "./look";
import { phrases } from "./phrases";
import { sealedChips } from "./sealedChips";
import type { Cursor, EditorHandle, EditorProps, Format } from "./types";
import { valueInLine } from "./valueInLine";

// Ctrl-Enter belongs to the page: it publishes.
const keys = defaultKeymap.filter((binding) => binding.key !== "Mod-Enter");

const always = [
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
  look,
];

const readOnlyOf = (readOnly: boolean) => [EditorState.readOnly.of(readOnly)];

const nameOf = (label: string) => EditorView.contentAttributes.of({ "aria-label": label, tabindex: "0" });

// Without a column, the value is selected: after a search for a key, typing replaces it.
function goTo(view: EditorView, format: Format, line: number, column?: number) {
  const at = view.state.doc.line(Math.min(Math.max(line, 1), view.state.doc.lines));
  const position = Math.min(Math.max(column ?? Infinity, 1) - 1, at.length);
  const { from, to } = (column === undefined && valueInLine(at.text, format)) || { from: position, to: position };
  view.dispatch({
    selection: { anchor: at.from + from, head: at.from + to },
    effects: EditorView.scrollIntoView(at.from + from, { y: "center" }),
  });
  view.focus();
}

function cursorOf({ state }: EditorView): Cursor {
  const { from, to } = state.selection.main;
  const line = state.doc.lineAt(from);
  return { line: line.number, from: from - line.from, to: Math.min(to, line.to) - line.from };
}

// What changes while the editor is open.
function createParts() {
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
  onSealed,
  height,
  placeholder,
  autoFocus,
  ref,
}: EditorProps) {
  const place = useRef<HTMLDivElement>(null);
  const [view, setView] = useState<EditorView>();
  const [parts] = useState(createParts);
  const changed = useRef(onChange);
  const shown = useRef(text);
  useEffect(() => {
    changed.current = onChange;
  }, [onChange]);
  const openSealed = useEffectEvent(() => onSealed?.());

  useEffect(() => {
    const created = new EditorView({
      parent: place.current as HTMLDivElement,
      state: EditorState.create({
        doc: splitLines(shown.current),
        extensions: [
          always,
          separator.of(EditorState.lineSeparator.of(lineSeparatorOf(shown.current))),
          EditorState.phrases.of(phrases[language()]),
          parts.language.of([]),
          parts.readOnly.of([]),
          parts.name.of([]),
          parts.hint.of([]),
          parts.completion.of([]),
          parts.blame.of([]),
          sealedChips(() => openSealed()),
          EditorView.updateListener.of((update) => {
            if (update.docChanged) changed.current?.(() => update.state.sliceDoc());
          }),
        ],
      }),
    });
    setView(created);
    return () => created.destroy();
  }, [parts]);

  // In the same step as the handle below: done later, this would revert a text that was set with the handle.
  useLayoutEffect(() => {
    if (!view || shown.current === text) return;
    shown.current = text;
    replaceText(view, text);
  }, [view, text]);

  useEffect(() => {
    if (!view) return;
    let wanted = true;
    void languageOf(format).then(
      (support) => wanted && view.dispatch({ effects: parts.language.reconfigure(support) }),
    );
    return () => {
      wanted = false;
    };
  }, [view, parts, format]);

  useEffect(() => {
    if (!view || !schema || Object.keys(schema).length === 0) return;
    let wanted = true;
    void import("./complete/completion").then(
      ({ completionOf }) =>
        wanted && view.dispatch({ effects: parts.completion.reconfigure(completionOf(schema, format)) }),
    );
    return () => {
      wanted = false;
    };
  }, [view, parts, schema, format]);

  useEffect(() => {
    if (!view || !blame) return;
    let wanted = true;
    void import("./blame").then(
      ({ blameColumn }) => wanted && view.dispatch({ effects: parts.blame.reconfigure(blameColumn(blame)) }),
    );
    return () => {
      wanted = false;
      view.dispatch({ effects: parts.blame.reconfigure([]) });
    };
  }, [view, parts, blame]);

  useEffect(
    () => view?.dispatch({ effects: parts.readOnly.reconfigure(readOnlyOf(readOnly)) }),
    [view, parts, readOnly],
  );
  useEffect(() => view?.dispatch({ effects: parts.name.reconfigure(nameOf(label)) }), [view, parts, label]);
  useEffect(
    () => view?.dispatch({ effects: parts.hint.reconfigure(placeholder ? hint(placeholder) : []) }),
    [view, parts, placeholder],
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
            cursor: () => cursorOf(view),
            focus: () => view.focus(),
          }
        : null,
    [view, format],
  );

  return <div ref={place} style={{ height, overflow: "hidden" }} />;
}
