// Releases under control: gray releases, schemas, promotion, notifications, and the rules of environments.
import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { test } from "node:test";

import { findViolations } from "./axe.ts";
import { setUpConsole } from "./console.ts";
import { eventually } from "./node.ts";

const key = "prod/shop/default/application.yaml";
const page = "/apps/shop/prod/default/application.yaml";
const yaml = "pool:\n  size: 10\n  wait: 5\n";

const console = setUpConsole({
  settings: { CONFIG_CENTER_NOTIFICATIONS_RECEIVERS: "any" },
  prepare: async (node) => {
    await node.addApplication("shop");
    await node.publish(key, yaml);
  },
});
const { node } = console;

const live = (header: Record<string, string> = {}) =>
  fetch(`${node.url}/v1/configs/${key}`, { headers: header }).then((response) => response.text());

test("a changed text goes to some instances first, and then to all", async () => {
  const opened = await console.open(page);
  await opened.locator(".cm-line", { hasText: "size: 10" }).click();
  await opened.keyboard.press("End");
  await opened.keyboard.type("0");
  await opened.getByRole("button", { name: "Publish", exact: true }).click();
  await opened.getByRole("button", { name: "To some instances first" }).click();
  const form = opened.getByRole("dialog", { name: "Start a gray release" });
  await form.getByRole("textbox", { name: "Percentage of instances" }).fill("100");
  await form.getByRole("combobox", { name: "Labels" }).fill("blue");
  await opened.keyboard.press("Enter");
  await form.getByRole("button", { name: "Start a gray release" }).click();

  const canary = opened.getByRole("region", { name: "Deployment" });
  await canary.getByText("blue").waitFor();
  assert.deepEqual(await findViolations(opened), []);
  const { key: access } = await node.request<{ key: string }>("POST", "keys", { application: "shop" });
  const authorization = { Authorization: `Bearer ${access}` };
  assert.equal(await live(authorization), yaml);
  assert.match(
    await live({ ...authorization, "X-Config-Instance": "shop-1", "X-Config-Labels": "blue" }),
    /size: 100\n/,
  );
  await opened.goto(`${console.url}/console${page}?tab=instances`);
  await opened
    .getByRole("row", { name: /shop-1/ })
    .getByRole("link", { name: /^#\d/ })
    .click();
  await opened.getByRole("button", { name: "Publish to all" }).click();
  await opened.getByRole("dialog").getByRole("button", { name: "Publish" }).click();
  await eventually("all have it", async () => /size: 100\n/.test(await live(authorization)));
});

test("what is typed in a form stays when another user changes the gray release or the schema", async () => {
  const number = await node.openChange(key, "pool:\n  size: 20\n", { targeting: { percent: 10 } });
  const gray = await console.open(`/changes/${number}`);
  await gray.getByRole("button", { name: "Select instances" }).click();
  const percent = gray.getByRole("textbox", { name: "Percentage of instances" });
  await percent.fill("40");
  await node.request("POST", `changes/${number}/publish`, { targeting: { percent: 30 } });
  await gray.getByText("30% of instances", { exact: true }).waitFor();
  assert.equal(await percent.inputValue(), "40");
  await node.request("POST", `changes/${number}/stop`, {});

  const pattern = "*/typed/*/a.yaml";
  await node.publish("prod/typed/default/a.yaml", "port: 80\n");
  await node.request("PUT", `schemas/${pattern}`, { properties: { port: { maximum: 100 } } });
  const schemas = await console.open("/apps/typed/prod/default/a.yaml?tab=schema");
  const schema = schemas.getByRole("region", { name: pattern });
  await schema.getByRole("button", { name: "Edit" }).click();
  await schema.locator(".cm-content").click();
  await schemas.keyboard.type("typed");
  await node.addUser("ben", "a password of ben", { role: "admin" });
  const ben = await node.logIn("ben", "a password of ben");
  await node.request("PUT", `schemas/${pattern}`, { properties: { port: { maximum: 200 } } }, ben);
  await schema.getByText("Saved by ben").waitFor();
  assert.match((await schema.locator(".cm-content").textContent()) ?? "", /typed/);
});

test("a schema is proposed, completes keys, and stops what does not satisfy it", async () => {
  const opened = await console.open(`${page}?tab=schema`);
  await opened.getByRole("button", { name: "Add a schema" }).click();
  await opened.getByRole("button", { name: "Generate from published configs" }).click();
  await opened.locator(".cm-line", { hasText: '"pool"' }).first().waitFor();
  await opened.getByRole("button", { name: "Check" }).click();
  await opened.getByText("1 published config checked: no problems.").waitFor();
  await opened.getByRole("button", { name: "Save" }).click();
  await opened.getByRole("region", { name: "*/shop/*/application.yaml" }).waitFor();

  await opened.getByRole("tab", { name: "Text" }).click();
  await opened.locator(".cm-line", { hasText: "wait: 5" }).click();
  await opened.keyboard.press("End");
  await opened.keyboard.type("\nsi");
  await opened.locator(".cm-tooltip-autocomplete").getByText("size").waitFor();
  await opened.keyboard.press("Escape");
  for (let count = 0; count < 6; count++) await opened.keyboard.press("Backspace");
  await opened.keyboard.type(" many");
  await opened
    .getByRole("list", { name: "Problems" })
    .getByText(/pool\.wait must/)
    .waitFor();
});

test("a schema that is being written stays while one looks at the text of the config", async () => {
  await node.publish("prod/looks/default/a.yaml", "port: 80\n");
  const opened = await console.open("/apps/looks/prod/default/a.yaml?tab=schema");
  const schema = opened.getByRole("tabpanel", { name: "Schema" });
  await schema.getByRole("button", { name: "Add a schema" }).click();
  await schema.locator(".cm-content").click();
  await opened.keyboard.type("typed");
  await opened.getByRole("tab", { name: "Text" }).click();
  await opened.locator(".cm-line", { hasText: "port: 80" }).waitFor();
  await opened.getByRole("tab", { name: "Schema" }).click();
  await schema.locator(".cm-line", { hasText: "typed" }).waitFor();
});

test("a schema with a typo in its pattern can be corrected, and one that a release violates needs a second look", async () => {
  await node.publish("prod/typo/default/a.yaml", "port: 80\n");
  await node.request("PUT", "schemas/*/tpyo/*/a.yaml", { required: ["host"] });
  const opened = await console.open("/apps/typo/prod/default/a.yaml?tab=schema");
  await opened.getByText(/that do(es)? not apply to this config/).click();
  const schema = opened.getByRole("region", { name: "*/tpyo/*/a.yaml" });
  await schema.getByRole("button", { name: "Edit" }).click();
  await schema.getByRole("textbox", { name: "Applies to" }).fill("*/typo/*/a.yml");
  await schema.getByText("This pattern does not match prod/typo/default/a.yaml").waitFor();
  assert.ok(await schema.getByRole("button", { name: "Save" }).isDisabled());

  await schema.getByRole("textbox", { name: "Applies to" }).fill("*/typo/*/a.yaml");
  await schema.getByRole("button", { name: "Save" }).click();
  await schema.getByText("1 published config violates the schema").waitFor();
  await assert.rejects(node.request("GET", "schemas/*/typo/*/a.yaml"));
  await schema.getByRole("button", { name: "Save anyway" }).click();
  await opened.getByRole("region", { name: "*/typo/*/a.yaml" }).waitFor();
  await schema.waitFor({ state: "detached" });
});

test("a schema with keywords that have no effect is saved with a warning", async () => {
  const pattern = "*/legacy/*/a.yaml";
  await node.publish("prod/legacy/default/a.yaml", "port: 80\n");
  await node.request("PUT", `schemas/${pattern}`, {
    $schema: "http://json-schema.org/draft-07/schema#",
    definitions: { port: { type: "integer" } },
    properties: { port: { $ref: "#/definitions/port", maximum: 1023 } },
  });
  const opened = await console.open("/apps/legacy/prod/default/a.yaml?tab=schema");
  const schema = opened.getByRole("region", { name: pattern });
  const warning = /line 1: .* ignores keywords next to \$ref: maximum\. Wrap the \$ref in allOf/;
  await schema.getByRole("button", { name: "Edit" }).click();
  await schema.getByRole("button", { name: "Check" }).click();
  await schema.getByText(warning).waitFor();
  await schema.getByRole("button", { name: "Save" }).click();
  await opened.getByRole("alert").getByText(warning).waitFor();
});

test("what is promoted keeps addresses, and asks for those that the target lacks", async () => {
  const spring = (port: number) => `server:\n  port: ${port}\n`;
  await node.publish(
    "staging/cart/default/a.yaml",
    `${spring(2)}spring:\n  datasource:\n    url: jdbc:mysql://test/cart\n`,
  );
  await node.publish("prod/cart/default/a.yaml", spring(1));
  const opened = await console.open("/compare?from=staging/cart&to=prod/cart");
  await opened.getByRole("button", { name: "Promote to prod" }).click();
  const dialog = opened.getByRole("dialog");
  await dialog.getByRole("button", { name: "Take from staging" }).click();
  await dialog.getByText("Your choice").waitFor();
  await dialog.getByRole("textbox", { name: "spring.datasource.url" }).fill("jdbc:mysql://db/cart");
  assert.deepEqual(await findViolations(opened), []);
  await dialog.getByRole("button", { name: "Save as drafts" }).click();
  await opened.getByText("1 draft saved in prod").waitFor();
  assert.match(
    await node.request<string>("GET", "drafts/prod/cart/default/a.yaml"),
    /port: 2\n[^]*jdbc:mysql:\/\/db\/cart/,
  );
  assert.equal(await node.request("GET", "configs/prod/cart/default/a.yaml"), spring(1));
});

test("what is promoted can be reviewed first", async () => {
  await node.publish("staging/till/default/a.yaml", "a: 2\n");
  await node.publish("prod/till/default/a.yaml", "a: 1\n");
  const opened = await console.open("/compare?from=staging/till&to=prod/till");
  await opened.getByRole("button", { name: "Promote to prod" }).click();
  await opened.getByRole("dialog").getByRole("button", { name: "Take from staging" }).click();
  await opened.getByRole("dialog").getByRole("button", { name: "Open a change for review" }).click();
  await opened.getByRole("textbox", { name: "Title" }).fill("Raise a");
  await opened.getByRole("textbox", { name: "Reason" }).fill("One is too few");
  await opened.getByRole("button", { name: "Request a review" }).click();
  await opened.getByRole("heading", { name: "Raise a" }).waitFor();
  await opened.getByText("One is too few").first().waitFor();
});

test("a subscription is tested, and shows what was sent", async () => {
  const receiver = createServer((_, response) => response.end("thanks")).listen(0, "127.0.0.1");
  await once(receiver, "listening");
  try {
    const { port } = receiver.address() as AddressInfo;
    const opened = await console.open("/settings?tab=notifications");
    await opened.getByRole("button", { name: "New subscription" }).click();
    await opened.getByRole("textbox", { name: "Name" }).fill("shop-team");
    await opened.getByRole("textbox", { name: "Address" }).fill(`http://127.0.0.1:${port}/hook`);
    await opened.getByRole("button", { name: "Add", exact: true }).click();
    await opened.getByText("Copy the secret for shop-team now").waitFor();
    await opened.getByRole("button", { name: "I have copied it" }).click();
    await opened.getByRole("button", { name: "Actions for shop-team" }).click();
    await opened.getByRole("menuitem", { name: "Send a test message" }).click();
    await opened.getByText("shop-team accepted the test message").waitFor();
    await node.publish("dev/shop/default/a.txt", "1");
    await opened.getByRole("button", { name: "shop-team", exact: true }).click();
    await opened.getByRole("table", { name: "Deliveries for shop-team" }).getByText("delivered").first().waitFor();
  } finally {
    receiver.close();
  }
});

test("a subscription and an access key are for all applications of a team", async () => {
  await node.addApplication("orders", { team: "retail" });
  const opened = await console.open("/settings?tab=notifications");
  const dialog = opened.getByRole("dialog");
  const selectTeam = async () => {
    await dialog.getByRole("combobox", { name: /^Application/ }).fill("retail");
    await opened.getByRole("option", { name: "All of team retail" }).click();
  };
  await opened.getByRole("button", { name: "New subscription" }).click();
  await dialog.getByRole("textbox", { name: "Name" }).fill("retail-chat");
  await dialog.getByRole("textbox", { name: "Address" }).fill("http://127.0.0.1:1/hook");
  await selectTeam();
  await dialog.getByRole("button", { name: "Add", exact: true }).click();
  await opened.getByRole("row", { name: /retail-chat.*All of team retail/ }).waitFor();

  await opened.goto(`${console.url}/console/access?tab=keys`);
  await opened.getByRole("button", { name: "New access key" }).click();
  await selectTeam();
  await dialog.getByRole("combobox", { name: "Environment" }).click();
  await opened.getByRole("option", { name: "dev", exact: true }).click();
  await dialog.locator("[type=submit]").click();
  await opened.getByRole("row", { name: /All of team retail/ }).waitFor();
});

test("a new subscription does not replace one with the same name", async () => {
  await node.request("PUT", "notifications/subscriptions/team", { address: "http://127.0.0.1:1/hook" });
  const opened = await console.open("/settings?tab=notifications");
  await opened.getByRole("button", { name: "team", exact: true }).waitFor();
  await opened.getByRole("button", { name: "New subscription" }).click();
  const dialog = opened.getByRole("dialog", { name: "New subscription" });
  await dialog.getByRole("textbox", { name: "Name" }).fill("team");
  await dialog.getByRole("textbox", { name: "Address" }).fill("http://127.0.0.1:2/hook");
  await dialog.getByRole("button", { name: "Add", exact: true }).click();
  await dialog.getByText("A subscription with this name already exists").waitFor();
  const { address } = await node.request<{ address: string }>("GET", "notifications/subscriptions/team");
  assert.match(address, /127\.0\.0\.1:1\//);
});

test("an environment gets approvals and a freeze time", async () => {
  const opened = await console.open("/settings?tab=environments");
  await opened.getByRole("combobox", { name: "Approvals needed for changes in staging" }).selectOption("2");
  await opened.getByRole("button", { name: "Freeze times for staging" }).click();
  const dialog = opened.getByRole("dialog", { name: "Freeze times for staging" });
  await dialog.getByText("Every week").click();
  await dialog.getByLabel("First day").selectOption("Thursday");
  await dialog.getByLabel("End time").fill("07:30");
  await dialog.getByRole("button", { name: "Add freeze time" }).click();
  await dialog.getByText("Thu 16:00-Mon 07:30 · Asia/Shanghai").waitFor();
  const { approvals } = await node.request<{ approvals: number }>("GET", "environments/staging");
  assert.equal(approvals, 2);
});

test("on a phone, the palette leads to the approvals, which are removed only after a question", async () => {
  await node.request("PUT", "environments/careful", { approvals: 2 });
  const approvals = async () => (await node.request<{ approvals?: number }>("GET", "environments/careful")).approvals;
  const opened = await console.open("/apps", { width: 390 });
  await opened.getByRole("heading", { name: "Applications" }).waitFor();
  await opened.keyboard.press("Control+k");
  await opened.getByRole("dialog").getByRole("combobox").fill("freeze");
  await opened.getByRole("option", { name: "approvals and freeze times" }).click();
  const field = opened.getByRole("combobox", { name: "Approvals needed for changes in careful" });
  await field.selectOption("0");
  await opened.getByRole("button", { name: "Cancel" }).click();
  await opened.getByRole("button", { name: "Cancel" }).waitFor({ state: "detached" });
  assert.equal(await approvals(), 2);
  await field.selectOption("0");
  await opened.getByRole("button", { name: "Remove approvals" }).click();
  await eventually("they are removed", async () => (await approvals()) === undefined);
});

test("the reason of a weekly freeze time is shown when publishing", async () => {
  await node.request("PUT", "environments/closed", {});
  await node.publish("closed/shop/default/a.txt", "open\n");
  const always = ["Mon 00:00-Fri 00:00", "Thu 00:00-Mon 01:00"];
  const freezes = always.map((weekly) => ({ weekly, zone: "UTC", reason: "stocktaking" }));
  await node.request("PUT", "environments/closed", { freezes });
  const mark = { name: /^closed is frozen until .*: stocktaking$/ };
  await (await console.open("/apps/shop")).getByRole("img", mark).waitFor();
  const opened = await console.open("/apps/shop/closed/default/a.txt");
  await opened.getByRole("img", mark).waitFor();
  await opened.locator(".cm-line", { hasText: "open" }).click();
  await opened.keyboard.type("typed");
  await opened.getByRole("button", { name: "Propose change" }).click();
  await opened.getByText(/closed is frozen until .* stocktaking/).waitFor();
});

test("two freeze times are removed one right after the other", async () => {
  const freezes = ["Mon 01:00-Mon 02:00", "Tue 01:00-Tue 02:00", "Wed 01:00-Wed 02:00"];
  await node.request("PUT", "environments/quiet", { freezes: freezes.map((weekly) => ({ weekly, zone: "UTC" })) });
  const opened = await console.open("/settings?tab=environments");
  await opened.getByRole("button", { name: "Freeze times for quiet" }).click();
  await opened.getByRole("button", { name: "Remove Mon" }).waitFor();
  await opened.route(/\/v1\/environments\?limit=1000$/, () => undefined); // the page still shows all of them
  for (const day of ["Mon", "Tue"]) {
    await opened.getByRole("button", { name: `Remove ${day}` }).click();
    const confirm = opened.getByRole("button", { name: "Remove freeze time" });
    await confirm.click();
    await confirm.waitFor({ state: "detached" });
  }
  await eventually("only one is left", async () => {
    const { freezes: left } = await node.request<{ freezes: { weekly: string }[] }>("GET", "environments/quiet");
    return left.length === 1 && left[0]?.weekly.startsWith("Wed");
  });
});
