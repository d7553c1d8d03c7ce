// Each query declares in its `meta` which commits change its data. ESLint requires that. live.ts repeats the query.
//
//   meta: dependsOn(["config"], { env, app })
//   meta: { live: false }                        never repeated after a commit
import { parseKey } from "./keys";

// `kind` is the part of an audit action before the dot. Kinds without a place have no environment and application.
export interface Change {
  kind: string;
  environment?: string;
  application?: string;
}

type Meta = {
  live: boolean | ((change: Change, data: unknown) => boolean);
  pause?: number; // ms, at least, between two repetitions
};

declare module "@tanstack/react-query" {
  interface Register {
    queryMeta: Meta;
  }
}

// Each of these can cause the others: a publish removes a draft, and a change request starts a gray release.
const configKinds = ["config", "draft", "gray", "release", "change_request"] as const;

// All other kinds repeat every live query: unknown ones, and those that change permissions (user, grant, team,
// application, environment).
const narrowKinds = [
  ...configKinds,
  ...(["schema", "mapping", "environment_keys", "subscription", "cluster", "import", "node", "encryption"] as const),
  ...(["key", "token", "audit"] as const),
];

type Kind = (typeof narrowKinds)[number];

const isAmong = (kinds: readonly string[], { kind }: Change) => kinds.includes(kind);

export const affectsAll = (change: Change) => !isAmong(narrowKinds, change);

// What is absent means all.
interface Place {
  env?: string | undefined;
  app?: string | undefined;
}

const isIn = ({ environment, application }: Change, { env, app }: Place) =>
  (!environment || !env || environment === env) && (!application || !app || application === app);

// For data that each publish in a large installation changes.
const longPause = 10_000;

// "config" includes drafts, gray releases and change requests. Without places: anywhere.
export function dependsOn(kinds: Kind[], ...places: Place[]): Meta {
  const hasConfigs = kinds.includes("config");
  const all = hasConfigs ? [...kinds, ...configKinds] : kinds;
  const where = places.length > 0 ? places : [{}];
  return {
    live: (change) => isAmong(all, change) && where.some((place) => isIn(change, place)),
    pause: hasConfigs && where.some(({ app }) => !app) ? longPause : 0,
  };
}

export const dependsOnPermissions = dependsOn([]);

export const dependsOnAnyCommit: Meta = { live: true, pause: longPause };

// For drafts, gray releases or change requests of all applications. A publish adds none, but can change those of its
// application. `keysOf` returns the configs in the data.
export const dependsOnListed = <T>(kind: Kind, keysOf: (data: T) => string[]): Meta => ({
  live: (change, data) =>
    change.kind === kind ||
    change.kind === "change_request" ||
    (isAmong(configKinds, change) && (!data || keysOf(data as T).some((key) => isIn(change, parseKey(key))))),
  pause: kind === "draft" ? longPause : 0,
});
