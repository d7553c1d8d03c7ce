// The first visit: the address of `config-center demo`, and an empty installation.
import assert from "node:assert/strict";
import { test } from "node:test";

import { findViolations } from "./axe.ts";
import { newContext } from "./browser.ts";
import { setUpConsole } from "./console.ts";

const console = setUpConsole({ empty: true });
const { node } = console;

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
