import assert from "node:assert/strict";
import { after, before, test } from "node:test";

import { ConsoleFixture } from "./console.ts";
import { startCluster, type Node } from "./node.ts";

let nodes: Node[] = [];
let console: ConsoleFixture;

before(async () => {
  nodes = await startCluster(3);
  console = new ConsoleFixture(nodes[0]);
  await console.start();
});

after(async () => {
  await console.stop();
  await Promise.all(nodes.map((node) => node.remove()));
});

test("a node whose disk hangs is named, with its oldest work, and so is one that is left behind", async () => {
  const page = await console.open("/nodes");
  await page.route("**/v1/cluster", async (route) => {
    const status = (await (await route.fetch()).json()) as { members: { node: number }[] };
    const stalled = { stalled: true, oldest_work: { kind: "write", age_ms: 7000 } };
    const faults: Record<number, object> = { 2: { left_behind: true }, 3: stalled };
    const members = status.members.map((member) => ({ ...member, ...faults[member.node] }));
    await route.fulfill({ json: { ...status, members } });
  });
  await page.getByText("are slow, stalled or left behind").waitFor();
  await page.getByRole("row", { name: "Node 2" }).getByText("left behind").waitFor();
  const row = page.getByRole("row", { name: "Node 3" });
  await row.getByText("writing to its disk for 7 s").waitFor();
  assert.equal(await row.getByText("up to date").count(), 0);
  await page.unrouteAll({ behavior: "ignoreErrors" });
  await page.close();
});

test("an empty backup directory of one node does not mean that the cluster has no backups", async () => {
  const page = await console.open("/nodes");
  const backups = page.getByRole("region", { name: "Backups" });
  await backups.getByText("Other nodes may have backups").waitFor();
  assert.doesNotMatch(await backups.innerText(), /No backups yet/);
  await page.close();
});

test("another node leads, one is lost, and removed", async () => {
  const page = await console.open("/nodes");
  const row = (node: number) => page.getByRole("row", { name: `Node ${node}` });
  await page.getByText(/3 nodes, leader: Node \d/).waitFor();
  await page.getByText("The cluster tolerates the failure of any one node.").waitFor();

  // The node that answers is a follower.
  if ((await row(2).getByText("leader", { exact: true }).count()) === 0) {
    await page.getByRole("button", { name: "Actions for Node 2" }).click();
    await page.getByRole("menuitem", { name: "Make leader" }).click();
    await row(2).getByText("leader", { exact: true }).waitFor();
  }
  await row(3).getByText("up to date").waitFor();

  await nodes[2]?.stop("SIGKILL");
  await page.getByText("Node 3 is not responding").waitFor();
  await row(3).getByText("no response").waitFor();

  const charts = page.getByRole("region", { name: "The last hour" });
  const incomplete = charts.getByText("Incomplete: node 3 did not respond.");
  await charts.getByRole("combobox", { name: "Nodes in the charts" }).click();
  await page.getByRole("option", { name: "Node 3" }).click();
  await incomplete.waitFor();
  await charts.getByRole("combobox", { name: "Nodes in the charts" }).click();
  await page.getByRole("option", { name: "Node 2" }).click();
  await incomplete.waitFor({ state: "hidden" });

  const instances = await console.open("/instances");
  await instances.getByText("Incomplete: node 3 did not respond.").waitFor();
  assert.equal(await instances.getByText("No instances are reading this").count(), 0);
  await instances.close();

  await page.getByRole("button", { name: "Actions for Node 3" }).click();
  await page.getByRole("menuitem", { name: "Remove" }).waitFor();
  assert.equal(await page.getByRole("menuitem", { name: "Make leader" }).count(), 0);
  await page.getByRole("menuitem", { name: "Remove" }).click();
  await page.getByText("Of the 2 remaining voters, 2 must be running").waitFor();
  await page.getByRole("dialog").getByRole("button", { name: "Remove" }).click();
  await page.getByText(/2 nodes, leader: Node \d/).waitFor();
  assert.equal(await row(3).count(), 0);
});
