// Comparing environments and versions, and what follows from it: lines taken over, roll backs.
import assert from "node:assert/strict";
import { before, test } from "node:test";
import type { Page } from "playwright-core";

import { findViolations } from "./axe.ts";
import { setUpConsole } from "./console.ts";
import { eventually } from "./node.ts";

const console = setUpConsole();
const { node } = console;

const markup = `banner: <img src=x onerror="window.hacked = true"><script>window.hacked = true</script>`;
const settings = (port: number, timeout: number) => `# shop\nport: ${port}\ntimeout: ${timeout}\n${markup}\n`;

before(async () => {
  await node.addUser("bob", "a long password", { role: "admin" });
  await node.publish("prod/shop/default/app.yaml", settings(8080, 20));
  await node.publish("staging/shop/default/app.yaml", settings(9090, 5));
  await node.publish("prod/shop/default/same.properties", "a=1\n");
  await node.publish("staging/shop/default/same.properties", "a=1\n");
  await node.publish("prod/shop/default/new/one.json", "{}");
  await node.publish("prod/shop/default/key", "hunter2", "secret=true");
  await node.publish("staging/shop/default/key", "hunter3", "secret=true");
});

const published = (key: string) => node.request<string>("GET", `configs/${key}`);
const draft = (key: string) => node.request<string>("GET", `drafts/${key}`).catch(() => null);

// The whole texts that the page shows beside each other.
async function sides(page: Page): Promise<[string, string]> {
  await page.getByRole("switch", { name: "All lines" }).click();
  const text = async (side: "a" | "b") =>
    (await page.locator(`.cm-merge-${side} .cm-line`).allTextContents()).join("\n") + "\n";
  await page.locator(".cm-collapsedLines").waitFor({ state: "detached" });
  return [await text("a"), await text("b")];
}

// Does something on the node when the page has decided to send this request, and before the node has it.
async function justBefore(page: Page, method: string, path: string, run: () => Promise<unknown>) {
  let isDone = false;
  await page.route(
    (url) => url.pathname.startsWith(path),
    async (route) => {
      if (!isDone && route.request().method() === method) {
        isDone = true;
        await run();
      }
      await route.continue();
    },
  );
}

test("two environments: what differs is listed, and opened it shows what the node has on both sides", async () => {
  const page = await console.open("/compare?from=prod/shop/default&to=staging/shop/default");
  const row = (name: string) => page.getByRole("row").filter({ hasText: name });
  await row("app.yaml").getByText("2 keys differ").waitFor();
  await row("new/one.json").getByText("Only in prod").waitFor();
  await page.getByText("2 configs are the same").waitFor();
  assert.equal(await row("same.properties").count(), 0);

  await page.getByRole("button", { name: "app.yaml" }).click();
  await page.getByText("1 difference", { exact: true }).waitFor();
  assert.deepEqual(await sides(page), [
    await published("prod/shop/default/app.yaml"),
    await published("staging/shop/default/app.yaml"),
  ]);
  assert.equal(await page.evaluate(() => "hacked" in window), false);
  assert.deepEqual(await findViolations(page), []);

  await page.getByRole("switch", { name: "Include environment-specific keys (1)" }).click();
  await page.getByRole("button", { name: "key" }).click();
  await page.getByText("This config is secret").waitFor();
  assert.equal(await page.getByText("hunter").count(), 0);
  await page.getByRole("button", { name: "Reveal" }).click();
  await page.getByText("hunter3").waitFor();
});

test("one line is taken over into a draft of the other environment, which changes nothing live; and back", async () => {
  const key = "staging/shop/default/app.yaml";
  const page = await console.open("/compare?from=prod/shop/default/app.yaml&to=staging/shop/default/app.yaml");
  await page.getByTitle("Copy this line").first().click();
  await page.getByText("It is not live yet").waitFor();
  assert.equal(await draft(key), settings(8080, 5));
  assert.equal(await published(key), settings(9090, 5));
  await page.getByRole("link", { name: "Publish the draft" }).waitFor();

  await page.getByRole("button", { name: "Undo" }).click();
  await page.getByText("It is not live yet").waitFor({ state: "detached" });
  assert.equal(await draft(key), null);
});

test("another person's draft is shown, never replaced unseen", async () => {
  const key = "staging/shop/default/app.yaml";
  const page = await console.open("/compare?from=prod/shop/default/app.yaml&to=staging/shop/default/app.yaml");
  const bob = await node.logIn("bob", "a long password");
  await justBefore(page, "PUT", "/v1/drafts/", () => node.request("PUT", `drafts/${key}`, settings(7070, 5), bob));
  await page.getByTitle("Copy this line").first().click();
  await page.getByRole("alert").getByText("bob changed the draft in the meantime").waitFor();
  await page.getByText("port: 7070").waitFor();
  assert.equal(await draft(key), settings(7070, 5));

  await page.getByTitle("Copy this line").first().click();
  await eventually("the line is in the draft", async () => (await draft(key)) === settings(8080, 5));
});

