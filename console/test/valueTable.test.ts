// The values on an application's page, and editing them in place.
import assert from "node:assert/strict";
import { test } from "node:test";
import type { Page } from "playwright-core";

import { findViolations } from "./axe.ts";
import { setUpConsole } from "./console.ts";
import { Fleet } from "./fleet.ts";
import { ambiguousStrings, eventually } from "./node.ts";
import { goTo, waitForIdle } from "./idle.ts";

const password = "a-long-password-1";
const console = setUpConsole({ prepare: (node) => node.addUser("ben", password, { role: "admin" }) });
const { node } = console;

const published = (key: string) => node.request<string>("GET", `configs/${key}`);
const button = (page: Page, name: string) => page.getByRole("button", { name });
const row = (page: Page, key: string) =>
  page.getByRole("row").filter({ has: page.getByRole("rowheader", { name: key, exact: true }) });

const hasKeys = (page: Page, ...keys: string[]) =>
  eventually("these keys are listed", async () => {
    assert.deepEqual(await page.locator("th[scope=row] > :first-child").allTextContents(), keys);
    return true;
  });

// Types a value into a cell. Returns the preview.
async function change(page: Page, cell: string, value: string) {
  await button(page, cell).click();
  await page.keyboard.type(value);
  await page.keyboard.press("Enter");
  await page.getByRole("dialog").locator(".cm-line", { hasText: value }).first().waitFor();
  return page.getByRole("dialog");
}

async function handleSubmit(page: Page, name = "Publish to dev") {
  await button(page, name).click();
  await page.getByRole("dialog").waitFor({ state: "detached" });
}

// Opens a page, and records which contents it requests.
async function openWatched(path: string) {
  const page = await console.open("/search");
  const requested: string[] = [];
  page.on("request", (request) => {
    const result = /\/v1\/(?:releases|configs|drafts|decrypt|merged|explain)\/([^?]+)/.exec(request.url());
    if (result) requested.push(result[1]!);
  });
  await goTo(page, path);
  return { page, requested };
}

test("differences, missing keys, drafts and gray releases are marked, and the filters are in the address", async () => {
  await node.publish("dev/shop/default/a.yaml", "port: 80\npool: 5\ndebug: true\n");
  await node.publish("prod/shop/default/a.yaml", "pool: 20 # busy\nport: 80\n");
  await node.request("PUT", "drafts/dev/shop/default/a.yaml", "port: 81\npool: 5\ndebug: true\n");
  const gray = await node.openChange("prod/shop/default/a.yaml", "pool: 30\nport: 80\n", {
    targeting: { percent: 10 },
  });
  const page = await console.open("/apps/shop");
  await button(page, "Edit pool in prod: 20 Differs from dev").waitFor();
  await button(page, "Add debug in prod: missing").waitFor();
  await row(page, "port").getByText("→ 81 draft").waitFor();
  await row(page, "pool").getByText(`→ 30 #${gray}`).waitFor();
  assert.deepEqual(await findViolations(page), []);
  assert.deepEqual((await node.request<{ items: [] }>("GET", "instances")).items, [], "the console is not an instance");

  for (const [filter, ...keys] of [
    ["Drafts", "port"],
    ["In progress", "pool"],
    ["Differences", "pool", "debug"],
  ] as const) {
    await page.getByRole("radiogroup").getByText(filter).click();
    await hasKeys(page, ...keys);
  }
  await page.getByRole("searchbox").fill("PO");
  await hasKeys(page, "pool");
  await page.reload();
  await hasKeys(page, "pool");

  const phone = await console.open("/apps/shop", { language: "zh", width: 390, dark: true });
  await button(phone, "修改 dev 环境的 pool").click();
  await waitForIdle(phone);
  assert.deepEqual(await findViolations(phone), []);
  assert.ok(await phone.evaluate(() => document.documentElement.scrollWidth <= innerWidth));
});

