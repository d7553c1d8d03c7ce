// The one way between environments, and differences that ignore what belongs to an environment.
import assert from "node:assert/strict";
import { test } from "node:test";

import { findViolations } from "./axe.ts";
import { setUpConsole } from "./console.ts";

const console = setUpConsole();
const { node } = console;

const settings = (environment: string, pool: number, ttl: number) =>
  `nodes: r1.${environment}:6379\ndocs: https://${environment}.example.com\npool: ${pool}\nttl: ${ttl}\n`;

test("after a publish the config is promoted; addresses stay, and each row says why", async () => {
  await node.publish("dev/shop/default/a.yaml", settings("dev", 1, 1));
  await node.publish("staging/shop/default/a.yaml", settings("staging", 1, 1));
  await node.publish("staging/shop/default/a.yaml", settings("staging", 50, 1));
  const page = await console.open("/apps/shop/dev/default/a.yaml");
  await page.locator(".cm-line", { hasText: "ttl" }).click();
  await page.keyboard.press("End");
  await page.keyboard.type("0");
  await page.getByRole("button", { name: "Publish", exact: true }).click();
  await page.getByRole("button", { name: "Publish to dev" }).click();
  await page.getByRole("button", { name: "Promote to staging" }).click();

  const row = (key: string) => page.getByRole("dialog").getByRole("group", { name: key, exact: true });
  await row("nodes").getByText("Keeps its value in staging").waitFor();
  await row("Conflict: pool").getByText("Differs, and this is the first promotion").waitFor();
  assert.deepEqual(await findViolations(page), []);
  for (const key of ["ttl", "pool"]) {
    await row(`Conflict: ${key}`).getByRole("button", { name: "Take from dev" }).click();
    await row(key).getByText("Your choice").waitFor();
  }
  await row("pool").getByRole("button", { name: "Always keep this key" }).click();
  await row("pool").getByText("Keeps its value in staging").waitFor();
  await row("docs").getByRole("checkbox").click();
  await row("docs").getByRole("checkbox", { checked: true }).waitFor();

  await page.getByText("Keys that are always kept").click();
  await page.getByLabel("Patterns for shop").first().fill("*.size");
  await page.keyboard.press("Enter");
  await page.getByText("*.size", { exact: true }).waitFor();
  await page.getByRole("button", { name: "Save as drafts" }).click();
  await page.getByText("1 draft saved in staging").waitFor();
  assert.equal(
    await node.request("GET", "drafts/staging/shop/default/a.yaml"),
    settings("staging", 50, 10).replace("//staging", "//dev"),
  );
  const { applications } = await node.request<{ applications: unknown }>("GET", "environment-keys");
  assert.deepEqual(applications, [{ application: "shop", patterns: ["pool", "*.size"] }]);
});

test("a key that both environments have changed needs a decision", async () => {
  for (const [environment, content] of [
    ["staging", "pool: 1\nttl: 1\n"],
    ["prod", "pool: 1\nttl: 1\n"],
    ["staging", "pool: 2\nttl: 1\n"],
    ["prod", "pool: 3\nttl: 3\n"],
  ] as const)
    await node.publish(`${environment}/mail/default/a.yaml`, content);
  const page = await console.open("/compare?from=staging/mail&to=prod/mail");
  await page.getByRole("button", { name: "Promote to prod" }).click();
  await page.getByText("pool: prod has 3, staging has 2").waitFor();
  await page.getByText("Not changed in staging since release 1").waitFor();
  assert.ok(await page.getByRole("button", { name: "Save as drafts" }).isDisabled());
  assert.deepEqual(await findViolations(page), []);
  await page.getByRole("button", { name: "Take from staging" }).click();
  await page.getByRole("button", { name: "Save as drafts" }).click();
  await page.getByText("1 draft saved in prod").waitFor();
  assert.equal(await node.request("GET", "drafts/prod/mail/default/a.yaml"), "pool: 2\nttl: 3\n");
});

test("a promotion keeps the edits of the draft, and the comments and keys of the target", async () => {
  const specific = (value: string, items: string) => `DBPASS: ${value}1\nREDISHOST: ${value}2\nallowed: [${items}]\n`;
  await node.publish("staging/bank/default/a.yaml", `# staging\npool: 1\nttl: 1\n${specific("s", "a")}`);
  const kept = specific("p", "a, own");
  await node.publish("prod/bank/default/a.yaml", `# prod\nown: 1\npool: 1 # load\n${kept}`);
  await node.request("PUT", "drafts/prod/bank/default/a.yaml", `# prod\nmine: 1\nown: 1\npool: 1 # load\n${kept}`);
  const page = await console.open("/compare?from=staging/bank&to=prod/bank");
  await page.getByRole("button", { name: "Promote to prod" }).click();
  const row = (key: string) => page.getByRole("dialog").getByRole("group", { name: key, exact: true });
  await row("mine").getByText("Already in your draft in prod").waitFor();
  await row("own").getByText("Only in prod").waitFor();
  for (const key of ["DBPASS", "REDISHOST", "allowed"]) {
    await row(`Conflict: ${key}`).getByRole("button", { name: "Keep as in prod" }).click();
    await row(`Conflict: ${key}`).waitFor({ state: "detached" });
  }
  await page.getByRole("button", { name: "Save as drafts" }).click();
  await page.getByText("1 draft saved in prod").waitFor();
  assert.equal(
    await node.request("GET", "drafts/prod/bank/default/a.yaml"),
    `# prod\nmine: 1\nown: 1\npool: 1 # load\nttl: 1\n${kept}`,
  );
});

test("a config that differs only in its addresses is not marked as different", async () => {
  for (const [environment, pool] of [
    ["staging", 2],
    ["prod", 1],
  ] as const) {
    await node.publish(`${environment}/cart/default/redis.yaml`, settings(environment, 1, 1));
    await node.publish(`${environment}/cart/default/app.yaml`, settings(environment, pool, 1));
  }
  const page = await console.open("/apps/cart");
  await page.getByRole("link", { name: "app.yaml: staging differs from prod" }).waitFor();
  assert.equal(await page.getByRole("link", { name: "redis.yaml: staging differs" }).count(), 0);

  await page.goto(`${console.url}/console/compare?from=staging/cart&to=prod/cart`);
  await page.getByText("1 of 2 configs differs · 1 key differs").waitFor();
  await page.getByRole("switch", { name: "Include environment-specific keys (4)" }).click();
  await page.getByText("2 of 2 configs differ · 5 keys differ").waitFor();
  await page.getByRole("searchbox", { name: "Filter by config or key" }).fill("pool");
  await page.getByRole("row").filter({ hasText: "redis.yaml" }).waitFor({ state: "detached" });
  await page.getByRole("row").filter({ hasText: "app.yaml" }).waitFor();
});