test("a roll back shows what it changes, is stopped by another publish, and can be undone", async () => {
  const key = "prod/shop/default/app.yaml";
  await node.publish(key, settings(1111, 20), "comment=wrong+port");
  const page = await console.open(`/apps/${key.replace(/^(\w+)\/(\w+)/, "$2/$1")}?tab=history`);
  await page.getByRole("button", { name: "Roll back to release 1" }).click();
  await page.getByText("1 difference", { exact: true }).waitFor();
  assert.deepEqual(await sides(page), [settings(1111, 20), settings(8080, 20)]);

  await justBefore(page, "POST", "/v1/releases/", () => node.publish(key, settings(2222, 20)));
  await page.getByRole("button", { name: "Roll back prod to release 1" }).click();
  await page.getByRole("alert").getByText("admin published release 3 in the meantime").waitFor();
  await page.locator(".cm-merge-a").getByText("port: 2222").waitFor();
  assert.equal(await published(key), settings(2222, 20));

  await page.getByRole("button", { name: "Continue" }).click();
  await page.getByRole("button", { name: "Roll back prod to release 1" }).click();
  await page.getByText("Release 1 is live again, as release 4").waitFor();
  assert.equal(await published(key), settings(8080, 20));
  await page.getByRole("button", { name: "Undo" }).click();
  await eventually("the roll back is undone", async () => (await published(key)) === settings(2222, 20));
});

test("any two versions are compared, and their address shows the same to others", async () => {
  const key = "test-app/default/history.properties";
  for (let version = 1; version <= 60; version++) await node.publish(`prod/${key}`, `version=${version}\n`);
  const page = await console.open("/apps/test-app/prod/default/history.properties?tab=history");
  await page.getByRole("checkbox", { name: "Compare Release 58" }).click();
  // Older ones are loaded on the way down.
  const list = page.getByRole("list", { name: "Releases" });
  await list.getByText("Release 11", { exact: true }).scrollIntoViewIfNeeded();
  await page.getByRole("checkbox", { name: "Compare Release 2", exact: true }).click();
  await page.getByText("version=58").waitFor();
  assert.deepEqual(await sides(page), ["version=2\n", "version=58\n"]);
  assert.deepEqual(await findViolations(page), []);

  const other = await console.open(page.url().replace(/.*\/console/, ""), { language: "zh", width: 390 });
  await other.getByText("version=58").waitFor();
  await other.getByText("version=2", { exact: true }).waitFor();

  await node.publish(`prod/${key}`, "version=61\n");
  await list.getByText("Release 61").waitFor();
});

test("when the sides are swapped, the draft of the other side cannot be undone", async () => {
  const [prod, staging] = ["prod/cart/default/a.yaml", "staging/cart/default/a.yaml"] as const;
  await node.publish(prod, "port: 1\n");
  await node.publish(staging, "port: 2\n");
  await node.request("PUT", `drafts/${prod}`, "port: 3\n");
  const page = await console.open("/compare?from=prod/cart/default&to=staging/cart/default&open=a.yaml");
  await page.getByTitle("Copy this line").first().click();
  await page.getByText("It is not live yet").waitFor();
  await page.getByRole("button", { name: "Swap sides" }).click();
  await page.getByRole("radiogroup", { name: "Text shown for prod" }).waitFor();
  assert.equal(await page.getByRole("button", { name: "Undo" }).count(), 0);
  assert.equal(await draft(prod), "port: 3\n");
});

test("a comparison of environments shows the differences found so far, and is repeated only on request", async () => {
  for (const app of ["a", "b"])
    for (const env of ["left", "right"]) {
      await node.request("PUT", `environments/${env}`, {});
      await node.publish(`${env}/${app}/default/long.yaml`, `size: ${env.length}\n`);
    }
  const page = await console.open("/search");
  let resume = () => {};
  const resumed = new Promise<void>((resolve) => (resume = resolve));
  await page.route(/\/v1\/compare\?/, async (route) => {
    const url = route.request().url();
    if (url.includes("cursor=")) await resumed;
    await route.continue({ url: url.replace("limit=1000", "limit=1") });
  });
  await page.goto(`${console.url}/console/compare?from=left&to=right`);
  await page.getByText("1 config differs so far").waitFor();
  await page.getByText("Still running: 1 config left").waitFor();
  assert.equal(await page.getByRole("button", { name: /long\.yaml/ }).count(), 1);
  resume();
  await page.getByText("2 of 2 configs differ").waitFor();
  await node.publish("right/a/default/long.yaml", "size: 4\n");
  await page.getByRole("button", { name: "Compare again" }).click();
  await page.getByText("1 of 2 configs differs").waitFor();
});

test("without sides, the page compares the last two environments, of the application that was opened last", async () => {
  const password = "a long password";
  await node.addUser("carla", password, { role: "viewer" });
  const { items } = await node.request<{ items: { name: string }[] }>("GET", "environments");
  const [previous, last] = items.slice(-2).map(({ name }) => name);
  const page = await console.open("/compare", { username: "carla", password });
  const hasSides = (from: string, to: string) =>
    page.waitForURL(({ searchParams }) => searchParams.get("from") === from && searchParams.get("to") === to);
  await hasSides(`${previous}`, `${last}`);
  await page.goto(`${console.url}/console/apps/shop/prod/default/app.yaml`);
  await page.locator(".cm-line").first().waitFor();
  await page.getByRole("link", { name: "Compare" }).click();
  await hasSides(`${previous}/shop`, `${last}/shop`);
  await page.goto(`${console.url}/console/compare?from=staging/shop`);
  await hasSides("staging/shop", "prod/shop");
});

test("a single result is open from the start, and can be closed", async () => {
  await node.publish("prod/single/default/a.yaml", "pool: 1\n");
  await node.publish("staging/single/default/a.yaml", "pool: 2\n");
  const page = await console.open("/compare?from=prod/single&to=staging/single");
  const line = page.locator(".cm-line", { hasText: "pool: 2" });
  await line.waitFor();
  await page.getByRole("button", { name: "a.yaml", expanded: true }).click();
  await line.waitFor({ state: "detached" });
});
