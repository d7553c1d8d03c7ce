// The start page, the list of changes, and the ways back from there.
import assert from "node:assert/strict";
import { test } from "node:test";
import type { Page } from "playwright-core";

import { findViolations } from "./axe.ts";
import { manyApplications } from "./cluster.ts";
import { setUpConsole } from "./console.ts";
import { waitForIdle } from "./idle.ts";

const as = (username: string) => ({ username, password: `a password of ${username}` });

const console = setUpConsole({
  cluster: true,
  prepare: async (node) => {
    for (const name of ["anna", "ben"]) await node.addUser(name, as(name).password, { role: "publisher" });
    await node.addUser("vera", as("vera").password, { role: "viewer", environment: "dev", application: "unit-102" });
  },
});
const { node } = console;

const makeAddress = (environment: string, application: string) => `${environment}/${application}/default/service.yaml`;
const live = (key: string) => node.request<string>("GET", `configs/${key}`);
const sizeIn = async (key: string) => Number(/size: (\d+)/.exec(await live(key))?.[1]);

// In one revision. Returns it, and the numbers of its changes, one for each application.
async function setSize(keys: string[], size: number, comment = "") {
  const configs = await Promise.all(
    keys.map(async (key) => ({ address: key, content: (await live(key)).replace(/size: \d+/, `size: ${size}`) })),
  );
  type Commit = { revision: number; published: { address: string; change: number }[] };
  const { revision, published } = await node.request<Commit>("POST", `configs?comment=${comment}`, { configs });
  return { revision, numbers: keys.map((key) => published.find(({ address }) => address === key)?.change) };
}

const rowOf = (page: Page, number: number | undefined) =>
  page.getByRole("listitem", { name: `Change #${number}`, exact: true });

// As the page itself sees them.
async function countClicks(page: Page) {
  const counter = await page.evaluateHandle(() => {
    const seen = { clicks: 0 };
    window.addEventListener("pointerdown", () => seen.clicks++, true);
    return seen;
  });
  return () => counter.evaluate(({ clicks }) => clicks);
}

for (const width of [1280, 390]) {
  test(`a revision of 15 configs is rolled back with at most 3 clicks, at ${width} pixels`, async () => {
    const keys = manyApplications.slice(0, 15).map((application) => makeAddress("prod", application));
    const { numbers } = await setSize(keys, 3, "smaller%20pools");
    const page = await console.open("/", { ...as("anna"), width });
    const clicks = await countClicks(page);
    const row = rowOf(page, numbers[0]);
    for (const text of ["admin", "prod", "service.yaml", "smaller pools", "pool.size 10 → 3"])
      await row.getByText(text, { exact: true }).waitFor();

    await row.getByRole("button", { name: "Roll back" }).click();
    await page.getByRole("checkbox", { name: "Also roll back the changes that were published with it" }).check();
    await page.getByRole("dialog").getByText("15 configs", { exact: true }).waitFor();
    await page.getByRole("dialog").getByText("pool.size 3 → 10").waitFor();
    assert.deepEqual(await findViolations(page, "[role=dialog]"), []);
    assert.ok(await page.evaluate(() => document.documentElement.scrollWidth <= innerWidth));
    await page.getByRole("button", { name: "Roll back 15 configs" }).click();
    await page.getByText("15 configs were rolled back").waitFor();

    assert.deepEqual(await Promise.all(keys.map(sizeIn)), Array(15).fill(10));
    assert.equal(await clicks(), 3);
  });
}

