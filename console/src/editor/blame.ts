// A column beside the text that says who changed each line. Lines that differ from the blamed text get no label.
import { Chunk } from "@codemirror/merge";
import { Prec, StateField, type EditorState } from "@codemirror/state";
import { gutter, GutterMarker, ViewPlugin } from "@codemirror/view";

import { splitLines } from "./lines";
import type { BlameData } from "./types";

class Label extends GutterMarker {
  constructor(
    readonly text: string,
    readonly isFirst: boolean,
  ) {
    super();
    this.elementClass = isFirst ? "cm-blame-first" : "";
  }

  override eq = (other: Label) => other.text === this.text && other.isFirst === this.isFirst;
  override toDOM = () => document.createTextNode(this.text);
}

export function blameGutter({ text, changeIndexByLine, labels, onCursor }: BlameData) {
  const blamed = splitLines(text);
  const differences = StateField.define({
    create: ({ doc }) => Chunk.build(blamed, doc),
    update: (chunks, { docChanged, newDoc, changes }) =>
      docChanged ? Chunk.updateB(chunks, blamed, newDoc, changes) : chunks,
  });

  const changeAt = (state: EditorState, position: number) => {
    const { from } = state.doc.lineAt(position);
    const last = state.field(differences).findLast(({ fromB }) => fromB <= from);
    if (last && from < last.toB) return undefined;
    const originalPosition = last ? from - last.toB + last.toA : from;
    return changeIndexByLine[blamed.lineAt(Math.min(originalPosition, blamed.length)).number - 1];
  };
  const notify = (state: EditorState) => onCursor(changeAt(state, state.selection.main.head));

  return [
    differences,
    ViewPlugin.define((view) => {
      notify(view.state);
      return { update: ({ state, selectionSet, docChanged }) => void ((selectionSet || docChanged) && notify(state)) };
    }),
    Prec.high(
      gutter({
        class: "cm-blame",
        lineMarker({ state }, { from }) {
          const change = changeAt(state, from);
          const isFirst = from === 0 || change !== changeAt(state, from - 1);
          return new Label(change === undefined ? "" : (labels[change] ?? ""), isFirst);
        },
        domEventHandlers: {
          click(view, { from }) {
            view.dispatch({ selection: { anchor: from } });
            return true;
          },
        },
      }),
    ),
  ];
}
