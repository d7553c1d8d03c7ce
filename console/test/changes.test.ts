// Reviews: what an environment asks for is offered, and keeps what is published as it is until then.
import assert from "node:assert/strict";
import { test } from "node:test";

import { findViolations } from "./axe.ts";
import { setUpConsole } from "./console.ts";
import { Fleet } from "./fleet.ts";
import { eventually } from "./node.ts";
import { waitForIdle } from "./idle.ts";

const console = setUpConsole({
  prepare: async (node) => {
    for (const name of ["anna", "ben"]) await node.addUser(name, `a password of ${name}`, { role: "publisher" });
    await node.publish("prod/shop/default/application.yaml", "pool:\n  size: 10\n  wait: 5\n");
    await node.request("PUT", "environments/prod", { approvals: 1 });
  },
});
const { node } = console;

const key = "prod/shop/default/application.yaml";
const as = (username: string) => ({ username, password: `a password of ${username}` });
const ownChange = /another user/;
const live = () => node.request<string>("GET", `configs/${key}`);

test("one proposes, another comments on a line, sends back, approves and publishes", async () => {
  const annas = await console.open("/apps/shop/prod/default/application.yaml", as("anna"));
  await annas.locator(".cm-line", { hasText: "size: 10" }).click();
  await annas.keyboard.press("End");
  await annas.keyboard.type("0");
  await annas.getByRole("button", { name: "Propose change" }).click();
  await annas.getByText("Changes in prod need 1 approval.").waitFor();
  await annas.getByRole("textbox", { name: "Title" }).fill("Raise pool size");
  await annas.getByRole("button", { name: "Request a review" }).click();
  await annas.getByRole("heading", { level: 1, name: "Raise pool size" }).waitFor();
  await annas.getByText(ownChange).waitFor();
  assert.equal(await annas.getByRole("button", { name: "Approve" }).count(), 0);
  assert.match(await live(), /size: 10\n/);

  const bens = await console.open("/?show=waiting", as("ben"));
  await bens.getByRole("link", { name: "Raise pool size" }).click();
  await bens.locator(".cm-merge-b .cm-lineNumbers .cm-gutterElement", { hasText: "2" }).click();
  await bens.getByRole("textbox", { name: "Comment on application.yaml" }).and(bens.locator(":focus")).waitFor();
  await bens.keyboard.type("why 100?");
  await bens.keyboard.press("Control+Enter");
  await bens.getByRole("article", { name: "Comment by ben" }).waitFor();
  assert.deepEqual(await findViolations(bens), []);
  await bens.getByRole("textbox", { name: "Review", exact: true }).fill("50 is enough");
  await bens.getByRole("button", { name: "Request changes" }).click();
  await bens.getByText("Changes requested").first().waitFor(); // a page that misses this asks him to review again

  await annas.getByText("Changes requested").first().waitFor();
  await annas.getByRole("textbox", { name: "Response" }).fill("halved it");
  await annas.getByRole("button", { name: "Reply" }).click();
  await annas.getByRole("textbox", { name: "Reply" }).fill("a guess");
  await annas.getByRole("button", { name: "Edit" }).click();
  await annas.locator(".cm-line", { hasText: "size: 100" }).click();
  await annas.keyboard.press("End");
  for (let count = 0; count < 3; count++) await annas.keyboard.press("Backspace");
  await annas.keyboard.type("50");
  await annas.getByRole("button", { name: "Save" }).click();
  assert.equal(await annas.getByRole("textbox", { name: "Review", exact: true }).inputValue(), "halved it");
  assert.equal(await annas.getByRole("textbox", { name: "Reply" }).inputValue(), "a guess");

  await bens.getByRole("button", { name: "Approve" }).waitFor();
  const editor = await console.open("/apps/shop/prod/default/application.yaml", as("ben"));
  await editor.getByRole("status").getByRole("link", { name: "Raise pool size" }).waitFor();
  await waitForIdle(editor);
  assert.equal(await editor.getByText("has a draft").count(), 0, "the change and its draft are one notice");

  await bens.getByRole("button", { name: "Reviewed" }).click(); // It has changed while his page was open.
  await bens.getByRole("button", { name: "Approve" }).click();
  await bens.getByText("1 of 1 approved").waitFor();
  await bens.getByRole("button", { name: "Publish" }).click();
  await bens.getByRole("dialog").getByRole("button", { name: "Publish" }).click();
  await eventually("it is live", async () => /size: 50\n/.test(await live()));
  await bens.getByText("Published", { exact: true }).first().waitFor();
  await bens.getByRole("article").getByText("why 100?").waitFor();
  await eventually("equal lines below the comment are side by side", async () => {
    const lines = await bens.locator(".cm-line", { hasText: "wait: 5" }).all();
    const [left, right] = await Promise.all(lines.map((line) => line.boundingBox()));
    return left && right ? Math.abs(left.y - right.y) < 2 : false;
  });
  await bens.getByRole("button", { name: /^Roll back/ }).click();
  await bens.getByRole("dialog").getByText("pool.size").first().waitFor();
});

