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
  const found = { to: parseKey(config.key), format: config.format, secret: config.secret };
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

async function findWord(
  q: string | undefined,
  places: Places & { in?: "passwords" },
  most: number,
  signal: AbortSignal,
) {
  const configs: Schemas["Config"][] = [];
  let cursor: string | undefined;
  do {
    const query = {
      ...places,
      q,
      in: q === undefined ? places.in : ("all" as const),
      cursor,
      limit: Math.min(most, 1000),
    };
    const page = await ask(api.GET("/v1/configs", { params: { query }, signal }));
    configs.push(...page.items);
    cursor = page.next;
  } while (cursor && configs.length < most);
  return { q, configs, isCut: Boolean(cursor) };
}

// The lines with passwords in clear text, without their texts. `most`: configs.
export async function findPasswords(places: Places, most: number, signal: AbortSignal) {
  const { configs, isCut } = await findWord(undefined, { ...places, in: "passwords" }, most, signal);
  return { hits: configs.flatMap(hitsOf), isCut };
}

// The hits that have all words, the best first. Each word is asked for, because only the node can say where one stands.
// `most`: configs for each word.
export async function findHits(
  { words, environment, application }: ReturnType<typeof understand>,
  most: number,
  signal: AbortSignal,
) {
  const asked = words.length > 0 ? words.slice(0, 3) : [undefined];
  const found = await Promise.all(asked.map((q) => findWord(q, { environment, application }, most, signal)));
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
  };
}
