// Looking for configs by name, by key and by content, with several words in any order: "shop prod server.port".
import { api, ask, type Schemas } from "./client";
import { parseKey, type ConfigKey } from "./keys";

export interface Places {
  environment?: string | undefined;
  application?: string | undefined;
}

// One place that was found: a line of a config, or the config itself when its name has the text.
export interface Hit {
  to: ConfigKey;
  format: Schemas["Format"];
  secret: boolean;
  line?: number; // from 1
  text?: string; // of that line; never of a secret config
  path?: string; // server.port
}

function hitsOf(config: Schemas["Config"]): Hit[] {
  const found = { to: parseKey(config.address), format: config.format, secret: config.secret };
  const lines = (config.matches ?? []).map(({ line, text, key }) => ({
    ...found,
    line,
    ...(text !== undefined && { text }),
    ...(key !== undefined && { path: key }),
  }));
  return lines.length > 0 ? lines : [found];
}

// "pool.size: 3" and "pool.size = 3" are the one word "pool.size=3".
export const wordsOf = (query: string) =>
  query
    .toLowerCase()
    .replace(/(\.[\w[\]-]+)(?::\s+|\s*=\s*)(?=\S)/g, "$1=")
    .split(/\s+/)
    .filter(Boolean);

// The word that names a place: by its whole name, or by a part that no other place has.
function takePlace(words: string[], names: readonly string[]): string | undefined {
  for (const [index, word] of words.entries()) {
    const name = names.find((one) => one.toLowerCase() === word);
    if (name !== undefined) return (words.splice(index, 1), name);
  }
  for (const [index, word] of words.slice(0, -1).entries()) {
    const [name, ...others] = names.filter((one) => one.toLowerCase().includes(word));
    if (name !== undefined && others.length === 0) return (words.splice(index, 1), name);
  }
  return undefined;
}

// What is meant by words: where to look, and what for.
export function understand(
  query: string,
  environments: readonly string[],
  applications: readonly string[],
): Places & { words: string[] } {
  const words = wordsOf(query);
  const application = takePlace(words, applications);
  const environment = takePlace(words, environments);
  return { words, application, environment };
}

const has = (hit: Hit, word: string) =>
  [hit.to.env, hit.to.app, hit.to.cluster, hit.to.name, hit.path ?? "", hit.text ?? ""].some((text) =>
    text.toLowerCase().includes(word),
  );

// The whole key first, then a part of one, then names, then contents.
function rank({ to, path, text }: Hit, words: readonly string[]) {
  if (path && words.includes(path.toLowerCase())) return 0;
  if (path && words.some((word) => path.toLowerCase().endsWith(word))) return 1;
  if (words.some((word) => to.name.toLowerCase().includes(word))) return 2;
  return text ? 3 : 4;
}

// Of one config, the node names so many lines at most.
export const mostLines = 20;

// What the search for one word has found so far.
interface Found {
  q: string | undefined;
  configs: Schemas["Config"][];
  isCut: boolean;
  remaining: number; // configs that are still to be searched
  lacksSecrets: boolean; // there are too many to search their contents
}

// Searches for all words at the same time, and calls `show` after each page but the last. `most`: configs for each word.
async function findWords(
  words: (string | undefined)[],
  places: Places & { in?: "passwords" },
  most: number,
  signal: AbortSignal,
  show: (soFar: Found[]) => void,
) {
  const all = words.map((q): Found => ({ q, configs: [], isCut: false, remaining: 0, lacksSecrets: false }));
  const find = async (found: Found) => {
    const query = { ...places, q: found.q, in: found.q ? ("all" as const) : places.in, limit: Math.min(most, 1000) };
    for (let cursor: string | undefined; ;) {
      const page = await ask(api.GET("/v1/configs", { params: { query: { ...query, cursor } }, signal }));
      cursor = page.next;
      found.configs.push(...page.items);
      found.isCut = Boolean(cursor) && found.configs.length >= most;
      found.remaining = !cursor || found.isCut ? 0 : (page.remaining ?? 0);
      found.lacksSecrets = page.skips_secrets ?? false;
      if (!cursor || found.isCut) return;
      show(all);
    }
  };
  await Promise.all(all.map(find));
  return all;
}

// The hits that have all words, the best first.
function resultOf(found: Found[], words: string[]) {
  const hits = new Map<string, Hit>();
  let lacksLines = false;
  for (const { q, configs } of found) {
    for (const config of configs) {
      const wanted = hitsOf(config).filter((hit) => words.every((word) => word === q || has(hit, word)));
      for (const hit of wanted) hits.set(JSON.stringify([hit.to, hit.line]), hit);
      lacksLines ||= config.matches?.length === mostLines;
    }
  }
  return {
    hits: [...hits.values()].sort((a, b) => rank(a, words) - rank(b, words)),
    isCut: found.some(({ isCut }) => isCut),
    lacksLines,
    lacksSecrets: found.some(({ lacksSecrets }) => lacksSecrets),
    remaining: Math.max(...found.map(({ remaining }) => remaining)),
  };
}

export type SearchResult = ReturnType<typeof resultOf>;

// Each word is asked for, because only the node can say where one stands. With `in` and without words: the lines with
// passwords in clear text, without their texts.
export async function findHits(
  { words, ...places }: ReturnType<typeof understand> & { in?: "passwords" },
  most: number,
  signal: AbortSignal,
  show?: (soFar: SearchResult) => void,
) {
  const asked = words.length > 0 ? words.slice(0, 3) : [undefined];
  return resultOf(await findWords(asked, places, most, signal, (soFar) => show?.(resultOf(soFar, words))), words);
}