test("an approved change is published for some instances first, then for all", async () => {
  const { number } = await node.request<{ number: number }>("POST", "changes", {
    title: "Larger pool",
    edits: [{ address: key, content: "pool:\n  size: 60\n  wait: 5\n" }],
  });
  const page = await console.open(`/changes/${number}`, as("ben"));
  await page.getByRole("button", { name: "Approve" }).click();
  await page.getByText("1 of 1 approved").waitFor();
  const dialog = page.getByRole("dialog");
  await page.getByRole("button", { name: "Start a gray release" }).click();
  await dialog.getByRole("textbox", { name: "Percentage of instances" }).fill("50");
  assert.deepEqual(await findViolations(page), []);
  await dialog.getByRole("button", { name: "Start a gray release" }).click();
  await page.getByRole("region", { name: "Deployment" }).getByText("50% of instances").waitFor();
  assert.doesNotMatch(await live(), /size: 60\n/);

  await page.getByRole("button", { name: "Publish" }).click();
  await dialog.getByRole("button", { name: "Publish" }).click();
  await eventually("all instances have it", async () => /size: 60\n/.test(await live()));
  await page.getByText("Published", { exact: true }).first().waitFor();
  await page.getByText("pool.size 50 → 60").waitFor();
  await page.locator(".cm-merge-a").getByText("size: 50").waitFor();
});

test("a conflict with a newer release is refused in the words of the page", async () => {
  const key = "dev/conflicting/default/a.yaml";
  await node.publish(key, "a: 1\nb: 1\nc: 1\nd: 1\n");
  const number = await node.openChange(key, "a: 1\nb: 1\nc: 2\nd: 1\n", { title: "Raise c" });
  await node.publish(key, "a: 1\nb: 5\nc: 5\nd: 1\n");
  const page = await console.open(`/changes/${number}`);
  await page
    .getByText("admin has published other values for c. Edit the change to resolve the conflict.")
    .first()
    .waitFor();
  assert.equal(await page.getByText("config-center change update").count(), 0);

  await page.getByRole("button", { name: "Edit", exact: true }).click();
  await page.getByRole("radio", { name: "Mine" }).check();
  await page.getByRole("button", { name: "Use this" }).click();
  await node.publish(key, "a: 1\nb: 5\nc: 6\nd: 1\n");
  await page.getByRole("button", { name: "Save" }).click();
  await page.getByText("Release 3 was published in the meantime, and conflicts").waitFor();
  await page.getByRole("radio", { name: "Mine" }).check();
  await page.getByRole("button", { name: "Use this" }).click();
  await page.getByRole("button", { name: "Save" }).click();
  await page.getByRole("button", { name: "Save" }).waitFor({ state: "detached" });
  await node.request("POST", `changes/${number}/publish`, {});
  assert.equal(await node.request("GET", `configs/${key}`), "a: 1\nb: 5\nc: 2\nd: 1\n");
});

test("an administrator publishes in an emergency, and says why", async () => {
  const page = await console.open("/apps/shop/prod/default/application.yaml");
  await page.locator(".cm-line", { hasText: "wait: 5" }).click();
  await page.keyboard.press("End");
  await page.keyboard.type("0");
  await page.getByRole("button", { name: "Propose change" }).click();
  await page.getByRole("button", { name: "Emergency publish" }).click();
  await page.getByRole("textbox", { name: "Why is this an emergency?" }).fill("the shop is down");
  await page.keyboard.press("Enter");
  await eventually("it is live", async () => /wait: 50\n/.test(await live()));
  await page.getByRole("tab", { name: "History" }).click();
  await page.getByText("the shop is down", { exact: true }).waitFor();
});

