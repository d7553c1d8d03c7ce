// The configs of an application as rows, its environments as columns.
import type { Schemas } from "../../../api/client";
import { parseKey } from "../../../api/keys";

export type Config = Schemas["Config"];
export type Draft = Schemas["Draft"];

export interface Cell {
  config?: Config; // what is published
  draft?: Draft;
  differs?: string; // the next environment that has this config, with other values
}

export interface Row {
  cluster: string;
  name: string;
  cells: Record<string, Cell>; // by environment
}

export const rowId = ({ cluster, name }: { cluster: string; name: string }) => `${cluster}/${name}`;

const order = new Intl.Collator(undefined, { numeric: true });

// The pairs of an environment and the next one with the same config, where the contents are not identical.
export function pairsToCompare(configs: readonly Config[], environments: readonly string[]): [string, string][] {
  const pairs = new Map<string, [string, string]>();
  toMatrix(configs, [], environments, (_, from, to) => void pairs.set(`${from}/${to}`, [from, to]));
  return [...pairs.values()];
}

// Whether a config has other values in two environments; undefined if that is not known.
export type Differs = (id: string, from: string, to: string) => boolean | undefined;

function compareWithNext(row: Row, environments: readonly string[], differs: Differs) {
  environments.forEach((environment, at) => {
    const cell = row.cells[environment];
    if (!cell?.config) return;
    const next = environments.slice(at + 1).find((one) => row.cells[one]?.config);
    if (!next) return;
    const isSame = !cell.config.secret && row.cells[next]?.config?.md5 === cell.config.md5;
    if (!isSame && differs(rowId(row), environment, next)) cell.differs = next;
  });
}

export function toMatrix(
  configs: readonly Config[],
  drafts: readonly Draft[],
  environments: readonly string[],
  differs: Differs,
): Row[] {
  const rows = new Map<string, Row>();
  const cellOf = (key: string): Cell => {
    const { env, cluster, name } = parseKey(key);
    const id = rowId({ cluster, name });
    let row = rows.get(id);
    if (!row) rows.set(id, (row = { cluster, name, cells: {} }));
    return (row.cells[env] ??= {});
  };
  for (const config of configs) cellOf(config.address).config = config;
  for (const draft of drafts) cellOf(draft.address).draft = draft;
  for (const row of rows.values()) compareWithNext(row, environments, differs);
  return [...rows.values()].sort((a, b) => order.compare(a.name, b.name));
}

export interface Drafted {
  draft: Draft;
  config: Config | undefined; // what it would replace
}

// Environment by environment.
export const draftsOf = (rows: readonly Row[], environments: readonly string[]): Drafted[] =>
  environments.flatMap((environment) =>
    rows.flatMap((row) => {
      const { draft, config } = row.cells[environment] ?? {};
      return draft ? [{ draft, config }] : [];
    }),
  );

// "default" first.
export const clustersOf = (rows: readonly Row[]): string[] =>
  [...new Set(["default", ...rows.map((row) => row.cluster)])].sort(
    (a, b) => Number(b === "default") - Number(a === "default") || order.compare(a, b),
  );
