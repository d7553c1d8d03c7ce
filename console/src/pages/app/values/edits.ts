// Values that were typed into cells and not submitted yet. They survive filters and other pages.
// They stay in memory only: a value can be a password, and must not outlast the login.
import { useSyncExternalStore } from "react";

import { formatKey, type ConfigKey } from "../../../api/keys";
import { createStore } from "../../../api/store";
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

const edits = createStore<Readonly<Record<string, string | undefined>>>({});

export const cellId = ({ configKey, section, key }: Target) => JSON.stringify([formatKey(configKey), section, key]);

export const setTyped = (target: Target, value: string | undefined) =>
  edits.set({ ...edits.get(), [cellId(target)]: value });

export function useTyped(target: Target): string | undefined {
  const id = cellId(target);
  return useSyncExternalStore(edits.subscribe, () => edits.get()[id]);
}

// Once the cell has switched between its value and its input.
export const focusCell = (target: Target) =>
  requestAnimationFrame(() =>
    document.querySelector<HTMLElement>(`[data-cell="${CSS.escape(cellId(target))}"]`)?.focus(),
  );
