// A running gray release is visible wherever its config is, and has an ordinary way where changes need approvals.
import assert from "node:assert/strict";
import { test } from "node:test";

import { findViolations } from "./axe.ts";
import { setUpConsole } from "./console.ts";
import { eventually } from "./node.ts";
import { waitForIdle } from "./idle.ts";

const console = setUpConsole();
const { node } = console;

test("the config, its application and the list show a gray release, and its instances follow a promotion", async () => {
  const key = "dev/shop/default/application.yaml";
  await node.publish(key, "pool: 5\n");
  await node.request("PUT", `gray/${key}?gray=canary`, { content: "pool: 9\n", labels: ["blue"] });
  const { key: access } = await node.request<{ key: string }>("POST", "keys", { application: "shop" });
  const read = async (name: string, labels: string) => {
    const headers = { Authorization: `Bearer ${access}`, "X-Config-Instance": name, "X-Config-Labels": labels };
    assert.ok((await fetch(`${node.url}/v1/configs/${key}`, { headers })).ok);
  };
  await Promise.all([read("a", "red"), read("b", "red"), read("c", "blue")]);

  const page = await console.open("/apps/shop");
  await page.getByRole("link", { name: "Gray release canary" }).waitFor();
  await page.getByRole("link", { name: /in \w+, Release 1/ }).click();
  await page.getByText("2 have release 1 · 1 has canary (100% of blue)").waitFor();
  await page.getByRole("link", { name: "View gray release" }).waitFor();
  await waitForIdle(page);
  assert.deepEqual(await findViolations(page), []);

  const list = await console.open("/gray");
  await list.getByText("canary (100% of blue) · 1 instance").waitFor();
  await list.getByRole("link", { name: "shop / application.yaml" }).click();
  await waitForIdle(list); // what is still loading moves the buttons
  await list.getByRole("button", { name: "Promote to all" }).click();
  await list.getByRole("dialog").getByRole("button", { name: "Promote to all" }).click();
  await list.getByText("Live on 1 of 3 instances").waitFor(); // none of them has asked again
});

test("with approvals, a gray release for one host starts from a change request, and is abandoned there", async () => {
  await node.publish("prod/mail/default/a.yaml", "pool: 5\n");
  await node.request("PUT", "environments/prod", { approvals: 1 });
  await node.addUser("ben", "a password of ben", { role: "admin" });

  const author = await console.open("/apps/mail/prod/default/a.yaml?tab=gray");
  await author.getByRole("button", { name: "Start a gray release" }).click();
  const form = author.getByRole("form", { name: "Start a gray release" });
  await form.locator(".cm-content").click();
  await author.keyboard.type("wait: 1");
  await form.getByRole("button", { name: "Open a change request" }).click();
  await author.getByRole("heading", { name: "Gray release of a.yaml" }).waitFor();

  const page = await console.open("/changes/1", { username: "ben", password: "a password of ben" });
  await page.getByRole("button", { name: "Approve" }).click();
  await page.getByText("1 of 1 approved").waitFor();
  await page.getByRole("button", { name: "Publish" }).click();
  const dialog = page.getByRole("dialog");
  await dialog.getByText("Some instances", { exact: true }).click();
  // The preview changes the height of the dialog, which would move its controls during a click.
  await dialog.getByRole("group").getByRole("status").waitFor();
  await dialog.getByRole("combobox", { name: "Addresses" }).fill("10.0.0.7");
  await page.keyboard.press("Enter");
  const percent = dialog.getByRole("textbox", { name: "Percentage of instances" });
  // A tenth of one host would be no instance.
  await eventually("the percentage is 100", async () => (await percent.inputValue()) === "100");
  await percent.fill("10");
  await dialog.getByRole("switch", { name: "Widen in automatic steps" }).check();
  await dialog.getByRole("button", { name: "Publish" }).click();

  const gray = page.getByRole("region", { name: "Gray release canary" });
  for (const text of ["10.0.0.7", "50%", "Started by ben, content by admin"]) await gray.getByText(text).waitFor();
  await dialog.waitFor({ state: "detached" });
  await waitForIdle(page);
  assert.deepEqual(await findViolations(page), []);
  await gray.getByRole("button", { name: "Abandon" }).click();
  await page.getByRole("dialog").getByRole("button", { name: "Abandon" }).click();
  await page.getByText("The gray release of this change was abandoned").waitFor();
});

test("Abandon ends a gray release that has just taken a step, but not one that has just got new content", async () => {
  const key = "dev/brake/default/a.yaml";
  await node.publish(key, "pool: 5\n");
  await node.request("PUT", `gray/${key}?gray=canary`, { content: "pool: 6\n", percent: 10 });
  const page = await console.open("/apps/brake/dev/default/a.yaml?tab=gray");
  const gray = page.getByRole("region", { name: "canary" });
  const changes = [{ content: "pool: 7\n", percent: 20 }, { percent: 50 }];
  await page.route(new RegExp(`/v1/gray/${key}\\?gray=`), async (route) => {
    const change = route.request().method() === "DELETE" && changes.shift();
    if (change) await node.request("PUT", `gray/${key}?gray=canary`, change);
    await route.continue();
  });
  const confirm = page.getByRole("dialog").getByRole("button", { name: "Abandon" });

  await waitForIdle(page);
  await gray.getByRole("button", { name: "Abandon" }).click();
  await confirm.click();
  await page.getByText("has changed since revision").waitFor();
  await gray.getByText("20% of instances").waitFor();
  await confirm.click();
  await gray.waitFor({ state: "detached" });
});
