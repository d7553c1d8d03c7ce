// Applications with a star stand first. It is a matter of this browser.
import { useMemo } from "react";

import { createPersistedList } from "./persistedList";
import { useStore } from "./store";

const favorites = createPersistedList("favourites");

export function useFavorites(): ReadonlySet<string> {
  const list = useStore(favorites);
  return useMemo(() => new Set(list), [list]);
}

export function toggleFavorite(application: string) {
  const current = favorites.get();
  favorites.set(
    current.includes(application) ? current.filter((item) => item !== application) : [...current, application],
  );
}
