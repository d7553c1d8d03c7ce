// The main paths need no mouse: each control is reached with Tab, and shows that it has the focus.
import assert from "node:assert/strict";
import { test } from "node:test";
import type { Locator, Page } from "playwright-core";

import { newContext } from "./browser.ts";
import { setUpConsole } from "./console.ts";
import { waitForIdle } from "./idle.ts";
import { eventually } from "./node.ts";

const key = "prod/shop/default/application.yaml";
const console = setUpConsole({
  prepare: async (node) => {
    for (const name of ["anna", "ben"]) await node.addUser(name, `a password of ${name}`, { role: "publisher" });
    await node.publish(key, "pool:\n  size: 10\n");
  },
});
const { node } = console;

const waitForSize = (size: number) =>
  eventually(
    `the size is ${size}`,
    async () => (await node.request("GET", `configs/${key}`)) === `pool:\n  size: ${size}\n`,
  );

const waitForFocus = (target: Locator) => target.and(target.page().locator(":focus")).waitFor();

// Presses Tab until the control has the focus, and then Enter.
async function activate(target: Locator) {
  const page = target.page();
  await target.and(page.locator(":not(:disabled)")).waitFor();
  await waitForIdle(page);
  for (let presses = 0; !(await target.evaluate((element) => element === document.activeElement)); presses++) {
    assert.ok(presses < 80, `Tab does not reach ${target}`);
    await page.keyboard.press("Tab");
  }
  assert.notEqual(await target.evaluate((element) => getComputedStyle(element).outlineStyle), "none", `${target}`);
  await page.keyboard.press("Enter");
}

async function logIn(name: string): Promise<Page> {
  const page = await console.openIn(await newContext(console.browser), "/");
  await waitForFocus(page.getByLabel("Username"));
  await page.keyboard.type(name);
  await page.keyboard.press("Tab");
  await page.keyboard.type(`a password of ${name}`);
  await page.keyboard.press("Enter");
  await page.getByRole("navigation").waitFor();
  return page;
}

// Finds the key and replaces its value.
async function editSize(page: Page, size: number) {
  await page.keyboard.press("Control+k");
  await waitForFocus(page.getByRole("combobox", { name: "Search and commands" }));
  await page.keyboard.type("pool.size shop prod");
  await page.keyboard.press("Enter");
  await waitForFocus(page.locator(".cm-content"));
  await page.keyboard.type(String(size));
  await page.keyboard.press("Control+m"); // Tab now leaves the editor. Escape does that for only two seconds.
}

test("by keyboard alone: log in, find, edit, publish, roll back, request a review, approve", async () => {
  const annas = await logIn("anna");
  const button = (page: Page | Locator, name: string | RegExp) => page.getByRole("button", { name, exact: true });
  await editSize(annas, 20);
  await activate(button(annas, "Publish"));
  await activate(button(annas, "Publish to prod"));
  await waitForSize(20);

  await activate(annas.getByRole("navigation").getByRole("link", { name: "Changes" }));
  await activate(button(annas.getByRole("main"), /^Roll back/).first());
  await activate(button(annas.getByRole("dialog"), /^Roll back/));
  await waitForSize(10);
  await annas.getByRole("dialog").waitFor({ state: "hidden" });

  await node.request("PUT", "environments/prod", { approvals: 1 });
  await editSize(annas, 30);
  await activate(button(annas, "Propose change"));
  await waitForFocus(annas.getByRole("textbox", { name: "Title" }));
  await annas.keyboard.type("Larger pool");
  await activate(button(annas, "Request a review"));
  await annas.getByRole("heading", { level: 1, name: "Larger pool" }).waitFor();

  const bens = await logIn("ben");
  await activate(bens.getByRole("link", { name: "Larger pool" }));
  await activate(button(bens, "Approve"));
  await activate(button(bens, "Publish"));
  await activate(button(bens.getByRole("dialog"), /^Publish/));
  await waitForSize(30);
});
