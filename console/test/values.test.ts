// Single values: where they come from, who changed them, the table, encryption, and the search for them.
import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { test } from "node:test";
import type { Page } from "playwright-core";

import { setUpConsole } from "./console.ts";
import { ambiguousStrings } from "./node.ts";

const password = "a-long-password-1";
const directory = "prod/shop/default";

const console = setUpConsole({
  cluster: true,
  prepare: async (node) => {
    await node.request("PUT", "environments/prod", { production: true });
    await node.addUser("lin", password, { role: "publisher", application: "shop" });
    await node.publish(`${directory}/application.yaml`, "pool:\n  size: 20\n");
    await node.publish(`${directory}/application-eu.yaml`, "name: shop\npool:\n  size: 10\n");
    const smaller = "name: shop\npool:\n  size: 3\n";
    await node.request(
      "PUT",
      `configs/${directory}/application-eu.yaml?comment=fewer`,
      smaller,
      await node.logIn("lin", password),
    );
  },
});

test("blame names the author of each line, also while one types, and leads to the explanation", async () => {
  const page = await console.open("/apps/shop/prod/default/application-eu.yaml");
  await page.getByRole("button", { name: "Blame" }).click();
  const note = page.getByRole("note", { name: "Blame" });
  await note.getByText("admin").waitFor();
  await page.locator(".cm-line").first().click();
  await page.keyboard.press("Control+Home");
  await page.keyboard.type("# new\n");
  await page.keyboard.press("ArrowUp");
  await note.getByText("This line is not published.").waitFor();
  await page.locator(".cm-blame").getByText("lin").click();
  await note.getByText(/release 2 · Change #\d+ · “fewer”/).waitFor();
  assert.match(await page.locator(".cm-activeLine").innerText(), /size: 3/);

  await page.getByRole("button", { name: "Explain", exact: true }).click();
  const explanation = page.getByRole("region", { name: "Explanation" });
  await explanation.getByRole("heading", { name: "pool.size = 3" }).waitFor();
  await explanation.getByRole("row", { name: /20.*application\.yaml, line 2.*Lower priority/ }).waitFor();
  await page.getByRole("textbox", { name: "Profiles" }).fill("");
  await page.keyboard.press("Enter");
  await explanation.getByRole("heading", { name: "pool.size = 20" }).waitFor();
  assert.equal(await page.getByRole("main").getByRole("textbox").count(), 1, "unused options are folded away");
  await page.getByRole("button", { name: "Options (prod)" }).click();
  await page.getByRole("textbox", { name: "Profiles" }).waitFor();
});

test("the table shows problems, comments and changes, and adds and removes keys of YAML", async () => {
  const key = "dev/shop/default/table.yaml";
  await console.node.publish(key, "pool:\n  size: 5 # keep small\nold: 1\n");
  const size = { type: "integer" };
  await console.node.request("PUT", `schemas/${key}`, { properties: { pool: { properties: { size } } } });
  const page = await console.open("/apps/shop/dev/default/table.yaml?tab=table");
  const row = page.getByRole("row", { name: /pool\.size/ });
  await row.getByText("keep small").waitFor();
  await row.getByRole("textbox").fill("fifty");
  await page.keyboard.press("Enter");
  await row.getByText("published: 5").waitFor();
  await row.getByText(/integer/).waitFor();
  await setValue(page, "pool.size", "50");
  await page.getByRole("button", { name: "Remove old" }).click();
  await page.getByText("Removed: old").waitFor();
  await page.getByRole("textbox", { name: "Key", exact: true }).fill("pool.idle");
  await page.getByRole("textbox", { name: "Value", exact: true }).fill("2");
  await page.keyboard.press("Enter");
  await page.getByRole("row", { name: /pool\.idle new/ }).waitFor();
  await page.getByRole("tab", { name: "Text" }).click();
  await page.locator(".cm-line", { hasText: "idle" }).waitFor();
  assert.deepEqual(
    (await page.locator(".cm-line").allTextContents()).join("\n"),
    "pool:\n  size: 50 # keep small\n  idle: 2\n",
  );
});

const addKey = async (page: Page, key: string, value: string) => {
  await page.getByRole("textbox", { name: "Key", exact: true }).fill(key);
  await page.getByRole("textbox", { name: "Value", exact: true }).fill(value);
  await page.keyboard.press("Enter");
};

const setValue = async (page: Page, key: string, value: string) => {
  await page.getByRole("textbox", { name: `Value of ${key}` }).fill(value);
  await page.keyboard.press("Enter");
};

async function publish(page: Page) {
  await page.getByRole("button", { name: "Publish", exact: true }).click();
  await page.getByRole("button", { name: "Publish to dev" }).click();
  await page.getByText("Release 2 is live").waitFor();
}

// Delays the responses to edits until the result is called.
async function holdEdits(page: Page) {
  let release = () => {};
  const released = new Promise<void>((resolve) => (release = resolve));
  await page.route(/v1\/entries/, async (route) => {
    if (route.request().postData()?.includes('"edits"')) await released;
    await route.continue();
  });
  return release;
}

for (const [format, write] of Object.entries<(keys: string[]) => string>({
  yaml: (keys) => keys.map((key) => `${key}: x\n`).join(""),
  json: (keys) => JSON.stringify(Object.fromEntries(keys.map((key) => [key, "x"])), null, 2),
  toml: (keys) => keys.map((key) => `${key} = "x"\n`).join(""),
  properties: (keys) => keys.map((key) => `${key}=x\n`).join(""),
  env: (keys) => keys.map((key) => `${key}=x\n`).join(""),
}))
  test(`the table of ${format} changes, adds and removes keys, and programs get strings as they were typed`, async () => {
    const typed = Object.fromEntries(ambiguousStrings.map((value, index) => [`k${index}`, value]));
    await console.node.publish(`dev/${format}/default/application.${format}`, write(["old", ...Object.keys(typed)]));
    const page = await console.open(`/apps/${format}/dev/default/application.${format}?tab=table`);
    for (const [key, value] of Object.entries(typed)) await setValue(page, key, value);
    await page.getByRole("button", { name: "Remove old" }).click();
    await addKey(page, "added", "012345");
    await publish(page);
    assert.deepEqual(await console.node.readValues(`dev/${format}/default`), { ...typed, added: "012345" });
  });

test("a reference in env is still one after the rest of its value is changed", async () => {
  await console.node.publish("dev/linked/default/a.env", "HOST=db\nURL=${HOST}/a\n");
  const page = await console.open("/apps/linked/dev/default/a.env?tab=table");
  await setValue(page, "URL", "${HOST}/b");
  await publish(page);
  assert.deepEqual(await console.node.readValues("dev/linked/default"), { HOST: "db", URL: "db/b" });
});

test("while the node is slow, the table takes more edits, and a draft or a publish waits for them", async () => {
  const key = "dev/slow/default/a.yaml";
  await console.node.publish(key, "a: 1\nb: 2\nc: 3\n");
  const page = await console.open("/apps/slow/dev/default/a.yaml?tab=table");
  const release = await holdEdits(page);
  await setValue(page, "a", "10");
  await setValue(page, "a", "11");
  await page.getByRole("button", { name: "Remove c" }).click();
  await addKey(page, "d", "4");
  await page.getByRole("button", { name: "Save draft" }).click();
  await page.getByRole("button", { name: "Publish", exact: true }).click();
  assert.ok(await page.getByRole("button", { name: "Publish to dev" }).isDisabled());
  const unfinished = page.getByRole("textbox", { name: "Value of b" });
  await unfinished.fill("2000");
  release();
  await page.getByRole("tabpanel", { name: "Table" }).getByText("Draft by admin").waitFor();
  assert.equal(await console.node.request("GET", `drafts/${key}`), "a: 11\nb: 2\nd: 4\n");
  assert.equal(await unfinished.and(page.locator(":focus")).inputValue(), "2000");
});

test("the table shows why the node refuses an edit or a text, and keeps what was typed", async () => {
  await console.node.publish("dev/refused/default/a.yaml", "a: 1\n");
  const page = await console.open("/apps/refused/dev/default/a.yaml?tab=table");
  await addKey(page, "a[5]", "typed");
  const refusal = page.getByRole("alert").filter({ hasText: "Your change to a[5] was not applied" });
  await refusal.waitFor();
  assert.equal(await page.getByRole("textbox", { name: "Value of a[5]" }).inputValue(), "typed");
  await page.getByRole("tab", { name: "Text" }).click();
  await refusal.getByRole("button", { name: "Close" }).click();
  await page.locator(".cm-line").last().click();
  await page.keyboard.type("a: 2");
  await page.getByRole("tab", { name: "Table" }).click();
  await page
    .getByRole("alert")
    .getByText(/line 2.*duplicate key/)
    .waitFor();
});

test("the value at the cursor is encrypted, also after characters of several bytes", async () => {
  await console.node.publish("dev/wide/default/a.json", '{"名称名称名称": "😀😀😀", "a": "first", "b": "last"}');
  const page = await console.open("/apps/wide/dev/default/a.json");
  await page.locator(".cm-line").click();
  await page.keyboard.press("End");
  for (let left = 'st", "b": "last"}'.length; left > 0; left--) await page.keyboard.press("ArrowLeft");
  await page.getByRole("button", { name: "Encrypt this value" }).click();
  assert.equal(await page.getByRole("dialog").getByRole("textbox").inputValue(), "first");
  await page.getByRole("dialog").getByRole("button", { name: "Encrypt", exact: true }).click();
  await page.locator(".cm-encrypted").click();
  await page.getByRole("button", { name: "Reveal" }).click();
  assert.equal(await page.getByRole("textbox", { name: "Value", exact: true }).inputValue(), "first");
});

test("a plain password in prod gets a hint, becomes a chip, and is revealed only with the permission", async () => {
  await console.node.publish(`${directory}/db.yaml`, 'db:\n  password: "hunter\\"2"\n');
  const path = "/apps/shop/prod/default/db.yaml";
  const page = await console.open(path);
  await page.getByRole("button", { name: "Encrypt db.password" }).click();
  await page.getByRole("dialog").getByRole("button", { name: "Encrypt", exact: true }).click();
  await page.locator(".cm-encrypted").waitFor();
  assert.doesNotMatch(await page.locator(".cm-content").innerText(), /hunter|SEALED/);
  await page.keyboard.press("Control+Enter");
  await page.getByRole("button", { name: /^Publish to prod/ }).click();
  await page.getByText("Release 2 is live").waitFor();

  await page.locator(".cm-encrypted").click();
  await page.getByRole("button", { name: "Reveal" }).click();
  assert.equal(await page.getByRole("textbox", { name: "Value", exact: true }).inputValue(), 'hunter"2');

  const other = await console.open(`${path}?tab=table`, { username: "lin", password });
  await other.getByRole("button", { name: "Show or replace db.password" }).click();
  await other.getByRole("textbox", { name: "New value" }).waitFor();
  assert.equal(await other.getByRole("button", { name: "Reveal" }).count(), 0);
});

test("the search takes the words of the palette, counts all results, and exports them", async () => {
  const page = await console.open("/search");
  const field = page.getByRole("textbox", { name: "Search configs" });
  await field.fill("unit 042 prod redis.host");
  await page.getByText("1 result · 1 config").waitFor();
  await page.getByRole("row", { name: /unit-042.*redis\.prod\.example/ }).waitFor();
  await field.fill("pool.size=10");
  await page.getByText("600 results · 600 configs").waitFor();
  await field.fill("pool.size: 3");
  await page.getByText("1 result · 1 config").waitFor();
  const [download] = await Promise.all([
    page.waitForEvent("download"),
    page.getByRole("button", { name: "Export CSV" }).click(),
  ]);
  assert.match(
    await readFile(await download.path(), "utf8"),
    /\r\nshop,prod,default,application-eu\.yaml,3,pool\.size,3\r\n$/,
  );
});