test("a rollback undoes no later change that the user has not seen and accepted", async () => {
  const key = makeAddress("dev", "unit-020");
  const [number] = (await setSize([key], 4)).numbers;
  const page = await console.open("/?application=unit-020", as("anna"));
  const dialog = page.getByRole("dialog");
  await rowOf(page, number).getByRole("button", { name: "Roll back" }).click();
  await dialog.getByText("pool.size 4 → 10").waitFor();
  await setSize([key], 5);
  await dialog.getByRole("button", { name: "Roll back 1 config" }).click();
  await dialog.getByText("Another change was published in the meantime.").waitFor();
  assert.equal(await sizeIn(key), 5);
  await page.locator("main").getByText("Changed again since").first().waitFor();

  await dialog.getByRole("checkbox", { name: "Also undo these later changes" }).check();
  await dialog.getByText("pool.size 5 → 10").waitFor();
  await dialog.getByRole("button", { name: "Roll back 1 config" }).click();
  await page.getByText("1 config was rolled back").waitFor();
  assert.equal(await sizeIn(key), 10);
});

test("a rollback that another user has just made is not repeated", async () => {
  const key = makeAddress("dev", "unit-025");
  const [number] = (await setSize([key], 4)).numbers;
  const page = await console.open("/?application=unit-025", as("anna"));
  await page.route(/\/v1\/rollback\?/, async (route) => {
    await node.request("POST", `rollback?change=${number}`);
    await route.continue();
  });
  await rowOf(page, number).getByRole("button", { name: "Roll back" }).click();
  await page
    .getByRole("dialog")
    .getByText(/nothing to undo/i)
    .waitFor();
  assert.equal(
    await page
      .getByRole("dialog")
      .getByRole("button", { name: /^Roll back/ })
      .count(),
    0,
  );
  assert.equal(await sizeIn(key), 10);
});

test("an application goes back to a revision, and the others stay", async () => {
  const [mine, other] = [makeAddress("dev", "unit-030"), makeAddress("dev", "unit-031")];
  const good = (await setSize([mine], 6)).revision;
  await setSize([mine, other], 7);
  await node.publish("dev/unit-030/default/new.properties", "a=1\n");
  const page = await console.open("/?environment=dev&application=unit-030", as("anna"));
  const dialog = page.getByRole("dialog");
  await page.getByRole("button", { name: "Restore to a point in time" }).click();
  await dialog.getByText("dev/unit-030/default/service.yaml").waitFor(); // an hour ago there was none
  await dialog.getByText("Revision", { exact: true }).click();
  await dialog.getByRole("textbox", { name: "Revision" }).fill(String(good));
  await dialog.getByText("pool.size 7 → 6").waitFor();
  await dialog.getByText("This deletes 1 config that did not exist then.").waitFor();
  await dialog.getByRole("button", { name: "Roll back 2 configs" }).click();
  await page.getByText("2 configs were rolled back").waitFor();
  assert.deepEqual([await sizeIn(mine), await sizeIn(other)], [6, 7]);
  await assert.rejects(live("dev/unit-030/default/new.properties"), /404/);
});

