// The two sides of a comparison: an environment, an application or a cluster in it, or one config.
import type { Schemas } from "../../api/client";
import type { ConfigAddress } from "../../api/address";

export interface Scope {
  env: string;
  app?: string | undefined;
  cluster?: string | undefined;
  name?: string | undefined;
}

export function parseScope(text: string | undefined): Scope | undefined {
  if (!text) return undefined;
  const [env = "", app, cluster, ...name] = text.split("/");
  return { env, app: app || undefined, cluster: cluster || undefined, name: name.join("/") || undefined };
}

export const formatScope = ({ env, app, cluster, name }: Scope) =>
  [env, app, app && cluster, app && cluster && name].filter(Boolean).join("/");

// Where one side says less than the other, it means the same.
export const completeScope = (scope: Scope, other: Scope): Scope => ({
  env: scope.env,
  app: scope.app ?? other.app,
  cluster: scope.cluster ?? other.cluster,
  name: scope.name ?? other.name,
});

// What a config is called within the place: equal names on both sides belong together.
export const relativeName = (scope: Scope, { application, cluster, name }: Schemas["Config"]) =>
  [scope.app ? "" : application, scope.cluster ? "" : cluster, name].filter(Boolean).join("/");

export function resolveAddress(scope: Scope, name: string): ConfigAddress {
  const rest = name.split("/");
  const app = scope.app ?? rest.shift() ?? "";
  const cluster = scope.cluster ?? rest.shift() ?? "";
  return { env: scope.env, app, cluster, name: rest.join("/") };
}
