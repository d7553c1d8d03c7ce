// Secrets whose text the user has asked to see, until the page is loaded again.
import { createStore, useStore } from "./store";

const revealed = createStore<ReadonlySet<string>>(new Set());

// Returns whether the user has revealed this secret config, and a function that reveals it.
export function useRevealed(address: string): [boolean, () => void] {
  return [useStore(revealed).has(address), () => revealed.set(new Set([...revealed.get(), address]))];
}
