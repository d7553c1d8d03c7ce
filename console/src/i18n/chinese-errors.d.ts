// Made by vite.config.ts.
declare module "virtual:chinese-errors" {
  const templates: Record<string, string>;
  export default templates;
}
