// What the console offers with the grants of a user.
import assert from "node:assert/strict";
import { test } from "node:test";

import type { Schemas } from "../src/api/client.ts";
import { mayWith } from "../src/api/permissions.ts";

const roles: Schemas["Roles"]["items"] = [
  { name: "publisher", permissions: ["read", "publish"], description: "" },
  { name: "viewer", permissions: ["read"], description: "" },
];
const grant = (role: Schemas["Role"], place: Partial<Schemas["Grant"]>) => ({
  role,
  environment: "",
  application: "",
  team: "",
  ...place,
});
const app = (name: string, team: string) => ({ name, team, description: "", created: "" });

test("grants are for environments, applications and teams", () => {
  const grants = [grant("publisher", { environment: "prod", application: "shop" }), grant("viewer", { team: "trade" })];
  const may = mayWith(grants, roles, [app("shop", ""), app("cart", "trade")]);
  assert.ok(may("publish"));
  assert.ok(!may("operate"));
  assert.ok(may("publish", { environment: "prod" }));
  assert.ok(!may("publish", { environment: "dev" }));
  assert.ok(may("publish", { environment: "prod", application: "shop" }));
  assert.ok(!may("publish", { environment: "dev", application: "shop" }));
  assert.ok(!may("publish", { application: "cart" }));
  assert.ok(may("read", { environment: "dev", application: "cart" }));
  assert.ok(!may("read", { environment: "dev", application: "shop" }));
});

test("a role for a team also changes the shared configs that it owns", () => {
  const shared = { ...app("application", ""), config_teams: { "redis.yaml": "cache" } };
  const may = mayWith([grant("publisher", { team: "cache" })], roles, [shared]);
  assert.ok(may("publish", { application: "application", config: "redis.yaml" }));
  assert.ok(!may("publish", { application: "application", config: "other.yaml" }));
  assert.ok(!may("publish", { application: "application" }));
});

test("asking about 10,000 applications does not go through all grants and applications each time", () => {
  let reads = 0;
  const counted = <T extends object>(all: T[]) =>
    all.map((one) => new Proxy(one, { get: (target, name) => (reads++, Reflect.get(target, name) as unknown) }));
  const names = Array.from({ length: 10_000 }, (_, index) => `app-${index}`);
  const grants = counted(names.map((name) => grant("publisher", { application: name })));
  const may = mayWith(grants, roles, counted(names.map((name) => app(name, "trade"))));
  assert.ok(names.every((name) => may("publish", { environment: "prod", application: name })));
  assert.ok(reads < 20 * names.length, `${reads} reads`);
});
