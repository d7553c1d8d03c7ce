// A change is watched: the picture of its steps and instances, the form that selects them, and the ends.
import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import type { Locator, Page } from "playwright-core";

import { findViolations } from "./axe.ts";
import { setUpConsole } from "./console.ts";
import { Fleet, refusalReason } from "./fleet.ts";
import { eventually } from "./node.ts";

const console = setUpConsole();
const { node } = console;

// A config with "pool: 5", and its instances.
async function running(
  t: TestContext,
  environment: string,
  app: string,
  count: number,
  { waits = true, name = "a.yaml" } = {},
) {
  const key = `${environment}/${app}/default/${name}`;
  await node.publish(key, "pool: 5\n");
  const fleet = new Fleet(node, key);
  t.after(() => fleet.stop());
  await fleet.start(count, { waits });
  return { key, fleet, path: `/apps/${app}/${environment}/default/${name}` };
}

const requireSteps = (every: string) => node.request("PUT", "environments/staging", { steps: { every } });

async function publish(page: Page, pool: number) {
  await page.locator(".cm-line", { hasText: "pool" }).click();
  for (const key of ["End", "Backspace", String(pool)]) await page.keyboard.press(key);
  await page.getByRole("button", { name: "Publish", exact: true }).click();
  await page.getByText("staging publishes changes in steps: 1 instance → 10% → 50% → 100%").waitFor();
  await page.getByRole("button", { name: "Publish to staging" }).click();
}

test("Publish leads to the picture of the steps, with the instance that has the new text apart", async (t) => {
  await requireSteps("1h");
  const { path } = await running(t, "staging", "shop", 3);
  const page = await console.open(path);
  await publish(page, 6);

  const picture = page.getByRole("region", { name: /^rollout-/ });
  await picture
    .getByRole("group", { name: "New content" })
    .getByRole("img", { name: /^shop-\d: applied$/ })
    .waitFor();
  assert.equal(await picture.getByRole("group", { name: "Others" }).getByRole("img").count(), 2);
  const steps = picture.getByRole("list", { name: "Steps" });
  await steps.locator("[aria-current=step]", { hasText: /^1 instance [\d:]+ left$/ }).waitFor();
  const all = await steps.getByRole("listitem").allTextContents();
  assert.deepEqual(
    all.slice(1).map((text) => text.trim()),
    ["10%", "50%", "100%", "Published"],
  );
  assert.equal(await picture.getByRole("button", { name: /^(Promote to all|Change)$/ }).count(), 0);
  assert.deepEqual(await findViolations(page), []);

  await picture.getByRole("button", { name: "Pause" }).click();
  await steps.getByText("Paused").waitFor();
});

test("Pause and Abandon stop a rollout that has changed since the page showed it", async (t) => {
  await requireSteps("1h");
  const { key, path } = await running(t, "staging", "brake", 3);
  const page = await console.open(path);
  await publish(page, 6);
  const picture = page.getByRole("region", { name: /^rollout-/ });
  const stops = new RegExp(`/v1/gray/${key}\\?gray=`);
  await page.route(stops, async (route) => {
    const { search } = new URL(route.request().url());
    for (const held of [true, false]) await node.request("PUT", `gray/${key}${search}`, { held });
    await route.continue();
  });
  async function succeeds(button: Locator) {
    const [response] = await Promise.all([page.waitForResponse(stops), button.click()]);
    assert.ok(response.ok(), `${response.request().method()}: ${response.status()}`);
  }

  await succeeds(picture.getByRole("button", { name: "Pause" }));
  await picture.getByRole("list", { name: "Steps" }).getByText("Paused").waitFor();
  await picture.getByRole("button", { name: "Abandon" }).click();
  await succeeds(page.getByRole("dialog").getByRole("button", { name: "Abandon" }));
  await picture.waitFor({ state: "detached" });
});

