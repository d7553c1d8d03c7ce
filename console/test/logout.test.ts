import assert from "node:assert/strict";
import { test } from "node:test";
import type { Page } from "playwright-core";

import { setUpConsole } from "./console.ts";

const console = setUpConsole();
const { node } = console;

// Publishes the config, opens it, and types into it.
async function openAndType(name: string, { tabOf, query }: { tabOf?: Page; query?: string } = {}) {
  await node.publish(`dev/shop/default/${name}`, "published", query);
  const path = `/apps/shop/dev/default/${name}`;
  const page = await (tabOf ? console.openIn(tabOf.context(), path) : console.open(path));
  if (query) await page.getByRole("button", { name: /^Reveal/ }).click();
  await page.locator(".cm-line", { hasText: "published" }).click();
  await page.keyboard.press("End");
  await page.keyboard.type(" and typed");
  await page.getByText("Not saved").waitFor();
  return page;
}

async function askToLogOut(page: Page) {
  await page.getByRole("button", { name: /^Account/ }).click();
  await page.getByRole("menuitem", { name: "Log out" }).click();
  return page.getByRole("dialog", { name: "You have unsaved text" });
}

const storedText = (page: Page) => page.evaluate(() => JSON.stringify({ ...localStorage, ...sessionStorage }));
const readDraft = (name: string) => node.request<string>("GET", `drafts/dev/shop/default/${name}`);

test("a logout saves the texts of all tabs as drafts, and leaves none in the browser", async () => {
  const first = await openAndType("a.txt");
  const page = await openAndType("secret.txt", { tabOf: first, query: "secret=true" });
  assert.match(await storedText(page), /and typed/);
  const dialog = await askToLogOut(page);
  await dialog.getByRole("button", { name: "Save drafts and log out" }).click();
  await page.getByLabel("Username").waitFor();
  assert.equal(await readDraft("a.txt"), "published and typed");
  assert.equal(await readDraft("secret.txt"), "published and typed");
  await first.close({ runBeforeUnload: true });
  assert.doesNotMatch(await storedText(page), /and typed/);
});

test("text that cannot be saved stays until the user discards it", async () => {
  const page = await openAndType("b.txt");
  const other = await console.openIn(page.context(), "/apps/shop/dev/default/b.txt");
  await other.locator(".cm-line", { hasText: "and typed" }).waitFor();
  await node.addUser("anna", "a password of anna", { role: "developer" });
  await node.request("PUT", "drafts/dev/shop/default/b.txt", "by anna", await node.logIn("anna", "a password of anna"));

  await page.bringToFront();
  const dialog = await askToLogOut(page);
  await dialog.getByRole("button", { name: "Save draft and log out" }).click();
  await dialog.getByText("this config has another draft").waitFor();
  assert.match(await storedText(page), /and typed/);

  await dialog.getByRole("button", { name: "Discard and log out" }).click();
  await page.getByLabel("Username").waitFor();
  await other.locator(".cm-line", { hasText: "and typed" }).waitFor({ state: "detached" });
  assert.doesNotMatch(await storedText(page), /and typed/);
  assert.equal(await readDraft("b.txt"), "by anna");
});

test("a logout that fails says so", async () => {
  const page = await console.open("/apps");
  const failure = { error: { code: "unavailable", message: "there is no leader" } };
  await page.route("**/v1/session", (route) =>
    route.request().method() === "DELETE" ? route.fulfill({ status: 503, json: failure }) : route.continue(),
  );
  await askToLogOut(page);
  await page.getByText("You are still logged in: there is no leader").waitFor();
});
