// The text of a config in one browser tab, and the release and draft on which it is based. This state does not wait for
// React: between a change and the next rendering, the node can answer, another tab can save the text, and the user can
// type. Each of them must see the change.
import type { ConfigAddress } from "../../api/address";
import { createStore } from "../../api/store";
import type { DraftText } from "./queries";
import { findAutosave, removeAutosave, isSameBase, writeAutosave } from "./autosave";
import type { InitialBuffer, BaseRelease } from "./initialBuffer";

export interface BufferState extends Pick<InitialBuffer, "origin" | "draft"> {
  text: string; // follows the editor shortly after the last key; getText() has it at once
  autosavedAt: string | null; // when it was typed, if this page has found it in the browser
}

// Returns the text that is stored on the server: the draft if there is one, otherwise the release.
export const getSavedText = ({ origin, draft }: Pick<BufferState, "origin" | "draft">) => draft?.text ?? origin.text;

const debounceMs = 250; // ms without a key

// `setEditorText` replaces the text in the editor.
export function createBuffer(address: ConfigAddress, opened: InitialBuffer, setEditorText: (text: string) => void) {
  const { text, origin, draft, autosavedAt, merge } = opened;
  const content = createStore<BufferState>({ text, origin, draft, autosavedAt });
  let current = () => text;
  let lastSynced = opened.autosave; // what this tab and the others had last
  let timer: ReturnType<typeof setTimeout> | undefined;

  const change = (now: Partial<BufferState>) => {
    clearTimeout(timer);
    content.set({ ...content.get(), ...now, text: current() });
  };

  const put = (next: string) => {
    setEditorText(next);
    current = () => next;
  };

  const replace = (next: string) => {
    put(next);
    change({});
  };

  const rebase = (now: { origin?: BaseRelease; draft?: DraftText | null }, next?: string) => {
    const before = content.get();
    const mine = current();
    next ??= mine === getSavedText(before) ? getSavedText({ ...before, ...now }) : mine;
    if (next !== mine) put(next);
    change({ ...now, autosavedAt: null });
  };

  return {
    content,

    getText: () => current(),

    // After each key: the text is only put together when it is asked for.
    onChange(changed: () => string) {
      current = changed;
      clearTimeout(timer);
      timer = setTimeout(() => change({}), debounceMs);
    },

    // Undone by Ctrl-Z.
    replace,

    // The text is based on `now` from here on. Unsaved changes stay; a text without them is replaced by the new stored
    // text. `next` sets the text explicitly.
    rebase,

    // For a newer release. It is shown if there are no unsaved changes and no draft. If the text itself was published,
    // by another tab or from a gray release, it counts as saved. Otherwise the user decides. Returns the draft that was
    // published with it.
    syncRelease(next: BaseRelease): DraftText | null {
      const { origin, draft } = content.get();
      if (next.revision <= origin.revision) return null;
      const isLive = next.exists && current() === next.text;
      const published = isLive && draft?.text === next.text ? draft : null;
      if (published) rebase({ origin: next, draft: null });
      else if (isLive || (!draft && current() === origin.text)) rebase({ origin: next });
      return published;
    },

    // For a draft that the user has saved elsewhere. null: the draft of this text was published or discarded.
    syncDraft(next: DraftText | null) {
      const now = content.get();
      if (!next) return now.draft ? rebase({ draft: null }) : undefined;
      if (next.revision > (now.draft?.revision ?? 0) && current() === getSavedText(now)) rebase({ draft: next });
    },

    // Keeps unsaved changes in the browser, and takes over those of other tabs.
    syncAutosave(isSecret: boolean) {
      const { origin, draft } = content.get();
      const stored = getSavedText({ origin, draft });
      const base = {
        from: { version: origin.releaseNumber, revision: origin.revision },
        draft: draft?.revision ?? null,
      };
      let mine = current();
      if (lastSynced && !isSameBase(lastSynced, base)) {
        const left = findAutosave(address, lastSynced);
        if (left && left.text !== lastSynced.text) mine = merge(lastSynced.text, left.text, mine); // typed there since
        removeAutosave(address, lastSynced);
        lastSynced = null;
      }
      const before = lastSynced?.text ?? stored;
      const result = findAutosave(address, base);
      const theirs = result?.text ?? stored; // gone: another tab has stored or discarded it
      const now = mine === before ? theirs : theirs === before || !result ? mine : merge(before, theirs, mine);
      lastSynced = now === stored ? null : { ...base, text: now, time: new Date().toISOString() };
      if (now !== theirs) {
        if (lastSynced) writeAutosave(address, lastSynced, isSecret);
        else removeAutosave(address, base);
      }
      if (now !== current()) replace(now);
    },
  };
}
