// Each query declares in its `meta` which commits change its data. ESLint requires that. liveUpdates.ts repeats the query.
//
//   meta: dependsOn(["config"], { env, app })
//   meta: { live: false }                        never repeated after a commit
import { parseAddress } from "./address";

// Describes what a commit changed. `kind` is the audit action up to the dot. Global kinds have no environment or
// application.
export interface ChangeEvent {
  kind: string;
  environment?: string;
  application?: string;
}

type Meta = {
  live: boolean | ((change: ChangeEvent, data: unknown) => boolean);
  throttleMs?: number; // ms, at least, between two repetitions
};

declare module "@tanstack/react-query" {
  interface Register {
    queryMeta: Meta;
  }
}

// Each of these can cause the others: a publish removes a draft, and the last step of a change publishes configs.
const configKinds = ["config", "draft", "change"] as const;

// All other kinds repeat every live query: unknown ones, and those that change permissions (user, grant, team,
// application, environment).
const narrowKinds = [
  ...configKinds,
  ...(["schema", "mapping", "environment_keys", "subscription", "cluster", "import", "node", "encryption"] as const),
  ...(["key", "token", "audit"] as const),
];

type Kind = (typeof narrowKinds)[number];

const hasKind = (kinds: readonly string[], { kind }: ChangeEvent) => kinds.includes(kind);

export const affectsAll = (change: ChangeEvent) => !hasKind(narrowKinds, change);

// What is absent means all.
interface Scope {
  env?: string | undefined;
  app?: string | undefined;
}

const isInScope = ({ environment, application }: ChangeEvent, { env, app }: Scope) =>
  (!environment || !env || environment === env) && (!application || !app || application === app);

// For data that each publish in a large installation changes.
const longThrottleMs = 10_000;

// Returns query metadata that refetches after changes of these kinds in any of the scopes, or anywhere if none is
// given. The kind "config" includes drafts and changes.
export function dependsOn(kinds: Kind[], ...scopes: Scope[]): Meta {
  const hasConfigs = kinds.includes("config");
  const effectiveKinds = hasConfigs ? [...kinds, ...configKinds] : kinds;
  const effectiveScopes = scopes.length > 0 ? scopes : [{}];
  return {
    live: (change) => hasKind(effectiveKinds, change) && effectiveScopes.some((scope) => isInScope(change, scope)),
    throttleMs: hasConfigs && effectiveScopes.some(({ app }) => !app) ? longThrottleMs : 0,
  };
}

export const dependsOnPermissions = dependsOn([]);

export const dependsOnAnyCommit: Meta = { live: true, throttleMs: longThrottleMs };

// For the drafts or active changes of all applications. A publish adds none, but can change those of its
// application. `getAddresses` returns the configs in the data.
export const dependsOnListed = <T>(kind: Kind, getAddresses: (data: T) => string[]): Meta => ({
  live: (change, data) =>
    change.kind === kind ||
    change.kind === "change" ||
    (hasKind(configKinds, change) &&
      (!data || getAddresses(data as T).some((address) => isInScope(change, parseAddress(address))))),
  throttleMs: kind === "draft" ? longThrottleMs : 0,
});
