// Made by vite.config.ts.
declare module "virtual:chinese-errors" {
  const sentences: Record<string, string>;
  export default sentences;
}
