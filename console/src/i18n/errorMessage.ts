// The Chinese sentence of an error, from its reason and values. src/base/error.h has the rules.
export type ErrorTemplates = Readonly<Record<string, string>>;

const isObject = (value: unknown): value is Record<string, unknown> => typeof value === "object" && value !== null;

function renderList(templates: ErrorTemplates, items: unknown, quoted = false) {
  const texts = (Array.isArray(items) ? items : []).map((item) => renderValue(templates, item, quoted));
  return texts.every((text) => text !== undefined) ? texts : undefined;
}

function renderValue(templates: ErrorTemplates, value: unknown, quoted: boolean): string | undefined {
  if (Array.isArray(value)) return renderList(templates, value, quoted)?.join("、");
  if (typeof value !== "string" && typeof value !== "number") return renderErrorMessage(templates, value);
  return quoted ? `“${value}”` : String(value);
}

// `error` has "reason" and "values". Undefined if they are of another release, and do not fit these sentences.
export function renderErrorMessage(templates: ErrorTemplates, error: unknown): string | undefined {
  if (!isObject(error)) return undefined;
  const { reason, values } = error;
  if (typeof reason !== "string" || !Object.hasOwn(templates, reason) || !isObject(values)) return undefined;
  let isComplete = true;
  const message = templates[reason]?.replace(/\{([a-z][a-z0-9_]*)(:q)?\}/g, (_, name: string, quoted?: string) => {
    const text = renderValue(templates, values[name], quoted !== undefined);
    isComplete &&= text !== undefined;
    return text ?? "";
  });
  const context = renderList(templates, values["context"]);
  const advice = renderList(templates, values["advice"]);
  if (!isComplete || !context || !advice) return undefined;
  return [...context.reverse(), message].join("：") + advice.join("");
}
