// Loads the content of the configs in view. Secret configs are never requested, and encrypted values stay encrypted.
import { keepPreviousData, useQuery, type QueryClient } from "@tanstack/react-query";

import { api, unwrap } from "../../../api/client";
import { hasKeys } from "../../../api/entries";
import { ContentError, isForbidden, isNotFound } from "../../../api/errors";
import { isInProgress } from "../../../api/changes";
import { parseAddress, configScope } from "../../../api/address";
import { useCan } from "../../../api/authorization";
import { recordRevision, readDraft, releaseQuery } from "../../config/queries";
import type { Config, Draft } from "../configs/matrix";
import { readValues, rebaseValues, type Values } from "./document";
import { isSecret, getLayers, type ConfigGroup, type ConfigSlot } from "./groups";
import { buildKeyRows, type Column, type KeyRow, type Layer } from "./keyRows";
import type { PendingChanges } from "./usePendingChanges";

export interface KeyRowsResult {
  rows: KeyRow[];
  error?: unknown;
}

// The edit of a change in progress. `revision` is that of the change.
type RunningEdit = Pick<Config, "address" | "format" | "revision" | "secret"> & { number: number; remove: boolean };
type Content = Config | Draft | RunningEdit;
type EditLookup = (address: string) => RunningEdit[];

// Lists have no checksums of secrets.
const isReadable = (item: Content) =>
  hasKeys(item.format) && !("md5" in item && item.md5 === "") && !("secret" in item && item.secret);

async function read(content: Content): Promise<string> {
  const path = parseAddress(content.address);
  recordRevision(content.revision);
  if ("release" in content) return (await releaseQuery(path, content.release).queryFn()).content;
  if (!("number" in content)) return (await readDraft(path)).text;
  if (content.remove) return "";
  const query = { change: content.number, min_revision: content.revision };
  const params = { path, query, header: { "X-Config-Values": "encrypted" as const } };
  return (await unwrap(api.GET("/v1/configs/{env}/{app}/{cluster}/{name}", { params, parseAs: "text" }))) ?? "";
}

// Releases with the same content share one request.
const load = (client: QueryClient, content: Content): Promise<Values> =>
  client.fetchQuery({
    queryKey: [
      "values",
      content.format,
      "release" in content ? content.sha256 : [content.address, content.revision, "md5" in content && content.md5],
    ],
    queryFn: async () => readValues(await read(content), content.format),
    staleTime: Infinity,
    meta: { live: false },
  });

// The node merges a draft with what was published since its base, so only the draft's own edits take effect.
async function loadDraft(client: QueryClient, draft: Draft, config: Config | undefined): Promise<Values> {
  const values = await load(client, draft);
  if (config?.address !== draft.address || draft.base_release >= config.release) return values;
  const current = await load(client, config);
  if (draft.base_release === 0) return rebaseValues(new Map(), values, current);
  try {
    const base = await client.fetchQuery({
      queryKey: ["base values", draft.address, draft.revision, draft.base_release],
      queryFn: async () => {
        const { content, format } = await releaseQuery(parseAddress(draft.address), draft.base_release).queryFn();
        return hasKeys(format) ? readValues(content, format) : null;
      },
      staleTime: Infinity,
      meta: { live: false },
    });
    return base ? rebaseValues(base, values, current) : values;
  } catch (error) {
    // Without its base, any difference can be an edit of the draft.
    if (isNotFound(error) || isForbidden(error) || error instanceof ContentError) return values;
    throw error;
  }
}

async function loadNext(
  client: QueryClient,
  contents: (Draft | RunningEdit)[],
  config?: Config,
): Promise<Layer["next"]> {
  const loading = contents.filter(isReadable).map(async (item) => {
    try {
      if ("number" in item) return [{ change: item.number, values: await load(client, item) }];
      return [{ change: undefined, values: await loadDraft(client, item, config) }];
    } catch (error) {
      if (isNotFound(error)) return []; // it ended after it was listed
      if (error instanceof ContentError) return []; // a draft can be unfinished
      throw error;
    }
  });
  return (await Promise.all(loading)).flat();
}

async function loadColumn(
  client: QueryClient,
  group: ConfigGroup,
  slot: ConfigSlot,
  listEdits: EditLookup,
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
      next: await loadNext(client, [...listEdits(config.address), ...(config === own ? drafts : [])], config),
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
  const listEdits: EditLookup = (address) =>
    (pendingChanges.get(address) ?? [])
      .filter((change) => isInProgress(change) && can("read_draft", configScope(parseAddress(address))))
      .flatMap(({ number, revision, edits }) => {
        const {
          format = "properties",
          remove = false,
          masked,
          secret,
        } = edits.find((edit) => edit.address === address) ?? {};
        return { address, number, revision, format, remove, secret: Boolean(masked || secret) };
      });
  const getState = (slot: ConfigSlot) =>
    [getLayers(slot), getLayers(slot).flatMap(({ address }) => listEdits(address)), slot.siblings, slot.draft ?? []]
      .flat()
      .map(({ address, revision }) => `${address}@${revision}`);
  return useQuery({
    queryKey: ["key rows", groups.map(({ name, slots }) => [name, slots.map(getState)])],
    queryFn: async ({ client }) => {
      const loadGroup = (group: ConfigGroup): Promise<KeyRowsResult> =>
        Promise.all(group.slots.map((slot) => loadColumn(client, group, slot, listEdits))).then(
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
