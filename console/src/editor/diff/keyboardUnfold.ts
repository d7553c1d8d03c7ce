// Makes the library's rows of folded lines usable by keyboard.
import { EditorView, ViewPlugin } from "@codemirror/view";

const reachable = ViewPlugin.define((view) => ({
  docViewUpdate() {
    for (const row of view.dom.querySelectorAll<HTMLElement>(".cm-collapsedLines")) row.tabIndex = 0;
  },
}));

const unfoldOnKey = EditorView.domEventHandlers({
  keydown(event) {
    const row = event.target as HTMLElement;
    if (!row.classList.contains("cm-collapsedLines") || !["Enter", " "].includes(event.key)) return false;
    row.click();
    return true;
  },
});

export const keyboardUnfold = [reachable, unfoldOnKey];
