// Single values: where they come from, who changed them, encryption, and the search for them.
import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { test } from "node:test";

import { setUpConsole } from "./console.ts";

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
  assert.equal(await page.getByRole("combobox", { name: "Environment" }).inputValue(), "prod");
  await explanation.getByRole("definition").getByText("prod", { exact: true }).waitFor();
  await page.getByRole("button", { name: "Options" }).click();
  await page.getByRole("textbox", { name: "Profiles" }).waitFor();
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

test("the format changes without an edit, and encrypting a reference in env is warned about", async () => {
  await console.node.publish("dev/wide/default/vars", "HOST=db\nURL=${HOST}/shop\n", "format=text");
  const page = await console.open("/apps/wide/dev/default/vars");
  await page.getByRole("combobox", { name: "Format" }).selectOption("env");
  await page.getByRole("button", { name: "Publish", exact: true }).click();
  await page.getByText("The format changes from text to env.").waitFor();
  await page.getByRole("button", { name: "Publish to dev" }).click();
  await page.getByText("Release 2 is live").waitFor();
  await page.locator(".cm-line", { hasText: "URL=" }).click();
  await page.getByRole("button", { name: "Encrypt this value" }).click();
  await page.getByRole("dialog").getByText("programs will get ${HOST} as plain text").waitFor();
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

  const other = await console.open(path, { username: "lin", password });
  await other.locator(".cm-encrypted").click();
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
