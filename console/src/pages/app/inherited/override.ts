// An application overrides an inherited key in its own config of the same name.
import type { Schemas } from "../../../api/client";
import { parseKey, type ConfigKey } from "../../../api/keys";
import { saveDraft } from "../../config/changes";
import { draftQuery, newestQuery, readDraft, releaseQuery } from "../../config/data";
import { addKey, canAddKeys, entriesOf } from "../../config/table/entries";

// "redis" for "redis.yaml": clients name a config without its extension.
export const stemOf = (name: string) => name.replace(/\.[^./]*$/, "");

// `merged`: the configs that the application gets. A new config is for all clusters.
export function targetOf(app: string, shared: string, merged: readonly string[]): ConfigKey {
  const { env, name } = parseKey(shared);
  const own = merged.map(parseKey).find((one) => one.app === app && stemOf(one.name) === stemOf(name));
  return own ?? { env, app, cluster: "default", name };
}

// Adds the key to the draft of `target`. false: the user has to add it. `usual`: the format of a new config.
export async function addToDraft(target: ConfigKey, key: string, value: string, usual: Schemas["Format"]) {
  const [newest, draft] = await Promise.all([newestQuery(target).queryFn(), draftQuery(target).queryFn()]);
  // One item would replace the whole inherited list.
  if (newest?.secret || key.includes("[")) return false;
  const live = !draft && newest && !newest.deleted ? await releaseQuery(target, newest.version).queryFn() : undefined;
  const saved = draft ? await readDraft(target) : undefined;
  const format = saved?.format ?? live?.format ?? usual;
  const before = saved?.text ?? live?.content ?? "";
  if (!canAddKeys(format)) return false;
  if ((await entriesOf(before, format)).some((entry) => entry.key === key)) return true;
  const text = await addKey(before, format, key, value);
  if (text === undefined) return false;
  await saveDraft(target, {
    text,
    format,
    version: draft?.base_version ?? live?.version ?? 0,
    draft: saved?.revision ?? null,
  });
  return true;
}