test("Roll back during a rollout abandons it, and keeps the published release", async (t) => {
  await requireSteps("1h");
  const { path } = await running(t, "staging", "till", 3);
  const page = await console.open(path);
  await publish(page, 6);
  await page.getByRole("region", { name: /^rollout-/ }).waitFor();
  await page.getByRole("tab", { name: "Text" }).click();
  await page.getByRole("button", { name: "Roll back", exact: true }).click();
  await page.getByText(/^This abandons rollout-/).waitFor();
  await page.getByRole("button", { name: "Roll back staging to release 1" }).click();
  await page.getByText("All instances return to release 1.").waitFor();
  await page.getByRole("button", { name: "Roll back", exact: true }).waitFor({ state: "detached" });
});

test("a bad text stops by itself, the pages say why, and the mended text reaches all", async (t) => {
  await requireSteps("1s");
  const { path } = await running(t, "staging", "cart", 3);
  const page = await console.open(path);
  await publish(page, 0);
  await page.getByText(/^rollout-\d+ was stopped automatically$/).waitFor();

  const later = await console.open(`${path}?tab=instances`, { width: 390 });
  const refusals = later.getByRole("list", { name: "Refused and lost instances" });
  await refusals.getByText(refusalReason).waitFor(); // as text, with its tags
  const name = /cart-\d/.exec(await refusals.innerText())![0];
  await later.getByRole("row", { name: new RegExp(`${name}.*applied`) }).waitFor();
  await later.getByRole("table").getByText(refusalReason).waitFor();
  assert.deepEqual(await findViolations(later), []);
  await later.goto(`${console.url}/console/`);
  await later.getByText(new RegExp(`Stopped automatically:.*${name}`)).waitFor();
  await later.close();

  await page.getByRole("tab", { name: "Text" }).click();
  await page.locator(".cm-line", { hasText: "pool: 0" }).waitFor();
  await publish(page, 7);
  await page.getByText("The last gray release was promoted to all instances").waitFor();
  await page.getByText("Live on 3 of 3 instances").waitFor();
  assert.equal(await page.getByText("was stopped automatically").count(), 0);
});

test("drafts and change requests are rolled out too, and lead to the picture", async (t) => {
  await requireSteps("1h");
  const { key } = await running(t, "staging", "news", 2);
  await node.request("PUT", `drafts/${key}`, "pool: 6\n");
  const page = await console.open("/apps/news");
  const dialog = page.getByRole("dialog");
  const confirm = async () => {
    await dialog.getByText("staging publishes changes in steps").waitFor();
    await dialog.getByRole("button", { name: /^Publish/ }).click();
    await page
      .getByRole("group", { name: "New content" })
      .getByRole("img", { name: /^news-\d: applied$/ })
      .waitFor();
  };
  await page.getByRole("button", { name: "1 draft" }).click();
  await confirm();

  const configs = [{ address: (await running(t, "staging", "news", 2, { name: "b.yaml" })).key, content: "pool: 7\n" }];
  const { number } = await node.request<{ number: number }>("POST", "change-requests", { title: "More", configs });
  await page.goto(`${console.url}/console/changes/${number}`);
  await page.getByRole("button", { name: "Publish" }).click();
  await confirm();
});

test("a rollout that the leader has paused shows its problem, and offers the three decisions", async (t) => {
  await requireSteps("1h");
  const { key, path } = await running(t, "staging", "wiki", 1);
  await node.publish(key, "pool: 6\n");
  const page = await console.open("/apps");
  // The leader needs a lost instance for this, which takes many seconds.
  await page.route(/v1\/gray\?address/, async (route) => {
    const { items } = await node.request<{ items: object[] }>("GET", `gray?address=${key}`);
    await route.fulfill({ json: { items: items.map((item) => ({ ...item, held: true, problem: "wiki-1 is lost" })) } });
  });
  await page.goto(`${console.url}/console${path}?tab=gray`);
  await page.getByRole("alert").getByText("wiki-1 is lost").waitFor();
  for (const name of ["Resume", "Promote to all", "Abandon"]) await page.getByRole("button", { name }).waitFor();
});

test("a config without instances is published at once, and says so", async () => {
  await requireSteps("1h");
  await node.publish("staging/idle/default/a.yaml", "pool: 5\n");
  const page = await console.open("/apps/idle/staging/default/a.yaml");
  await publish(page, 6);
  await page.getByText("Published immediately (no instances): a.yaml.").waitFor();
});