test("a rollback and a deletion of several configs are proposed where changes need approvals", async () => {
  const page = await console.open("/apps/shop/prod/default/application.yaml", as("anna"));
  await page.getByRole("button", { name: "Roll back", exact: true }).click();
  await page.getByRole("textbox", { name: "Title" }).fill("Back to the smaller pool");
  await page.getByRole("button", { name: "Request a review" }).click();
  await page.getByRole("heading", { level: 1, name: "Back to the smaller pool" }).waitFor();

  const table = await console.open("/apps/shop", as("anna"));
  await table.getByRole("checkbox", { name: "Select application.yaml" }).check();
  await table.getByRole("button", { name: "Delete" }).click();
  await table.getByRole("dialog").getByRole("checkbox", { name: "prod" }).check();
  await table.getByRole("button", { name: "Request a review" }).click();
  await table.getByRole("heading", { level: 1, name: "Delete configs: application.yaml" }).waitFor();
  assert.match(await live(), /size/, "nothing was published");
});

test("an edit is merged with what others save or publish meanwhile, and the page asks before it is lost", async () => {
  const contents = (size: number) => ({ edits: [{ address: key, content: `pool:\n  size: ${size}\n  wait: 5\n` }] });
  const { number } = await node.request<{ number: number }>("POST", "changes", {
    title: "Pool",
    ...contents(70),
  });
  const page = await console.open(`/changes/${number}`, as("anna"));
  await page.getByRole("button", { name: "Edit" }).click();
  await page.locator(".cm-line", { hasText: "wait: 5" }).click();
  await page.keyboard.press("End");
  await page.keyboard.type("5");
  await node.request("PUT", `changes/${number}`, { title: "Larger pool", ...contents(80) });
  await page.getByRole("heading", { level: 1, name: "Larger pool" }).waitFor();
  await page.getByRole("button", { name: "Save" }).click();
  await page.getByRole("alert").getByText("Not saved yet").waitFor();
  for (const hasText of ["size: 80", "wait: 55"]) await page.locator(".cm-line", { hasText }).waitFor();
  const stored = async (of: number) =>
    (await node.request<{ edits: { content: string }[] }>("GET", `changes/${of}`)).edits[0]?.content;
  assert.equal(await stored(number), contents(80).edits[0]?.content);

  const asked = page.waitForEvent("dialog").then(async (dialog) => (await dialog.dismiss(), dialog.message()));
  await page.getByRole("main").getByRole("link", { name: "Changes" }).click();
  assert.match(await asked, /What you have typed is not saved/);

  await node.request("POST", `changes/${number}/reviews`, { verdict: "close" });
  await page.getByText("Saving opens a new one.").waitFor();
  await page.getByRole("button", { name: "Save" }).click();
  await page.getByRole("heading", { level: 1, name: `#${number + 1}` }).waitFor();
  assert.equal(await stored(number + 1), "pool:\n  size: 80\n  wait: 55\n");
});

test("the diff comes first, and the only main button is the next step", async (t) => {
  const fleet = await new Fleet(node, key).start(1);
  t.after(() => fleet.stop());
  const edits = [{ address: key, content: "pool:\n  size: 90\n" }];
  const { number } = await node.request<{ number: number }>("POST", "changes", { title: "Steps", edits });
  const page = await console.open(`/changes/${number}`, as("ben"));
  const main = page.locator("main .mantine-Button-root:is([data-variant=filled], :not([data-variant]))");
  const mainIs = async (label: string) => {
    await main.getByText(label, { exact: true }).waitFor();
    assert.deepEqual(await main.allInnerTexts(), [label]);
  };

  await page.getByText("Needs 1 more approval").waitFor();
  await mainIs("Approve");
  const [diff, button] = [await page.locator(".cm-merge-b").boundingBox(), await main.boundingBox()];
  assert.ok(diff && button && diff.y + diff.height < button.y);

  await page.getByRole("textbox", { name: "Review", exact: true }).fill("Why?");
  await page.getByRole("button", { name: "Request changes" }).click();
  await mainIs("Request another review");
  await node.request("PUT", `changes/${number}`, {});
  await page.getByRole("button", { name: "Approve" }).click();
  await mainIs("Publish");

  await node.request("POST", `changes/${number}/publish`, { targeting: { percent: 100 } });
  await mainIs("Publish to all");
  await main.getByText("Publish to all").click();
  await page.getByRole("dialog").getByRole("button", { name: "Publish" }).click();
  await page.getByText("Published", { exact: true }).first().waitFor();
  assert.deepEqual(
    (await node.activeChanges(key)).filter(({ audience }) => audience),
    [],
  );
});

