// After an incident: what instances have had, where it came from, and the way back.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { test } from "node:test";

import { findViolations } from "./axe.ts";
import { setUpConsole } from "./console.ts";

const console = setUpConsole();
const { node } = console;

const getRevision = async (key: string, content: string) =>
  (await node.request<{ revision: number }>("PUT", `configs/${key}`, content)).revision;

test("the content of a stopped gray release is one click from the start page", async () => {
  const key = "dev/cart/default/a.yaml";
  await node.publish(key, "timeout: 3000\n");
  const number = await node.openChange(key, "timeout: 11\n", { targeting: { name: "canary", percent: 50 } });
  await node.request("POST", `changes/${number}/stop`, {});
  const page = await console.open("/?application=cart");
  await page
    .getByRole("listitem")
    .filter({ hasText: "timeout 3000 → 11" })
    .getByRole("link", { name: "canary" })
    .click();
  await page.getByText("Stopped: admin asked for it").waitFor();
  await page.locator(".cm-merge-b").getByText("timeout: 11").waitFor();
  await page.getByRole("link", { name: "a.yaml", exact: true }).click();
  await page.getByRole("tab", { name: "History" }).click();
  await page
    .getByRole("list", { name: "Releases" })
    .getByRole("link", { name: `Change #${number}` })
    .waitFor();
});

test("each release of an imported history can be chosen, although they share one revision", async () => {
  const [first, second, release] = [1, 2, 3].map((day) => ({
    author: "zhang",
    time: `2025-01-0${day}T00:00:00Z`,
    comment: `day ${day}`,
    content: `a: ${day}`,
  }));
  const manifest = { configs: { "default/a.yaml": { format: "yaml", release, earlier: [first, second] } } };
  const buildArchive = `import io, sys, zipfile
with zipfile.ZipFile(packed := io.BytesIO(), "w") as files:
    files.writestr("default/a.yaml", "a: 3")
    files.writestr(".config-center.json", sys.argv[1])
sys.stdout.buffer.write(packed.getvalue())`;
  await node.addApplication("moved");
  const imported = await fetch(`${node.url}/v1/import/dev/moved?migration=true&source=apollo`, {
    method: "POST",
    headers: { Authorization: `Bearer ${await node.logIn("admin", node.password)}` },
    body: execFileSync("python3", ["-c", buildArchive, JSON.stringify(manifest)]),
  });
  assert.equal(imported.status, 200);
  const page = await console.open("/apps/moved/dev/default/a.yaml?tab=history");
  await page.getByRole("button", { name: "day 1" }).click();
  await page.getByRole("button", { name: "Roll back to release 1" }).click();
  await page.getByRole("button", { name: "Roll back dev to release 1" }).click();
  await page.getByRole("button", { name: "Release 4" }).first().waitFor();
  assert.equal(await node.request("GET", "configs/dev/moved/default/a.yaml"), "a: 1");
});

test("a rollback keeps the current password, and warns before it restores the old one", async () => {
  const key = "dev/pay/default/a.yaml";
  await node.publish(key, "timeout: 3000\npassword: old-hunter2\n");
  await node.publish(key, "timeout: 30\npassword: new-hunter3\n");
  const page = await console.open("/apps/pay/dev/default/a.yaml");
  await page.getByRole("button", { name: "Roll back", exact: true }).click();
  await page.getByText("keeps the current value of password").waitFor();
  await page.getByLabel("Keep the current passwords").uncheck();
  await page.getByText("restores an earlier value of password").waitFor();
  await page.getByLabel("Keep the current passwords").check();
  const changes = page.getByRole("region", { name: /^Changes \(now/ });
  assert.deepEqual(await changes.getByText("timeout 30 → 3000").locator("..").allInnerTexts(), ["timeout 30 → 3000"]);
  await page.getByRole("button", { name: "Roll back dev to release 1" }).click();
  await page.getByText("with the current passwords").waitFor();
  assert.equal(await node.request("GET", `configs/${key}`), "timeout: 3000\npassword: new-hunter3\n");
});

test("going back stops a newer gray release, and names the shared config that stays", async () => {
  const key = "dev/mail/default/a.yaml";
  const revision = await getRevision(key, "timeout: 3000\n");
  await node.publish("dev/application/default/application.yaml", "level: debug\n");
  const number = await node.openChange(key, "timeout: 11\n", { targeting: { name: "canary", percent: 50 } });
  const page = await console.open("/?environment=dev&application=mail");
  await page.getByRole("button", { name: "Restore to a point in time" }).click();
  const dialog = page.getByRole("dialog");
  await dialog.getByText("Revision", { exact: true }).click();
  await dialog.getByRole("textbox", { name: "Revision" }).fill(String(revision));
  for (const text of [
    "timeout 11 → 3000",
    `This stops these changes in progress: #${number}.`,
    "also read dev/application",
  ])
    await dialog.getByText(text).waitFor();
  assert.deepEqual(await findViolations(page), []);
  await dialog.getByRole("button", { name: "Roll back 1 config" }).click();
  await page.getByText("1 config was rolled back").waitFor();
  assert.deepEqual(await node.activeChanges(key), []);
});

test("a password in clear text leads to its config, which says that it comes from Git", async () => {
  const source = { repository: "https://git.example.com/acme/configs", commit: "4ed1a48" };
  await fetch(`${node.url}/v1/configs/dev/shop/default/a.yaml`, {
    method: "PUT",
    headers: {
      Authorization: `Bearer ${await node.logIn("admin", node.password)}`,
      "X-Config-Pipeline": new URLSearchParams(source).toString(),
    },
    body: "db:\n  password: hunter2222\n",
  });
  const page = await console.open("/passwords?application=shop", { width: 390 });
  await page.getByText("db.password").waitFor();
  assert.doesNotMatch(await page.getByRole("main").innerText(), /hunter/);
  await page.getByRole("link", { name: "a.yaml:2" }).click();
  const commit = page.getByRole("link", { name: "acme/configs@4ed1a48" });
  assert.equal(await commit.getAttribute("href"), `${source.repository}/commit/${source.commit}`);
  await page.locator(".cm-content").click();
  await page.keyboard.press("Control+End");
  await page.keyboard.type("pool: 1");
  await page.keyboard.press("Control+Enter");
  await page.getByText("A pipeline publishes this config").waitFor();
});

test("a release that was rolled back is not suggested again, but can be chosen", async () => {
  const key = "dev/feed/default/a.yaml";
  for (const timeout of [3000, 30]) await node.publish(key, `timeout: ${timeout}\n`);
  await node.request("POST", `releases/${key}?rollback=1`);
  const page = await console.open("/apps/feed/dev/default/a.yaml?tab=history");
  const toBad = page.getByRole("button", { name: /^Roll back (dev )?to release 2/ });
  await page.locator(".cm-merge-b").waitFor();
  assert.equal(await toBad.count(), 0);
  await page.getByRole("button", { name: /^Release 2/ }).click();
  await toBad.waitFor();

  await page.getByRole("button", { name: "Roll back", exact: true }).click();
  const release = page.getByRole("combobox", { name: "To release" });
  assert.equal(await release.inputValue(), "");
  await release.selectOption("2");
  await page.getByRole("button", { name: "Roll back dev to release 2" }).waitFor();
});
