import { StreamLanguage } from "@codemirror/language";
import type { Extension } from "@codemirror/state";

import type { Format } from "./types";

const loaders: Record<Format, () => Promise<Extension>> = {
  yaml: async () => (await import("@codemirror/lang-yaml")).yaml(),
  json: async () => (await import("@codemirror/lang-json")).json(),
  xml: async () => (await import("@codemirror/lang-xml")).xml(),
  properties: async () => StreamLanguage.define((await import("@codemirror/legacy-modes/mode/properties")).properties),
  toml: async () => StreamLanguage.define((await import("@codemirror/legacy-modes/mode/toml")).toml),
  env: async () => StreamLanguage.define((await import("@codemirror/legacy-modes/mode/properties")).properties),
  text: () => Promise.resolve([]),
};

export const loadLanguage = (format: Format): Promise<Extension> => loaders[format]();
