// A form sends only what its user has changed, and no write undoes what its author never saw.
import assert from "node:assert/strict";
import { test } from "node:test";

import { findViolations } from "./axe.ts";
import { setUpConsole } from "./console.ts";
import { eventually } from "./node.ts";

const console = setUpConsole({ settings: { CONFIG_CENTER_NOTIFICATIONS_RECEIVERS: "any" } });
const { node } = console;

interface Rules {
  steps: { interval: string; guards?: object[] };
  exempt?: string[];
}

const waitForContent = (key: string, content: string) =>
  eventually("it is published", async () => (await node.request("GET", `configs/${key}`)) === content);

test("the form of the steps keeps what someone else has added, and asks for the token with a new URL", async () => {
  await node.request("PUT", "environments/ruled", { steps: {} });
  const page = await console.open("/settings");
  const dialog = page.getByRole("dialog");
  const open = () => page.getByRole("button", { name: "Steps for ruled" }).click();
  const save = async () => {
    await dialog.getByRole("button", { name: "Save" }).click();
    await dialog.waitFor({ state: "hidden" });
    return node.request<Rules>("GET", "environments/ruled");
  };
  await open();
  await dialog.getByRole("textbox", { name: "Time per step" }).fill("5m");
  const guard = { webhook_url: "http://127.0.0.1:1/ok", token: "first" };
  await node.request("PUT", "environments/ruled", { steps: { guard }, exempt: ["legacy"] });
  const { steps, exempt } = await save();
  const guards = [{ webhook_url: "http://127.0.0.1:1/…", on_failure: "pause" }];
  assert.deepEqual([steps.interval, steps.guards, exempt], ["5m", guards, ["legacy"]]);

  await page.reload();
  await open();
  await dialog.getByLabel("Bearer token").fill("second");
  assert.deepEqual(await findViolations(page), []);
  assert.deepEqual((await save()).steps.guards, guards);

  await open();
  await dialog.getByRole("textbox", { name: "Webhook URL" }).fill("http://127.0.0.1:2");
  await dialog.getByRole("button", { name: "Save" }).click();
  await dialog.getByText("specify the token again").waitFor();
  await dialog.getByRole("checkbox", { name: "Remove the stored token" }).check();
  assert.deepEqual((await save()).steps.guards, [{ webhook_url: "http://127.0.0.1:2", on_failure: "pause" }]);
});

test("an auditor sees the guard of the steps, and no control for a rule", async () => {
  const guard = { prometheus_url: node.url, query: "up == 0" }; // Nothing is rolled out, so nobody asks it.
  await node.request("PUT", "environments/audited", { approvals: 2, steps: { guard } });
  await node.addUser("zhou", "a password of zhou", { role: "auditor" });
  const page = await console.open("/settings", { username: "zhou", password: "a password of zhou" });
  const dialog = page.getByRole("dialog");
  const controls = page.locator("main, [role=dialog]").locator("input, select, [type=submit]");
  await page.getByRole("row", { name: "audited No No 2" }).getByRole("button", { name: "Steps for" }).click();
  await dialog.getByRole("row", { name: `Guard ${node.url}` }).waitFor();
  await dialog.getByText("up == 0").waitFor();
  assert.equal(await controls.count(), 0);
  await page.keyboard.press("Escape");
  await page.getByRole("button", { name: "Freeze times for audited" }).click();
  await dialog.getByText("During a freeze time").waitFor();
  assert.equal(await controls.count(), 0);
});

test("new content for a gray release reaches only its instances, also after a review", async () => {
  await node.request("PUT", "environments/reviewed", {});
  const key = "reviewed/shop/default/a.yaml";
  await node.publish(key, "pool: 5\n");
  const first = await node.openChange(key, "pool: 6\n", { targeting: { name: "canary", labels: ["blue"] } });
  await node.request("PUT", "environments/reviewed", { approvals: 1 });
  await node.addUser("anna", "a password of anna", { role: "publisher" });
  const page = await console.open(`/changes/${first}`);
  await page.getByRole("button", { name: "New content" }).click();
  await page.locator(".cm-line", { hasText: "pool: 6" }).click();
  await page.keyboard.type("0");
  await page.getByRole("button", { name: "Save" }).click();
  await page.getByRole("heading", { level: 1, name: `#${first + 1}` }).waitFor();
  const review = await console.open(`/changes/${first + 1}`, { username: "anna", password: "a password of anna" });
  await review.getByRole("button", { name: "Approve" }).click();
  await review.getByRole("button", { name: "Approve" }).waitFor({ state: "detached" });
  await page.bringToFront();
  await page.getByRole("button", { name: "Publish", exact: true }).click();
  const dialog = page.getByRole("dialog");
  await dialog.getByText("The instances of the gray release canary will get this change.").waitFor();
  await dialog.getByRole("button", { name: "Publish" }).click();
  await dialog.waitFor({ state: "hidden" });
  const active = (await node.activeChanges(key)).map(({ number, audience }) => [number, audience?.labels]);
  assert.deepEqual(active, [[first + 1, ["blue"]]]);
  assert.equal(await node.request("GET", `configs/${key}`), "pool: 5\n");
});

