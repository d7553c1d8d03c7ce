// A list of texts that this browser stores for the current user. Other tabs follow.
import { session } from "./session";
import type { Store } from "./store";

const read = (text: string): string[] => {
  try {
    const list: unknown = JSON.parse(text);
    return Array.isArray(list) ? list.filter((item) => typeof item === "string") : [];
  } catch {
    return [];
  }
};

export function createPersistedList(name: string): Store<string[]> {
  const storageKey = () => `${name}:${session.get()?.user?.name ?? ""}`;
  const listeners = new Set<() => void>();
  const notifyListeners = () => [...listeners].forEach((listener) => listener());
  let text = "[]";
  let list: string[] = []; // the same object for as long as the text is the same
  window.addEventListener("storage", notifyListeners);
  return {
    get() {
      const current = localStorage.getItem(storageKey()) ?? "[]";
      if (current !== text) [text, list] = [current, read(current)];
      return list;
    },
    set(next) {
      localStorage.setItem(storageKey(), JSON.stringify(next));
      notifyListeners();
    },
    subscribe(listener) {
      listeners.add(listener);
      return () => listeners.delete(listener);
    },
  };
}
