// Elements of the page between the lines of a text.
import type { MergeView } from "@codemirror/merge";
import { StateEffect, StateField } from "@codemirror/state";
import { Decoration, EditorView, WidgetType, type DecorationSet } from "@codemirror/view";

import type { DiffRange } from "./patienceDiff";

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
  update: (before, { effects, changes }) => effects.find((effect) => effect.is(setNotes))?.value ?? before.map(changes),
  provide: (field) => EditorView.decorations.from(field),
});

type LineWidgets = readonly (readonly [line: number, element: HTMLElement])[];

// Inserts each element below its line, or below the last line. Returns a cleanup function.
export function showNotes(view: EditorView, elements: LineWidgets, onResize?: () => void) {
  const { doc } = view.state;
  const widgets = elements.map(([line, element]) =>
    Decoration.widget({ widget: new Note(element), block: true, side: 1 }).range(
      doc.line(Math.min(line, doc.lines)).to,
    ),
  );
  view.dispatch({ effects: setNotes.of(Decoration.set(widgets, true)) });
  const heights = new ResizeObserver(() => {
    view.requestMeasure();
    onResize?.();
  });
  for (const [, element] of elements) heights.observe(element);
  return () => heights.disconnect();
}

// The same in the right one of two texts. The left one gets gaps of the same heights, so that equal lines stay side by
// side. The library does that for the blocks that differ.
export function showSideBySideNotes(both: MergeView, blocks: DiffRange[], elements: LineWidgets) {
  const gaps = new Map<Element, readonly [number, HTMLElement]>();
  for (const [line, element] of elements) {
    const above = blocks.findLast(({ fromB }) => fromB < line) ?? { toA: 0, toB: 0 };
    if (line > above.toB) gaps.set(element, [line - above.toB + above.toA, document.createElement("div")]);
  }
  const resize = () => gaps.forEach(([, gap], element) => (gap.style.height = `${element.clientHeight}px`));
  // A change of size during the call of an observer is reported as an error.
  const heights = new ResizeObserver(() => requestAnimationFrame(resize));
  for (const element of gaps.keys()) heights.observe(element);
  // The library would keep the estimated height of a note. This has it measure again.
  const align = () => both.reconfigure({});
  const stops = [
    showNotes(both.a, [...gaps.values()], align),
    showNotes(both.b, elements, align),
    () => heights.disconnect(),
  ];
  return () => stops.forEach((stop) => stop());
}