test("a string that looks like a number is shown in quotation marks, and is edited without them", async () => {
  await node.publish("dev/typed/default/a.yaml", "pool: 5\n");
  await node.publish("staging/typed/default/a.yaml", "pool: '5'\n");
  await node.request("PUT", "drafts/dev/typed/default/a.yaml", "pool: '5'\n");
  const page = await console.open("/apps/typed");
  await row(page, "pool").getByText('→ "5" draft').waitFor();
  await button(page, 'Edit pool in staging: "5" Differs from dev').click();
  assert.equal(await page.getByRole("textbox", { name: "pool in staging" }).inputValue(), "5");
});

test("programs get strings as they were typed, also under a key that is a string in another environment", async () => {
  const typed = Object.fromEntries(ambiguousStrings.map((value, index) => [`k${index}`, value]));
  const text = Object.keys(typed).map((key) => `${key}: x\n`);
  await node.publish("dev/strings/default/application.yaml", text.join(""));
  await node.publish("staging/strings/default/application.yaml", "added: x\n");
  const page = await console.open("/apps/strings");
  for (const [key, value] of Object.entries({ ...typed, added: "5" })) {
    await change(page, `${key === "added" ? "Add" : "Edit"} ${key} in dev`, value);
    await handleSubmit(page);
  }
  assert.deepEqual(await node.readValues("dev/strings/default"), { ...typed, added: "5" });
});

test("a reference in env is still one after the rest of its value is changed", async () => {
  await node.publish("dev/linked/default/a.env", "HOST=db\nURL=${HOST}/a\n");
  const page = await console.open("/apps/linked");
  await change(page, "Edit URL in dev", "${HOST}/b");
  await handleSubmit(page);
  assert.deepEqual(await node.readValues("dev/linked/default"), { HOST: "db", URL: "db/b" });
});

test("a change to one property leaves line endings, escapes and continued lines as they were", async () => {
  const key = "dev/switches/default/features.properties";
  const content = "# switches\r\n  gift.cards = false\r\nbanner:\\u6625\\u8282 \\\r\n   sale\r\n";
  await node.publish(key, content);
  const page = await console.open("/apps/switches");
  await change(page, "Edit gift.cards in dev", "true");
  await handleSubmit(page);
  assert.equal(await published(key), content.replace("false", "true"));
});

test("the contents of many configs share requests for their keys, and an unfinished draft hides none", async () => {
  for (const env of ["dev", "staging"])
    for (let index = 0; index < 10; index++)
      await node.publish(`${env}/many/default/c${index}.yaml`, `k${index}: ${env}\n`);
  await node.request("PUT", "drafts/dev/many/default/c0.yaml", "k0: [\n");
  const page = await console.open("/search");
  let [contents, requests] = [0, 0];
  page.on("requestfinished", (request) => void (request.url().includes("/v1/releases/") && contents++));
  await page.route(/v1\/entries/, async (route) => {
    requests++;
    await eventually("all contents have arrived", () => Promise.resolve(contents >= 20));
    await route.continue();
  });
  await goTo(page, "/apps/many");
  await hasKeys(page, ...Array.from({ length: 10 }, (_, index) => `k${index}`));
  assert.ok(requests <= 4, `${requests} requests for 21 contents`);
});

test("values are shown through aliases and merge keys, but are not edited there", async () => {
  await node.publish("dev/aliased/default/a.yaml", "a: &x\n  p: 1\nb:\n  <<: *x\n  l: []\n");
  const page = await console.open("/apps/aliased");
  await row(page, "b.p").getByRole("link", { name: "1" }).waitFor();
  await row(page, "b.l").getByRole("link", { name: "[]" }).waitFor();
});

test("a value of a profile is changed in the document of that profile", async () => {
  const key = "dev/sections/default/a.yaml";
  const text = (value: number) => `a: 1\n---\nspring.profiles: eu\na: ${value}\n`;
  await node.publish(key, text(2));
  const page = await console.open("/apps/sections");
  await change(page, "Edit a in dev: 2", "3");
  await handleSubmit(page);
  assert.equal(await published(key), text(3));
});

