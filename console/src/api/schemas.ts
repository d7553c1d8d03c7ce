// JSON Schemas: what configs can contain. Each applies to a pattern: a key in which "*" matches any text without "/".
import { api, unwrap, fetchAllPages, type Schemas } from "./client";
import { dependsOn } from "./dependencies";
import { formatAddress, parseAddress, type ConfigAddress } from "./address";

export type SchemaInfo = Schemas["SchemaInfo"];
export type SavedSchema = Schemas["SavedSchema"];

const path = "/v1/schemas/{env}/{app}/{cluster}/{name}";

export const schemasQuery = {
  queryKey: ["schemas"],
  queryFn: () => fetchAllPages((cursor) => api.GET("/v1/schemas", { params: { query: { limit: 1000, cursor } } })),
  meta: dependsOn(["schema"]),
};

// Fetches the combination of all schemas that apply to a config, or {} if none does.
export const effectiveSchemaQuery = (address: ConfigAddress) => ({
  queryKey: ["schemas", "effective", formatAddress(address)],
  queryFn: async () =>
    (await unwrap(api.GET(path, { params: { path: address, query: { effective: true } } }))) as Record<string, unknown>,
  meta: dependsOn(["schema"]),
});

export const schemaTextQuery = ({ pattern, revision }: SchemaInfo) => ({
  queryKey: ["schemas", pattern, revision],
  queryFn: () => unwrap(api.GET(path, { params: { path: parseAddress(pattern) }, parseAs: "text" })) as Promise<string>,
  staleTime: Infinity,
  meta: { live: false },
});

export const matchesPattern = (pattern: string, address: ConfigAddress) =>
  new RegExp(
    `^${pattern
      .split("*")
      .map((part) => part.replace(/[.+?^${}()|[\]\\]/g, "\\$&"))
      .join("[^/]*")}$`,
  ).test(formatAddress(address));

// A dry run saves nothing, and returns the published configs that violate the schema.
export const putSchema = (pattern: string, text: string, replaced: SchemaInfo | undefined, dryRun: boolean) =>
  unwrap(
    api.PUT(path, {
      params: {
        path: parseAddress(pattern),
        query: { dry_run: dryRun || undefined },
        header: replaced ? { "If-Match": `"${replaced.revision}"` } : { "If-None-Match": "*" as const },
      },
      body: text,
      bodySerializer: String,
      headers: { "Content-Type": "application/schema+json" },
    }),
  );

export const deleteSchema = ({ pattern, revision }: SchemaInfo) =>
  unwrap(api.DELETE(path, { params: { path: parseAddress(pattern), header: { "If-Match": `"${revision}"` } } }));

// Infers a JSON Schema from the published configs that match the pattern.
export const inferSchema = async (pattern: string) =>
  `${JSON.stringify(await unwrap(api.POST("/v1/schemas/propose", { body: { configs: [pattern] } })), null, 2)}\n`;
