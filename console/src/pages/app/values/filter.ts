// Which configs and keys the filters leave.
import { isInProgress } from "../../../api/changes";
import { isIdentical, getLayers, type ConfigGroup } from "./groups";
import type { KeyRow } from "./keyRows";
import type { PendingChanges } from "./usePendingChanges";

export interface Filter {
  text: string; // in lower case
  only: "differences" | "drafts" | "in_progress" | undefined;
}

export function createFilter(
  { text, only }: Filter,
  groups: readonly ConfigGroup[],
  pendingChanges: ReadonlyMap<string, PendingChanges>,
) {
  const isNamed = ({ name }: ConfigGroup) => name.toLowerCase().includes(text);
  // A config is not missing from an environment that the application does not use.
  const used = groups[0]?.slots.map((_, index) => groups.some(({ slots }) => slots[index]?.config)) ?? [];
  const isMissing = ({ slots }: ConfigGroup) =>
    slots.some((slot, index) => used[index] && getLayers(slot).length === 0);

  // Known without the content.
  const matchesKind = (group: ConfigGroup) => {
    const { slots } = group;
    if (only === "drafts") return slots.some(({ draft }) => draft);
    if (only === "in_progress")
      return slots.flatMap(getLayers).some(({ address }) => pendingChanges.get(address)?.some(isInProgress));
    return !only || isMissing(group) || slots.some(({ differs }) => differs);
  };
  const rowMatchesKind = ({ differs, cells }: KeyRow) =>
    only === "differences"
      ? differs
      : !only || cells.some(({ next }) => next.some(({ change }) => (change ? "in_progress" : "drafts") === only));

  const matches = (group: ConfigGroup) => isNamed(group) && matchesKind(group);
  const possible = groups.filter((group) => matchesKind(group) || (only === "differences" && !isIdentical(group)));
  return {
    // Whatever its keys are.
    matches,
    // Those that can have matching keys; certain matches first.
    candidates: [...possible.filter(matches), ...possible.filter((group) => !matches(group))],
    filterRows: (group: ConfigGroup, rows: readonly KeyRow[]) =>
      rows.filter((row) => (isNamed(group) || row.key.toLowerCase().includes(text)) && rowMatchesKind(row)),
  };
}
