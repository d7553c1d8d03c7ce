import { useLayoutEffect, useState, type ReactNode } from "react";
import { createPortal } from "react-dom";

import type { DiffViewHandle } from "./views";

// Renders the notes into the text. Their elements outlive a view, so that what is typed in them stays.
export function useNotePortals(view: DiffViewHandle | undefined, notes: ReadonlyMap<number, ReactNode> | undefined) {
  const [getElement] = useState(() => {
    const elements = new Map<number, HTMLElement>();
    return (line: number) => {
      const element = elements.get(line) ?? Object.assign(document.createElement("div"), { className: "cm-note" });
      elements.set(line, element);
      return element;
    };
  });
  const lines = [...(notes?.keys() ?? [])].join(" ");
  useLayoutEffect(() => {
    const numbers = lines.split(" ").filter(Boolean).map(Number);
    return view?.showNotes(numbers.map((line) => [line, getElement(line)]));
  }, [view, lines, getElement]);
  return [...(notes ?? [])].map(([line, note]) => createPortal(note, getElement(line), line));
}
