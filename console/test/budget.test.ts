// The first page is small without a cache, because slow connections have to load it.
import assert from "node:assert/strict";
import { test } from "node:test";
import { gzipSync } from "node:zlib";

import { setUpConsole } from "./console.ts";
import { waitForIdle } from "./idle.ts";

const LIMIT = 350 * 1024;

if (process.env["CONSOLE"] === "vite") process.env["CONSOLE"] = "built"; // only a build has the shipped sizes
const console = setUpConsole();

test("the start page loads at most 350 KiB, and neither editor nor charts", async () => {
  const page = await console.open("/");
  await waitForIdle(page);
  const loaded = await page.evaluate(() => [
    location.href,
    ...performance.getEntriesByType("resource").map(({ name }) => name),
  ]);
  const files = [...new Set(loaded)].filter((url) => new URL(url).pathname.startsWith("/console/"));
  const sizes = await Promise.all(
    files.map(async (url) => {
      const content = Buffer.from(await (await fetch(url)).arrayBuffer());
      assert.ok(!content.includes("cm-editor"), `the editor is in ${url}`);
      assert.ok(!content.includes("uplot"), `charts are in ${url}`);
      return { url, size: gzipSync(content, { level: 9 }).length };
    }),
  );
  const total = sizes.reduce((sum, { size }) => sum + size, 0);
  assert.ok(total <= LIMIT, `${total} bytes:\n${sizes.map(({ url, size }) => `${size} ${url}`).join("\n")}`);
});
