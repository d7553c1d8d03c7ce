import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join, relative } from "node:path";
import react from "@vitejs/plugin-react";
import { defineConfig, type Plugin, type Rolldown } from "vite";

// `npm run dev` asks this node; any that runs will do.
const node = process.env["CONFIG_CENTER_SERVER"] ?? "http://127.0.0.1:8848";

// The module "virtual:chinese-errors": the sentences of src/**/errors.toml by their reasons.
const chineseErrors: Plugin = {
  name: "chinese-errors",
  resolveId: (id) => (id === "virtual:chinese-errors" ? "\0chinese-errors" : null),
  load(id) {
    if (id !== "\0chinese-errors") return null;
    const script = join(import.meta.dirname, "../cmake/error_catalog.py");
    return `export default ${execFileSync(process.env["PYTHON"] ?? "python3", [script, "json"], { encoding: "utf8" })}`;
  },
};

// The module "virtual:default-steps": the node's default steps of a gray release, from the description of its API.
const defaultSteps: Plugin = {
  name: "default-steps",
  resolveId: (id) => (id === "virtual:default-steps" ? "\0default-steps" : null),
  load(id) {
    if (id !== "\0default-steps") return null;
    const api = JSON.parse(readFileSync(join(import.meta.dirname, "../src/contract/openapi.json"), "utf8"));
    return `export default ${JSON.stringify(api.components.schemas.EnvironmentChange.properties.steps["x-default"])}`;
  },
};

// Each import() of our sources waits for a node that is away: see src/api/loadModule.ts.
const retryImports: Plugin = {
  name: "retry-imports",
  transform(code, id) {
    const sources = join(import.meta.dirname, "src/");
    if (!id.startsWith(sources)) return null;
    const nameOf = (path: string) => (path.startsWith(".") ? relative(sources, join(id, "..", path)) : path);
    const changed = code.replace(
      /\bimport\("([^"]+)"\)/g,
      (call, path) => `loadModule("${nameOf(path)}", () => ${call})`,
    );
    return changed === code ? null : { code: `import { loadModule } from "/src/api/loadModule";${changed}`, map: null };
  },
};

// By default, each icon or hook that pages share becomes a file of its own, and a page requests dozens of them.
// test/budget.test.ts limits what these groups may add to the first page.
const chunkGroups: Rolldown.CodeSplittingGroup[] = [
  { name: "initial", tags: ["$initial"] },
  {
    name: "shared",
    test: /\/node_modules\/@(mantine|tabler|tanstack)\/|\/console\/src\/(api|components)\//,
    minShareCount: 4,
  },
];

export default defineConfig(({ command }) => ({
  // Relative, so that the console works below any path. The server adapts the links of index.html to each page.
  base: command === "build" ? "./" : "/console/",
  plugins: [react(), chineseErrors, defaultSteps, retryImports],
  // The server puts a new random value in place of @NONCE@ for each answer.
  html: command === "build" ? { cspNonce: "@NONCE@" } : {},
  build: {
    license: { fileName: "licenses.txt" }, // of what the files are made from
    target: "es2022",
    assetsInlineLimit: 0, // the policy allows no script or style from a data: address
    chunkSizeWarningLimit: 700,
    rolldownOptions: { output: { codeSplitting: { groups: chunkGroups } } },
  },
  server: {
    fs: { allow: [".."] }, // docs/users/connect.md is shown, too
    proxy: { "/v1": { target: node, changeOrigin: true }, "/openapi.json": node, "/healthz": node },
  },
}));