test("a developer is told what the change waits for, and an auditor why its content is hidden", async () => {
  for (const role of ["developer", "auditor"]) await node.addUser(role, as(role).password, { role });
  const token = await node.logIn("developer", as("developer").password);
  const number = await node.openChange(key, "pool:\n  size: 93\n", { title: "Mine" }, token);
  const page = await console.open(`/changes/${number}`, as("developer"));
  await page.getByText("Needs 1 more approval").waitFor();
  assert.doesNotMatch(await page.getByRole("region", { name: "Actions" }).innerText(), /role/);
  const auditors = await console.open(`/changes/${number}`, as("auditor"));
  await auditors.getByText("because your role does not let you read it").waitFor();
});

test("the user who created a pipeline's access key is told why that rules out approving", async () => {
  const pipeline = await node.request<{ key: string }>("POST", "keys", {
    application: "shop",
    environment: "prod",
    role: "publisher",
    name: "shop-ci",
  });
  const request = { title: "From Git", edits: [{ address: key, content: "pool:\n  size: 95\n" }] };
  const { number } = await node.request<{ number: number }>("POST", "changes", request, pipeline.key);
  const page = await console.open(`/changes/${number}`);
  await page.getByText("You created the access key that submitted this change").waitFor();
  await page.getByText("shop-ci", { exact: true }).first().waitFor();
  assert.doesNotMatch(await page.getByRole("main").innerText(), /ck_/);
});

test("older changes are loaded on request", async () => {
  for (let count = 0; count <= 20; count++) {
    const edits = [{ address: "prod/shop/default/closed.txt", content: String(count), format: "text" }];
    const opened = { title: `Closed ${count}`, edits };
    const { number } = await node.request<{ number: number }>("POST", "changes", opened);
    await node.request("POST", `changes/${number}/reviews`, { verdict: "close" });
  }
  const page = await console.open("/?config=prod/shop/default/closed.txt");
  const oldest = page.getByRole("link", { name: "Closed 0", exact: true });
  await page.getByRole("link", { name: "Closed 20" }).waitFor();
  assert.equal(await oldest.count(), 0);
  await page.getByRole("button", { name: "Show older changes" }).click();
  await oldest.waitFor();
  assert.equal(await page.getByRole("button", { name: "Show older changes" }).count(), 0);
});

test("a change that needs no approval and has none is not shown as approved", async () => {
  await node.request("PUT", "environments/dev", { approvals: 0 });
  const edits = [{ address: "dev/shop/default/optional.yaml", content: "a: 1\n" }];
  await node.request("POST", "changes", { title: "Unreviewed", edits });
  const page = await console.open("/?show=open");
  await page.getByRole("listitem").filter({ hasText: "Unreviewed" }).getByText("Open", { exact: true }).waitFor();
});

