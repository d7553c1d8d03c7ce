// What a JSON Schema says about a place in a document: which keys it may have, and which values.
type SchemaNode = Record<string, unknown>;

// The members of a document on the way to a place; null is an element of a list.
export type Path = (string | null)[];

export interface SchemaProperty {
  name: string;
  type: string | undefined;
  description: string | undefined;
  isRequired: boolean;
}

const isNode = (value: unknown): value is SchemaNode =>
  typeof value === "object" && value !== null && !Array.isArray(value);
const nodes = (value: unknown): SchemaNode[] =>
  Array.isArray(value) ? value.filter(isNode) : isNode(value) ? [value] : [];

// "#/$defs/port": only within the document, as the node reads it.
function resolve(root: SchemaNode, reference: string): unknown {
  if (!reference.startsWith("#")) return undefined;
  return reference
    .slice(1)
    .split("/")
    .slice(1)
    .map((part) => decodeURIComponent(part).replaceAll("~1", "/").replaceAll("~0", "~"))
    .reduce<unknown>(
      (schemasAtPath, part) =>
        isNode(schemasAtPath) || Array.isArray(schemasAtPath) ? (schemasAtPath as SchemaNode)[part] : undefined,
      root,
    );
}

// The schema itself, and all that it combines. Whether a branch applies is for the node to say.
function expandSchema(root: SchemaNode, schema: unknown, depth = 0): SchemaNode[] {
  if (!isNode(schema) || depth > 20) return [];
  const others = [
    typeof schema["$ref"] === "string" ? resolve(root, schema["$ref"]) : undefined,
    ...["allOf", "anyOf", "oneOf", "then", "else"].flatMap((name) => nodes(schema[name])),
  ];
  return [schema, ...others.flatMap((other) => expandSchema(root, other, depth + 1))];
}

const matches = (pattern: string, key: string) => {
  try {
    return new RegExp(pattern, "u").test(key);
  } catch {
    return false;
  }
};

function childSchemas(schema: SchemaNode, key: string | null): unknown[] {
  if (key === null) {
    const items = schema["items"];
    return [...nodes(schema["prefixItems"]), ...nodes(items)];
  }
  const properties = schema["properties"];
  if (isNode(properties) && key in properties) return [properties[key]];
  const patterns = isNode(schema["patternProperties"]) ? Object.entries(schema["patternProperties"]) : [];
  const result = patterns.filter(([pattern]) => matches(pattern, key)).map(([, item]) => item);
  return result.length > 0 ? result : [schema["additionalProperties"]];
}

const schemasAtPath = (root: SchemaNode, path: Path): SchemaNode[] =>
  path.reduce<SchemaNode[]>(
    (schemas, key) =>
      schemas.flatMap((schema) => childSchemas(schema, key)).flatMap((schema) => expandSchema(root, schema)),
    expandSchema(root, root),
  );

const firstKeyword = (schemas: SchemaNode[], name: string) =>
  schemas.map((schema) => schema[name]).find((item) => item !== undefined);

export function getSchemaProperties(root: SchemaNode, path: Path): SchemaProperty[] {
  const schemas = schemasAtPath(root, path);
  const required = new Set(schemas.flatMap((schema) => (schema["required"] as string[] | undefined) ?? []));
  const names = new Set(schemas.flatMap(({ properties }) => (isNode(properties) ? Object.keys(properties) : [])));
  return [...names].map((name) => {
    const result = schemasAtPath(root, [...path, name]);
    const type = firstKeyword(result, "type");
    const description = firstKeyword(result, "description") ?? firstKeyword(result, "title");
    return {
      name,
      type: Array.isArray(type) ? type.join(" | ") : (type as string | undefined),
      description: typeof description === "string" ? description : undefined,
      isRequired: required.has(name),
    };
  });
}

// The values that the schema names; for most texts and numbers there are none.
export function getSchemaValues(root: SchemaNode, path: Path): unknown[] {
  const schemas = schemasAtPath(root, path);
  const values = schemas.flatMap((schema) => [
    ...((schema["enum"] as unknown[] | undefined) ?? []),
    ...("const" in schema ? [schema["const"]] : []),
    ...("default" in schema ? [schema["default"]] : []),
    ...((schema["examples"] as unknown[] | undefined) ?? []),
    ...(schema["type"] === "boolean" ? [true, false] : []),
  ]);
  return [...new Set(values.filter((value) => typeof value !== "object" || value === null))];
}
