// Live updates: which queries a commit repeats, and what an idle page requests.
import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { focusManager, QueryClient, QueryObserver, type QueryMeta } from "@tanstack/react-query";
import type { Page } from "playwright-core";

import { dependsOn, dependsOnListed, type ChangeEvent } from "../src/api/dependencies.ts";
import { changesSince, createQueryRefresher } from "../src/api/liveUpdates.ts";
import { setUpConsole } from "./console.ts";
import { eventually } from "./node.ts";
import { goTo, waitForIdle } from "./idle.ts";

const console = setUpConsole({
  prepare: async (node) => {
    for (const app of ["shop", "other"]) await node.publish(`prod/${app}/default/a.yaml`, "a: 0\n");
  },
});
const { node } = console;

const publishIn = (application: string): ChangeEvent[] => [{ kind: "config", environment: "prod", application }];
const settled = () => new Promise((resolve) => setImmediate(resolve));

// A query whose first request is running.
function observe(t: TestContext, meta: QueryMeta | undefined) {
  const client = new QueryClient();
  const { refresh, stop } = createQueryRefresher(client);
  const queryFn = t.mock.fn(async () => ["prod/shop/default/a.yaml"]);
  new QueryObserver(client, { queryKey: ["query"], queryFn, meta }).subscribe(() => undefined);
  t.after(() => (stop(), client.clear()));
  return { refresh, requests: () => queryFn.mock.callCount() };
}

test("data is requested again after a commit during its first request", async (t) => {
  const { refresh, requests } = observe(t, dependsOn(["config"]));
  refresh(publishIn("shop"));
  await eventually("the second request", async () => requests() === 2);
});

test("a commit repeats the queries that depend on it", async (t) => {
  const ofShop = dependsOn(["config"], { app: "shop" });
  const listed = dependsOnListed<string[]>("change", (keys) => keys);
  const cases: [QueryMeta | undefined, ChangeEvent[] | undefined, boolean][] = [
    [ofShop, publishIn("shop"), true],
    [ofShop, publishIn("other"), false],
    [ofShop, [], false],
    [ofShop, [{ kind: "key" }], false],
    [ofShop, [{ kind: "grant" }], true],
    [ofShop, [{ kind: "of_a_newer_node" }], true],
    [ofShop, undefined, true],
    [listed, publishIn("shop"), true],
    [listed, publishIn("other"), false],
    [undefined, [], true],
    [{ live: false }, undefined, false],
  ];
  for (const [index, [meta, changed, isRepeated]] of cases.entries()) {
    const { refresh, requests } = observe(t, meta);
    await settled();
    refresh(changed);
    assert.equal(requests(), isRepeated ? 2 : 1, `case ${index}`);
  }
});

test("a tab that has missed commits does not rely on the list of changes", () => {
  const commits = { after: 5, revision: 8, changed: [] };
  assert.deepEqual(
    [5, 6, 4, undefined].map((known) => changesSince(known, commits)),
    [[], [], undefined, undefined],
  );
});

test("a hidden tab asks when it is visible again", async (t) => {
  const { refresh, requests } = observe(t, dependsOn(["config"]));
  await settled();
  t.after(() => focusManager.setFocused(undefined));
  focusManager.setFocused(false);
  refresh(publishIn("shop"));
  assert.equal(requests(), 1);
  focusManager.setFocused(true);
  assert.equal(requests(), 2);
});

async function openIdle(path: string) {
  const page = await console.open(path);
  await waitForIdle(page);
  const paths: string[] = [];
  page.on("request", (request) => paths.push(new URL(request.url()).pathname));
  // Instances are polled, because they change without a commit.
  return { page, requested: () => paths.filter((path) => /^\/v1\/(?!instances)/.test(path)) };
}

// Slowly enough that each one could cause requests.
async function publishOthers(page: Page, name: string) {
  for (let count = 1; count <= 5; count++) {
    await node.publish("prod/other/default/a.yaml", `a: ${name} ${count}\n`, `comment=${name}-${count}`);
    await page.waitForTimeout(400);
  }
}

test("the page of an application requests nothing while another one is published, but follows its own", async () => {
  const { page, requested } = await openIdle("/apps/shop");
  await publishOthers(page, "application");
  assert.deepEqual(requested(), []);
  await node.publish("prod/shop/default/new.yaml", "a: 1\n");
  await page.getByRole("link", { name: "new.yaml", exact: true }).waitFor();
  assert.ok(!requested().includes("/v1/applications"));
});

