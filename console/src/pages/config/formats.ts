import type { Format } from "../../editor/types";

const formatByExtension: Record<string, Format> = {
  properties: "properties",
  yaml: "yaml",
  yml: "yaml",
  json: "json",
  toml: "toml",
  env: "env",
  xml: "xml",
};

// Derives the format from the file extension, as the server does.
export const detectFormat = (name: string): Format =>
  formatByExtension[name.slice(name.lastIndexOf(".") + 1).toLowerCase()] ?? "text";

export const formatNames: Record<Exclude<Format, "text">, string> = {
  properties: "Properties",
  yaml: "YAML",
  json: "JSON",
  toml: "TOML",
  env: "Env",
  xml: "XML",
};

// What an empty editor shows in grey.
export const placeholders: Record<Format, string> = {
  yaml: "server:\n  port: 8080\nspring:\n  datasource:\n    url: jdbc:mysql://db:3306/shop",
  properties: "server.port=8080\nspring.datasource.url=jdbc:mysql://db:3306/shop",
  json: '{\n  "server": { "port": 8080 }\n}',
  toml: "[server]\nport = 8080",
  env: 'PORT=8080\nAPP_NAME="My shop"',
  xml: "<server>\n  <port>8080</port>\n</server>",
  text: "…",
};
