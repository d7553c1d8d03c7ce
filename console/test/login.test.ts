import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { test } from "node:test";

import { newContext } from "./browser.ts";
import { ConsoleFixture, setUpConsole } from "./console.ts";

const console = setUpConsole({
  prepare: async (node) => {
    await node.publish("dev/shop/default/name.txt", "shop");
    for (const name of ["anna", "王芳"]) await node.addUser(name, `a password of ${name}`, { role: "developer" });
  },
});

test("a shared address leads to its page after the login", async () => {
  const context = await newContext(console.browser);
  const page = await context.newPage();
  await page.goto(`${console.url}/console/search?q=port`);
  await page.getByLabel("Username").fill("admin");
  await page.getByRole("textbox", { name: "Password" }).fill("wrong");
  await page.getByRole("button", { name: "Log in" }).click();
  await page.getByRole("alert").waitFor();
  await page.getByRole("textbox", { name: "Password" }).fill(console.node.password);
  await page.keyboard.press("Enter");
  await page.getByRole("navigation").waitFor();
  assert.match(page.url(), /search\?q=port/);
});

test("the token is out of reach of scripts", async () => {
  const page = await console.open("/apps");
  await page.getByRole("navigation").waitFor();
  assert.equal(await page.evaluate(() => document.cookie), "");
});

test("a page never acts as another user who has logged in on another tab", async () => {
  const page = await console.open("/apps/shop/dev/default/name.txt", {
    username: "王芳",
    password: "a password of 王芳",
  });
  await page.locator(".cm-line", { hasText: "shop" }).click();
  await page.keyboard.type("1");
  await page.getByText("Not saved").waitFor();

  await page.context().clearCookies(); // the login has expired; a logout would remove the text
  const other = await console.openIn(page.context(), "/apps");
  await other.getByRole("textbox", { name: "Username" }).fill("anna");
  await other.getByRole("textbox", { name: "Password" }).fill("a password of anna");
  await other.getByRole("button", { name: "Log in" }).click();
  await other.getByRole("button", { name: "Account: anna" }).waitFor();

  await page.bringToFront();
  await page.keyboard.press("Control+S");
  const dialog = page.getByRole("dialog", { name: "anna has logged in" });
  await dialog.getByRole("textbox", { name: "Password" }).fill("a password of 王芳");
  assert.deepEqual((await console.node.request<{ items: object[] }>("GET", "drafts")).items, []);
  await dialog.getByRole("button", { name: "Log in" }).click();
  await page.getByText("Draft by 王芳, based on release 1").waitFor();

  await other
    .getByRole("dialog", { name: "王芳 has logged in" })
    .getByRole("button", { name: /^Continue/ })
    .click();
  await other.getByRole("button", { name: "Account: 王芳" }).waitFor();
});

test("the node's refusal is in the language of the page", async () => {
  const context = await newContext(console.browser, { language: "zh" });
  const page = await context.newPage();
  await page.goto(`${console.url}/console/`);
  await page.getByLabel("用户名").fill("nobody");
  await page.getByRole("textbox", { name: "密码" }).fill("wrong");
  await page.keyboard.press("Enter");
  await page.getByRole("alert").getByText("用户名或密码错误").waitFor();
  await context.close();
});

test("a new node says where the administrator's password is, but not in production", async (t) => {
  const loginPageOf = async (of: ConsoleFixture) => {
    const page = await of.openIn(await newContext(of.browser), "/");
    await page.getByRole("button", { name: "Log in" }).waitFor();
    return page.getByRole("main").innerText();
  };
  assert.match(await loginPageOf(console), /admin-password/);

  const production = new ConsoleFixture();
  t.after(() => production.stop());
  await production.start({
    APP_ENV: "production",
    CONFIG_CENTER_SECURITY_JWT_SECRET: randomBytes(32).toString("hex"),
    CONFIG_CENTER_SECURITY_ENCRYPTION_KEY: randomBytes(32).toString("hex"),
  });
  assert.doesNotMatch(await loginPageOf(production), /admin-password/);
});
