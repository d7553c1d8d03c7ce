// The difference that the buttons above the texts have led to.
import { StateEffect, StateField, type Text } from "@codemirror/state";
import { Decoration, EditorView, type DecorationSet } from "@codemirror/view";

const line = Decoration.line({ class: "cm-currentBlock" });
const selected = StateEffect.define<{ from: number; to: number }>();

const marks = (text: Text, from: number, to: number) =>
  Decoration.set(Array.from({ length: to - from }, (_, index) => line.range(text.line(from + index + 1).from)));

export const currentBlock = StateField.define<DecorationSet>({
  create: () => Decoration.none,
  update(marked, { changes, effects, newDoc }) {
    const choice = effects.find((effect) => effect.is(selected));
    return choice ? marks(newDoc, choice.value.from, choice.value.to) : marked.map(changes);
  },
  provide: (field) => EditorView.decorations.from(field),
});

// Highlights the lines in [from, to), counted from 0.
export function markBlock(view: EditorView, from: number, to: number, scrollIntoView: boolean) {
  const at = view.state.doc.line(Math.min(from + 1, view.state.doc.lines)).from;
  const show = scrollIntoView ? [EditorView.scrollIntoView(at, { y: "center" })] : [];
  view.dispatch({ effects: [selected.of({ from, to: Math.min(to, from + 1000) }), ...show] });
}
