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

// Fills in the parts that `scope` omits from `other`.
export const completeScope = (scope: Scope, other: Scope): Scope => ({
  env: scope.env,
  app: scope.app ?? other.app,
  cluster: scope.cluster ?? other.cluster,
  name: scope.name ?? other.name,
});

// Chooses the sides that are missing, in the direction of a promotion: the neighbor of the given side, or else the last
// two environments, with `app`. Returns undefined if there are fewer than two environments.
export function suggestScopes(
  from: Scope | undefined,
  to: Scope | undefined,
  environments: readonly string[],
  app: string | undefined,
): [Scope, Scope] | undefined {
  const given = from ?? to ?? { env: environments.at(-1) ?? "", app };
  const index = environments.indexOf(given.env);
  const [previous, next] = [environments[index - 1], environments[index + 1]];
  const env = from ? (next ?? previous) : (previous ?? next);
  if (env === undefined) return undefined;
  return from ? [given, { ...given, env }] : [{ ...given, env }, given];
}

// Returns the config's path relative to the scope. Configs with equal paths are compared with each other.
export const relativeName = (scope: Scope, { application, cluster, name }: Schemas["Config"]) =>
  [scope.app ? "" : application, scope.cluster ? "" : cluster, name].filter(Boolean).join("/");

export function resolveAddress(scope: Scope, name: string): ConfigAddress {
  const rest = name.split("/");
  const app = scope.app ?? rest.shift() ?? "";
  const cluster = scope.cluster ?? rest.shift() ?? "";
  return { env: scope.env, app, cluster, name: rest.join("/") };
}