test("the list of applications shows the time of a publish without a request", async () => {
  const { page, requested } = await openIdle("/apps");
  const time = () => page.getByRole("row", { name: /other/ }).locator("time").getAttribute("datetime");
  const before = await time();
  await publishOthers(page, "list");
  await eventually("the time is new", async () => (await time()) !== before);
  assert.deepEqual(requested(), []);
});

for (const [path, feed] of [
  ["/", "/v1/changes"],
  ["/audit", "/v1/audit"],
] as const)
  test(`${feed} is requested once in 10 s, and shows the last publish`, async () => {
    const { page, requested } = await openIdle(path);
    const startedAt = Date.now();
    await publishOthers(page, feed.slice(4));
    await page.getByText(`${feed.slice(4)}-5`).waitFor();
    const feeds = requested().filter((item) => item !== "/v1/environments"); // for the badge in a new row
    assert.deepEqual([...new Set(feeds)], [feed]);
    assert.ok(feeds.length <= 2 + (Date.now() - startedAt) / 10_000, feeds.join());
  });

test("the audit log has no gap after more than a page of new records", async () => {
  const { page } = await openIdle("/audit?target=prod/other");
  for (let count = 0; count <= 110; count++)
    await node.publish("prod/other/default/a.yaml", `a: ${count}\n`, `comment=many-${count}.`);
  await page.getByText("many-110.").waitFor();
  await eventually("the record after the first page is shown", async () => {
    await page.getByRole("status").last().scrollIntoViewIfNeeded();
    return (await page.getByText("many-5.").count()) === 1;
  });
});

test("an open page follows roles and freezes, and claims no missing permission while it loads", async () => {
  await node.addUser("mei", "a password of mei", { role: "viewer" });
  const page = await console.open("/", { username: "mei", password: "a password of mei" });
  await waitForIdle(page);
  await node.request("POST", "users/mei/grants", { role: "admin" });
  await page.getByRole("link", { name: "Nodes" }).waitFor();

  // The node's response is replaced, because a real freeze would have to end at a time that suits any machine.
  let isFrozen = true;
  await page.route(/\/v1\/environments\?/, (route) => {
    const freeze = isFrozen ? { frozen_until: new Date().toISOString(), frozen_reason: "the sale" } : {};
    return route.fulfill({ json: { items: [{ name: "prod", ...freeze }] } });
  });
  const roles = Promise.withResolvers<void>();
  await page.route("**/v1/roles", (route) => roles.promise.then(() => route.continue()));
  await page.goto(`${console.url}/console/nodes`);
  await page.getByRole("link", { name: "Changes" }).waitFor();
  assert.equal(await page.getByRole("main").innerText(), "");
  roles.resolve();
  await page.getByRole("link", { name: "Changes" }).click();
  await page.getByText("the sale").waitFor();
  isFrozen = false;
  await page.getByText("the sale").waitFor({ state: "detached" });
});

test("a double click makes one access key, and its second click hits nothing else", async () => {
  const page = await console.open("/apps/shop?tab=connect");
  await waitForIdle(page);
  await page.getByRole("button", { name: "Create an access key" }).evaluate((button: HTMLElement) => {
    button.click();
    button.click();
  });
  const shown = page.getByRole("status").filter({ hasText: "export CONFIG_CENTER_TOKEN=" });
  await shown.getByRole("button").last().dispatchEvent("click", { detail: 2 });
  await waitForIdle(page);
  assert.equal(await shown.count(), 1);
  assert.equal((await node.request<{ items: object[] }>("GET", "keys")).items.length, 1);
});

test("what the node records without a commit appears on an open page", async () => {
  await node.publish("prod/shop/default/secret.yaml", "a: 1\n", "secret=true");
  const { page } = await openIdle("/audit?action=config.reveal");
  await node.request("GET", "configs/prod/shop/default/secret.yaml");
  await page.getByText("secret.yaml").first().waitFor();

  let failing: object | undefined = { reason: "refused", attempts: 1, since: new Date().toISOString() };
  await page.route(/\/v1\/notifications\/subscriptions\?/, (route) =>
    route.fulfill({
      json: { items: [{ name: "ops", form: "webhook", address: "", events: [], scopes: [], failing }] },
    }),
  );
  await goTo(page, "/settings?tab=notifications");
  const state = page.getByText(/^failing$/i);
  await state.waitFor();
  failing = undefined;
  await state.waitFor({ state: "detached" });
  await page.getByRole("row", { name: /ops/ }).waitFor();
});
