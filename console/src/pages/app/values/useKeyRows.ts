// Loads the content of the configs in view. Secret configs are never requested, and encrypted values stay encrypted.
import { keepPreviousData, useQuery, type QueryClient } from "@tanstack/react-query";

import { api, ask } from "../../../api/client";
import { isNotFound } from "../../../api/errors";
import type { Gray } from "../../../api/gray";
import { parseKey, placeOfConfig } from "../../../api/keys";
import { useMay } from "../../../api/rights";
import { noteRevision, readDraft, releaseQuery } from "../../config/data";
import type { Config, Draft } from "../configs/matrix";
import { hasKeys, valuesOf, type Values } from "./document";
import { isSecret, layersOf, type Group, type Place } from "./groups";
import { keyRowsOf, type Column, type KeyRow, type Layer } from "./keyRows";
import type { Marks } from "./useMarks";

export interface Loaded {
  rows: KeyRow[];
  error?: unknown;
}

type Content = Config | Draft | Gray;
type GraysOf = (config: Config) => Gray[];

// Lists have no checksums of secrets.
const isReadable = (one: Content) => hasKeys(one.format) && one.md5 !== "" && !("secret" in one && one.secret);

async function read(content: Content): Promise<string> {
  const path = parseKey(content.address);
  noteRevision(content.revision);
  if ("release" in content) return (await releaseQuery(path, content.release).queryFn()).content;
  if (!("percent" in content)) return (await readDraft(path)).text;
  const query = { gray: content.name, min_revision: content.revision };
  const params = { path, query, header: { "X-Config-Values": "encrypted" as const } };
  return (await ask(api.GET("/v1/configs/{env}/{app}/{cluster}/{name}", { params, parseAs: "text" }))) ?? "";
}

// Releases with the same content share one request.
const load = (client: QueryClient, content: Content): Promise<Values> =>
  client.fetchQuery({
    queryKey: [
      "values",
      content.format,
      "release" in content ? content.sha256 : [content.address, content.revision, content.md5],
    ],
    queryFn: async () => valuesOf(await read(content), content.format),
    staleTime: Infinity,
    meta: { live: false },
  });

async function loadNext(client: QueryClient, contents: (Draft | Gray)[]): Promise<Layer["next"]> {
  const loading = contents.filter(isReadable).map(async (one) => {
    try {
      return [{ gray: "percent" in one ? one.name : undefined, values: await load(client, one) }];
    } catch (error) {
      if (isNotFound(error)) return []; // it ended after it was listed
      throw error;
    }
  });
  return (await Promise.all(loading)).flat();
}

async function loadColumn(client: QueryClient, group: Group, place: Place, graysOf: GraysOf): Promise<Column> {
  const configs = layersOf(place);
  const own = place.config ?? place.fallback;
  // An unreadable config can override any key of those after it.
  const unread = configs.find((one) => !isReadable(one));
  const drafts = place.draft && (own || !isSecret(group)) ? [place.draft] : [];
  const layers = await Promise.all(
    configs.slice(0, unread && configs.indexOf(unread)).map(async (config): Promise<Layer> => ({
      config: config.address,
      origin: config === place.config ? "own" : config === own ? "default" : "shared",
      values: await load(client, config),
      next: await loadNext(client, [...graysOf(config), ...(config === own ? drafts : [])]),
    })),
  );
  if (!own) layers.unshift({ config: "", origin: "own", values: new Map(), next: await loadNext(client, drafts) });
  const siblings = place.shared.length > 0 ? place.siblings.filter(isReadable) : [];
  return {
    layers,
    siblings: await Promise.all(siblings.map((one) => load(client, one))),
    state: unread ? (unread.secret ? "secret" : "unknown") : configs.length > 0 ? "published" : "absent",
  };
}

// By the name of the group. After a change, the previous rows stay until the new ones have loaded.
export function useKeyRows(groups: readonly Group[], marks: ReadonlyMap<string, Marks>) {
  const may = useMay();
  const graysOf: GraysOf = ({ address: key }) =>
    may("read_draft", placeOfConfig(parseKey(key))) ? (marks.get(key)?.grays ?? []) : [];
  const stateOf = (place: Place) =>
    [layersOf(place), layersOf(place).flatMap(graysOf), place.siblings, place.draft ?? []]
      .flat()
      .map(({ address, revision }) => `${address}@${revision}`);
  return useQuery({
    queryKey: ["key rows", groups.map(({ name, places }) => [name, places.map(stateOf)])],
    queryFn: async ({ client }) => {
      const loadGroup = (group: Group): Promise<Loaded> =>
        Promise.all(group.places.map((place) => loadColumn(client, group, place, graysOf))).then(
          (columns) => ({ rows: keyRowsOf(columns) }),
          (error: unknown) => ({ rows: [], error }),
        );
      return new Map(await Promise.all(groups.map(async (group) => [group.name, await loadGroup(group)] as const)));
    },
    placeholderData: keepPreviousData,
    staleTime: Infinity,
    gcTime: 0,
    meta: { live: false },
  });
}