test("rows and counts have nothing that the user may not read", async () => {
  const keys = ["unit-101", "unit-102", "unit-103"].map((application) => makeAddress("dev", application));
  const [read, readable] = (await setSize([...keys, makeAddress("prod", "unit-102")], 8)).numbers;
  const [hidden] = (await setSize([makeAddress("prod", "unit-102")], 9, "confidential")).numbers;
  await node.read(makeAddress("dev", "unit-101"));
  await node.openChange(makeAddress("dev", "unit-103"), "a: 1\n", { targeting: { name: "confidential", percent: 10 } });
  const admins = await console.open("/");
  await rowOf(admins, read).getByText("Live on 1 of 1 instance").waitFor();
  await rowOf(admins, hidden).getByText("confidential").waitFor();

  const page = await console.open("/", as("vera"));
  await rowOf(page, readable).getByText("pool.size 10 → 8").waitFor();
  await waitForIdle(page);
  assert.equal(await page.getByRole("listitem", { name: /^Change #/ }).count(), 2, "this one, and the first version");
  const visible = await page.getByRole("main").innerText();
  assert.doesNotMatch(visible, /unit-(?!102)|prod|confidential|\d+ configs|\+\d|instance|Roll back/);
});

test("the audit log shows the comment and the keys of a change, and rolls it back", async () => {
  const key = makeAddress("dev", "unit-040");
  await setSize([key], 2, "too%20small");
  const page = await console.open("/", { ...as("anna"), width: 390 });
  await page.getByRole("button", { name: "Open menu" }).click();
  await page.getByRole("link", { name: "Audit log" }).click();
  await page.getByRole("button", { name: "Last hour" }).click();
  await page.getByText("Config changes only").click();
  await page.getByRole("combobox", { name: "Target" }).fill("dev/unit-040");
  await page.keyboard.press("Enter");
  await page
    .getByRole("row", { name: `${key} too small` })
    .getByRole("button")
    .click();
  await page.getByText("pool.size 10 → 2").waitFor();
  await page.getByRole("button", { name: "Roll back revision" }).click();
  await page.getByRole("button", { name: "Roll back 1 config" }).click();
  await page.getByText("1 config was rolled back").waitFor();
  assert.equal(await sizeIn(key), 10);
});

test("on a phone, the panel of a rollback comes into view; the header then names the rollback", async () => {
  await setSize([makeAddress("dev", "unit-050")], 2);
  const page = await console.open("/apps/unit-050/dev/default/service.yaml", { width: 390 });
  await page.getByRole("button", { name: "Roll back", exact: true }).click();
  const button = page.getByRole("button", { name: "Roll back dev to release 1" });
  await page.waitForFunction(
    (it) => it && it.getBoundingClientRect().bottom <= innerHeight,
    await button.elementHandle(),
  );
  await button.click();
  await page.getByText("rollback to release 1", { exact: true }).waitFor();
});

test("with approvals, a rollback is an open change that waits for others, or an emergency", async () => {
  const key = makeAddress("prod", "unit-060");
  const [number] = (await setSize([key], 1)).numbers;
  await node.request("PUT", "environments/prod", { approvals: 1 });
  const annas = await console.open("/", as("anna"));
  await rowOf(annas, number).getByRole("button", { name: "Roll back" }).click();
  await annas.getByRole("button", { name: "Request a review" }).click();
  const title = `Roll back change #${number}`;
  await annas.getByRole("heading", { level: 1, name: title }).waitFor();
  assert.equal(await sizeIn(key), 1);

  const freeze = { from: "2020-01-01T00:00:00Z", until: "2099-01-01T00:00:00Z", reason: "stocktaking" };
  await node.request("PUT", "environments/prod", { freezes: [freeze] });
  const page = await console.open("/");
  await page.getByRole("radio", { name: "Waiting for me 1" }).waitFor({ state: "attached" });
  await page.getByRole("link", { name: title }).waitFor();
  await page.getByRole("link", { name: "Changes 1" }).waitFor();
  await page.getByRole("region", { name: "Active freeze times" }).getByText("stocktaking").waitFor();
  assert.equal(await annas.getByRole("link", { name: "Changes 1" }).count(), 0);

  await rowOf(page, number).getByRole("button", { name: "Roll back" }).click();
  await page.getByRole("button", { name: "Emergency publish" }).click();
  await page.getByRole("textbox", { name: "Why is this an emergency?" }).fill("the shop is down");
  await page.keyboard.press("Enter");
  await page.getByText("1 config was rolled back").waitFor();
  await page.getByRole("checkbox", { name: "Emergencies only" }).click();
  await page.waitForURL(/only=emergencies/);
  await rowOf(page, number).waitFor({ state: "detached" });
  await page
    .getByRole("listitem", { name: /^Change #/ })
    .getByText("the shop is down")
    .waitFor();
  assert.equal(await sizeIn(key), 10);
});

test("a page that is opened during an outage appears when a node is back", async () => {
  const page = await console.open("/");
  await waitForIdle(page);
  // The pages may come from Vite, which would go on.
  await page.route("**/*", (route) => route.abort("connectionrefused"));
  await page.getByRole("link", { name: "Nodes" }).click();
  await page.getByText("No node has responded since").waitFor();
  await page.unrouteAll();
  await page.getByText(/3 nodes, leader/).waitFor();
});