test("the form shows whom the rule selects, warns at none, and starts with the ticked instance", async (t) => {
  const { key, path } = await running(t, "dev", "mail", 4);
  const page = await console.open(`${path}?tab=gray`);
  await page.getByRole("button", { name: "Start a gray release" }).click();
  const form = page.getByRole("form", { name: "Start a gray release" });
  await form.getByText("Starts with 1 of 4 instances.").waitFor();
  const share = form.getByRole("textbox", { name: "Percentage of instances" });
  await share.fill("0.01");
  await form.getByText("Selects none of the 4 instances.").waitFor();
  await share.fill("");
  await form.getByRole("checkbox", { name: "mail-3" }).check();
  await form.getByText("Selects 1 of 4 instances.").waitFor();
  assert.deepEqual(await findViolations(page), []);
  await form.getByRole("textbox", { name: "Time per step" }).fill("1h");
  await form.locator(".cm-content").click();
  await page.keyboard.type("wait: 1");
  await form.getByRole("button", { name: "Start a gray release" }).click();
  await page.getByRole("group", { name: "New content" }).getByRole("img", { name: "mail-3: applied" }).waitFor();
  const { items } = await node.request<{ items: { percent: number; members: string[] }[] }>(
    "GET",
    `gray?address=${key}`,
  );
  assert.deepEqual([items[0]?.percent, items[0]?.members], [0, ["mail-3"]]);
});

test("the preview names the instances that then get the content, also beside other gray releases", async (t) => {
  const { key, fleet } = await running(t, "dev", "bank", 20, { waits: false });
  await node.request("PUT", `gray/${key}?gray=first`, { content: "pool: 1\n", percent: 30 });
  await node.request("PUT", `gray/${key}?gray=named`, {
    content: "pool: 2\n",
    members: ["bank-1", "bank-2", "bank-3"],
  });
  const preview = await node.request<{ items: { name: string; selected: boolean }[] }>("POST", "gray/preview", {
    configs: [key],
    name: "second",
    percent: 70,
  });
  await node.request("PUT", `gray/${key}?gray=second`, { content: "pool: 3\n", percent: 70 });
  for (const { name } of preview.items) await fleet.fetchAndReport(name);
  const { items } = await node.request<{ items: { instance: string; gray: string }[] }>(
    "GET",
    `instances?address=${key}`,
  );
  const got = items.filter(({ gray }) => gray === "second").map(({ instance }) => instance);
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
  await node.request("PUT", `gray/${key}?gray=canary`, {
    content: "pool: 6\n",
    steps: { percents: [50, 100], every: "1h" },
  });
  const page = await console.open("/apps/cron/dev/default/a.yaml?tab=gray");
  await page.getByRole("region", { name: "canary" }).getByText("Not monitored").waitFor();
});

test("a change for all that instances refuse is red on the start page, and one click rolls it back", async (t) => {
  const { key } = await running(t, "dev", "bill", 3);
  const page = await console.open("/?application=bill");
  await node.publish(key, "pool: 0\n");
  const row = page.getByRole("listitem").filter({ hasText: "Failing on instances" });
  await row.getByText("3 refused", { exact: true }).waitFor();
  assert.equal(await row.getAttribute("data-harmful"), "true");
  assert.deepEqual(await findViolations(page), []);
  await row.getByRole("button", { name: /^Roll back/ }).click();
  await eventually("it is rolled back", async () => (await node.request("GET", `configs/${key}`)) === "pool: 5\n");
  await page.locator("[data-harmful]").waitFor({ state: "detached" });
});

test("the form of an environment sets the steps and the exempt applications, and removes them", async () => {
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
  await dialog.getByRole("button", { name: "Save" }).click();
  assert.deepEqual(await prod(), { steps: { instances: 1, percents: [10, 50, 100], every: "5m" }, exempt: ["legacy"] });

  await page.getByRole("button", { name: "Steps for prod" }).getByText("in steps").click();
  await dialog.getByRole("switch", { name: "Roll out each change in steps" }).uncheck();
  await dialog.getByRole("button", { name: "Stop requiring steps" }).click();
  assert.deepEqual(await prod(), { steps: undefined, exempt: undefined });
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
