import assert from "node:assert/strict";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { after, before, test } from "node:test";

import { ConsoleFixture } from "./console.ts";
import { startCluster, type Node } from "./node.ts";

const secretKey = "the-secret-key-of-the-store";

// An empty bucket of S3, until it is taken away.
let isStoreAway = false;
const store = createServer((request, response) =>
  isStoreAway ? request.socket.destroy() : response.end("<ListBucketResult></ListBucketResult>"),
);
let nodes: Node[] = [];
let leader: number;
let console: ConsoleFixture;

before(async () => {
  await new Promise<void>((resolve) => store.listen(0, "127.0.0.1", resolve));
  nodes = await startCluster(3, {
    CONFIG_CENTER_BACKUP_STORAGE_TYPE: "s3",
    CONFIG_CENTER_BACKUP_STORAGE_PATH: "backups",
    CONFIG_CENTER_BACKUP_STORAGE_ENDPOINT: `http://127.0.0.1:${(store.address() as AddressInfo).port}`,
    CONFIG_CENTER_BACKUP_STORAGE_CREDENTIALS: `id ${secretKey}`,
  });
  leader = (await nodes[0]!.request<{ leader_id: number }>("GET", "cluster")).leader_id;
  console = new ConsoleFixture(nodes[leader % 3]);
  await console.start();
});

after(async () => {
  await console.stop();
  await Promise.all(nodes.map((node) => node.remove()));
  store.close();
});

test("a follower's page says that the storage is unreachable, and why", async () => {
  const page = await console.open("/nodes");
  const card = page.getByRole("region", { name: "Backups" });
  await card.getByText("No backups yet.").waitFor();
  assert.equal(await page.getByRole("alert").count(), 0);

  isStoreAway = true;
  await page.reload();
  await card.getByText(/cannot read the backup storage: http:\/\/127/).waitFor();
  const alert = page.getByRole("alert").filter({ hasText: "Backups are failing" });
  await alert.getByText(`Node ${leader} reports: cannot read the backup storage`).waitFor();
  assert.ok(!(await page.content()).includes(secretKey));
});
