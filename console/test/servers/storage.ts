// The cards of Nodes with a real PostgreSQL, Redis and object store, for tests/backends/test_console.py.
import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { test } from "node:test";

import { setUpConsole } from "../console.ts";
import { binaryPath, type Node } from "../node.ts";
import { facts, settings } from "./settings.ts";

const console = setUpConsole({
  settings,
  cluster: false,
  prepare: async (node) => {
    await node.publish("dev/shop/default/a.yaml", "a: 1\n");
    const env = { ...process.env, ...settings, DATA_DIR: join((node as Node).directory, "data") };
    const backup = (...words: string[]) => execFileSync(binaryPath, ["backup", ...words], { env, encoding: "utf8" });
    backup("verify", (JSON.parse(backup("create", "-o", "json")) as { name: string }).name);
  },
});

test("the cards show what each server has, and which server does not respond", async () => {
  const page = await console.open("/nodes");
  const card = (name: string) => page.getByRole("region", { name, exact: true });
  const server = (name: string, fact: string) => card(name).getByRole("listitem").filter({ hasText: facts[fact]! });
  for (const name of ["Archive", "Redis copy"])
    await card(name)
      .getByText(/^In sync through revision [1-9]/)
      .waitFor();
  await server("Archive", "primary").getByText("primary").waitFor();
  await server("Archive", "stopped_replica").getByText("no response").waitFor();
  await server("Redis copy", "redis").getByText("primary").waitFor();
  await card("Backups").getByText("verified", { exact: true }).waitFor();
  await card("Backups").getByText("Stored in s3://backups/shop").waitFor();
});
