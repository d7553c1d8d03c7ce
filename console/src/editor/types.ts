import type { ReactNode, Ref } from "react";

import type { Schemas } from "../api/client";

export type Format = Schemas["Format"];

export interface Problem {
  severity: "error" | "warning" | "note";
  line?: number | undefined; // from 1, as the column; absent: it is about the whole text
  column?: number | undefined;
  message: string;
}

// The selection within its first line; columns from 0.
export interface Cursor {
  line: number; // from 1
  from: number;
  to: number;
}

export interface BlameData {
  text: string; // as it was published
  changeIndexByLine: readonly number[]; // for each of its lines an index in `labels`
  labels: readonly string[];
  onCursor: (change: number | undefined) => void; // undefined: the line of the cursor is not in `text`
}

export interface EditorHandle {
  text(): string;
  replace(text: string): void; // undone by Ctrl-Z; cursor and scroll position stay where the text is the same
  goTo(line: number, column?: number): void; // without a column, the value of the line is selected
  cursor(): Cursor;
  focus(): void;
}

export interface EditorProps {
  text: string; // what it shows first; a new value replaces what was typed
  format: Format;
  label: string; // for screen readers
  readOnly?: boolean;
  problems?: readonly Problem[];
  schema?: object | undefined; // a JSON Schema: its keys and values are proposed while one types
  line?: number | undefined; // the cursor goes there, and again when this changes
  onChange?: (text: () => string) => void; // at each key: the text is only put together when it is asked for
  blame?: BlameData | undefined;
  onEncryptedClick?: () => void; // after a click on an encrypted value; the cursor is at it
  height?: string; // of the text as it is, unless given
  placeholder?: string | undefined; // in grey while there is no text
  autoFocus?: boolean;
  ref?: Ref<EditorHandle>; // null while the editor is loading: change `text` then
}

export interface DiffProps {
  before: string;
  after: string;
  format: Format;
  beforeLabel: DiffLabel; // old left, new right, everywhere
  afterLabel: DiffLabel;
  onApply?: (after: string) => void; // offers to take lines from the left to the right: the text that this makes
  onLineClick?: ((line: number) => void) | undefined; // a click on a line's number in the right text
  notes?: ReadonlyMap<number, ReactNode>; // shown below these lines of the right text, which are from 1
  unfoldedLines?: readonly number[]; // of the right text: they must not be folded away
  onRendered?: () => void; // the texts are on the page
  height?: string; // at most; the text scrolls in it
}

// The heading of one side of a diff.
export interface DiffLabel {
  name: string; // for screen readers
  title?: ReactNode; // the name, unless given
}
