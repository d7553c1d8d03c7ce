// Logins with a real directory, for tests/ldap/test_console.py.
import { test } from "node:test";

import { newContext } from "../browser.ts";
import { setUpConsole } from "../console.ts";
import { facts, settings } from "./settings.ts";

const console = setUpConsole({
  settings,
  cluster: false,
  prepare: async (node) => {
    await node.addApplication("shop", { team: "sales" });
    await node.request("POST", "teams/sales/members", { group: facts["group"] });
    await node.request("POST", "teams/sales/grants", { role: "viewer" });
  },
});

test("an administrator checks a login, and sees its groups and roles", async () => {
  const page = await console.open("/access");
  await page.getByRole("button", { name: "Check an LDAP login" }).click();
  const dialog = page.getByRole("dialog");
  await dialog.getByRole("textbox", { name: "Login name" }).fill("nobody");
  await page.keyboard.press("Enter");
  await dialog.getByText("failed", { exact: true }).waitFor();
  await dialog.getByRole("textbox", { name: "Login name" }).fill("anna");
  await dialog.getByRole("button", { name: "Check", exact: true }).click();
  await dialog.getByText(facts["group"]!).waitFor();
  await dialog.getByText(/^Viewer/).waitFor();
});

test("a person logs in with the password of the directory, and has the roles of the group", async () => {
  const page = await console.openIn(await newContext(console.browser), "/apps");
  await page.getByLabel("Username").fill("anna");
  await page.getByRole("textbox", { name: "Password" }).fill("wrong");
  await page.keyboard.press("Enter");
  await page.getByRole("alert").waitFor();
  await page.getByRole("textbox", { name: "Password" }).fill(facts["password"]!);
  await page.keyboard.press("Enter");
  await page.getByRole("button", { name: /Anna/ }).waitFor();
  await page.getByRole("table").getByRole("link", { name: "shop" }).waitFor();
});