test("the table says that it does not merge profiles, imports and documents, if there are any", async () => {
  await node.publish("dev/plain/default/application.yaml", "---\npool: 5\n");
  const page = await console.open("/apps/plain");
  await hasKeys(page, "pool");
  const note = page.getByRole("note").filter({ hasText: "does not merge" });
  assert.equal(await note.count(), 0);
  for (const [app, name, text] of [
    ["later", "application.yaml", "pool: 5\n---\npool: 6\n"],
    ["importing", "application.yaml", "pool: 5\nspring.config.import: db.yaml\n"],
    ["profiled", "application-eu.yaml", "pool: 6\n"],
  ] as const) {
    await node.publish(`dev/${app}/default/${name}`, text);
    await goTo(page, `/apps/${app}`);
    await page.getByRole("heading", { level: 1, name: app }).waitFor();
    await note.waitFor();
  }
  assert.deepEqual(await findViolations(page), []);
  await note.getByRole("link").click();
  await page.getByRole("tab", { name: "Explain", selected: true }).waitFor();
});

test("a value is changed by keyboard after a preview, and all other bytes stay the same", async () => {
  const key = "dev/keys/default/a.yaml";
  const text = (size: number) => `# pool\r\npool:\r\n    idle: 1\r\n    size:  '${size}'  # keep small\r\n`;
  await node.publish(key, text(5));
  const page = await console.open("/apps/keys");
  await button(page, "Edit pool.idle in dev").focus();
  for (const pressed of ["ArrowDown", "Enter", "7", "Enter"]) await page.keyboard.press(pressed);
  await page.locator(".cm-line", { hasText: "'7'" }).waitFor();
  assert.deepEqual(await findViolations(page, "[role=dialog]"), []);
  assert.equal(await published(key), text(5));
  await page.keyboard.press("Enter");
  await button(page, 'Edit pool.size in dev: "7"').and(page.locator(":focus")).waitFor();
  assert.equal(await published(key), text(7));
  await button(page, "Undo").click();
  await button(page, 'Edit pool.size in dev: "5"').waitFor();
});

test("a value that violates the schema is not published, and stays in its cell until it is canceled", async () => {
  const key = "dev/strict/default/a.yaml";
  await node.publish(key, "pool: 5\nwait: 1\n");
  await node.request("PUT", `schemas/${key}`, { properties: { pool: { type: "integer" } } });
  const page = await console.open("/apps/strict");
  await (await change(page, "Edit pool in dev", "many")).getByText(/integer/).waitFor();
  assert.ok(await button(page, "Publish to dev").isDisabled());
  await page.keyboard.press("Escape");
  await page.getByRole("tab", { name: "Instances" }).click();
  await page.getByText("No instances are reading this").waitFor();
  await page.goBack();
  const input = page.getByRole("textbox", { name: "pool in dev" });
  assert.equal(await input.inputValue(), "many");
  await input.press("Escape");
  await change(page, "Edit wait in dev", "2");
  await handleSubmit(page);
  assert.equal(await published(key), "pool: 5\nwait: 2\n");
});

test("a typed value is not stored in the browser", async () => {
  await node.publish("dev/private/default/a.yaml", "token: none\n");
  const page = await console.open("/apps/private");
  await change(page, "Edit token in dev", "hunter2");
  assert.doesNotMatch(
    await page.evaluate(() => JSON.stringify([{ ...localStorage }, { ...sessionStorage }])),
    /hunter/,
  );
});

test("a release that arrives just before the publish is merged, not overwritten", async () => {
  const key = "dev/race/default/a.yaml";
  await node.publish(key, "pool: 5\n\nwait: 1\n");
  const page = await console.open("/apps/race");
  const dialog = await change(page, "Edit pool in dev", "6");
  await page.route(
    /v1\/configs\/dev/,
    async (route) => {
      await node.publish(key, "pool: 5\n\nwait: 2\n");
      await route.continue();
    },
    { times: 1 },
  );
  const response = page.waitForResponse(/v1\/configs\/dev/);
  await button(page, "Publish to dev").click();
  assert.equal((await response).status(), 412);
  await dialog.getByRole("button", { name: /^Merge/ }).click();
  await handleSubmit(page);
  assert.equal(await published(key), "pool: 6\n\nwait: 2\n");
});

