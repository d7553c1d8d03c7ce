// The configs that an application gets in one cluster: its own, those of the default cluster, and shared ones.
import { hasKeys } from "../../../api/entries";
import type { MatrixCell, Config, MatrixRow } from "../configs/matrix";

// One config name in one environment.
export interface ConfigSlot extends MatrixCell {
  fallback: Config | undefined; // of the default cluster, if this cluster has no config of its own
  shared: Config[]; // their keys are inherited; the first has priority
  siblings: Config[]; // the same name with another extension: their keys also override shared ones
}

export interface ConfigGroup {
  name: string;
  row: MatrixRow | undefined; // undefined: it is only inherited
  isShared: boolean; // only the shared application has it
  slots: ConfigSlot[]; // by column
}

// Clients ask for a config without its extension.
const fileStem = (name: string) => name.replace(/\.[^./]*$/, "");

// As in Spring Boot.
const extensions = [".properties", ".yml", ".yaml"];
const extensionPriority = (name: string) => [...extensions, ""].findIndex((extension) => name.endsWith(extension));

function buildIndex(all: readonly MatrixRow[], cluster: string) {
  const rowsIn = (requested: string) =>
    new Map(all.filter((row) => row.cluster === requested).map((row) => [row.name, row]));
  const [rows, defaults] = [rowsIn(cluster), rowsIn("default")];
  const names = [...new Set([...rows.keys(), ...defaults.keys()])];
  const stems = new Map<string, string[]>();
  for (const name of [...names].sort((a, b) => extensionPriority(a) - extensionPriority(b)))
    stems.set(fileStem(name), [...(stems.get(fileStem(name)) ?? []), name]);
  const find = (name: string, env: string) =>
    rows.get(name)?.cells[env]?.config ?? defaults.get(name)?.cells[env]?.config;
  const withStem = (name: string, env: string) =>
    (stems.get(fileStem(name)) ?? []).flatMap((name) => find(name, env) ?? []).filter(({ format }) => hasKeys(format));
  return { rows, names, stems, find, withStem };
}

// Returns whether this is a shared config that clients receive only if they request it by name.
export const isOptional = ({ isShared, name }: ConfigGroup) => isShared && fileStem(name) !== "application";

export const isProfileConfig = ({ name }: ConfigGroup) => name.startsWith("application-");

export function buildGroups(
  rows: readonly MatrixRow[],
  sharedRows: readonly MatrixRow[],
  cluster: string,
  environments: string[],
) {
  const [own, shared] = [buildIndex(rows, cluster), buildIndex(sharedRows, cluster)];
  const buildGroup = (name: string, isShared: boolean): ConfigGroup => {
    const row = own.rows.get(name);
    const inherits = environments.every((env) => hasKeys(own.find(name, env)?.format ?? "yaml"));
    const slots = environments.map((env) => ({
      ...row?.cells[env],
      fallback: row?.cells[env]?.config ? undefined : own.find(name, env),
      shared: inherits ? shared.withStem(name, env) : [],
      siblings: own.withStem(name, env).filter((config) => config.name !== name),
    }));
    return { name, row, isShared, slots };
  };
  const isInheriting = ({ slots }: ConfigGroup) => slots.some((slot) => slot.shared.length > 0);
  const groups = own.names.map((name) => buildGroup(name, false));
  const covered = new Set(groups.filter(isInheriting).map(({ name }) => fileStem(name)));
  const inherited = [...shared.stems]
    .flatMap(([stem, [name = ""]]) => (covered.has(stem) ? [] : buildGroup(name, true)))
    .filter(isInheriting);
  return [...groups, ...inherited.filter((group) => !isOptional(group)), ...inherited.filter(isOptional)];
}

// Returns the configs that contribute values to the slot, highest priority first.
export const getLayers = ({ config, fallback, shared }: ConfigSlot) =>
  [config ?? fallback, ...shared].filter((config) => config !== undefined);

export const isSecret = ({ slots }: ConfigGroup) => slots.some((slot) => getLayers(slot)[0]?.secret);

export const getContents = ({ slots }: ConfigGroup) =>
  slots.flatMap((slot) => [getLayers(slot), slot.draft ?? []].flat());

// Returns whether the config is so large that its keys are loaded only on request.
export const isLarge = (group: ConfigGroup) => getContents(group).some(({ size }) => size > 128 * 1024);

// Returns whether the checksums are equal in all environments that have the config.
export const isIdentical = ({ slots }: ConfigGroup) =>
  new Set(slots.map((slot) => String(getLayers(slot).map(({ md5 }) => md5))).filter(Boolean)).size <= 1;
