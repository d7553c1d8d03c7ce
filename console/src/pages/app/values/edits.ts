// Values that were typed into cells and not submitted yet. They survive filters and other pages.
// They stay in memory only: a value can be a password, and must not outlast the login.
import { useSyncExternalStore } from "react";

import { formatAddress, type ConfigAddress } from "../../../api/address";
import { createStore } from "../../../api/store";
import type { Format } from "../../../editor/types";
import type { Config } from "../configs/matrix";
import type { KeyName } from "./document";

export interface EditTarget extends KeyName {
  address: ConfigAddress;
  format: Format; // if the config has to be created
  fallback: Config | undefined; // what it is then copied from
}

export interface ValueEdit extends EditTarget {
  value: string;
  isString: boolean; // in the config that it is inherited from, or else in another environment
}

const edits = createStore<Readonly<Record<string, string | undefined>>>({});

export const cellId = ({ address, section, key }: EditTarget) => JSON.stringify([formatAddress(address), section, key]);

export const setPendingValue = (target: EditTarget, value: string | undefined) =>
  edits.set({ ...edits.get(), [cellId(target)]: value });

export function usePendingValue(target: EditTarget): string | undefined {
  const id = cellId(target);
  return useSyncExternalStore(edits.subscribe, () => edits.get()[id]);
}

// Focuses the cell in the next frame, after it has switched between its value and its input.
export const focusCell = (target: EditTarget) =>
  requestAnimationFrame(() =>
    document.querySelector<HTMLElement>(`[data-cell="${CSS.escape(cellId(target))}"]`)?.focus(),
  );
