// A change is watched: the picture of its steps and instances, the form that selects them, and the ends.
import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { test, type TestContext } from "node:test";
import type { Locator, Page } from "playwright-core";

import { findViolations } from "./axe.ts";
import { setUpConsole } from "./console.ts";
import { Fleet, refusalReason } from "./fleet.ts";
import { eventually } from "./node.ts";

const console = setUpConsole({ settings: { CONFIG_CENTER_NOTIFICATIONS_RECEIVERS: "any" } });
const { node } = console;

// A config with "pool: 5", and its instances.
async function running(
  t: TestContext,
  environment: string,
  app: string,
  count: number,
  { waits = true, name = "a.yaml", failsWith = undefined as Fleet["failsWith"] } = {},
) {
  const key = `${environment}/${app}/default/${name}`;
  await node.publish(key, "pool: 5\n");
  const fleet = new Fleet(node, key);
  fleet.failsWith = failsWith;
  t.after(() => fleet.stop());
  await fleet.start(count, { waits });
  return { key, fleet, path: `/apps/${app}/${environment}/default/${name}` };
}

const requireSteps = (interval: string) =>
  node.request("PUT", "environments/staging", {
    steps: { instances: 1, percents: [10, 50, 100], interval, guard: null },
  });

async function publish(page: Page, pool: number) {
  await page.locator(".cm-line", { hasText: "pool" }).click();
  for (const key of ["End", "Backspace", String(pool)]) await page.keyboard.press(key);
  await page.getByRole("button", { name: "Publish", exact: true }).click();
  await page.getByText("staging publishes changes in steps: 1 instance → 10% → 50% → 100%").waitFor();
  assert.equal(await page.getByRole("button", { name: "To some instances first" }).count(), 0);
  await page.getByRole("button", { name: "Publish to staging" }).click();
}

test("Publish leads to the picture of the steps, with the instance that has the new text apart", async (t) => {
  await requireSteps("1h");
  const { path } = await running(t, "staging", "shop", 3);
  const page = await console.open(path);
  await publish(page, 6);

  const picture = page.getByRole("region", { name: "Deployment" });
  await picture
    .getByRole("group", { name: "With this change" })
    .getByRole("img", { name: /^shop-\d: applied$/ })
    .waitFor();
  assert.equal(await picture.getByRole("group", { name: "Without it" }).getByRole("img").count(), 2);
  const steps = picture.getByRole("list", { name: "Steps" });
  await steps.locator("[aria-current=step]", { hasText: /^1 instance [\d:]+ left$/ }).waitFor();
  const all = await steps.getByRole("listitem").allTextContents();
  assert.deepEqual(
    all.slice(1).map((text) => text.trim()),
    ["10%", "50%", "100%", "Publish", "Baking"],
  );
  assert.equal(await page.getByRole("button", { name: "Edit" }).count(), 0);
  assert.deepEqual(await findViolations(page), []);

  await page.getByRole("button", { name: "Pause" }).click();
  await steps.getByText("Paused").waitFor();
});

test("Pause and Stop end a rollout that has changed since the page showed it", async (t) => {
  await requireSteps("1h");
  const { key, path } = await running(t, "staging", "brake", 3);
  const page = await console.open(path);
  await publish(page, 6);
  const picture = page.getByRole("region", { name: "Deployment" });
  const stops = /\/v1\/changes\/\d+\/(pause|stop)/;
  await page.route(stops, async (route) => {
    const [change] = await node.activeChanges(key);
    for (const action of route.request().url().endsWith("pause") ? ["pause", "resume"] : ["resume", "pause"])
      await node.request("POST", `changes/${change?.number}/${action}`, {});
    await route.continue();
  });
  async function succeeds(button: Locator) {
    const [response] = await Promise.all([page.waitForResponse(stops), button.click()]);
    assert.ok(response.ok(), `${response.request().method()}: ${response.status()}`);
  }

  await succeeds(page.getByRole("button", { name: "Pause" }));
  await picture.getByRole("list", { name: "Steps" }).getByText("Paused").waitFor();
  await page.getByRole("button", { name: "Stop" }).click();
  await succeeds(page.getByRole("dialog").getByRole("button", { name: "Stop" }));
  await picture.getByRole("list", { name: "Steps" }).getByText("Stopped").waitFor();
});

