// What the console offers with the grants of a user.
import assert from "node:assert/strict";
import { test } from "node:test";

import type { Schemas } from "../src/api/client.ts";
import { createPermissionCheck } from "../src/api/permissions.ts";

const roles: Schemas["Roles"]["items"] = [
  { name: "publisher", permissions: ["read", "publish"], description: "" },
  { name: "viewer", permissions: ["read"], description: "" },
];
const grant = (role: Schemas["Role"], scope: Partial<Schemas["Grant"]>) => ({
  role,
  environment: "",
  application: "",
  team: "",
  ...scope,
});
const app = (name: string, team: string) => ({ name, team, description: "", created: "" });

test("grants are for environments, applications and teams", () => {
  const grants = [grant("publisher", { environment: "prod", application: "shop" }), grant("viewer", { team: "trade" })];
  const can = createPermissionCheck(grants, roles, [app("shop", ""), app("cart", "trade")]);
  assert.ok(can("publish"));
  assert.ok(!can("operate"));
  assert.ok(can("publish", { environment: "prod" }));
  assert.ok(!can("publish", { environment: "dev" }));
  assert.ok(can("publish", { environment: "prod", application: "shop" }));
  assert.ok(!can("publish", { environment: "dev", application: "shop" }));
  assert.ok(!can("publish", { application: "cart" }));
  assert.ok(can("read", { environment: "dev", application: "cart" }));
  assert.ok(!can("read", { environment: "dev", application: "shop" }));
});

test("a role for a team also changes the shared configs that it owns", () => {
  const shared = { ...app("application", ""), config_teams: { "redis.yaml": "cache" } };
  const can = createPermissionCheck([grant("publisher", { team: "cache" })], roles, [shared]);
  assert.ok(can("publish", { application: "application", config: "redis.yaml" }));
  assert.ok(!can("publish", { application: "application", config: "other.yaml" }));
  assert.ok(!can("publish", { application: "application" }));
});

test("only an administrator of a whole environment may bypass its rules", () => {
  const admin: typeof roles = [{ name: "admin", permissions: ["emergency"], description: "" }];
  const canBypass = (scope: Partial<Schemas["Grant"]>) =>
    createPermissionCheck([grant("admin", scope)], admin, [app("shop", "trade")])("emergency", { application: "shop" });
  assert.ok(canBypass({ environment: "prod" }));
  assert.ok(!canBypass({ team: "trade" }));
  assert.ok(!canBypass({ application: "shop" }));
});

test("asking about 10,000 applications does not go through all grants and applications each time", () => {
  let canRead = 0;
  const counted = <T extends object>(all: T[]) =>
    all.map((item) => new Proxy(item, { get: (target, name) => (canRead++, Reflect.get(target, name) as unknown) }));
  const names = Array.from({ length: 10_000 }, (_, index) => `app-${index}`);
  const grants = counted(names.map((name) => grant("publisher", { application: name })));
  const can = createPermissionCheck(grants, roles, counted(names.map((name) => app(name, "trade"))));
  assert.ok(names.every((name) => can("publish", { environment: "prod", application: name })));
  assert.ok(canRead < 20 * names.length, `${canRead} reads`);
});
