// The first visit: the address of `config-center demo`, and the example in an empty installation.
import assert from "node:assert/strict";
import { test } from "node:test";
import type { Page } from "playwright-core";

import { findViolations } from "./axe.ts";
import { newContext } from "./browser.ts";
import { setUpConsole } from "./console.ts";

const console = setUpConsole({ empty: true });
const { node } = console;

const list = async (path: string) => (await node.request<{ items: Record<string, unknown>[] }>("GET", path)).items;
const contents = () =>
  Promise.all(["applications", "configs", "drafts", "schemas", "changes?state=active"].map(list)).then((all) =>
    all.flat(),
  );

async function load(page: Page) {
  await page.getByRole("button", { name: "Load an example" }).click();
  await page.getByRole("button", { name: "Load", exact: true }).click();
}

async function remove(page: Page) {
  await page.getByRole("button", { name: "Remove the example" }).last().click();
  await page.getByRole("button", { name: "Remove", exact: true }).click();
  await page.getByRole("dialog").waitFor({ state: "detached" });
}

test("the login page causes no refusal; the address of the demo logs in, and loses its password", async () => {
  const context = await newContext(console.browser, {});
  const refused: string[] = [];
  context.on("response", (response) => response.status() === 401 && refused.push(response.url()));
  const login = await console.openIn(context, "/");
  await login.getByRole("button", { name: "Log in" }).waitFor();
  assert.deepEqual(refused, []);

  const page = await console.openIn(context, `/#demo=${encodeURIComponent(node.password)}`);
  await page.getByRole("list", { name: "First steps" }).waitFor();
  assert.equal(page.url(), `${console.url}/console/`);
  assert.deepEqual(await findViolations(page), []);
  await context.close();
});

test("the example changes only its own applications, and can be removed", async () => {
  const others = () => Promise.all(["environments", "users", "keys"].map(list));
  const before = await others();
  const page = await console.open("/");
  await load(page);
  await page.getByRole("dialog").waitFor({ state: "detached" });
  await page
    .getByText(/^Gray release · /)
    .first()
    .waitFor();
  await page.getByText("Let owners book visits online").waitFor();
  assert.deepEqual(await others(), before);
  for (const { application } of await list("configs")) assert.match(String(application), /^petclinic-/);
  assert.match(
    await node.request("GET", "configs/staging/petclinic-visits/default/application.yml"),
    /db\.staging.*size: 25/s,
  );

  // It is now the user's own.
  await node.addApplication("petclinic-vets", { description: "Ours" });
  await page.getByRole("link", { name: "Applications" }).click();
  await remove(page);
  assert.deepEqual(
    new Set((await contents()).map((record) => record["application"] ?? record["name"])),
    new Set(["petclinic-vets"]),
  );
  await node.addApplication("petclinic-vets", { description: "Veterinarians and their specialties" });
  await remove(page);
  assert.deepEqual(await contents(), []);
});

test("a load that fails half-way says so, and offers the removal", async () => {
  await node.request("PUT", "schemas/prod/*/*/*", '{"required": ["team"]}');
  const page = await console.open("/apps");
  await load(page);
  await page.getByText("The example was only partly loaded.").waitFor();
  await remove(page);
  assert.deepEqual(
    (await contents()).map((record) => record["pattern"]),
    ["prod/*/*/*"],
  );
  await node.request("DELETE", "schemas/prod/*/*/*");
});

test("the example is not loaded into a protected environment, nor offered to others than administrators", async () => {
  await node.request("PUT", "environments/prod", { approvals: 1 });
  const page = await console.open("/");
  await load(page);
  await page.getByText("prod has approvals or freeze times").waitFor();
  assert.deepEqual(await contents(), []);

  await node.addUser("paul", "a password of paul", { role: "admin", environment: "dev" }, { role: "publisher" });
  const pauls = await console.open("/", { username: "paul", password: "a password of paul" });
  await pauls.getByRole("link", { name: "Audit log" }).waitFor(); // his roles are known
  await pauls.getByText("No applications yet").waitFor();
  assert.equal(await pauls.getByRole("button", { name: "Load an example" }).count(), 0);
});