test("Roll back during a rollout stops it, and keeps the published release", async (t) => {
  await requireSteps("1h");
  const { path } = await running(t, "staging", "till", 3);
  const page = await console.open(path);
  await publish(page, 6);
  await page.getByRole("region", { name: "Deployment" }).waitFor();
  await page.goBack();
  await page.getByRole("button", { name: "Roll back", exact: true }).click();
  await page.getByText(/^This stops these changes in progress: #\d/).waitFor();
  await page.getByRole("button", { name: "Roll back staging to release 1" }).click();
  await page.getByText("All instances return to release 1.").waitFor();
  await page.getByRole("button", { name: "Roll back", exact: true }).waitFor({ state: "detached" });
});

test("a bad text stops by itself, the pages say why, and the mended text reaches all", async (t) => {
  await requireSteps("1s");
  const { path } = await running(t, "staging", "cart", 3);
  const page = await console.open(path);
  await publish(page, 0);
  const outcome = page.getByRole("status").filter({ hasText: /Stopped: cart-\d refused/ });
  await outcome.getByText(refusalReason).waitFor(); // as text, with its tags
  await outcome.getByText("2 instances never got it.").waitFor();
  await page.getByRole("button", { name: "Try again" }).waitFor();
  assert.equal(await page.getByRole("button", { name: /^Roll back/ }).count(), 0);
  assert.equal(await page.getByText(/Nothing validated|No requests were reported/).count(), 0);
  assert.deepEqual(await findViolations(page), []);
  const name = /cart-\d/.exec(await outcome.innerText())![0];
  const chinese = await console.open(new URL(page.url()).pathname.replace("/console", ""), { language: "zh" });
  await chinese.getByText(new RegExp(`^已停止：.*${name}.*拒绝`)).waitFor();
  await chinese.close();

  const later = await console.open(`${path}?tab=instances`, { width: 390 });
  await later.getByText(`Stopped: ${name} refused`).waitFor();
  await later.getByRole("row", { name: new RegExp(`${name}.*applied`) }).waitFor();
  await later.getByRole("table").getByText(refusalReason).waitFor();
  assert.deepEqual(await findViolations(later), []);
  await later.goto(`${console.url}/console/`);
  const row = later.getByRole("listitem").filter({ hasText: `Stopped: ${name} refused` });
  await row.getByText("pool 5 → 0").waitFor();
  assert.equal(await row.getByRole("button").count(), 0);
  await later.goto(`${console.url}/console/apps/cart`);
  await later.getByRole("link", { name: /^#\d+ Stopped$/ }).waitFor();
  await later.close();

  await page.goBack();
  await page.getByText("These are your earlier edits").waitFor();
  await page.locator(".cm-line", { hasText: "pool: 0" }).waitFor();
  await publish(page, 7);
  await page.waitForURL(/\/changes\/\d+/); // The config's page has the next text too, for the earlier release.
  await page.getByText("Live on 3 of 3 instances").waitFor();
  await page.goBack();
  await page.getByText("Release 2", { exact: false }).first().waitFor();
  await page.getByText(/^Stopped: /).waitFor({ state: "detached" });
});

// Publishes "pool: 6" in two short steps, and opens the page of the change when it has begun to bake for an hour.
async function openBaking(key: string, steps: object = {}) {
  const required = { instances: 1, percents: [100], interval: "1s", bake_time: "1h", ...steps };
  await node.request("PUT", "environments/staging", { steps: required });
  const { changes } = await node.request<{ changes: { number: number }[] }>("PUT", `configs/${key}`, "pool: 6\n");
  const page = await console.open(`/changes/${changes[0]?.number}`);
  await page.getByText(/^Baking · [\d:]+ left$/).waitFor();
  return page;
}

test("a baking change says what it rests on, and is shown as published when the time has passed", async (t) => {
  const page = await openBaking((await running(t, "staging", "oven", 3)).key);
  await page.locator("[aria-current=step]", { hasText: /^Baking [\d:]+ left$/ }).waitFor();
  await page.getByText("3 instances validated it").waitFor();
  await page.getByText("No requests were reported.").waitFor();
  await page.clock.setFixedTime(Date.now() + 2 * 3_600_000);
  await page.getByText("Published", { exact: true }).waitFor();
});

test("a change that fails while baking rolls itself back, and its page plots the errors", async (t) => {
  let isBroken = false;
  const failsWith = (content: string) => isBroken && content.includes("pool: 6");
  const { key } = await running(t, "staging", "kiln", 3, { failsWith });
  // An instance is healthy only if it serves requests with the change during the steps.
  const page = await openBaking(key, { interval: "8s" });
  await page.getByText("3 instances validated it and stayed healthy").waitFor();
  isBroken = true;
  const outcome = page.getByRole("status").filter({ hasText: /^Rolled back: / });
  await outcome.getByRole("link", { name: /^Rolled back by change #\d+$/ }).waitFor();
  await page.getByRole("img", { name: /^Error rate\. Canaries \(with this change\): [1-9]\d* of \d+/ }).waitFor();
  await page.getByRole("button", { name: "Try again" }).waitFor();
  assert.deepEqual(await findViolations(page), []);
});

test("a failing change that was not rolled back says why, and offers the rollback", async (t) => {
  let isBroken = false;
  const { key } = await running(t, "staging", "stove", 3, { failsWith: () => isBroken });
  const page = await openBaking(key, { auto_rollback: false });
  isBroken = true;
  await page.getByText("It was not rolled back, because automatic rollback is turned off.").waitFor();
  await page.getByRole("button", { name: /^Roll back/ }).waitFor();
});

test("drafts and open changes are rolled out too, and lead to the picture", async (t) => {
  await requireSteps("1h");
  const { key } = await running(t, "staging", "news", 2);
  await node.request("PUT", `drafts/${key}`, "pool: 6\n");
  const page = await console.open("/apps/news");
  const dialog = page.getByRole("dialog");
  const confirm = async () => {
    await dialog.getByText("staging publishes changes in steps").waitFor();
    await dialog.getByRole("button", { name: /^Publish/ }).click();
    await page
      .getByRole("group", { name: "With this change" })
      .getByRole("img", { name: /^news-\d: applied$/ })
      .waitFor();
  };
  await page.getByRole("button", { name: "1 draft" }).click();
  await confirm();

  const other = await running(t, "staging", "news", 2, { name: "b.yaml" });
  const number = await node.openChange(other.key, "pool: 7\n", { title: "More" });
  await page.goto(`${console.url}/console/changes/${number}`);
  await page.getByRole("button", { name: "Publish" }).click();
  await confirm();
});

test("a rollout that its guard has paused says why, and can be resumed or stopped", async (t) => {
  const guard = createServer((_, response) => response.writeHead(409).end("too many errors")).listen(0, "127.0.0.1");
  await once(guard, "listening");
  t.after(() => guard.close());
  const webhook_url = `http://127.0.0.1:${(guard.address() as AddressInfo).port}/`;
  await node.request("PUT", "environments/staging", { steps: { interval: "1s", guard: { webhook_url } } });
  const { key } = await running(t, "staging", "wiki", 1);
  const { changes } = await node.request<{ changes: { number: number }[] }>("PUT", `configs/${key}`, "pool: 6\n");
  const page = await console.open(`/changes/${changes[0]?.number}`);
  await page.getByText(/^Paused: its guard failed/).waitFor();
  for (const name of ["Resume", "Stop"]) await page.getByRole("button", { name }).waitFor();
});

test("a program is one row, however many configs it reads, and a long name keeps its end", async () => {
  const pod = "orders-service-7d9f8b6c5-with-a-long-name-x2k4q";
  for (const name of ["a", "b"]) {
    await node.publish(`dev/orders/default/${name}.yaml`, "pool: 5\n");
    await node.read(`dev/orders/default/${name}.yaml`, pod);
  }
  const page = await console.open("/instances?application=orders", { width: 1360 });
  const row = page.getByRole("row").filter({ hasText: "x2k4q" });
  await row.getByText("+1").waitFor();
  const tail = row.getByText("x2k4q").and(page.locator(":visible"));
  const [end, cell] = [await tail.boundingBox(), await row.getByRole("cell").nth(1).boundingBox()];
  assert.ok(end && cell && end.x + end.width <= cell.x + cell.width);
});

test("a config without instances is published at once, and says so", async () => {
  await requireSteps("1h");
  await node.publish("staging/idle/default/a.yaml", "pool: 5\n");
  const page = await console.open("/apps/idle/staging/default/a.yaml");
  await publish(page, 6);
  await page.getByText("Published without steps, because no instances read it.").waitFor();
});

test("the form shows whom the rule selects, warns at none, and starts with the ticked instance", async (t) => {
  const { key, path } = await running(t, "dev", "mail", 4);
  const page = await console.open(path);
  await page.locator(".cm-content").click();
  await page.keyboard.type("wait: 1");
  await page.getByRole("button", { name: "Publish", exact: true }).click();
  await page.getByRole("button", { name: "To some instances first" }).click();
  const form = page.getByRole("dialog", { name: "Start a gray release" });
  await form.getByText("Starts with 1 of 4 instances.").waitFor();
  assert.equal(await form.getByText("included", { exact: true }).count(), 0);
  const share = form.getByRole("textbox", { name: "Percentage of instances" });
  await share.fill("0.01");
  await form.getByText("Selects none of the 4 instances.").waitFor();
  await share.fill("");
  await form.getByRole("checkbox", { name: "mail-3" }).check();
  await form.getByText("Selects 1 of 4 instances.").waitFor();
  assert.deepEqual(await findViolations(page), []);
  await form.getByRole("textbox", { name: "Time per step" }).fill("1h");
  await form.getByRole("button", { name: "Start a gray release" }).click();
  await page.getByRole("group", { name: "With this change" }).getByRole("img", { name: "mail-3: applied" }).waitFor();
  const [change] = await node.activeChanges(key);
  assert.deepEqual([change?.audience?.percent, change?.audience?.members], [0, ["mail-3"]]);
});

test("the preview names the instances that then get the content, also beside other gray releases", async (t) => {
  const { key, fleet } = await running(t, "dev", "bank", 20, { waits: false });
  await node.openChange(key, "pool: 1\n", { targeting: { percent: 30 } });
  await node.openChange(key, "pool: 2\n", { targeting: { members: ["bank-1", "bank-2", "bank-3"] } });
  const preview = await node.request<{ items: { name: string; selected: boolean }[] }>("POST", "changes/audience", {
    configs: [key],
    targeting: { percent: 70 },
  });
  const second = await node.openChange(key, "pool: 3\n", { targeting: { percent: 70 } });
  for (const { name } of preview.items) await fleet.fetchAndReport(name);
  const { items } = await node.request<{ items: { instance: string; change?: number }[] }>(
    "GET",
    `instances?address=${key}`,
  );
  const got = items.filter(({ change }) => change === second).map(({ instance }) => instance);
  assert.ok(got.length >= 10, `${got.length} instances`);
  assert.deepEqual(
    preview.items
      .filter(({ selected }) => selected)
      .map(({ name }) => name)
      .sort(),
    got.sort(),
  );
});

test("steps whose instances only read are marked as not watched", async () => {
  const key = "dev/cron/default/a.yaml";
  await node.publish(key, "pool: 5\n");
  await node.read(key);
  const number = await node.openChange(key, "pool: 6\n", {
    targeting: { steps: { percents: [50, 100], interval: "1h" } },
  });
  const page = await console.open(`/changes/${number}`);
  await page.getByRole("region", { name: "Deployment" }).getByText("Not monitored").waitFor();
});

test("a change for all that instances refuse is red on the start page, and one click rolls it back", async (t) => {
  const { key } = await running(t, "dev", "bill", 3);
  const page = await console.open("/?application=bill");
  await node.publish(key, "pool: 0\n");
  const row = page.getByRole("listitem").filter({ hasText: "Failing" });
  await row.getByText("3 refused", { exact: true }).waitFor();
  assert.equal(await row.getAttribute("data-harmful"), "true");
  assert.deepEqual(await findViolations(page), []);
  await row.getByRole("button", { name: /^Roll back/ }).click();
  await eventually("it is rolled back", async () => (await node.request("GET", `configs/${key}`)) === "pool: 5\n");
  await page.locator("[data-harmful]").waitFor({ state: "detached" });
});

test("the form of an environment sets the steps, the guard and the exempt applications, and removes them", async () => {
  await node.addApplication("legacy");
  const page = await console.open("/settings");
  const dialog = page.getByRole("dialog");
  const prod = async () => {
    await dialog.waitFor({ state: "hidden" });
    const { items } = await node.request<{ items: { name: string; steps?: object; exempt?: string[] }[] }>(
      "GET",
      "environments",
    );
    const { steps, exempt } = items.find(({ name }) => name === "prod")!;
    return { steps, exempt };
  };
  await page.getByRole("button", { name: "Steps for prod" }).click();
  await dialog.getByRole("switch", { name: "Roll out each change in steps" }).check();
  await dialog.getByRole("combobox", { name: "Exempt applications" }).fill("legacy");
  await page.getByRole("option", { name: "legacy" }).click();
  await dialog.getByRole("textbox", { name: "Time per step" }).fill("5m");
  await dialog.getByRole("textbox", { name: "Bake time" }).and(page.getByPlaceholder("50m")).fill("30m");
  await dialog.getByRole("switch", { name: "Roll back automatically" }).uncheck();
  await dialog.getByRole("combobox", { name: "Guard" }).selectOption("webhook");
  await dialog.getByRole("textbox", { name: "Webhook URL" }).fill("http://127.0.0.1:1");
  await dialog.getByRole("button", { name: "Save" }).click();
  assert.deepEqual(await prod(), {
    steps: {
      instances: 1,
      percents: [10, 50, 100],
      interval: "5m",
      bake_time: "30m",
      auto_rollback: false,
      then_publish: true,
      guards: [{ webhook_url: "http://127.0.0.1:1", on_failure: "pause" }],
    },
    exempt: ["legacy"],
  });

  await page.getByRole("button", { name: "Steps for prod" }).getByText("in steps").click();
  await dialog.getByRole("switch", { name: "Roll out each change in steps" }).uncheck();
  await dialog.getByRole("button", { name: "Stop requiring steps" }).click();
  assert.deepEqual(await prod(), { steps: undefined, exempt: undefined });
});

test("a list from a node with too many instances does not say that no instance reads the config", async () => {
  await node.publish("dev/crowded/default/a.yaml", "pool: 5\n");
  const page = await console.open("/apps");
  await page.route(/\/v1\/instances(\/counts)?\?/, (route) => route.fulfill({ json: { items: [], overflow: true } }));
  await page.goto(`${console.url}/console/apps/crowded/dev/default/a.yaml?tab=instances`);
  await page.getByRole("tabpanel").getByText("Incomplete: a node has more instances").waitFor();
  await page.getByRole("link", { name: /Incomplete: a node has more instances/ }).waitFor();
  assert.equal(await page.getByText(/No instances are reading/).count(), 0);
});

test("a list that is still filling does not say that no instance reads the config", async () => {
  await node.publish("dev/late/default/a.yaml", "pool: 5\n");
  await node.stop();
  await node.start();
  const page = await console.open("/apps/late/dev/default/a.yaml?tab=instances");
  await page.getByRole("tabpanel").getByText("Incomplete: a node just started").waitFor();
  await page.getByRole("link", { name: /Incomplete: a node just started/ }).waitFor();
  assert.equal(await page.getByText(/No instances are reading/).count(), 0);
});
