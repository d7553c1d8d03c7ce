// What is the same on every page: the meaning of red, and the form of times.
import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import type { Page } from "playwright-core";

import { setUpConsole } from "./console.ts";
import { goTo } from "./idle.ts";

const console = setUpConsole({
  prepare: async (node) => {
    for (const size of [10, 20]) await node.publish("prod/shop/default/a.yaml", `pool: ${size}\n`);
    await node.request("PUT", "environments/prod", {
      freezes: [{ from: "2020-01-01T00:00:00Z", until: "2099-01-01T00:00:00Z" }],
    });
  },
});

// The texts that are red or on red, except in editors and diffs.
const redTexts = (page: Page) =>
  page.locator("main *:visible:not(.cm-editor *)").evaluateAll((elements) =>
    elements.flatMap((element) => {
      const { color, backgroundColor } = getComputedStyle(element);
      const isRed = [color, backgroundColor].some((color) => {
        const [red = 0, green = 0, blue = 0] = (color.match(/\d+/g) ?? []).map(Number);
        return red > 2 * green && Math.abs(green - blue) < 16;
      });
      return isRed ? [element.textContent] : [];
    }),
  );

test("a failure is red, but production, emergencies and old values are not", async () => {
  const page = await console.open("/apps/shop/prod/default/a.yaml");
  await page.locator(".cm-line", { hasText: "pool" }).click();
  await page.keyboard.type("0");
  await page.getByRole("button", { name: "Propose change" }).click();
  await page.getByRole("button", { name: "Emergency publish" }).click();
  await page.getByRole("textbox", { name: "Why is this an emergency?" }).fill("the shop is down");
  assert.deepEqual(await redTexts(page), []);
  await page.keyboard.press("Enter");
  await page.getByText("Release 3 is live").waitFor();
  for (const path of ["/apps/shop/prod/default/a.yaml?tab=history", "/", "/apps/shop", "/audit", "/settings"]) {
    await goTo(page, path);
    assert.deepEqual(await redTexts(page), [], path);
  }
  await goTo(page, "/changes/999");
  await page.getByRole("alert").waitFor();
  assert.notDeepEqual(await redTexts(page), []);
});

test("style sheets use red only by the name failure", () => {
  const src = join(import.meta.dirname, "../src");
  const sheets = readdirSync(src, { recursive: true, encoding: "utf8" }).filter((name) => name.endsWith(".css"));
  assert.deepEqual(
    sheets.filter((name) => /color-red-|: red\b/.test(readFileSync(join(src, name), "utf8"))),
    [],
  );
});

for (const language of ["en", "zh"] as const)
  test(`the end of a freeze time and an audit record have the same form, with the zone (${language})`, async () => {
    const page = await console.open("/", { language });
    await page.getByText("2099-01-01 08:00:00 UTC+8").waitFor();
    // Here the time is in a sentence of the node.
    const number = await console.node.openChange(`prod/shop/default/${language}.yaml`, "a: 1\n", { title: "t" });
    await goTo(page, `/changes/${number}`);
    await page.getByText("2099-01-01 08:00:00 UTC+8").first().waitFor();
    assert.equal(await page.getByText("2099-01-01T").count(), 0);
    await goTo(page, "/audit");
    await page
      .getByText(/^\d{4}-\d\d-\d\d \d\d:\d\d:\d\d UTC\+8$/)
      .first()
      .waitFor();
  });
