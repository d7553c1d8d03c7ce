// Proposes keys and values from the schema that holds for a config.
import {
  autocompletion,
  pickedCompletion,
  type Completion,
  type CompletionContext,
  type CompletionResult,
} from "@codemirror/autocomplete";
import type { Extension } from "@codemirror/state";

import type { Format } from "../types";
import { getCursorContext, type CursorContext } from "./cursorContext";
import { getSchemaProperties, getSchemaValues, type SchemaProperty } from "./schema";

// What YAML would read as something else than this text.
const needsYamlQuotes = (text: string) =>
  text === "" || /^(true|false|null|yes|no|on|off|~|[\d.+-].*)$|[:#]|^\W/i.test(text);

function writeValue(value: unknown, format: Format): string {
  if (typeof value !== "string") return String(value);
  return format === "json" || format === "toml" || (format === "yaml" && needsYamlQuotes(value))
    ? JSON.stringify(value)
    : value;
}

const isParent = ({ type }: SchemaProperty) => type === "object";

const writeKey: Record<string, (property: SchemaProperty) => string> = {
  yaml: (property) => (isParent(property) || property.type === "array" ? `${property.name}:` : `${property.name}: `),
  json: ({ name }) => `${JSON.stringify(name)}: `,
  properties: (property) => (isParent(property) ? `${property.name}.` : `${property.name}=`),
  toml: (property) => (isParent(property) ? `${property.name}.` : `${property.name} = `),
};

// A quote that is there already is not written again.
const insert =
  (text: string): Completion["apply"] =>
  (view, completion, from, to) => {
    const isQuoted = text.startsWith('"') && view.state.sliceDoc(from - 1, from) === '"';
    const end = isQuoted && view.state.sliceDoc(to, to + 1) === '"' ? to + 1 : to;
    const written = isQuoted ? text.slice(1) : text;
    view.dispatch({
      changes: { from, to: end, insert: written },
      selection: { anchor: from + written.length },
      annotations: pickedCompletion.of(completion),
    });
  };

function getCompletions({ path, kind }: CursorContext, schema: object, format: Format): Completion[] {
  const root = schema as Record<string, unknown>;
  if (kind === "value")
    return getSchemaValues(root, path).map((value) => ({
      label: String(value),
      type: "constant",
      apply: insert(writeValue(value, format)),
    }));
  return getSchemaProperties(root, path).map((property) => ({
    label: property.name,
    type: "property",
    boost: property.isRequired ? 1 : 0,
    ...(property.type !== undefined && { detail: property.type }),
    ...(property.description !== undefined && { info: property.description }),
    apply: insert((writeKey[format] ?? String)(property)),
  }));
}

export const schemaCompletion = (schema: object, format: Format): Extension =>
  autocompletion({
    icons: false,
    override: [
      ({ state, pos, explicit }: CompletionContext): CompletionResult | null => {
        const context = getCursorContext(state.doc, pos, format);
        if (!context || (!explicit && context.from === pos && context.kind === "key")) return null;
        const options = getCompletions(context, schema, format);
        return options.length > 0 ? { from: context.from, options, validFor: /^[\w.-]*$/ } : null;
      },
    ],
  });