test("the start page shows a schedule, its failure, and a rollback that one more click cannot undo", async () => {
  const key = "dev/undo/default/a.yaml";
  for (const pool of [5, 0]) await node.publish(key, `pool: ${pool}\n`);
  const page = await console.open("/?application=undo");
  const rows = page.getByRole("listitem", { name: /^Change #/ });
  const bad = Number((await rows.first().getAttribute("aria-label"))?.split("#")[1]);
  await rows
    .first()
    .getByRole("button", { name: /^Roll back/ })
    .click();
  await page.getByRole("button", { name: "Roll back 1 config" }).click();
  const title = rows.first().getByRole("link", { name: `Roll back #${bad}` });
  await title.waitFor();
  assert.equal(await rows.first().getByRole("button").count(), 0);
  await title.click();
  await page.getByRole("button", { name: /^Undo rollback/ }).click();
  await page.getByText(`This restores values that were rolled back by #${bad + 1}.`).waitFor();
  await page.getByRole("button", { name: "Restore 1 config" }).click();
  await page.getByRole("link", { name: `This rolls back change #${bad}` }).click();
  await page.getByRole("link", { name: `Its content is live again, through change #${bad + 2}` }).waitFor();
  await page
    .getByRole("listitem")
    .getByRole("link", { name: `Change #${bad + 1}` })
    .waitFor();

  await page.goto(`${console.url}/console/?application=undo`);
  const later = await node.openChange(key, "pool: 7\n", { title: "Later" });
  await node.request("POST", `changes/${later}/publish`, { publish_at: "2099-01-01T00:00:00Z" });
  await rows.getByText(/^Scheduled for [\d-]+ [\d:]+ UTC/).waitFor();
  // A short schedule cannot be made to fail without a race, so the reason of the node is added to its answer.
  const problem = { code: "conflict", reason: "schedule_missed", message: "it was due at 2026-01-02T03:04:05.000Z" };
  await page.route(/\/v1\/changes\?.*application=undo/, async (route) => {
    const { items } = (await (await route.fetch()).json()) as { items: object[] };
    const failed = { publisher: undefined, publish_at: undefined, problem: problem.message, problem_error: problem };
    await route.fulfill({ json: { items: [{ ...items[0], ...failed, approvals_needed: 1 }] } });
  });
  await page.reload();
  await rows.getByText("Publish failed").waitFor();
  await rows.getByText(/^it was due at [\d-]+ [\d:]+ UTC/).waitFor();
  await page.unrouteAll({ behavior: "ignoreErrors" });
});

test("the author is not told to wait for an approval that is not needed", async () => {
  const edits = [{ address: "dev/free/default/a.yaml", content: "pool: 6\n" }];
  await node.publish("dev/free/default/a.yaml", "pool: 5\n");
  const { number } = await node.request<{ number: number }>("POST", "changes", { title: "Optional", edits });
  const page = await console.open(`/changes/${number}`);
  await page.getByRole("textbox", { name: "Review", exact: true }).waitFor();
  assert.equal(await page.getByText(ownChange).count(), 0);
});

test("a change is scheduled during a freeze time, the schedule is canceled, and it is closed and opened again", async (t) => {
  const number = await node.openChange(key, "pool:\n  size: 11\n", { title: "Tonight" });
  const page = await console.open(`/changes/${number}`, as("anna"));
  const dialog = page.getByRole("dialog");
  await page.getByRole("button", { name: "Approve" }).click();
  await page.getByText("1 of 1 approved").waitFor();
  const until = new Date(Date.now() + 3_600_000).toISOString();
  await node.request("PUT", "environments/prod", { freezes: [{ from: "2020-01-01T00:00:00Z", until }] });
  t.after(() => node.request("PUT", "environments/prod", { freezes: [] }));
  await page.getByText("prod is frozen until").waitFor();
  await page.getByRole("button", { name: "Publish" }).click();
  await dialog.getByLabel("Time").fill(`${new Date(Date.now() + 2 * 86_400_000).toISOString().slice(0, 10)}T03:00`);
  await dialog.getByRole("button", { name: "Schedule" }).click();
  await page.getByText(/^Scheduled for .* by anna$/).waitFor();
  await page
    .getByRole("listitem")
    .getByText(/^[\d-]+ 03:00:00 UTC/)
    .waitFor();
  await page.getByRole("button", { name: "Cancel publish" }).click();
  await page.getByText(/^Scheduled for/).waitFor({ state: "detached" });
  await page.getByRole("button", { name: "Close", exact: true }).click();
  await dialog.getByRole("button", { name: "Close" }).click();
  await page.getByRole("button", { name: "Try again" }).click();
  await page.getByRole("heading", { level: 1, name: `Tonight #${number + 1}` }).waitFor();
});

test("an open change that lacks its approval is published in an emergency, with a reason", async () => {
  const number = await node.openChange(
    key,
    "pool:\n  size: 12\n",
    { title: "Urgent" },
    await node.logIn("anna", as("anna").password),
  );
  const page = await console.open(`/changes/${number}`);
  await page.getByRole("button", { name: "Emergency" }).click();
  await page.getByRole("menuitem", { name: "Publish" }).click();
  await page.getByRole("textbox", { name: "Why is this an emergency?" }).fill("the shop is down");
  await page.getByRole("button", { name: "Emergency publish" }).click();
  await page.getByText("Published", { exact: true }).waitFor();
  assert.match(await live(), /size: 12\n/);
  await page.goto(`${console.url}/console/`);
  await page.getByRole("listitem").filter({ hasText: "Urgent" }).getByText("published by admin").waitFor();
});
