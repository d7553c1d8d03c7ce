// JSON Schemas: what configs can contain. Each applies to a pattern: a key in which "*" matches any text without "/".
import { api, ask, askAll, type Schemas } from "./client";
import { dependsOn } from "./dependencies";
import { formatKey, parseKey, type ConfigKey } from "./keys";

export type SchemaInfo = Schemas["SchemaInfo"];
export type SavedSchema = Schemas["SavedSchema"];

const path = "/v1/schemas/{env}/{app}/{cluster}/{name}";

export const schemasQuery = {
  queryKey: ["schemas"],
  queryFn: () => askAll((cursor) => api.GET("/v1/schemas", { params: { query: { limit: 1000, cursor } } })),
  meta: dependsOn(["schema"]),
};

// All that hold for a config, as one; {} when there is none.
export const effectiveSchemaQuery = (key: ConfigKey) => ({
  queryKey: ["schemas", "effective", formatKey(key)],
  queryFn: async () =>
    (await ask(api.GET(path, { params: { path: key, query: { effective: true } } }))) as Record<string, unknown>,
  meta: dependsOn(["schema"]),
});

export const schemaTextQuery = ({ pattern, revision }: SchemaInfo) => ({
  queryKey: ["schemas", pattern, revision],
  queryFn: () => ask(api.GET(path, { params: { path: parseKey(pattern) }, parseAs: "text" })) as Promise<string>,
  staleTime: Infinity,
  meta: { live: false },
});

export const holdsFor = (pattern: string, key: ConfigKey) =>
  new RegExp(
    `^${pattern
      .split("*")
      .map((part) => part.replace(/[.+?^${}()|[\]\\]/g, "\\$&"))
      .join("[^/]*")}$`,
  ).test(formatKey(key));

// A dry run saves nothing, and returns the published configs that violate the schema.
export const putSchema = (pattern: string, text: string, replaced: SchemaInfo | undefined, isDry: boolean) =>
  ask(
    api.PUT(path, {
      params: {
        path: parseKey(pattern),
        query: { dry_run: isDry || undefined },
        header: replaced ? { "If-Match": `"${replaced.revision}"` } : { "If-None-Match": "*" as const },
      },
      body: text,
      bodySerializer: String,
      headers: { "Content-Type": "application/schema+json" },
    }),
  );

export const deleteSchema = ({ pattern, revision }: SchemaInfo) =>
  ask(api.DELETE(path, { params: { path: parseKey(pattern), header: { "If-Match": `"${revision}"` } } }));

// From what is published there.
export const proposeSchema = async (pattern: string) =>
  `${JSON.stringify(await ask(api.POST("/v1/schemas/propose", { body: { configs: [pattern] } })), null, 2)}\n`;
