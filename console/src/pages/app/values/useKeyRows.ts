// Loads the content of the configs in view. Secret configs are never requested, and encrypted values stay encrypted.
import { keepPreviousData, useQuery, type QueryClient } from "@tanstack/react-query";

import { api, unwrap } from "../../../api/client";
import { isNotFound } from "../../../api/errors";
import type { GrayRelease } from "../../../api/gray";
import { parseAddress, configScope } from "../../../api/address";
import { useCan } from "../../../api/authorization";
import { recordRevision, readDraft, releaseQuery } from "../../config/queries";
import type { Config, Draft } from "../configs/matrix";
import { hasKeys, parseValues, type Values } from "./document";
import { isSecret, getLayers, type ConfigGroup, type ConfigSlot } from "./groups";
import { buildKeyRows, type Column, type KeyRow, type Layer } from "./keyRows";
import type { PendingChanges } from "./usePendingChanges";

export interface KeyRowsResult {
  rows: KeyRow[];
  error?: unknown;
}

type Content = Config | Draft | GrayRelease;
type GrayLookup = (config: Config) => GrayRelease[];

// Lists have no checksums of secrets.
const isReadable = (item: Content) => hasKeys(item.format) && item.md5 !== "" && !("secret" in item && item.secret);

async function read(content: Content): Promise<string> {
  const path = parseAddress(content.address);
  recordRevision(content.revision);
  if ("release" in content) return (await releaseQuery(path, content.release).queryFn()).content;
  if (!("percent" in content)) return (await readDraft(path)).text;
  const query = { gray: content.name, min_revision: content.revision };
  const params = { path, query, header: { "X-Config-Values": "encrypted" as const } };
  return (await unwrap(api.GET("/v1/configs/{env}/{app}/{cluster}/{name}", { params, parseAs: "text" }))) ?? "";
}

// Releases with the same content share one request.
const load = (client: QueryClient, content: Content): Promise<Values> =>
  client.fetchQuery({
    queryKey: [
      "values",
      content.format,
      "release" in content ? content.sha256 : [content.address, content.revision, content.md5],
    ],
    queryFn: async () => parseValues(await read(content), content.format),
    staleTime: Infinity,
    meta: { live: false },
  });

async function loadNext(client: QueryClient, contents: (Draft | GrayRelease)[]): Promise<Layer["next"]> {
  const loading = contents.filter(isReadable).map(async (item) => {
    try {
      return [{ gray: "percent" in item ? item.name : undefined, values: await load(client, item) }];
    } catch (error) {
      if (isNotFound(error)) return []; // it ended after it was listed
      throw error;
    }
  });
  return (await Promise.all(loading)).flat();
}

async function loadColumn(
  client: QueryClient,
  group: ConfigGroup,
  slot: ConfigSlot,
  listGrays: GrayLookup,
): Promise<Column> {
  const configs = getLayers(slot);
  const own = slot.config ?? slot.fallback;
  // An unreadable config can override any key of those after it.
  const unread = configs.find((config) => !isReadable(config));
  const drafts = slot.draft && (own || !isSecret(group)) ? [slot.draft] : [];
  const layers = await Promise.all(
    configs.slice(0, unread && configs.indexOf(unread)).map(async (config): Promise<Layer> => ({
      config: config.address,
      origin: config === slot.config ? "own" : config === own ? "default" : "shared",
      values: await load(client, config),
      next: await loadNext(client, [...listGrays(config), ...(config === own ? drafts : [])]),
    })),
  );
  if (!own) layers.unshift({ config: "", origin: "own", values: new Map(), next: await loadNext(client, drafts) });
  const siblings = slot.shared.length > 0 ? slot.siblings.filter(isReadable) : [];
  return {
    layers,
    siblings: await Promise.all(siblings.map((config) => load(client, config))),
    state: unread ? (unread.secret ? "secret" : "unknown") : configs.length > 0 ? "published" : "absent",
  };
}

// Loads the key rows, indexed by group name. The previous rows remain while new ones load.
export function useKeyRows(groups: readonly ConfigGroup[], pendingChanges: ReadonlyMap<string, PendingChanges>) {
  const can = useCan();
  const listGrays: GrayLookup = ({ address }) =>
    can("read_draft", configScope(parseAddress(address))) ? (pendingChanges.get(address)?.grays ?? []) : [];
  const getState = (slot: ConfigSlot) =>
    [getLayers(slot), getLayers(slot).flatMap(listGrays), slot.siblings, slot.draft ?? []]
      .flat()
      .map(({ address, revision }) => `${address}@${revision}`);
  return useQuery({
    queryKey: ["key rows", groups.map(({ name, slots }) => [name, slots.map(getState)])],
    queryFn: async ({ client }) => {
      const loadGroup = (group: ConfigGroup): Promise<KeyRowsResult> =>
        Promise.all(group.slots.map((slot) => loadColumn(client, group, slot, listGrays))).then(
          (columns) => ({ rows: buildKeyRows(columns) }),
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
