import assert from "node:assert/strict";
import { execFileSync, spawn, type ChildProcess } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, before, test } from "node:test";
import type { Page } from "playwright-core";

import { newContext } from "./browser.ts";
import { ConsoleFixture } from "./console.ts";
import { startGateway } from "./gateway.ts";
import { freePort, Node } from "./node.ts";

const console = new ConsoleFixture();
const directory = mkdtempSync(join(tmpdir(), "provider-"));
let provider: ChildProcess;
const behindGateway = new Node();
const gateway = await startGateway(() => behindGateway.url);

before(async () => {
  execFileSync("npm", ["install", "--prefix", directory, "--silent", "--no-audit", "--no-fund", "oidc-provider@8.8.1"]);
  const port = await freePort();
  const settings = {
    CONFIG_CENTER_SSO_ISSUER: `http://127.0.0.1:${port}`,
    CONFIG_CENTER_SSO_CLIENT_SECRET: "a secret, with & and %",
    CONFIG_CENTER_SSO_NAME: "Company login",
  };
  await console.node.start(settings);
  await behindGateway.start({ ...settings, CONFIG_CENTER_SERVER_URL: gateway.url });
  await console.start();
  for (const node of [console.node, behindGateway]) {
    await node.request("PUT", "teams/shop", {});
    await node.request("POST", "teams/shop/members", { group: "shop" });
    await node.request("POST", "teams/shop/grants", { role: "viewer" });
  }
  const script = join(import.meta.dirname, "../../tests/harness/openid_provider.mjs");
  const back = JSON.stringify([`${console.node.url}/v1/sso/callback`, `${gateway.url}/v1/sso/callback`]);
  provider = spawn("node", [script, String(port), JSON.stringify({ li: ["shop"] }), back], { cwd: directory });
  await new Promise((ready) => provider.stdout?.once("data", ready));
});

after(async () => {
  provider?.kill();
  gateway.stop();
  await behindGateway.remove();
  rmSync(directory, { recursive: true, force: true });
  await console.stop();
});

// On the page of the provider.
async function logIn(page: Page) {
  await page.getByPlaceholder("Enter any login").fill("li");
  await page.getByPlaceholder("and password").fill("any");
  await page.getByRole("button", { name: "Sign-in" }).click();
  await page.getByRole("button", { name: "Continue" }).click();
  await page.getByRole("button", { name: /li Example/ }).waitFor();
}

test("single sign-on returns to the requested page", async () => {
  const context = await newContext(console.browser);
  const page = await context.newPage();
  await page.goto(`${console.node.url}/console/search?q=port`);
  await page.getByRole("link", { name: "Continue with Company login" }).click();
  await logIn(page);
  assert.match(page.url(), /\/console\/search\?q=port/);
});

test("single sign-on works below the path of a proxy, and its cookie stays there", async () => {
  const context = await newContext(console.browser);
  const page = await context.newPage();
  await page.goto(`${gateway.url}/console/search?q=port`);
  await page.getByRole("link", { name: "Continue with Company login" }).click();
  await logIn(page);
  assert.ok(page.url().startsWith(`${gateway.url}/console/search?q=port`), page.url());
  const ours = async () => (await context.cookies()).filter(({ name }) => name.startsWith("config-center"));
  assert.deepEqual(
    (await ours()).map(({ path }) => path),
    ["/tools/config/v1"],
  );
  await page.getByRole("button", { name: /li Example/ }).click();
  await page.getByRole("menuitem", { name: "Log out" }).click();
  await page.getByRole("link", { name: "Continue with Company login" }).waitFor();
  assert.deepEqual([await ours(), gateway.outside], [[], []]);
});

test("when a login has expired, single sign-on leaves the page as it is", async () => {
  const context = await newContext(console.browser);
  const page = await context.newPage();
  await page.goto(`${console.node.url}/console/search`);
  await page.getByRole("link", { name: "Continue with Company login" }).click();
  await logIn(page);
  const field = page.getByRole("textbox", { name: "Search configs" });
  await field.waitFor(); // the page has been loaded with the login
  await context.clearCookies();
  await field.fill("port");
  const dialog = page.getByRole("dialog", { name: "Your session has ended" });
  const opened = context.waitForEvent("page");
  await dialog.getByRole("link", { name: "Continue with Company login" }).click();
  await logIn(await opened);
  await page.evaluate(() => window.dispatchEvent(new Event("focus"))); // tests have no tab in front
  await dialog.waitFor({ state: "detached" });
  assert.equal(await field.inputValue(), "port");
});
