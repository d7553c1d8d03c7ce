// Looking for configs by name, by key and by content, with several words in any order: "shop prod server.port".
import { api, unwrap, type Schemas } from "./client";
import { parseAddress, type ConfigAddress } from "./address";

export interface SearchScope {
  environment?: string | undefined;
  application?: string | undefined;
}

// A matching line of a config, or the config itself if its name matches.
export interface SearchHit {
  address: ConfigAddress;
  secret: boolean;
  line?: number; // from 1
  text?: string; // of that line; never of a secret config
  path?: string; // server.port
  value?: string | undefined; // of `path`
}

function toHits(config: Schemas["Config"]): SearchHit[] {
  const result = { address: parseAddress(config.address), secret: config.secret };
  const lines = (config.matches ?? []).map(({ line, text, key, value }) => ({
    ...result,
    line,
    value,
    ...(text !== undefined && { text }),
    ...(key !== undefined && { path: key }),
  }));
  return lines.length > 0 ? lines : [result];
}

// "pool.size: 3" and "pool.size = 3" are the one word "pool.size=3".
export const tokenizeQuery = (query: string) =>
  query
    .toLowerCase()
    .replace(/(\.[\w[\]-]+)(?::\s+|\s*=\s*)(?=\S)/g, "$1=")
    .split(/\s+/)
    .filter(Boolean);

// The word that names a place: by its whole name, or by a part that no other place has.
function extractScopeName(words: string[], names: readonly string[]): string | undefined {
  for (const [index, word] of words.entries()) {
    const name = names.find((name) => name.toLowerCase() === word);
    if (name !== undefined) return (words.splice(index, 1), name);
  }
  for (const [index, word] of words.slice(0, -1).entries()) {
    const [name, ...others] = names.filter((name) => name.toLowerCase().includes(word));
    if (name !== undefined && others.length === 0) return (words.splice(index, 1), name);
  }
  return undefined;
}

// Splits a query into the environment and application that it names and the remaining search terms.
export function parseSearchQuery(
  query: string,
  environments: readonly string[],
  applications: readonly string[],
): SearchScope & { words: string[] } {
  const words = tokenizeQuery(query);
  const application = extractScopeName(words, applications);
  const environment = extractScopeName(words, environments);
  return { words, application, environment };
}

const containsTerm = (hit: SearchHit, word: string) =>
  [hit.address.env, hit.address.app, hit.address.cluster, hit.address.name, hit.path ?? "", hit.text ?? ""].some(
    (text) => text.toLowerCase().includes(word),
  );

// The whole key first, then a part of one, then names, then contents.
function rank({ address, path, text }: SearchHit, words: readonly string[]) {
  if (path && words.includes(path.toLowerCase())) return 0;
  if (path && words.some((word) => path.toLowerCase().endsWith(word))) return 1;
  if (words.some((word) => address.name.toLowerCase().includes(word))) return 2;
  return text ? 3 : 4;
}

// The maximum number of matching lines that the server returns for one config.
export const maxLinesPerConfig = 20;

// What the search for one word has found so far.
interface TermResult {
  q: string | undefined;
  configs: Schemas["Config"][];
  isTruncated: boolean;
  remaining: number; // configs that are still to be searched
  secretsSkipped: boolean; // there are too many to search their contents
}

// Searches for all words at the same time, and calls `onProgress` after each page but the last. `limit`: configs for each word.
async function searchTerms(
  words: (string | undefined)[],
  scope: SearchScope & { in?: "passwords" },
  limit: number,
  signal: AbortSignal,
  onProgress: (partialResult: TermResult[]) => void,
) {
  const results = words.map((q): TermResult => ({
    q,
    configs: [],
    isTruncated: false,
    remaining: 0,
    secretsSkipped: false,
  }));
  const find = async (result: TermResult) => {
    const query = { ...scope, q: result.q, in: result.q ? ("all" as const) : scope.in, limit: Math.min(limit, 1000) };
    for (let cursor: string | undefined; ;) {
      const page = await unwrap(api.GET("/v1/configs", { params: { query: { ...query, cursor } }, signal }));
      cursor = page.next;
      result.configs.push(...page.items);
      result.isTruncated = Boolean(cursor) && result.configs.length >= limit;
      result.remaining = !cursor || result.isTruncated ? 0 : (page.remaining ?? 0);
      result.secretsSkipped = page.skips_secrets ?? false;
      if (!cursor || result.isTruncated) return;
      onProgress(results);
    }
  };
  await Promise.all(results.map(find));
  return results;
}

// The hits that have all words, the best first.
function mergeResults(result: TermResult[], words: string[]) {
  const hits = new Map<string, SearchHit>();
  let linesTruncated = false;
  for (const { q, configs } of result) {
    for (const config of configs) {
      const matching = toHits(config).filter((hit) => words.every((word) => word === q || containsTerm(hit, word)));
      for (const hit of matching) hits.set(JSON.stringify([hit.address, hit.line]), hit);
      linesTruncated ||= config.matches?.length === maxLinesPerConfig;
    }
  }
  return {
    hits: [...hits.values()].sort((a, b) => rank(a, words) - rank(b, words)),
    isTruncated: result.some(({ isTruncated }) => isTruncated),
    linesTruncated,
    secretsSkipped: result.some(({ secretsSkipped }) => secretsSkipped),
    remaining: Math.max(...result.map(({ remaining }) => remaining)),
  };
}

export type SearchResult = ReturnType<typeof mergeResults>;

// Finds hits that match all words, best first, in up to `limit` configs per word. With `in` and no words, it finds
// lines with plaintext passwords and omits their text.
export async function searchConfigs(
  { words, ...scope }: ReturnType<typeof parseSearchQuery> & { in?: "passwords" },
  limit: number,
  signal: AbortSignal,
  onProgress?: (partialResult: SearchResult) => void,
) {
  const terms = words.length > 0 ? words.slice(0, 3) : [undefined];
  return mergeResults(
    await searchTerms(terms, scope, limit, signal, (partialResult) => onProgress?.(mergeResults(partialResult, words))),
    words,
  );
}
