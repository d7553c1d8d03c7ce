// The arrows between the two texts. By keyboard the same is done with the buttons above them.
import { gutter, GutterMarker, type EditorView } from "@codemirror/view";
import { getChunks, mergeViewSiblings } from "@codemirror/merge";

import type { DiffRange } from "./patienceDiff";
import { computeApplyActions, type ApplyAction } from "./applyActions";

export interface ApplyControls {
  applyRange(range: DiffRange): void;
  names: { block: string; line: string; remove: string };
}

const paths = { one: "M9 6l6 6l-6 6", all: "M7 7l5 5l-5 5M13 7l5 5l-5 5", remove: "M18 6l-12 12M6 6l12 12" };

function button(path: string, name: string, onClick: () => void) {
  const element = document.createElement("button");
  element.type = "button";
  element.tabIndex = -1;
  element.title = name;
  const icon = document.createElementNS("http://www.w3.org/2000/svg", "svg");
  icon.setAttribute("viewBox", "0 0 24 24");
  const line = document.createElementNS("http://www.w3.org/2000/svg", "path");
  line.setAttribute("d", path);
  icon.append(line);
  element.append(icon);
  element.addEventListener("click", onClick);
  return element;
}

class Arrows extends GutterMarker {
  constructor(
    private readonly step: ApplyAction,
    private readonly applyControls: ApplyControls,
  ) {
    super();
  }

  override eq(other: Arrows) {
    return this.step === other.step;
  }

  override toDOM() {
    const { step, applyControls } = this;
    const container = document.createElement("div");
    container.className = "cm-arrows";
    const single = step.line ?? step.block;
    const isGone = single.toA === single.fromA;
    if (step.line && step.isFirst)
      container.append(button(paths.all, applyControls.names.block, () => applyControls.applyRange(step.block)));
    container.append(
      button(isGone ? paths.remove : paths.one, isGone ? applyControls.names.remove : applyControls.names.line, () =>
        applyControls.applyRange(single),
      ),
    );
    return container;
  }
}

// Creates the button that applies a block in the unified view.
export function blockButton({ names }: ApplyControls, onClick: (button: HTMLElement) => void) {
  const element = button(paths.all, names.block, () => onClick(element));
  element.setAttribute("aria-label", names.block);
  element.removeAttribute("tabindex");
  return element;
}

export function applyGutter(side: "left" | "right", applyControls: ApplyControls) {
  const markerAt = (view: EditorView, position: number) => {
    const both = mergeViewSiblings(view);
    const chunks = getChunks(view.state)?.chunks;
    // While the first of the two is made, there is no second.
    if (!both?.a || !both.b || !chunks) return null;
    const steps = computeApplyActions(chunks, both.a.state.doc, both.b.state.doc);
    const step = steps[side].get(view.state.doc.lineAt(position).number - 1);
    return step ? new Arrows(step, applyControls) : null;
  };
  return gutter({
    class: "cm-arrowGutter",
    side: side === "left" ? "after" : "before",
    lineMarker: (view, line) => markerAt(view, line.from),
    lineMarkerChange: () => true,
  });
}
