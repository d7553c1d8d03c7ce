// What the user has decided about single keys, as the patterns `take` and `keep` of a promotion.
import { parseAddress } from "../api/address";

export interface KeyChoices {
  take: string[];
  keep: string[];
}

// The key in one config only: "shop/default/redis.yaml:host".
export function qualifyKey(config: string, key: string) {
  const { app, cluster, name } = parseAddress(config);
  return `${app}/${cluster}/${name}:${key}`;
}

// Patterns apply to all documents of a config, and to a list of values as a whole.
export const toKeyPattern = (key: string) => key.replace(/ \(document \d+\)$/, "").replace(/(\[\d+\])+$/, "");

// No pattern selects a whole document, or a line of a text.
export const hasPattern = (key: string) => !/^(\(document \d+\)|line \d+)$/.test(key);

// Records whether the keys matching `pattern` are promoted, or cancels an earlier choice to the contrary.
export function applyChoice({ take, keep }: KeyChoices, pattern: string, isPromoted: boolean): KeyChoices {
  const isOther = (item: string) => !`${item}[`.startsWith(`${pattern}[`) && !pattern.startsWith(`${item}[`);
  if (isPromoted)
    return keep.every(isOther) ? { take: [...take, pattern], keep } : { take, keep: keep.filter(isOther) };
  return take.every(isOther) ? { take, keep: [...keep, pattern] } : { take: take.filter(isOther), keep };
}
