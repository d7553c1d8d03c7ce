// The configs that an application gets in one cluster: its own, those of the default cluster, and shared ones.
import type { Cell, Config, Row } from "../configs/matrix";
import { hasKeys } from "./document";

// One config name in one environment.
export interface Place extends Cell {
  fallback: Config | undefined; // of the default cluster, if this cluster has no config of its own
  shared: Config[]; // their keys are inherited; the first has priority
  siblings: Config[]; // the same name with another extension: their keys also override shared ones
}

export interface Group {
  name: string;
  row: Row | undefined; // undefined: it is only inherited
  isShared: boolean; // only the shared application has it
  places: Place[]; // by column
}

// Clients ask for a config without its extension.
const stemOf = (name: string) => name.replace(/\.[^./]*$/, "");

// As in Spring Boot.
const extensions = [".properties", ".yml", ".yaml"];
const rankOf = (name: string) => [...extensions, ""].findIndex((extension) => name.endsWith(extension));

function indexOf(all: readonly Row[], cluster: string) {
  const rowsIn = (wanted: string) => new Map(all.filter((row) => row.cluster === wanted).map((row) => [row.name, row]));
  const [rows, defaults] = [rowsIn(cluster), rowsIn("default")];
  const names = [...new Set([...rows.keys(), ...defaults.keys()])];
  const stems = new Map<string, string[]>();
  for (const name of [...names].sort((a, b) => rankOf(a) - rankOf(b)))
    stems.set(stemOf(name), [...(stems.get(stemOf(name)) ?? []), name]);
  const find = (name: string, env: string) =>
    rows.get(name)?.cells[env]?.config ?? defaults.get(name)?.cells[env]?.config;
  const withStem = (name: string, env: string) =>
    (stems.get(stemOf(name)) ?? []).flatMap((one) => find(one, env) ?? []).filter(({ format }) => hasKeys(format));
  return { rows, names, stems, find, withStem };
}

// Clients get any other shared config only if they ask for it.
export const isOptional = ({ isShared, name }: Group) => isShared && stemOf(name) !== "application";

export const isOfProfile = ({ name }: Group) => name.startsWith("application-");

export function groupsOf(rows: readonly Row[], sharedRows: readonly Row[], cluster: string, environments: string[]) {
  const [own, shared] = [indexOf(rows, cluster), indexOf(sharedRows, cluster)];
  const groupOf = (name: string, isShared: boolean): Group => {
    const row = own.rows.get(name);
    const inherits = environments.every((env) => hasKeys(own.find(name, env)?.format ?? "yaml"));
    const places = environments.map((env) => ({
      ...row?.cells[env],
      fallback: row?.cells[env]?.config ? undefined : own.find(name, env),
      shared: inherits ? shared.withStem(name, env) : [],
      siblings: own.withStem(name, env).filter((one) => one.name !== name),
    }));
    return { name, row, isShared, places };
  };
  const isInheriting = ({ places }: Group) => places.some((place) => place.shared.length > 0);
  const groups = own.names.map((name) => groupOf(name, false));
  const covered = new Set(groups.filter(isInheriting).map(({ name }) => stemOf(name)));
  const inherited = [...shared.stems]
    .flatMap(([stem, [name = ""]]) => (covered.has(stem) ? [] : groupOf(name, true)))
    .filter(isInheriting);
  return [...groups, ...inherited.filter((one) => !isOptional(one)), ...inherited.filter(isOptional)];
}

// In order of priority.
export const layersOf = ({ config, fallback, shared }: Place) =>
  [config ?? fallback, ...shared].filter((one) => one !== undefined);

export const isSecret = ({ places }: Group) => places.some((place) => layersOf(place)[0]?.secret);

export const contentsOf = ({ places }: Group) => places.flatMap((place) => [layersOf(place), place.draft ?? []].flat());

// Its keys are loaded only on request.
export const isLarge = (group: Group) => contentsOf(group).some(({ size }) => size > 128 * 1024);

// Known from the checksums alone.
export const isIdentical = ({ places }: Group) =>
  new Set(places.map((place) => String(layersOf(place).map(({ md5 }) => md5))).filter(Boolean)).size <= 1;
