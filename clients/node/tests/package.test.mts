import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { createRequire } from "node:module";
import { test } from "node:test";
import * as imported from "config-center";
import type * as Required from "config-center" with { "resolution-mode": "require" };
import { buildSync } from "esbuild";

// tsc checks here that both builds have their types.
const required: typeof Required = createRequire(import.meta.url)("config-center");

test("import and require give the same names, and recognize each other's errors", async () => {
  assert.deepEqual(Object.keys(required).sort(), Object.keys(imported));
  const config: imported.Config = await required.Fake.open({ n: 1 });
  assert.deepEqual(config.value, { n: 1 });
  assert(new required.ConfigError("settings", "") instanceof imported.ConfigError);
  assert(new imported.ConfigError("settings", "") instanceof required.ConfigError);
  assert(!(new Error() instanceof imported.ConfigError));
});

for (const [format, type] of [
  ["esm", "module"],
  ["cjs", "commonjs"],
] as const) {
  test(`a bundle of esbuild starts as ${type}`, () => {
    const contents = `import { open } from "config-center"; open("").catch((error) => console.log(error.code));`;
    const stdin = { contents, resolveDir: process.cwd() };
    const [bundle] = buildSync({ stdin, format, bundle: true, platform: "node", write: false }).outputFiles;
    const output = execFileSync(process.execPath, [`--input-type=${type}`], { input: bundle!.text, encoding: "utf8" });
    assert.equal(output, "settings\n");
  });
}
