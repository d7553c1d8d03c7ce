// The two ways to show a difference, and what is the same in both.
import { defaultKeymap } from "@codemirror/commands";
import { search, searchKeymap } from "@codemirror/search";
import { EditorState, type Extension, type Text } from "@codemirror/state";
import { EditorView, highlightSpecialChars, keymap, lineNumbers } from "@codemirror/view";
import { getChunks, getOriginalDoc, MergeView, unifiedMergeView } from "@codemirror/merge";

import { chips } from "../encryptedChips";
import { replaceText } from "../lines";
import { editorTheme } from "../theme";
import { applyGutter, blockButton, type ApplyControls } from "./applyGutter";
import { findChanges } from "./changes";
import { currentBlock, markBlock } from "./currentBlock";
import { keyboardUnfold } from "./keyboardUnfold";
import { diffTheme } from "./theme";
import { notes, showNotes, showSideBySideNotes } from "./notes";
import type { DiffRange } from "./patienceDiff";
import { chunkToRange } from "./applyActions";

export interface DiffViewOptions {
  before: Text;
  after: Text;
  beforeName: string;
  afterName: string;
  language: Extension;
  phrases: Record<string, string>;
  folded: boolean;
  applyControls?: ApplyControls | undefined;
  onLineClick?: ((line: number) => void) | undefined;
}

export interface DiffViewHandle {
  blocks(): DiffRange[]; // what differs, in lines
  show(block: DiffRange): void;
  replaceAfter(text: string): void; // folded lines and the scroll position stay
  showNotes(elements: [number, HTMLElement][]): () => void; // below lines of the new text; see notes.ts
  destroy(): void;
}

const diffConfig = { override: findChanges };
export const foldMargin = 3; // lines around a change that stay visible
const folding = (folded: boolean) => (folded ? { margin: foldMargin, minSize: 4 } : undefined);

const commonExtensions = (name: string, { language, phrases }: DiffViewOptions): Extension => [
  lineNumbers(),
  highlightSpecialChars(),
  EditorView.lineWrapping,
  EditorState.readOnly.of(true),
  EditorView.editable.of(false),
  EditorView.contentAttributes.of({ "aria-label": name, "aria-readonly": "true", tabindex: "0" }),
  EditorState.phrases.of(phrases),
  search({ top: true }),
  keymap.of([...searchKeymap, ...defaultKeymap]),
  keyboardUnfold,
  currentBlock,
  notes,
  chips,
  language,
  editorTheme,
  diffTheme,
];

// Of the new text: its numbers can be clicked.
const lineClickExtension = ({ onLineClick }: DiffViewOptions): Extension =>
  onLineClick
    ? [
        lineNumbers({
          domEventHandlers: {
            click: (view, line) => {
              onLineClick(view.state.doc.lineAt(line.from).number);
              return true;
            },
          },
        }),
        EditorView.editorAttributes.of({ class: "cm-clickableLines" }),
      ]
    : [];

export function createSplitView(parent: HTMLElement, options: DiffViewOptions): DiffViewHandle {
  const { before, after, beforeName, afterName, applyControls, folded } = options;
  const view = new MergeView({
    parent,
    a: {
      doc: before,
      extensions: [commonExtensions(beforeName, options), applyControls ? applyGutter("left", applyControls) : []],
    },
    b: {
      doc: after,
      extensions: [
        applyControls ? applyGutter("right", applyControls) : [],
        lineClickExtension(options),
        commonExtensions(afterName, options),
      ],
    },
    collapseUnchanged: folding(folded),
    diffConfig,
  });
  view.a.dispatch({}); // its arrows need the other text, which was not there yet
  const blocks = () => view.chunks.map((chunk) => chunkToRange(view.a.state.doc, view.b.state.doc, chunk));
  return {
    blocks,
    show({ fromA, toA, fromB, toB }) {
      markBlock(view.a, fromA, toA, fromB === toB);
      markBlock(view.b, fromB, toB, fromB < toB);
    },
    replaceAfter: (text) => replaceText(view.b, text),
    showNotes: (elements) => showSideBySideNotes(view, blocks(), elements),
    destroy: () => view.destroy(),
  };
}

export function createUnifiedView(parent: HTMLElement, options: DiffViewOptions): DiffViewHandle {
  const { before, after, beforeName, afterName, applyControls, folded } = options;
  const blocks = () =>
    (getChunks(view.state)?.chunks ?? []).map((chunk) =>
      chunkToRange(getOriginalDoc(view.state), view.state.doc, chunk),
    );
  const applyAt = (button: HTMLElement) => {
    const line = view.state.doc.lineAt(view.posAtDOM(button)).number - 1;
    const block = blocks().find(({ fromB, toB }) => fromB === line || (fromB < line && line < toB));
    if (block) applyControls?.applyRange(block);
  };
  const view = new EditorView({
    parent,
    doc: after,
    extensions: [
      lineClickExtension(options),
      commonExtensions(`${beforeName} → ${afterName}`, options),
      unifiedMergeView({
        original: before,
        mergeControls: applyControls
          ? (type) => (type === "reject" ? blockButton(applyControls, applyAt) : document.createElement("span"))
          : false,
        collapseUnchanged: folding(folded),
        diffConfig,
      }),
    ],
  });
  return {
    blocks,
    show: ({ fromB, toB }) => markBlock(view, fromB, toB, true),
    replaceAfter: (text) => replaceText(view, text),
    showNotes: (elements) => showNotes(view, elements),
    destroy: () => view.destroy(),
  };
}
