// The two ways to show a difference, and what is the same in both.
import { defaultKeymap } from "@codemirror/commands";
import { search, searchKeymap } from "@codemirror/search";
import { EditorState, type Extension, type Text } from "@codemirror/state";
import { EditorView, highlightSpecialChars, keymap, lineNumbers } from "@codemirror/view";
import { getChunks, getOriginalDoc, MergeView, unifiedMergeView } from "@codemirror/merge";

import { replaceText } from "../lines";
import { look } from "../look";
import { arrows, blockButton, type Taking } from "./arrows";
import { findChanges } from "./changes";
import { currentBlock, markBlock } from "./current";
import { foldedByKeyboard } from "./folded";
import { differenceLook } from "./look";
import { notes, showNotes, showNotesBeside } from "./notes";
import type { Run } from "./runs";
import { blockOf } from "./steps";

export interface Options {
  before: Text;
  after: Text;
  beforeName: string;
  afterName: string;
  language: Extension;
  phrases: Record<string, string>;
  folded: boolean;
  taking?: Taking | undefined;
  pickLine?: ((line: number) => void) | undefined;
}

export interface Shown {
  blocks(): Run[]; // what differs, in lines
  show(block: Run): void;
  replaceAfter(text: string): void; // folded lines and the scroll position stay
  showNotes(elements: [number, HTMLElement][]): () => void; // below lines of the new text; see notes.ts
  destroy(): void;
}

const diffConfig = { override: findChanges };
export const foldMargin = 3; // lines around a change that stay visible
const folding = (folded: boolean) => (folded ? { margin: foldMargin, minSize: 4 } : undefined);

const common = (name: string, { language, phrases }: Options): Extension => [
  lineNumbers(),
  highlightSpecialChars(),
  EditorView.lineWrapping,
  EditorState.readOnly.of(true),
  EditorView.editable.of(false),
  EditorView.contentAttributes.of({ "aria-label": name, "aria-readonly": "true", tabindex: "0" }),
  EditorState.phrases.of(phrases),
  search({ top: true }),
  keymap.of([...searchKeymap, ...defaultKeymap]),
  foldedByKeyboard,
  currentBlock,
  notes,
  language,
  look,
  differenceLook,
];

// Of the new text: its numbers can be clicked.
const picking = ({ pickLine }: Options): Extension =>
  pickLine
    ? [
        lineNumbers({
          domEventHandlers: {
            click: (view, line) => {
              pickLine(view.state.doc.lineAt(line.from).number);
              return true;
            },
          },
        }),
        EditorView.editorAttributes.of({ class: "cm-picks" }),
      ]
    : [];

export function showSideBySide(parent: HTMLElement, options: Options): Shown {
  const { before, after, beforeName, afterName, taking, folded } = options;
  const view = new MergeView({
    parent,
    a: { doc: before, extensions: [common(beforeName, options), taking ? arrows("left", taking) : []] },
    b: {
      doc: after,
      extensions: [taking ? arrows("right", taking) : [], picking(options), common(afterName, options)],
    },
    collapseUnchanged: folding(folded),
    diffConfig,
  });
  view.a.dispatch({}); // its arrows need the other text, which was not there yet
  const blocks = () => view.chunks.map((chunk) => blockOf(view.a.state.doc, view.b.state.doc, chunk));
  return {
    blocks,
    show({ fromA, toA, fromB, toB }) {
      markBlock(view.a, fromA, toA, fromB === toB);
      markBlock(view.b, fromB, toB, fromB < toB);
    },
    replaceAfter: (text) => replaceText(view.b, text),
    showNotes: (elements) => showNotesBeside(view, blocks(), elements),
    destroy: () => view.destroy(),
  };
}

export function showUnified(parent: HTMLElement, options: Options): Shown {
  const { before, after, beforeName, afterName, taking, folded } = options;
  const blocks = () =>
    (getChunks(view.state)?.chunks ?? []).map((chunk) => blockOf(getOriginalDoc(view.state), view.state.doc, chunk));
  const takeAt = (button: HTMLElement) => {
    const line = view.state.doc.lineAt(view.posAtDOM(button)).number - 1;
    const block = blocks().find(({ fromB, toB }) => fromB === line || (fromB < line && line < toB));
    if (block) taking?.take(block);
  };
  const view = new EditorView({
    parent,
    doc: after,
    extensions: [
      picking(options),
      common(`${beforeName} → ${afterName}`, options),
      unifiedMergeView({
        original: before,
        mergeControls: taking
          ? (type) => (type === "reject" ? blockButton(taking, takeAt) : document.createElement("span"))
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
