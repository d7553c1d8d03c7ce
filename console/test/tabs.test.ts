// Two tabs with the same config, without a browser. Answers of the node, live updates, renderings and storage events
// can come in any order: each test tries all of them.
import assert from "node:assert/strict";
import { test } from "node:test";

import { mergeKeepingBoth } from "../src/editor/merge.ts";
import { findAutosave, writeAutosave } from "../src/pages/config/autosave.ts";
import type { InitialBuffer, BaseRelease } from "../src/pages/config/initialBuffer.ts";
import { createBuffer, getSavedText, type BufferState } from "../src/pages/config/buffer.ts";

const key = { env: "dev", app: "shop", cluster: "default", name: "tabs.yaml" };
const old = "port: 1\nname: shop\nsize: 1\n";
const typed = "port: 2\nname: shop\nsize: 1\n";
const first: BaseRelease = { releaseNumber: 1, revision: 1, exists: true, text: old };
const second: BaseRelease = { releaseNumber: 2, revision: 3, exists: true, text: typed };
const draft = { revision: 2, text: typed, format: "yaml" as const };

type EditorBuffer = ReturnType<typeof createBuffer>;

// What a page learns from the node. It acts on it again after each change of its text, as useRemoteChanges() does.
interface News {
  isNew: (now: BufferState) => boolean;
  follow: (buffer: EditorBuffer) => void;
}
const released: News = {
  isNew: ({ origin }) => origin.revision < second.revision,
  follow: (buffer) => buffer.syncRelease(second),
};
const draftSaved: News = { isNew: (now) => now.draft === null, follow: (buffer) => buffer.syncDraft(draft) };
const draftGone: News = { isNew: (now) => now.draft !== null, follow: (buffer) => buffer.syncDraft(null) };

class Tab {
  editor: string;
  hasNewStorage = false;
  once: Record<string, (buffer: EditorBuffer) => void> = {}; // each happens at any time
  readonly buffer: EditorBuffer;
  private drawn: BufferState;
  private readonly seen = new Map<string, BufferState>();

  constructor(opened: Omit<InitialBuffer, "autosavedAt" | "autosave" | "merge">) {
    this.editor = opened.text;
    const retained = findAutosave(key) ?? null;
    this.buffer = createBuffer(
      key,
      { ...opened, autosavedAt: null, autosave: retained, merge: mergeKeepingBoth },
      (text) => (this.editor = text),
    );
    this.drawn = this.buffer.content.get();
  }

  // What can happen next.
  events(news: Record<string, News>) {
    const { buffer, once, seen } = this;
    const now = buffer.content.get();
    const events: { name: string; happen: () => void }[] = [];
    const share = () => {
      this.hasNewStorage = false;
      this.drawn = now;
      buffer.syncAutosave(false);
    };
    if (this.hasNewStorage) events.push({ name: "storage", happen: share });
    else if (this.drawn !== now) events.push({ name: "drawn", happen: share });
    for (const [name, run] of Object.entries(once)) {
      const happen = () => {
        delete once[name];
        run(buffer);
      };
      events.push({ name, happen });
    }
    for (const [name, { isNew, follow }] of Object.entries(news)) {
      const happen = () => {
        seen.set(name, now);
        follow(buffer);
      };
      if (seen.get(name) !== now && isNew(now)) events.push({ name, happen });
    }
    return events;
  }
}

// The browser's storage tells each tab what another one has changed.
const stored = new Map<string, string>();
let tabs: Tab[] = [];
let active: Tab | undefined;
function store(storageKey: string, text?: string) {
  if (stored.get(storageKey) === text) return;
  if (text === undefined) stored.delete(storageKey);
  else stored.set(storageKey, text);
  for (const tab of tabs) tab.hasNewStorage ||= tab !== active;
}
globalThis.localStorage = {
  getItem: (storageKey: string) => stored.get(storageKey) ?? null,
  setItem: store,
  removeItem: (storageKey: string) => store(storageKey),
} as unknown as Storage;

// Opens two tabs and lets everything happen, once in each order.
function inEachOrder(
  news: Record<string, News>,
  begin: () => [Tab, Tab],
  check: (tab: Tab, padTwoDigits: Tab) => void,
) {
  for (let choices: number[] = []; ;) {
    stored.clear();
    tabs = [];
    tabs = begin();
    const order: string[] = [];
    const left: number[] = []; // the other events that were possible at each step
    for (;;) {
      const events = tabs.flatMap((tab, index) =>
        tab.events(news).map(({ name, happen }) => ({ tab, name: `${name} in ${index + 1}`, happen })),
      );
      const choice = (choices[order.length] ??= 0);
      const event = events[choice];
      if (!event) break;
      left.push(events.length - 1 - choice);
      order.push(event.name);
      assert.ok(order.length < 50, `no end: ${order.join(", ")}`);
      active = event.tab;
      event.happen();
    }
    try {
      check(...(tabs as [Tab, Tab]));
    } catch (error) {
      throw new Error(order.join(", "), { cause: error });
    }
    const last = left.findLastIndex((count) => count > 0);
    if (last < 0) return;
    choices = [...choices.slice(0, last), (choices[last] ?? 0) + 1];
  }
}

function typedInBoth(): [Tab, Tab] {
  writeAutosave(
    key,
    { text: typed, from: { version: first.releaseNumber, revision: first.revision }, draft: null, time: "" },
    false,
  );
  const opened = { text: typed, origin: first, draft: null };
  return [new Tab(opened), new Tab(opened)];
}

function showSaved(version: number) {
  for (const { editor, buffer } of tabs) {
    const now = buffer.content.get();
    assert.deepEqual([editor, buffer.getText(), now.text, getSavedText(now)], [typed, typed, typed, typed]);
    assert.equal(now.origin.releaseNumber, version);
  }
  assert.equal(stored.size, 0);
}

test("a text that is published in one tab is saved in both", () => {
  inEachOrder(
    { released },
    () => {
      const [tab, padTwoDigits] = typedInBoth();
      tab.once["answer"] = ({ rebase }) => rebase({ origin: second, draft: null });
      return [tab, padTwoDigits];
    },
    () => showSaved(2),
  );
});

test("a text that is saved as a draft in one tab is saved in both", () => {
  inEachOrder(
    { draftSaved },
    () => {
      const [tab, padTwoDigits] = typedInBoth();
      tab.once["answer"] = ({ rebase, getText }) => rebase({ draft }, getText());
      return [tab, padTwoDigits];
    },
    () => showSaved(1),
  );
});

test("a draft that is published in one tab is live in both", () => {
  inEachOrder(
    { released, draftGone },
    () => {
      const opened = { text: typed, origin: first, draft };
      const [tab, padTwoDigits] = [new Tab(opened), new Tab(opened)];
      tab.once["answer"] = ({ rebase }) => rebase({ origin: second, draft: null });
      return [tab, padTwoDigits];
    },
    () => showSaved(2),
  );
});

test("what is typed in one tab while the other one publishes is not lost, and reverts nothing", () => {
  inEachOrder(
    { released },
    () => {
      const [tab, padTwoDigits] = typedInBoth();
      tab.once["answer"] = ({ rebase }) => rebase({ origin: second, draft: null });
      padTwoDigits.once["key"] = ({ replace, getText }) => replace(getText().replace("size: 1", "size: 3"));
      return [tab, padTwoDigits];
    },
    (tab, padTwoDigits) => {
      assert.match(padTwoDigits.editor, /size: 3/);
      for (const { editor, buffer } of [tab, padTwoDigits])
        if (buffer.content.get().origin.releaseNumber === 2) assert.match(editor, /port: 2/);
    },
  );
});
