// Shows a short chip in place of each encrypted value. The text keeps the value.
import { Decoration, EditorView, MatchDecorator, ViewPlugin, WidgetType, type ViewUpdate } from "@codemirror/view";

import { encryptedValuePattern } from "../api/encryption";
import { encryptedMessages } from "../components/TextWithEncryptedChips";
import { translate } from "../i18n";

class Chip extends WidgetType {
  override eq = () => true;
  override ignoreEvent = () => false;

  toDOM() {
    const chip = document.createElement("span");
    chip.className = "cm-encrypted";
    chip.textContent = translate(encryptedMessages)("encrypted");
    return chip;
  }
}

const matcher = new MatchDecorator({
  regexp: encryptedValuePattern(),
  decoration: Decoration.replace({ widget: new Chip() }),
});

export const chips = ViewPlugin.define(
  (view) => ({
    found: matcher.createDeco(view),
    update(update: ViewUpdate) {
      this.found = matcher.updateDeco(update, this.found);
    },
  }),
  {
    decorations: ({ found }) => found,
    provide: (plugin) => EditorView.atomicRanges.of((view) => view.plugin(plugin)?.found ?? Decoration.none),
  },
);

// `open` is called after a click on a chip, when the cursor is at it.
export const encryptedChips = (open: () => void) => [
  chips,
  EditorView.domEventHandlers({
    click({ target }, view) {
      if (!(target instanceof HTMLElement) || !target.matches(".cm-encrypted")) return;
      view.dispatch({ selection: { anchor: view.posAtDOM(target) } });
      open();
    },
  }),
];
