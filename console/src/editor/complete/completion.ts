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
import { placeAt, type Place } from "./place";
import { keysAt, valuesAt, type Named } from "./schema";

// What YAML would read as something else than this text.
const isOdd = (text: string) => text === "" || /^(true|false|null|yes|no|on|off|~|[\d.+-].*)$|[:#]|^\W/i.test(text);

function writeValue(value: unknown, format: Format): string {
  if (typeof value !== "string") return String(value);
  return format === "json" || format === "toml" || (format === "yaml" && isOdd(value)) ? JSON.stringify(value) : value;
}

const isParent = ({ type }: Named) => type === "object";

const writeKey: Record<string, (named: Named) => string> = {
  yaml: (named) => (isParent(named) || named.type === "array" ? `${named.name}:` : `${named.name}: `),
  json: ({ name }) => `${JSON.stringify(name)}: `,
  properties: (named) => (isParent(named) ? `${named.name}.` : `${named.name}=`),
  toml: (named) => (isParent(named) ? `${named.name}.` : `${named.name} = `),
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

function optionsAt({ path, what }: Place, schema: object, format: Format): Completion[] {
  const root = schema as Record<string, unknown>;
  if (what === "value")
    return valuesAt(root, path).map((value) => ({
      label: String(value),
      type: "constant",
      apply: insert(writeValue(value, format)),
    }));
  return keysAt(root, path).map((named) => ({
    label: named.name,
    type: "property",
    boost: named.isRequired ? 1 : 0,
    ...(named.type !== undefined && { detail: named.type }),
    ...(named.description !== undefined && { info: named.description }),
    apply: insert((writeKey[format] ?? String)(named)),
  }));
}

export const completionOf = (schema: object, format: Format): Extension =>
  autocompletion({
    icons: false,
    override: [
      ({ state, pos, explicit }: CompletionContext): CompletionResult | null => {
        const place = placeAt(state.doc, pos, format);
        if (!place || (!explicit && place.from === pos && place.what === "key")) return null;
        const options = optionsAt(place, schema, format);
        return options.length > 0 ? { from: place.from, options, validFor: /^[\w.-]*$/ } : null;
      },
    ],
  });
