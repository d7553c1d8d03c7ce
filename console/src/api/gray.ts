// Gray releases: another content of a config for some instances first.
import { api, ask, type Schemas } from "./client";
import { dependsOn, dependsOnListed } from "./dependencies";
import { isConflict } from "./errors";
import { formatKey, parseKey, type ConfigKey } from "./keys";
import { emergencyHeader } from "./rules";

export type Gray = Schemas["GrayRelease"];
export type GrayChange = Schemas["GrayChange"];

const path = "/v1/gray/{env}/{app}/{cluster}/{name}";

// The rule of its environment has made it of a change. No other gray release can have such a name.
export const isRollout = ({ name }: Pick<Gray, "name">) => /^rollout-\d+$/.test(name);

// Instances have it without trouble, and it will not promote itself.
export const awaitsPromotion = ({ instances, states, problem, steps }: Gray) =>
  instances > 0 && states.refused + states.lost === 0 && !problem && !steps?.then_promote;

// Their instances change without a commit.
const refetchInterval = ({ state }: { state: { data?: Gray[] | undefined } }) => (state.data?.length ? 5000 : false);

// Of all configs that the user may read.
export const allGrayQuery = {
  queryKey: ["gray"],
  queryFn: async () => (await ask(api.GET("/v1/gray"))).items,
  refetchInterval,
  meta: dependsOnListed<Gray[]>("gray", (all) => all.map(({ address }) => address)),
};

// Gray releases that change together, as the one with most instances. They select the same instances, which can read several of the configs.
export interface GrayGroup extends Gray {
  keys: string[];
}

// The newest first.
export function groupsOf(grays: readonly Gray[]): GrayGroup[] {
  const groups = new Map<string, GrayGroup>();
  for (const gray of grays) {
    const id = `${gray.group ?? gray.address} ${gray.name}`;
    const group = groups.get(id);
    const shown = group && group.instances >= gray.instances ? group : gray;
    groups.set(id, { ...shown, keys: [...(group?.keys ?? []), gray.address] });
  }
  return [...groups.values()].sort((a, b) => b.started.localeCompare(a.started));
}

// In the order in which their rules are tried.
export const grayQuery = (key: ConfigKey) => ({
  queryKey: ["gray", formatKey(key)],
  queryFn: async () => (await ask(api.GET("/v1/gray", { params: { query: { address: formatKey(key) } } }))).items,
  refetchInterval,
  meta: dependsOn(["config"], key),
});

// Its text; what is encrypted in it stays so.
export const grayTextQuery = ({ address: key, name, revision }: Pick<Gray, "address" | "name" | "revision">) => ({
  queryKey: ["gray", key, name, revision],
  queryFn: () =>
    ask(
      api.GET("/v1/configs/{env}/{app}/{cluster}/{name}", {
        params: { path: { ...parseKey(key) }, query: { gray: name }, header: { "X-Config-Values": "encrypted" } },
        parseAs: "text",
      }),
    ) as Promise<string>,
  staleTime: Infinity,
  meta: { live: false },
});

const still = (gray: Gray | undefined) =>
  gray ? { "If-Match": `"${gray.revision}"` } : { "If-None-Match": "*" as const };

// Without `gray` a new one starts.
export const putGray = (
  key: ConfigKey,
  name: string,
  gray: Gray | undefined,
  body: GrayChange,
  emergency?: string | undefined,
) =>
  ask(
    api.PUT(path, {
      params: { path: key, query: { gray: name }, header: still(gray) },
      body,
      headers: emergencyHeader(emergency),
    }),
  );

const named = (gray: Gray) => ({ path: parseKey(gray.address), query: { gray: gray.name } });
const of = (gray: Gray) => ({ ...named(gray), header: still(gray) });

// It becomes the next version, for all instances.
export const promoteGray = (gray: Gray) => ask(api.POST(path, { params: of(gray) }));

// The leader changes the revision with each step, which must not make a request to stop fail.
export const pauseGray = (gray: Gray) => ask(api.PUT(path, { params: named(gray), body: { held: true } }));

// The name of a rollout identifies its change. Any other gray release may have new content that the user has not seen.
export async function abandonGray(gray: Gray) {
  try {
    return await ask(api.DELETE(path, { params: isRollout(gray) ? named(gray) : of(gray) }));
  } catch (error) {
    if (!isConflict(error) || !gray.sha256) throw error; // the hash of a secret may be hidden
    const now = (await grayQuery(parseKey(gray.address)).queryFn()).find(({ name }) => name === gray.name);
    if (now?.started !== gray.started || now.sha256 !== gray.sha256) throw error;
    return ask(api.DELETE(path, { params: of(now) }));
  }
}
