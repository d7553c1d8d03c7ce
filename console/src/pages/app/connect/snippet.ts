// Puts a user's names into the code of the guide, quoted as its language needs. A name can have any printable character.

export interface SnippetParams {
  server: URL;
  environment: string;
  application: string;
  config: string; // its name
  key: string; // in that config; only letters, digits and "_.-"
}

// The sample names in the guide, which renderSnippet() replaces.
export const placeholders = { config: "application.properties", key: "greeting" };

// The name without its extension, as Apollo and Spring use it; undefined for a format without keys.
export const fileStem = (config: string) => /^(.+)\.(properties|ya?ml|json|toml)$/.exec(config)?.[1];

const encodePath = (name: string) => name.split("/").map(encodeURIComponent).join("/");
const escapeString = (name: string) => JSON.stringify(name).slice(1, -1);

const quoteShell = (word: string) =>
  /^[\p{L}\p{N}_./:=%-]+$/u.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`;

// A name such as 007 or "no" would be read as a number or a boolean.
const quoteYaml = (value: string) =>
  /^\p{L}[\p{L}\p{N}_./:=%?&-]*(?<!:)$/u.test(value) && !/^(y|n|yes|no|on|off|true|false|null)$/i.test(value)
    ? value
    : JSON.stringify(value);

// `escape` is applied to each name.
function replacePlaceholders(code: string, params: SnippetParams, escape = (name: string) => name): string {
  const { server, environment, application, config, key } = params;
  const port = server.port || (server.protocol === "https:" ? "443" : "80");
  const path = server.pathname.replace(/\/$/, "");
  const replacements: Record<string, string> = {
    "http://127.0.0.1:8848": server.origin + path,
    // Only Nacos has an address without a scheme.
    "127.0.0.1:8848": `${server.hostname}:${port}${path && `\n    context-path: ${path}/nacos`}`,
    prod: escape(environment),
    shop: escape(application),
    [`=${placeholders.config}`]: `=${escape(config.split("/").at(-1) ?? "")}`, // a local file
    [placeholders.config]: escape(config),
    '"application"': `"${escape(fileStem(config) ?? config)}"`,
    [`["${placeholders.key}"]`]: `["${key.replaceAll(".", ":")}"]`, // .NET
    [placeholders.key]: key,
    [placeholders.key.toUpperCase()]: key.toUpperCase().replaceAll("-", "").replaceAll(".", "_"),
  };
  // In one pass: the name of a config may contain "prod".
  const patterns = Object.keys(replacements).map((text) =>
    /^\w+$/.test(text) ? `\\b${text}\\b` : text.replace(/[.[\]]/g, "\\$&"),
  );
  return code.replace(new RegExp(patterns.join("|"), "g"), (text) => replacements[text] ?? text);
}

// Returns a block of the guide for this server and these names. `syntax` is the language of its fence, such as "sh".
export function renderSnippet(code: string, syntax: string, params: SnippetParams): string {
  return code.replace(/\S+/g, (word) => {
    if (!/\b(prod|shop)\b|"application"/.test(word)) return replacePlaceholders(word, params);
    // Spring's own client encodes the address behind "configserver:" itself.
    const isUrl = /^"?(http|nacos):/.test(word);
    if (syntax === "yaml") return quoteYaml(replacePlaceholders(word, params, isUrl ? encodePath : undefined));
    if (syntax !== "sh") return replacePlaceholders(word, params, isUrl ? encodePath : escapeString);
    if (!word.startsWith("[")) return quoteShell(replacePlaceholders(word, params, isUrl ? encodePath : undefined));
    // This is a list of YAML in a here-document, which the shell expands.
    return `[${quoteYaml(replacePlaceholders(word.slice(1, -1), params)).replace(/[\\$`]/g, "\\$&")}]`;
  });
}