test("an outdated draft marks only its own edits, and a cell edited on top of it keeps the newer release", async () => {
  const key = "dev/behind/default/a.yaml";
  await node.publish(key, "a: 1\nb: 1\nc: 1\nd: 1\n");
  await node.request("PUT", `drafts/${key}`, "a: 2\nb: 1\nc: 1\nd: 1\n");
  await node.publish(key, "a: 1\nb: 5\nc: 1\nd: 1\ne: 1\n");
  const page = await console.open("/apps/behind");
  await row(page, "a").getByText("→ 2 draft").waitFor();
  for (const name of ["b", "e"]) assert.doesNotMatch(await row(page, name).innerText(), /draft/);
  const dialog = await change(page, "Edit c in dev", "7");
  await dialog.getByRole("button", { name: /^Merge/ }).click();
  await handleSubmit(page);
  assert.equal(await published(key), "a: 2\nb: 5\nc: 7\nd: 1\ne: 1\n");
});

test("a cell that is saved into an outdated draft keeps the newer release", async () => {
  const key = "dev/saved-behind/default/a.yaml";
  await node.publish(key, "a: 1\nb: 1\nc: 1\n");
  await node.request("PUT", `drafts/${key}`, "a: 2\nb: 1\nc: 1\n");
  await node.publish(key, "a: 1\nb: 5\nc: 1\n");
  const page = await console.open("/apps/saved-behind");
  await change(page, "Edit c in dev", "7");
  await handleSubmit(page, "Save draft");
  await row(page, "c").getByText("→ 7 draft").waitFor();
  await button(page, "1 draft").click();
  await handleSubmit(page, "Publish 1 config to dev");
  assert.equal(await published(key), "a: 2\nb: 5\nc: 7\n");
});

test("another user's draft is neither replaced nor published", async () => {
  const key = "dev/busy/default/a.yaml";
  await node.publish(key, "pool: 5\nwait: 1\n");
  await node.request("PUT", `drafts/${key}`, "pool: 5\nwait: 9\n", await node.logIn("ben", password));
  const page = await console.open("/apps/busy");
  const dialog = await change(page, "Edit pool in dev", "6");
  await button(page, "Save draft").click();
  await dialog.getByText("wait: 9").waitFor();
  await dialog.getByRole("button", { name: "Close" }).click();
  await handleSubmit(page);
  assert.equal(await published(key), "pool: 6\nwait: 1\n");
  assert.equal(await node.request("GET", `drafts/${key}`), "pool: 5\nwait: 9\n");
});

test("edits add up in the user's own draft, and can be continued in the editor", async () => {
  await node.publish("dev/batch/default/a.toml", "pool = 5\nwait = 1\n");
  const page = await console.open("/apps/batch");
  await change(page, "Edit pool in dev", "6");
  await handleSubmit(page, "Save draft");
  await row(page, "pool").getByText("→ 6 draft").waitFor();
  await (await change(page, "Edit wait in dev", "2")).getByText("includes your saved draft").waitFor();
  await handleSubmit(page, "Open in editor");
  for (const hasText of ["pool = 6", "wait = 2"]) await page.locator(".cm-line", { hasText }).waitFor();
});

test("a config that became secret while a value was being typed is not copied into a cluster", async () => {
  for (const env of ["dev", "staging"]) await node.publish(`${env}/late/default/a.yaml`, "pool: 5\n");
  await node.publish("dev/late/eu/b.yaml", "zone: eu\n");
  const page = await console.open("/apps/late?cluster=eu");
  await button(page, "Override pool in dev").click();
  await page.keyboard.type("6");
  await node.publish("dev/late/default/a.yaml", "pool: 5\ntoken: hunter1\n", "secret=true");
  await page.getByRole("img", { name: "secret" }).waitFor();
  await button(page, "Preview change").click();
  await page.getByText("cannot be changed in place").waitFor();
  assert.doesNotMatch(await page.content(), /hunter/);
});

