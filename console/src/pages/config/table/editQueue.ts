// Edits of single keys on their way through the node. They are applied in the order in which they were made, each to the
// text as it is then, however late a response is and whatever else has changed the text meanwhile.
import type { editKeys, KeyEdit, ParsedText } from "../../../api/entries";
import { ContentError } from "../../../api/errors";
import { createStore } from "../../../api/store";
import type { Format } from "../../../editor/types";

export interface QueuedEdit {
  rowId: string;
  edit: KeyEdit;
  error?: unknown; // It was refused, and stays until it is corrected or dismissed.
}

interface State {
  edits: readonly QueuedEdit[];
  parsed?: ParsedText; // the latest result
}

const maxEditsPerRequest = 20;

export const isPending = ({ error }: QueuedEdit) => error === undefined;

export function createEditQueue(buffer: { getText(): string; replace(text: string): void }, send: typeof editKeys) {
  const state = createStore<State>({ edits: [] });
  const update = (change: (edits: readonly QueuedEdit[]) => QueuedEdit[], parsed = state.get().parsed) =>
    state.set({ edits: change(state.get().edits), ...(parsed && { parsed }) });
  const listPending = () => state.get().edits.filter(isPending);
  let running: Promise<void> | undefined;
  let format: Format;

  async function sendBatch(batch: QueuedEdit[]) {
    const text = buffer.getText();
    const isCurrent = () => buffer.getText() === text && batch.every((item) => state.get().edits.includes(item));
    try {
      const edits = batch.map(({ edit }) => edit);
      const parsed = await send(text, format, edits);
      if (!isCurrent()) return;
      buffer.replace(parsed.text);
      update((edits) => edits.filter((item) => !batch.includes(item)), parsed);
    } catch (error) {
      if (!isCurrent()) return;
      const cause = error instanceof ContentError ? batch[error.failedEdit ?? -1] : undefined;
      const refused = cause ? [cause] : batch;
      update((edits) => edits.map((item) => (refused.includes(item) ? { ...item, error } : item)));
    }
  }

  async function run() {
    while (listPending().length > 0) await sendBatch(listPending().slice(0, maxEditsPerRequest));
    running = undefined;
  }

  // Forgets the refused edits of a row.
  const dismiss = (rowId: string) => update((edits) => edits.filter((item) => isPending(item) || item.rowId !== rowId));

  return {
    state,
    dismiss,
    push(rowId: string, edit: KeyEdit, textFormat: Format) {
      format = textFormat;
      dismiss(rowId);
      update((edits) => [...edits, { rowId, edit }]);
      running ??= run();
    },
    // Forgets all edits that are not in the text.
    clear: () => update(() => []),
    hasPending: () => listPending().length > 0,
    // Resolves when each edit is in the text or refused.
    settled: () => running ?? Promise.resolve(),
  };
}

export type EditQueue = ReturnType<typeof createEditQueue>;
