// The configs of an application as rows, its environments as columns.
import type { Schemas } from "../../../api/client";
import { parseAddress } from "../../../api/address";

export type Config = Schemas["Config"];
export type Draft = Schemas["Draft"];

export interface MatrixCell {
  config?: Config; // what is published
  draft?: Draft;
  differs?: string; // the next environment that has this config, with other values
}

export interface MatrixRow {
  cluster: string;
  name: string;
  cells: Record<string, MatrixCell>; // by environment
}

export const rowId = ({ cluster, name }: { cluster: string; name: string }) => `${cluster}/${name}`;

const order = new Intl.Collator(undefined, { numeric: true });

// The pairs of an environment and the next one with the same config, where the contents are not identical.
export function pairsToCompare(configs: readonly Config[], environments: readonly string[]): [string, string][] {
  const pairs = new Map<string, [string, string]>();
  buildMatrix(configs, [], environments, (_, from, to) => void pairs.set(`${from}/${to}`, [from, to]));
  return [...pairs.values()];
}

// Whether a config has other values in two environments; undefined if that is not known.
export type DiffPredicate = (id: string, from: string, to: string) => boolean | undefined;

function markDifferences(row: MatrixRow, environments: readonly string[], differs: DiffPredicate) {
  environments.forEach((environment, index) => {
    const cell = row.cells[environment];
    if (!cell?.config) return;
    const next = environments.slice(index + 1).find((environment) => row.cells[environment]?.config);
    if (!next) return;
    const isSame = !cell.config.secret && row.cells[next]?.config?.md5 === cell.config.md5;
    if (!isSame && differs(rowId(row), environment, next)) cell.differs = next;
  });
}

export function buildMatrix(
  configs: readonly Config[],
  drafts: readonly Draft[],
  environments: readonly string[],
  differs: DiffPredicate,
): MatrixRow[] {
  const rows = new Map<string, MatrixRow>();
  const getCell = (address: string): MatrixCell => {
    const { env, cluster, name } = parseAddress(address);
    const id = rowId({ cluster, name });
    let row = rows.get(id);
    if (!row) rows.set(id, (row = { cluster, name, cells: {} }));
    return (row.cells[env] ??= {});
  };
  for (const config of configs) getCell(config.address).config = config;
  for (const draft of drafts) getCell(draft.address).draft = draft;
  for (const row of rows.values()) markDifferences(row, environments, differs);
  return [...rows.values()].sort((a, b) => order.compare(a.name, b.name));
}

export interface DraftItem {
  draft: Draft;
  config: Config | undefined; // what it would replace
}

// Returns the drafts in the matrix, ordered by environment.
export const listDrafts = (rows: readonly MatrixRow[], environments: readonly string[]): DraftItem[] =>
  environments.flatMap((environment) =>
    rows.flatMap((row) => {
      const { draft, config } = row.cells[environment] ?? {};
      return draft ? [{ draft, config }] : [];
    }),
  );

// Returns the sorted cluster names, with "default" first.
export const listClusters = (rows: readonly MatrixRow[]): string[] =>
  [...new Set(["default", ...rows.map((row) => row.cluster)])].sort(
    (a, b) => Number(b === "default") - Number(a === "default") || order.compare(a, b),
  );