test("with approvals, an edit becomes an open change, which the table and the list link to", async () => {
  const key = "prod/bank/default/a.yaml";
  await node.publish(key, "pool: 5\n");
  await node.request("PUT", "environments/prod", { approvals: 1 });
  const page = await console.open("/apps/bank");
  const dialog = await change(page, "Edit pool in prod", "6");
  await dialog.getByRole("textbox", { name: "Title" }).fill("Larger pool");
  await page.keyboard.press("Enter");
  await page.getByRole("heading", { level: 1, name: "Larger pool" }).waitFor();
  assert.equal(await published(key), "pool: 5\n");
  await page.goBack();
  await page.getByRole("link", { name: /^#\d+ 0 of 1 approved/ }).waitFor();
  await button(page, "Edit pool in prod: 5").waitFor();
  await goTo(page, "/apps?q=bank");
  await page.getByRole("row", { name: "bank" }).getByRole("link", { name: "0 of 1 approved" }).waitFor();
});

test("during a freeze time, an edit is published only as an emergency, with a reason", async (t) => {
  const key = "dev/cold/default/a.yaml";
  await node.publish(key, "pool: 5\n");
  const freeze = { from: "2020-01-01T00:00:00Z", until: "2099-01-01T00:00:00Z", reason: "stocktaking" };
  await node.request("PUT", "environments/dev", { freezes: [freeze] });
  t.after(() => node.request("PUT", "environments/dev", { freezes: [] }));
  const page = await console.open("/apps/cold");
  const dialog = await change(page, "Edit pool in dev", "6");
  await dialog.getByText(/dev is frozen until .* stocktaking/).waitFor();
  await button(page, "Request a review").waitFor();
  assert.equal(await dialog.getByRole("button", { name: /^Publish/ }).count(), 0);
  await button(page, "Emergency publish").click();
  await dialog.getByRole("textbox", { name: "Why is this an emergency?" }).fill("The pool is exhausted");
  assert.equal(await published(key), "pool: 5\n");
  await handleSubmit(page, "Emergency publish");
  assert.equal(await published(key), "pool: 6\n");
});

test("with required steps, an edit becomes a rollout, whose progress the table and the list show", async (t) => {
  const key = "staging/fleet/default/a.yaml";
  await node.publish(key, "pool: 5\n");
  await node.request("PUT", "environments/staging", { steps: { interval: "1h" } });
  const fleet = await new Fleet(node, key).start(3);
  t.after(() => fleet.stop());
  const page = await console.open("/apps/fleet");
  await change(page, "Edit pool in staging", "6");
  await handleSubmit(page, "Publish to staging");
  await page.getByRole("region", { name: "Deployment" }).waitFor();
  await page.goBack();
  await button(page, "Edit pool in staging: 5").waitFor();
  await row(page, "pool")
    .getByText(/→ 6 #\d/)
    .waitFor();
  await page.getByRole("img", { name: "Step 1 of 5" }).waitFor();
  await goTo(page, "/apps?q=fleet");
  for (const name of ["3 instances", "staging · Rolling out · 1 instance"])
    await page.getByRole("link", { name }).waitFor();
});

test("the list does not show an incomplete count of instances as exact, or as zero", async () => {
  for (const app of ["part-a", "part-b"]) await node.publish(`dev/${app}/default/a.yaml`, "pool: 0\n");
  await new Fleet(node, "dev/part-a/default/a.yaml").start(2, { waits: false });
  const { items } = await node.request<{ items: object[] }>("GET", "instances");
  const page = await console.open("/search");
  let missing = [2];
  await page.route(/v1\/instances\?/, (route) => route.fulfill({ json: { items, missing_nodes: missing } }));
  await goTo(page, "/apps?q=part-");
  await page.getByRole("link", { name: "At least 2 instances 2 refused" }).waitFor();
  const unknown = page.getByRole("row", { name: "part-b" }).getByText("unknown");
  await unknown.waitFor();
  missing = [];
  await page.getByRole("link", { name: /^2 instances/ }).waitFor();
  assert.equal(await unknown.count(), 0);
});

test("secret configs and their drafts are not requested, and encrypted values stay encrypted", async () => {
  await node.publish("dev/vault/default/secret.yaml", "token: hunter1\n", "secret=true");
  await node.request("PUT", "drafts/dev/vault/default/secret.yaml", "token: hunter2\n");
  const { encrypted } = await node.request<{ encrypted: string }>("POST", "encrypt/dev/vault", "hunter3");
  const key = "dev/vault/default/db.yaml";
  await node.publish(key, `password: ${encrypted}\npool: 5\n`);
  const { page, requested } = await openWatched("/apps/vault");
  await page.getByText("Secret config. Open it").waitFor();
  await row(page, "password").getByRole("link", { name: "encrypted" }).waitFor();
  assert.deepEqual(requested, [key]);
  assert.doesNotMatch(await page.content(), /hunter/);
  await change(page, "Edit pool in dev", "6");
  await handleSubmit(page);
  const { content } = await node.request<{ content: string }>("GET", `releases/${key}?release=2`);
  assert.equal(content, `password: ${encrypted}\npool: 6\n`);
});

test("a viewer gets links instead of inputs, and only the environments that the role covers", async () => {
  await node.publish("dev/seen/default/a.yaml", "wait: 1\npool: 5\n");
  await node.addUser("vera", password, { role: "viewer", application: "seen", environment: "dev" });
  const page = await console.open("/apps/seen", { username: "vera", password });
  await hasKeys(page, "wait", "pool");
  assert.deepEqual(await page.locator("thead th").allTextContents(), ["Config / key", "dev"]);
  await row(page, "pool").getByRole("link", { name: "5" }).click();
  await page.waitForURL(/a\.yaml\?line=2$/);
});

test("a large config is loaded on request, and a text config is not loaded", async () => {
  const lines = Array.from({ length: 10_000 }, (_, index) => `key${index}=value${index}\n`);
  await node.publish("dev/huge/default/a.properties", lines.join(""));
  await node.publish("dev/huge/default/nginx.conf", "events {}\n");
  const { page, requested } = await openWatched("/apps/huge");
  for (const note of ["This config is large", "Not a key-value format"]) await page.getByText(note).waitFor();
  assert.deepEqual(requested, []);
  await button(page, "Keys in a.properties").click();
  await button(page, "Show more keys (9960 left)").waitFor();
  await page.getByRole("searchbox").fill("key9999");
  await hasKeys(page, "key9999");
});

test("overriding a key in a cluster keeps the other keys of the default cluster", async () => {
  await node.publish("dev/sites/default/a.yaml", "pool: 5 # small\nwait: 1\n");
  await node.publish("dev/sites/eu/b.yaml", "zone: eu\n");
  const page = await console.open("/apps/sites?cluster=eu");
  await (await change(page, "Override pool in dev: 5 default cluster", "6")).getByText("its own copy").waitFor();
  await handleSubmit(page);
  assert.equal(await published("dev/sites/eu/a.yaml"), "pool: 6 # small\nwait: 1\n");
  assert.equal(await published("dev/sites/default/a.yaml"), "pool: 5 # small\nwait: 1\n");
});

test("inherited keys are those that the application gets, and are overridden in its own config", async () => {
  await node.publish("dev/application/default/application.yml", "hosts: [a, b]\nredis:\n  wait: 200\n");
  await node.publish("dev/mail/default/application.properties", "hosts[0]=c\n");
  const page = await console.open("/apps/mail");
  await hasKeys(page, "hosts[0]", "redis.wait");
  await change(page, "Override redis.wait in dev: 200 shared", "500");
  await handleSubmit(page);
  await page.getByText("overrides shared 200").waitFor();
  assert.equal(await published("dev/mail/default/application.properties"), "hosts[0]=c\nredis.wait=500\n");

  await node.addApplication("blank");
  await goTo(page, "/apps/blank");
  await change(page, "Override redis.wait in dev", "300");
  await handleSubmit(page);
  assert.equal(await published("dev/blank/default/application.yml"), "redis:\n  wait: 300\n");
});
