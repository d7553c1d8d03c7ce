// The console and the documentation below the path of a proxy, of which the node knows nothing.
import assert from "node:assert/strict";
import { test } from "node:test";

import { newContext } from "./browser.ts";
import { setUpConsole } from "./console.ts";
import { startGateway } from "./gateway.ts";
import { TIMEOUT } from "./node.ts";

delete process.env["CONSOLE"]; // the node makes the links of each page
const console = setUpConsole({
  prepare: (node) => node.publish("dev/shop/default/conf/application.yaml", "pool: 5\n"),
});

test("nothing leaves the path, from the login to the logout", async (context) => {
  const gateway = await startGateway(() => console.node.url);
  context.after(gateway.stop);
  const page = await (await newContext(console.browser)).newPage();
  page.setDefaultTimeout(TIMEOUT);
  await page.goto(`${gateway.url}/`);
  await page.getByLabel("Username").fill("admin");
  await page.getByRole("textbox", { name: "Password" }).fill(console.node.password);
  await page.keyboard.press("Enter");
  await page.getByRole("navigation").first().waitFor();

  await page.goto(`${gateway.url}/console/apps/shop`);
  await page.getByRole("link", { name: "conf/application.yaml", exact: true }).click();
  await page.locator(".cm-line", { hasText: "pool: 5" }).waitFor();
  assert.equal(page.url(), `${gateway.url}/console/apps/shop/dev/default/conf/application.yaml`);
  await page.reload();
  await page.locator(".cm-line", { hasText: "pool: 5" }).waitFor();
  await console.node.publish("dev/shop/default/conf/application.yaml", "pool: 6\n");
  await page.locator(".cm-line", { hasText: "pool: 6" }).waitFor();

  await page.goto(`${gateway.url}/console/apps/shop?tab=connect`);
  await page.getByRole("tab", { name: "Nacos" }).click();
  await page.getByText("context-path: /tools/config/nacos").waitFor();
  await page.getByRole("tab", { name: "Python" }).click();
  await page.getByRole("tabpanel", { name: "Python" }).getByText(`CONFIG_CENTER_SERVER=${gateway.url}`).waitFor();

  await page.getByRole("button", { name: /^Account/ }).click();
  const opened = page.waitForEvent("popup");
  await page.getByRole("menuitem", { name: "Documentation", exact: true }).click();
  const documentation = await opened;
  await documentation.locator(".md-search__button").click();
  await documentation.getByRole("combobox").fill("nginx proxy");
  await documentation.getByRole("option").first().click();
  await documentation.waitForURL(`${gateway.url}/docs/proxies.html*`);

  await page.getByRole("button", { name: /^Account/ }).click();
  await page.getByRole("menuitem", { name: "Log out" }).click();
  await page.getByLabel("Username").waitFor();
  assert.deepEqual(gateway.outside, []);
});
