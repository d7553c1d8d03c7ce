// Subscriptions for mail and chat, for tests/backends/test_console.py, which checks what the receivers get.
import { test } from "node:test";

import { setUpConsole } from "../console.ts";
import { facts, settings } from "./settings.ts";

const console = setUpConsole({ settings, cluster: false });

for (const [name, receiver, address, outcome] of [
  ["mail", "Email", "ops@example.com", "mail accepted the test message"],
  ["some", "Email", "unknown@example.com, dev@example.com", "Some recipients of some are not receiving email"],
  ["slack", "Slack", facts["slack"]!, "slack accepted the test message"],
  ["robot", "DingTalk", facts["dingtalk"]!, "robot accepted the test message"],
] as const)
  test(`${receiver}: ${outcome}`, async () => {
    const page = await console.open("/settings?tab=notifications");
    await page.getByRole("button", { name: "New subscription" }).click();
    const dialog = page.getByRole("dialog");
    await dialog.getByRole("textbox", { name: "Name" }).fill(name);
    await dialog.getByRole("combobox", { name: "Receiver" }).selectOption({ label: receiver });
    await dialog.getByRole("textbox", { name: "Address" }).fill(address);
    if (receiver === "DingTalk") await dialog.getByLabel("Bot secret").fill("SEC123");
    await dialog.getByRole("button", { name: "Add", exact: true }).click();
    await page.getByRole("button", { name: `Actions for ${name}` }).click();
    await page.getByRole("menuitem", { name: "Send a test message" }).click();
    await page.getByText(outcome).waitFor();
  });
