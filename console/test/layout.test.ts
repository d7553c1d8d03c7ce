// Tables are readable, and names that users must read in full are not cut off.
import assert from "node:assert/strict";
import { test } from "node:test";
import type { Locator } from "playwright-core";

import { setUpConsole } from "./console.ts";
import { goTo, waitForIdle } from "./idle.ts";
import { seed, seededPages } from "./pages.ts";

const console = setUpConsole({ empty: true });
const { node } = console;

// Whether the element, or a box around it, hides a part of its content.
const isTruncated = (text: Locator) =>
  text.evaluate((element) => {
    for (let box: Element | null = element; box; box = box.parentElement) {
      const overflows = box.scrollWidth > box.clientWidth || box.scrollHeight > box.clientHeight + 1;
      if (overflows && getComputedStyle(box).overflowX === "hidden") return true;
    }
    return false;
  });

// Runs in the browser. The table of values is left out: it has a column for each environment, and scrolls by design.
const findTableFaults = () =>
  [...document.querySelectorAll<HTMLTableElement>("main table.mantine-Table-table")].flatMap((table) => {
    const faults: string[] = [];
    if (table.offsetWidth > (table.parentElement as HTMLElement).clientWidth + 1) faults.push("wider than its place");
    if (table.getBoundingClientRect().right > innerWidth) faults.push("wider than the window");
    for (const head of table.querySelectorAll("th"))
      if (head.offsetWidth < 56 || head.scrollWidth > head.clientWidth) faults.push(`${head.innerText} is too narrow`);
    for (const control of table.querySelectorAll<HTMLElement>("td button, td select")) {
      const cell = (control.closest("td") as HTMLElement).getBoundingClientRect();
      if (control.getBoundingClientRect().right > cell.right + 1)
        faults.push(`${control.ariaLabel ?? control.innerText} is cut off`);
    }
    return faults.map((fault) => `${table.ariaLabel}: ${fault}`);
  });

test("the tables of all pages are readable at 1024 and 1280 pixels", async (t) => {
  await seed(node);
  t.after(() => node.request("DELETE", "notifications/subscriptions/team")); // Later tests publish.
  const key = { application: "shop", environment: "prod", description: "Pipeline", addresses: ["10.0.0.0/24"] };
  await node.request("POST", "keys", key);
  const page = await console.open("/apps");
  const faults: string[] = [];
  for (const path of seededPages) {
    await goTo(page, path);
    if ((await page.getByRole("table").count()) === 0) continue;
    for (const width of [1024, 1280]) {
      await page.setViewportSize({ width, height: 800 });
      await waitForIdle(page);
      await page.evaluate(() => new Promise(requestAnimationFrame)); // A table learns its new width during a frame.
      await waitForIdle(page);
      faults.push(...(await page.evaluate(findTableFaults)).map((fault) => `${path} at ${width}: ${fault}`));
    }
  }
  assert.deepEqual(faults, []);

  await goTo(page, "/access?tab=keys");
  await page.setViewportSize({ width: 1024, height: 800 });
  for (const text of [key.description, "10.0.0.0/24"])
    assert.equal(await isTruncated(page.getByRole("definition").getByText(text)), false, "a folded column is shown");
});

test("the page Instances shows the whole name of a config", async () => {
  const key = "staging/order-service/default/application-datasource.yaml";
  await node.publish(key, "pool: 5\n");
  await node.read(key, "orders-1");
  for (const width of [1280, 390]) {
    const page = await console.open("/instances", { width });
    assert.equal(
      await isTruncated(page.getByRole("link", { name: "application-datasource.yaml" })),
      false,
      `${width} px`,
    );
  }
});

test("a phone shows the whole name of a role", async () => {
  await node.addApplication("payment-gateway");
  const grant = { role: "publisher", application: "payment-gateway", environment: "staging" };
  await node.addUser("anna", "a-long-password-1", grant);
  const page = await console.open("/access", { width: 390 });
  assert.equal(await isTruncated(page.getByRole("table").getByText("payment-gateway")), false);
});
