// Whole environments and applications: copy, promote, delete.
import assert from "node:assert/strict";
import { test } from "node:test";

import { findViolations } from "./axe.ts";
import { setUpConsole } from "./console.ts";

const console = setUpConsole();
const { node } = console;

test("an environment is copied after a preview", async () => {
  await node.publish("dev/shop/default/a.yaml", "a: 1\n");
  const page = await console.open("/settings");
  await page.getByLabel("New environment").fill("qa");
  await page.getByLabel("As a copy of").selectOption("dev");
  await page.getByRole("button", { name: "Add", exact: true }).click();
  await page.getByText("qa/shop/default/a.yaml").waitFor();
  assert.deepEqual(await findViolations(page), []);
  await page.getByRole("button", { name: "Copy and publish" }).click();
  await page.getByRole("dialog").waitFor({ state: "detached" });
  assert.equal(await node.request("GET", "configs/qa/shop/default/a.yaml"), "a: 1\n");
});

test("all applications of an environment are promoted", async () => {
  for (const app of ["cart", "mail"]) await node.publish(`staging/${app}/default/a.yaml`, "a: 1\n");
  const page = await console.open("/compare?from=staging&to=prod");
  await page.getByRole("button", { name: "Promote to prod" }).click();
  await page.getByRole("dialog").getByText("mail / a.yaml").waitFor();
  await page.getByRole("button", { name: "Save as drafts" }).click();
  await page.getByText("2 drafts saved in prod").waitFor();
});

test("an application is deleted with the configs that the preview names; past approvals only in an emergency", async () => {
  await node.publish("dev/old/default/a.yaml", "a: 1\n");
  await node.request("PUT", "environments/dev", { approvals: 1 });
  const page = await console.open("/apps/old");
  await page.getByRole("button", { name: "More", exact: true }).click();
  await page.getByRole("menuitem", { name: "Delete application" }).click();
  await page.getByRole("button", { name: "Emergency delete" }).click();
  await page.getByLabel("Why is this an emergency?").fill("the service is closed");
  await page.getByText("Config dev/old/default/a.yaml").waitFor();
  assert.deepEqual(await findViolations(page), []);
  await page.getByLabel("Type the application's name").fill("old");
  await page.getByRole("button", { name: "Delete", exact: true }).click();
  await page.waitForURL(/\/apps$/);
  assert.deepEqual((await node.request<{ items: unknown[] }>("GET", "configs?application=old")).items, []);
});
