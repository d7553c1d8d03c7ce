// Names that users must read in full are not cut off.
import assert from "node:assert/strict";
import { test } from "node:test";
import type { Locator } from "playwright-core";

import { setUpConsole } from "./console.ts";

const console = setUpConsole();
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

test("the page Instances shows the whole name of a config", async () => {
  const key = "staging/order-service/default/application-datasource.yaml";
  await node.publish(key, "pool: 5\n");
  await node.read(key);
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
