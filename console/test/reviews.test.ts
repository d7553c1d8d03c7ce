// The page of a change, on three nodes: the summary, reviewers, and comments at their lines.
import assert from "node:assert/strict";
import { test } from "node:test";

import { findViolations } from "./axe.ts";
import { setUpConsole } from "./console.ts";

const console = setUpConsole({
  cluster: true,
  prepare: async (node) => {
    for (const name of ["anna", "ben"]) await node.addUser(name, `a password of ${name}`, { role: "publisher" });
    await node.request("PUT", "environments/prod", { approvals: 1 });
  },
});
const { node } = console;

const as = (username: string) => ({ username, password: `a password of ${username}` });

// Publishes a config, and returns an edit of it.
async function raised(number: number, timeout = 500) {
  const address = `prod/shop/default/service-${number}.yaml`;
  const text = (value: number) => `pool:\n  size: 10\nredis:\n  timeout: ${value}\n`;
  await node.request("PUT", "environments/prod", { approvals: 0 });
  await node.publish(address, text(200));
  await node.request("PUT", "environments/prod", { approvals: 1 });
  return { address, content: text(timeout) };
}

const open = async (edits: object[]) =>
  (await node.request<{ number: number }>("POST", "changes", { title: "Wait longer", edits })).number;

test("a change of 15 configs has a summary and reviewers, and Approve is one click away", async () => {
  const edits = [];
  for (let count = 1; count <= 15; count++) edits.push(await raised(count));
  const number = await open(edits);
  const page = await console.open(`/changes/${number}`, as("ben"));
  await page.getByText("redis.timeout 200 → 500 in 15 configs").waitFor();
  await page.getByText("Can approve: anna, ben").waitFor();
  const approve = page.getByRole("button", { name: "Approve" });
  await page.getByRole("button", { name: "Approve", disabled: false }).waitFor();
  await page.getByRole("button", { name: "Jump to actions" }).click();
  assert.ok(((await approve.boundingBox())?.y ?? Infinity) < 780);

  await page.getByRole("button", { name: "Choose" }).click();
  await page.getByRole("option", { name: "anna" }).click();
  await page.getByRole("button", { name: "Request review" }).click();
  await page.getByText("Can also approve: ben").waitFor();

  await approve.click();
  await page.getByText("Approved", { exact: true }).waitFor();
  await page.getByRole("textbox", { name: "Review", exact: true }).fill("Not before Monday");
  await page.getByRole("button", { name: "Request changes" }).click();
  await page.getByRole("status").getByText("ben requested changes").waitFor();

  const authors = await console.open("/?show=waiting");
  await authors.getByRole("link", { name: "Wait longer" }).click();
  await authors.getByRole("textbox", { name: "Response" }).fill("It is Monday");
  await authors.getByRole("button", { name: "Request another review" }).click();
  await page.getByText("It is Monday").waitFor();
  await approve.waitFor();
});

test("the summary names the config of a change that only one has", async () => {
  const page = await console.open(`/changes/${await open([await raised(16), await raised(17, 900)])}`);
  await page.getByText("redis.timeout 200 → 900 in service-17.yaml").waitFor();
});

test("Approve waits for the difference", async () => {
  const page = await console.open("/", as("ben"));
  let release!: () => void;
  const released = new Promise<void>((resolve) => (release = resolve));
  await page.route(/DiffView.*\.(js|tsx)/, (route) => released.then(() => route.continue()));
  await page.goto(`${console.url}/console/changes/${await open([await raised(20)])}`, { waitUntil: "commit" });
  await page.getByRole("button", { name: "Approve", disabled: true }).waitFor();
  release();
  await page.getByRole("button", { name: "Approve", disabled: false }).waitFor();
});

test("a thread stands at its line, moves with it, and is outdated when the line changes", async () => {
  const { address, content } = await raised(30);
  const number = await open([{ address, content }]);
  const correct = (text: string) => node.request("PUT", `changes/${number}`, { edits: [{ address, content: text }] });
  const page = await console.open(`/changes/${number}`, as("ben"));
  const line = content.split("\n").findIndex((item) => item.includes("500")) + 1;
  await page.locator(".cm-merge-b .cm-lineNumbers .cm-gutterElement", { hasText: String(line) }).click();
  await page.getByRole("textbox", { name: "Comment on service-30.yaml" }).and(page.locator(":focus")).waitFor();
  await page.keyboard.type("why 500?");
  await page.keyboard.press("Control+Enter");
  const atLine = page.locator(".cm-line:has-text('timeout: 500') + .cm-note").getByRole("article");
  await atLine.getByRole("button", { name: "Reply" }).click();
  await page.keyboard.type("Redis is far away");
  await page.keyboard.press("Control+Enter");
  await atLine.getByRole("paragraph").getByText("Redis is far away").waitFor();
  assert.deepEqual(await findViolations(page), []);

  await correct(`# A new line\n${content}`);
  await page.getByText("# A new line").waitFor();
  await atLine.getByText("why 500?").waitFor();

  await correct((await raised(30, 300)).content);
  const thread = page.getByRole("article");
  await thread.getByText("outdated").waitFor();
  await thread.getByText("timeout: 500").waitFor();
  await thread.getByRole("button", { name: "Resolve" }).click();
  await thread.getByRole("button", { name: "2 comments" }).waitFor();
  assert.equal(await page.getByText("why 500?").count(), 0);
});