for (const [place, published] of [
  ["the same place", "a=1\nb=2\nlimit=5\n"],
  ["another place", "limit=5\na=1\nb=2\n"],
] as const) {
  test(`a key that was published meanwhile in ${place} is a conflict of the change`, async () => {
    const key = `dev/${place.replaceAll(" ", "-")}/default/a.properties`;
    await node.publish(key, "a=1\nb=2\n");
    const number = await node.openChange(key, "a=1\nb=2\nlimit=20\n", { title: "Limit" });
    await node.publish(key, published);
    const page = await console.open(`/changes/${number}`);
    await page.getByRole("button", { name: "Edit", exact: true }).click();
    await page.getByText("Release 2 was published in the meantime, and conflicts with this change.").waitFor();
    assert.ok(await page.getByRole("button", { name: "Save" }).isDisabled());
    await page.getByRole("radio", { name: "Mine" }).check();
    await page.getByRole("button", { name: "Use this" }).click();
    await node.publish(key, published.replace("a=1", "a=3"));
    await page.getByRole("button", { name: "Save" }).click();
    await page.getByRole("button", { name: "Save" }).waitFor({ state: "detached" });
    await node.request("POST", `changes/${number}/publish`, {});
    await waitForContent(key, "a=3\nb=2\nlimit=20\n");
  });
}

test("the form of a subscription keeps what someone else has changed", async () => {
  const path = "notifications/subscriptions/ops";
  await node.request("PUT", path, { address: "http://127.0.0.1:1/hook", environment: "dev" });
  const page = await console.open("/settings?tab=notifications");
  await page.getByRole("button", { name: "Actions for ops" }).click();
  await page.getByRole("menuitem", { name: "Edit" }).click();
  const dialog = page.getByRole("dialog");
  await dialog.getByRole("switch", { name: "Include changed values" }).uncheck();
  await node.request("PUT", path, { events: ["access"] });
  await dialog.getByRole("button", { name: "Save" }).click();
  await dialog.waitFor({ state: "hidden" });
  const { events, values } = await node.request<{ events: string[]; values: boolean }>("GET", path);
  assert.deepEqual([events, values], [["access"], false]);
});

for (const action of ["Publish 1 config to dev", "Request a review"]) {
  test(`"${action}" merges a draft with what was published since it was begun`, async () => {
    const app = `drafts-${action.length}`;
    const key = `dev/${app}/default/a.yaml`;
    await node.publish(key, "pool: 5\nhost: db\nport: 1\n");
    await node.request("PUT", `drafts/${key}`, "pool: 6\nhost: db\nport: 1\n");
    await node.publish(key, "pool: 5\nhost: db\nport: 2\n");
    const page = await console.open(`/apps/${app}`);
    await page.getByRole("button", { name: "1 draft" }).click();
    const dialog = page.getByRole("dialog");
    await dialog.getByText("release 2 is newer: merged unless they conflict").waitFor();
    await dialog.getByRole("button", { name: action }).click();
    await dialog.waitFor({ state: "hidden" });
    for (const { number } of await node.activeChanges(key)) await node.request("POST", `changes/${number}/publish`, {});
    await waitForContent(key, "pool: 6\nhost: db\nport: 2\n");
  });

  test(`"${action}" refuses a conflicting draft with a link to its config`, async () => {
    const app = `conflicts-${action.length}`;
    const key = `dev/${app}/default/a.yaml`;
    await node.publish(key, "pool: 5\n");
    await node.request("PUT", `drafts/${key}`, "pool: 6\n");
    await node.publish(key, "pool: 7\n");
    const page = await console.open(`/apps/${app}`);
    await page.getByRole("button", { name: "1 draft" }).click();
    await page.getByRole("dialog").getByRole("button", { name: action }).click();
    const alert = page.getByRole("dialog").getByRole("alert");
    await alert.getByText("both change pool.").waitFor();
    assert.doesNotMatch(await alert.innerText(), /request/i);
    await alert.getByRole("link", { name: "Resolve the conflict in a.yaml (dev)" }).click();
    await page.getByRole("button", { name: /^Merge/ }).waitFor();
  });
}

test("another try of a stopped change keeps what was published since", async () => {
  const key = "dev/retried/default/a.yaml";
  await node.publish(key, "timeout: 1\npool: 5\n");
  const number = await node.openChange(key, "timeout: 2\npool: 5\n", { targeting: { labels: ["blue"] } });
  await node.publish(key, "timeout: 1\npool: 6\n");
  await node.request("POST", `changes/${number}/stop`, {});
  const page = await console.open(`/changes/${number}`);
  await page.getByRole("button", { name: "Try again" }).click();
  await page.getByRole("button", { name: "Publish", exact: true }).click();
  await page.getByRole("dialog").getByRole("button", { name: "Publish" }).click();
  await waitForContent(key, "timeout: 2\npool: 6\n");
});
