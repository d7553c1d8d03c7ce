// All pages of the console, and a node full of what they show, for tests that go through all of them.
import type { Server } from "./node.ts";

export const emptyPages = [
  "/",
  "/apps",
  "/?show=in_progress",
  "/compare",
  "/search",
  "/instances",
  "/audit",
  "/access",
  "/access?tab=teams",
  "/access?tab=teams&team=d1",
  "/access?tab=keys",
  "/settings?tab=environments",
  "/settings?tab=notifications",
  "/nodes",
];

const config = "/apps/shop/prod/default/application.yaml";

export const seededPages = [
  ...emptyPages,
  "/passwords",
  "/search?q=port",
  "/search?q=nowhere",
  "/apps/shop",
  "/apps/shop?tab=instances",
  "/apps/shop?tab=explain",
  "/apps/shop?tab=explain&environment=prod&key=server.port&instance=node",
  "/apps/shop?tab=access",
  "/apps/shop?tab=keys",
  "/apps/shop?tab=connect",
  "/apps/bare",
  config,
  "/apps/shop/prod/default/features.properties",
  "/apps/shop/prod/default/passwords.yaml",
  `${config}?tab=history`,
  `${config}?tab=instances`,
  `${config}?tab=schema`,
  "/changes/10", // published
  "/changes/11", // a gray release
  "/changes/12", // open
  "/changes/13", // stopped
  "/compare?from=staging&to=prod",
  "/nothing-here",
];

// All names, contents and search terms, for tests that check only the texts of the console itself.
export const names = [
  "shop",
  "bare",
  "dev",
  "staging",
  "prod",
  "default",
  "application.yaml",
  "features.properties",
  "passwords.yaml",
  "admin",
  "Administrator",
  "system",
  "anonymous",
  "node",
  "lin",
  "port",
  "nowhere",
  "canary",
  "team",
  "t1",
];

export async function seed(node: Server) {
  for (const application of ["shop", "bare"]) await node.addApplication(application, { team: "d1" });
  for (const environment of ["dev", "staging", "prod"]) {
    const scope = `${environment}/shop/default`;
    await node.publish(`${scope}/application.yaml`, `server:\n  port: ${environment === "prod" ? 80 : 8080}\n`);
    await node.publish(`${scope}/features.properties`, "a=1\nb=2\n");
    await node.publish(`${scope}/passwords.yaml`, "p: 1\n", "secret=true");
  }
  const item = "prod/shop/default/application.yaml";
  await node.read(item); // an instance that will be outdated
  await node.publish(item, "server:\n  port: 81\n", "comment=c1");
  await node.request("PUT", `drafts/${item}`, "server:\n  port: 82\n");
  await node.openChange(item, "server:\n  port: 83\n", { targeting: { name: "canary", percent: 50 } });
  await node.request("PUT", "schemas/*/shop/*/application.yaml", { type: "object" });
  await node.openChange("staging/shop/default/features.properties", "a=2\n", { title: "t1" });
  const stopped = await node.openChange("dev/shop/default/features.properties", "a=3\n", {
    targeting: { steps: { percents: [10, 50], interval: "1h" } },
  });
  await node.request("POST", `changes/${stopped}/stop`, {});
  await node.request("PUT", "notifications/subscriptions/team", { address: "http://192.0.2.1/" });
  await node.addUser("lin", "a-long-password-1", { role: "developer", application: "shop" });
}
