// Which configs and keys the filters leave.
import { isIdentical, layersOf, type Group } from "./groups";
import type { KeyRow } from "./keyRows";
import type { Marks } from "./useMarks";

export interface Filter {
  text: string; // in lower case
  only: "differences" | "drafts" | "gray" | undefined;
}

export function filterOf({ text, only }: Filter, groups: readonly Group[], marks: ReadonlyMap<string, Marks>) {
  const isNamed = ({ name }: Group) => name.toLowerCase().includes(text);
  // A config is not missing from an environment that the application does not use.
  const used = groups[0]?.places.map((_, at) => groups.some(({ places }) => places[at]?.config)) ?? [];
  const isMissing = ({ places }: Group) => places.some((place, at) => used[at] && layersOf(place).length === 0);

  // Known without the content.
  const isKind = (group: Group) => {
    const { places } = group;
    if (only === "drafts") return places.some(({ draft }) => draft);
    if (only === "gray") return places.flatMap(layersOf).some(({ address }) => marks.get(address)?.grays.length);
    return !only || isMissing(group) || places.some(({ differs }) => differs);
  };
  const isRowOfKind = ({ differs, cells }: KeyRow) =>
    only === "differences"
      ? differs
      : !only || cells.some(({ next }) => next.some(({ gray }) => (gray ? "gray" : "drafts") === only));

  const matches = (group: Group) => isNamed(group) && isKind(group);
  const possible = groups.filter((group) => isKind(group) || (only === "differences" && !isIdentical(group)));
  return {
    // Whatever its keys are.
    matches,
    // Those that can have matching keys; certain matches first.
    candidates: [...possible.filter(matches), ...possible.filter((group) => !matches(group))],
    rowsOf: (group: Group, rows: readonly KeyRow[]) =>
      rows.filter((row) => (isNamed(group) || row.key.toLowerCase().includes(text)) && isRowOfKind(row)),
  };
}
