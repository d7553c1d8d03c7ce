// Elements of the page between the lines of a text.
import { StateEffect, StateField } from "@codemirror/state";
import { Decoration, EditorView, WidgetType, type DecorationSet } from "@codemirror/view";

class Note extends WidgetType {
  constructor(readonly element: HTMLElement) {
    super();
  }
  override eq(other: Note) {
    return other.element === this.element;
  }
  toDOM() {
    return this.element;
  }
}

const setNotes = StateEffect.define<DecorationSet>();

export const notes = StateField.define<DecorationSet>({
  create: () => Decoration.none,
  update: (before, { effects, changes }) => effects.find((one) => one.is(setNotes))?.value ?? before.map(changes),
  provide: (field) => EditorView.decorations.from(field),
});

// Puts each element below its line, or below the last one. Returns what stops following their heights.
export function showNotes(view: EditorView, elements: readonly (readonly [number, HTMLElement])[]) {
  const { doc } = view.state;
  const widgets = elements.map(([line, element]) =>
    Decoration.widget({ widget: new Note(element), block: true, side: 1 }).range(
      doc.line(Math.min(line, doc.lines)).to,
    ),
  );
  view.dispatch({ effects: setNotes.of(Decoration.set(widgets, true)) });
  const heights = new ResizeObserver(() => view.requestMeasure());
  for (const [, element] of elements) heights.observe(element);
  return () => heights.disconnect();
}
