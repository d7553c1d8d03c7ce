// Values that were typed into cells and not submitted yet. They survive filters, other pages and a reload.
import { useSyncExternalStore } from "react";

import { createKeptList } from "../../../api/kept";
import { formatKey, type ConfigKey } from "../../../api/keys";
import type { Format } from "../../../editor/types";
import type { Config } from "../configs/matrix";
import type { KeyName } from "./document";

export interface Target extends KeyName {
  configKey: ConfigKey;
  format: Format; // if the config has to be created
  fallback: Config | undefined; // what it is then copied from
}

export interface Edit extends Target {
  value: string;
  isQuoted: boolean; // in the config that it is inherited from, or else in another environment
}

const edits = createKeptList("typed-values");

export const cellId = ({ configKey, section, key }: Target) => JSON.stringify([formatKey(configKey), section, key]);

export function setTyped(target: Target, value: string | undefined) {
  const id = cellId(target);
  const others = edits.get().filter((one) => !one.startsWith(id));
  edits.set(value === undefined ? others : [...others, id + value]);
}

export function useTyped(target: Target): string | undefined {
  const id = cellId(target);
  return useSyncExternalStore(edits.subscribe, () => edits.get().find((one) => one.startsWith(id)))?.slice(id.length);
}

// Once the cell has switched between its value and its input.
export const focusCell = (target: Target) =>
  requestAnimationFrame(() =>
    document.querySelector<HTMLElement>(`[data-cell="${CSS.escape(cellId(target))}"]`)?.focus(),
  );
