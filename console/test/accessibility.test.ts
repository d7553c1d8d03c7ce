// Every page can be used by everybody: WCAG 2.2 AA as far as axe can tell, in both languages, light and dark, on a desk
// and on a phone, with data and without, and with each menu and dialog open.
import assert from "node:assert/strict";
import { test } from "node:test";
import type { Page } from "playwright-core";

import { findViolations } from "./axe.ts";
import { setUpConsole } from "./console.ts";
import { emptyPages, seed, seededPages } from "./pages.ts";
import { goTo, waitForIdle } from "./idle.ts";

const console = setUpConsole({ empty: true, keepPages: true });

// Each language with each scheme, each scheme at each width, each width in each language: the pages take turns.
const looks = [
  { language: "en", dark: false, width: 1280 },
  { language: "zh", dark: true, width: 1280 },
  { language: "en", dark: true, width: 390 },
  { language: "zh", dark: false, width: 390 },
] as const;
type Look = (typeof looks)[number];
const lookAt = (turn: number) => looks[turn % looks.length] as Look;

// One page of each language goes through all addresses: only the first time everything has to be loaded.
const pages = new Map<string, Page>();

async function visit(path: string, { language, dark, width }: Look): Promise<Page> {
  const page = pages.get(language) ?? (await console.open("/apps", { language }));
  pages.set(language, page);
  await page.emulateMedia({ colorScheme: dark ? "dark" : "light" });
  await page.setViewportSize({ width, height: 800 });
  await goTo(page, path);
  return page;
}

const nameOf = (path: string, { language, dark, width }: Look) =>
  `${path} (${language}, ${dark ? "dark" : "light"}, ${width})`;

for (const [turn, path] of emptyPages.entries())
  test(`${nameOf(path, lookAt(turn))} of a new node`, async () =>
    assert.deepEqual(await findViolations(await visit(path, lookAt(turn))), []));

test("with data", async (t) => {
  await console.closePages(); // they may show the empty node for some more seconds
  pages.clear();
  await seed(console.node);
  for (const [turn, path] of seededPages.entries())
    await t.test(nameOf(path, lookAt(turn + 1)), async () =>
      assert.deepEqual(await findViolations(await visit(path, lookAt(turn + 1))), []),
    );
});

// What is open over the page.
const over = "[data-portal]:not(:empty)";

// Whatever opens something says so by aria-haspopup. Rows of a table have the same menus: one of each name will do.
async function checkAllThatOpens(page: Page, within: string) {
  const result: string[] = [];
  const names = new Set<string>();
  for (const opener of await page.locator(`${within} [aria-haspopup]:visible:enabled`).all()) {
    const name = (await opener.getAttribute("aria-label")) ?? (await opener.innerText());
    if (names.has(name)) continue;
    names.add(name);
    await opener.click();
    await page.locator(over).first().waitFor({ state: "attached" });
    await waitForIdle(page);
    result.push(...(await findViolations(page, over)).map((violation) => `${name}: ${violation}`));
    await page.keyboard.press("Escape");
  }
  return result;
}

test("menus, lists and dialogs that are open", async (t) => {
  for (const [turn, path] of [
    "/apps",
    "/apps/shop",
    "/apps/shop/prod/default/application.yaml",
    "/compare",
    "/instances",
    "/access",
    "/settings?tab=environments",
    "/changes/12",
    "/nodes",
    "/",
  ].entries()) {
    const check = lookAt(turn % 2);
    await t.test(nameOf(path, check), async () =>
      assert.deepEqual(await checkAllThatOpens(await visit(path, check), path === "/apps" ? "body" : "main"), []),
    );
  }
});

test("palette and shortcuts", async () => {
  const page = await visit("/apps", lookAt(0));
  await page.keyboard.press("Control+k");
  await page.getByRole("combobox", { name: "Search and commands" }).fill("shop prod port");
  await page.getByRole("option", { name: /port/ }).first().waitFor();
  assert.deepEqual(await findViolations(page), []);
  await page.emulateMedia({ colorScheme: "dark" });
  await page.getByRole("combobox", { name: "Search and commands" }).fill("shortcuts");
  await page.keyboard.press("Enter");
  await page.getByRole("dialog", { name: "Keyboard shortcuts" }).waitFor();
  assert.deepEqual(await findViolations(page), []);
});
