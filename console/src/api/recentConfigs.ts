// The configs which the user opened last in this browser: for the start page and the palette.
import { createPersistedList } from "./persistedList";
import { formatAddress, parseAddress, type ConfigAddress } from "./address";
import { useStore } from "./store";

const recent = createPersistedList("recent");

// Moves the config to the front of the recently opened ones.
export function recordVisit(address: ConfigAddress) {
  const visited = formatAddress(address);
  recent.set([visited, ...recent.get().filter((item) => item !== visited)].slice(0, 12));
}

// Returns the recently opened configs, latest first.
export const useRecentConfigs = (): ConfigAddress[] => useStore(recent).map(parseAddress);
