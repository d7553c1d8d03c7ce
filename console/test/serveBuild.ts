// The console as it is shipped, in front of a node: built from the sources into a temporary directory, or before, by
// `npx vite build --outDir DIR`.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { build, preview } from "vite";

// A node adapts the relative links of index.html to each page. Vite does not.
const absoluteLinks = (outDir: string) => ({
  name: "absolute-links",
  configurePreviewServer() {
    const index = join(outDir, "index.html");
    writeFileSync(index, readFileSync(index, "utf8").replaceAll('"./', '"/console/'));
  },
});

export async function serveBuild(node: string, directory?: string) {
  const root = join(import.meta.dirname, "..");
  const outDir = directory ?? mkdtempSync(join(tmpdir(), "console-built-"));
  if (!directory) await build({ root, logLevel: "error", build: { outDir, emptyOutDir: true } });
  const server = await preview({
    root,
    logLevel: "error",
    plugins: [absoluteLinks(outDir)],
    build: { outDir },
    preview: { port: 0, host: "127.0.0.1", proxy: { "/v1": node, "/healthz": node, "/openapi.json": node } },
  });
  return {
    url: new URL(server.resolvedUrls?.local[0] ?? "").origin,
    async stop() {
      await server.close();
      if (!directory) rmSync(outDir, { recursive: true });
    },
  };
}
