// The palette, the page Search, and the instances of a config.
import assert from "node:assert/strict";
import { test } from "node:test";

import { setUpConsole } from "./console.ts";

const yaml = `server:
  port: 8080
spring:
  redis:
    host: r1
`;

const console = setUpConsole({
  prepare: async (node) => {
    for (const application of ["shop", "payment"]) {
      await node.addApplication(application);
      for (const environment of ["dev", "prod"])
        await node.publish(`${environment}/${application}/default/application.yaml`, yaml);
    }
    await node.publish("prod/shop/default/passwords.yaml", "redis:\n  host: hunter2\n", "secret=true");
  },
});

test("by keyboard alone: Ctrl-K, a few words in any order, Enter, and typing replaces the value", async () => {
  const page = await console.open("/nodes");
  await page.getByRole("navigation").waitFor();
  await page.keyboard.press("Control+k");
  await page.getByRole("combobox", { name: "Search and commands" }).waitFor();
  await page.keyboard.type("server.port shop prod");
  await page.keyboard.press("Enter"); // before there is an answer
  await page.waitForURL(/apps\/shop\/prod\/default\/application\.yaml\?line=2$/);
  await page.locator(".cm-content:focus").waitFor();
  await page.keyboard.type("1");
  assert.match(await page.locator(".cm-activeLine").innerText(), /port: 1$/);
});

test("the palette runs commands, and leaves one where one was", async () => {
  const page = await console.open("/search");
  const field = page.getByRole("textbox", { name: "Search configs" });
  await field.fill("redis");
  await page.keyboard.press("Control+k");
  await page.getByRole("combobox", { name: "Search and commands" }).fill("shortcuts");
  await page.keyboard.press("Enter");
  await page.getByRole("dialog", { name: "Keyboard shortcuts" }).waitFor();
  await page.keyboard.press("Escape");
  await field.click();
  await page.keyboard.type("?"); // a character like others where one types
  await page.keyboard.press("Control+k");
  await page.getByRole("combobox", { name: "Search and commands" }).waitFor();
  await page.keyboard.press("Escape");
  await page.locator("input:focus").and(field).waitFor();
  assert.equal(await field.inputValue(), "redis?");
});

test("Enter opens the chosen hit, also when it is pressed before the search has ended", async () => {
  await console.node.publish("dev/shop/default/instances.txt", "3");
  const page = await console.open("/search");
  await page.getByRole("textbox", { name: "Search configs" }).waitFor();
  await page.keyboard.press("Control+k");
  await page.getByRole("combobox", { name: "Search and commands" }).fill("instance");
  await page.getByRole("option", { name: "Go to: Instances" }).waitFor();
  await page.getByRole("option", { name: "instances.txt" }).waitFor();
  await page.route(/\/v1\/configs\?/, async (route) => {
    await new Promise((resolve) => setTimeout(resolve, 1000));
    await route.continue();
  });
  await page.keyboard.type("s");
  await page.keyboard.press("ArrowDown");
  await page.keyboard.press("Enter");
  await page.waitForURL(/apps\/shop\/dev\/default\/instances\.txt/);
});

test("an application that is created from the palette is opened", async () => {
  const page = await console.open("/search");
  await page.getByRole("textbox", { name: "Search configs" }).waitFor();
  await page.keyboard.press("Control+k");
  await page.getByRole("combobox", { name: "Search and commands" }).fill("new application");
  await page.getByRole("option", { name: "New application" }).click();
  const dialog = page.getByRole("dialog", { name: "New application" });
  await dialog.getByRole("textbox", { name: "Name" }).fill("cart");
  await page.keyboard.press("Enter");
  await page.getByRole("heading", { level: 1, name: "cart" }).waitFor();
  await dialog.waitFor({ state: "detached" });
});

test("part of a nested key is found in all applications; the hit opens at its line", async () => {
  const page = await console.open("/search");
  await page.getByRole("textbox", { name: "Search configs" }).fill("redis.ho");
  const shop = page.getByRole("row", { name: /shop.*application\.yaml/ });
  await page
    .getByRole("row", { name: /payment/ })
    .first()
    .waitFor();
  assert.equal(await shop.locator("mark").first().innerText(), "redis.ho");
  await page.getByRole("combobox", { name: "Environment" }).click();
  await page.getByRole("option", { name: "prod" }).click();
  await page.waitForURL(/q=redis\.ho&environment=prod/);
  const hits = shop.getByRole("link", { name: "application.yaml:5" });
  await hits.nth(1).waitFor({ state: "detached" }); // those of all environments stay until the answer is there
  await hits.click();
  await page.waitForURL(/apps\/shop\/prod\/default\/application\.yaml\?line=5$/);
  await page.goBack();
  await hits.waitFor();
});

test("a long search shows what it has found and what remains, and ends when the user leaves", async () => {
  const page = await console.open("/search");
  await page.route(/\/v1\/configs\?/, async (route) => {
    if (route.request().url().includes("cursor=")) return; // never answered
    await route.fulfill({ json: { ...(await (await route.fetch()).json()), next: "more", remaining: 700 } });
  });
  const second = page.waitForRequest(/cursor=more/);
  await page.getByRole("textbox", { name: "Search configs" }).fill("redis.host");
  await page.getByText("Still running: 700 configs left").waitFor();
  await page
    .getByRole("row", { name: /payment/ })
    .first()
    .waitFor();
  await second;
  const aborted = page.waitForEvent("requestfailed", (request) => request.url().includes("cursor=more"));
  await page.getByRole("navigation").getByRole("link", { name: "Applications" }).click();
  await aborted;
});

test("a search says that it has left out the secret contents", async () => {
  const page = await console.open("/search");
  await page.route(/\/v1\/configs\?/, (route) => route.fulfill({ json: { items: [], skips_secrets: true } }));
  await page.getByRole("textbox", { name: "Search configs" }).fill("hunter");
  await page.getByText("To search inside secret configs too, select an application.").waitFor();
});

test("what is secret is found, and not shown", async () => {
  const page = await console.open("/search?q=hunter&environment=prod");
  await page.getByRole("link", { name: "passwords.yaml" }).waitFor();
  assert.doesNotMatch(await page.locator("main").innerText(), /hunter2/);
});

test("instances with an old version are marked when a new one is published", async () => {
  const key = "prod/payment/default/application.yaml";
  await console.node.read(key);
  const page = await console.open("/instances?application=payment");
  const row = page.getByRole("row", { name: /application\.yaml/ });
  await row.waitFor();
  assert.doesNotMatch(await row.innerText(), /outdated/);
  await console.node.publish(key, `${yaml}# new\n`);
  await row.getByText("outdated").waitFor();
  await page.getByText("1 outdated").waitFor();
});

test("a config says how many instances read it only when the node has answered", async () => {
  await console.node.publish("dev/shop/default/unread.txt", "1");
  const page = await console.open("/apps");
  const requested = new Promise<() => Promise<void>>((resolve) => {
    void page.route(/instances\/counts/, (route) => resolve(() => route.continue()), { times: 1 });
  });
  await page.goto(`${console.url}/console/apps/shop/dev/default/unread.txt`);
  const response = await requested;
  await page.getByText("Release 1").first().waitFor();
  assert.equal(await page.getByText("No instances are reading it.").count(), 0);
  await response();
  await page.getByText("No instances are reading it.").waitFor();
});
