// The keys of a text, and edits to them. The node does both: the console has no parser that could disagree with it.
import { loadErrorMessages } from "../i18n/errors";
import { api, unwrap, type Schemas } from "./client";
import { ContentError } from "./errors";

export type Entry = Schemas["Entry"];
export type KeyEdit = Schemas["KeyEdit"];
type Format = Schemas["Format"];
type Item = Schemas["ContentWithEdits"];
type Result = Schemas["ContentEntries"];

export interface ParsedText {
  text: string;
  format: Format;
  entries: Entry[];
}

export const hasKeys = (format: Format) => format !== "text" && format !== "xml";

// Returns whether the entry fits into an input of one line, and can be replaced there.
export const isInlineEditable = ({ editable, type, value }: Pick<Entry, "editable" | "type" | "value">) =>
  editable && type !== "empty_list" && type !== "empty_map" && !/[\r\n]/.test(value);

const post = async (items: Item[]) => (await unwrap(api.POST("/v1/entries", { body: { items } }))).items;

async function toParsedText({ content, format }: Item, result: Result | undefined): Promise<ParsedText> {
  if (!result?.error) return { text: result?.content ?? content, format, entries: result?.entries ?? [] };
  await loadErrorMessages();
  throw new ContentError(result.error);
}

// Applies the edits in order, and leaves all other bytes unchanged. Rejects with a ContentError if the node cannot.
export async function editKeys(text: string, format: Format, edits: KeyEdit[]) {
  const item = { content: text, format, edits };
  return toParsedText(item, (await post([item]))[0]);
}

const maxBatch = { items: 100, characters: 128 * 1024 };
const waiting: { item: Item; resolve: (result: Promise<ParsedText>) => void }[] = [];
let isReading = false;

async function readWaiting() {
  while (waiting.length > 0) {
    let characters = 0;
    const fitting = waiting.filter(({ item }) => (characters += item.content.length) <= maxBatch.characters).length;
    const batch = waiting.splice(0, Math.min(Math.max(fitting, 1), maxBatch.items));
    const response = post(batch.map(({ item }) => item));
    batch.forEach(({ item, resolve }, index) => resolve(response.then((items) => toParsedText(item, items[index]))));
    await response.catch(() => undefined);
  }
  isReading = false;
}

// Rejects with a ContentError if the text is invalid. An application's page reads dozens of texts, so those that are
// asked for during one request share the next one.
export function readEntries(text: string, format: Format): Promise<ParsedText> {
  if (text === "" || !hasKeys(format)) return Promise.resolve({ text, format, entries: [] });
  if (!isReading) setTimeout(() => void readWaiting());
  isReading = true;
  return new Promise((resolve) => waiting.push({ item: { content: text, format }, resolve }));
}
