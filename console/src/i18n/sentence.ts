// The Chinese sentence of an error, from its reason and values. src/base/error.h has the rules.
export type Sentences = Readonly<Record<string, string>>;

const isObject = (value: unknown): value is Record<string, unknown> => typeof value === "object" && value !== null;

function listOf(sentences: Sentences, items: unknown, quoted = false) {
  const texts = (Array.isArray(items) ? items : []).map((item) => textOf(sentences, item, quoted));
  return texts.every((text) => text !== undefined) ? texts : undefined;
}

function textOf(sentences: Sentences, value: unknown, quoted: boolean): string | undefined {
  if (Array.isArray(value)) return listOf(sentences, value, quoted)?.join("、");
  if (typeof value !== "string" && typeof value !== "number") return sentenceOf(sentences, value);
  return quoted ? `“${value}”` : String(value);
}

// `error` has "reason" and "values". Undefined if they are of another release, and do not fit these sentences.
export function sentenceOf(sentences: Sentences, error: unknown): string | undefined {
  if (!isObject(error)) return undefined;
  const { reason, values } = error;
  if (typeof reason !== "string" || !Object.hasOwn(sentences, reason) || !isObject(values)) return undefined;
  let isComplete = true;
  const sentence = sentences[reason]?.replace(/\{([a-z][a-z0-9_]*)(:q)?\}/g, (_, name: string, quoted?: string) => {
    const text = textOf(sentences, values[name], quoted !== undefined);
    isComplete &&= text !== undefined;
    return text ?? "";
  });
  const context = listOf(sentences, values["context"]);
  const advice = listOf(sentences, values["advice"]);
  if (!isComplete || !context || !advice) return undefined;
  return [...context.reverse(), sentence].join("：") + advice.join("");
}
