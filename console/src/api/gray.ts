// Gray releases: another content of a config for some instances first.
import { api, unwrap, type Schemas } from "./client";
import { dependsOn, dependsOnListed } from "./dependencies";
import { isConflict } from "./errors";
import { formatAddress, parseAddress, type ConfigAddress } from "./address";
import { emergencyHeader } from "./publishRules";

export type GrayRelease = Schemas["GrayRelease"];
export type GrayChange = Schemas["GrayChange"];

const path = "/v1/gray/{env}/{app}/{cluster}/{name}";

// The rule of its environment has made it of a change. No other gray release can have such a name.
export const isRollout = ({ name }: Pick<GrayRelease, "name">) => /^rollout-\d+$/.test(name);

// Instances have it without trouble, and it will not promote itself.
export const awaitsPromotion = ({ instances, states, problem, steps }: GrayRelease) =>
  instances > 0 && states.refused + states.lost === 0 && !problem && !steps?.then_promote;

// Their instances change without a commit.
const refetchInterval = ({ state }: { state: { data?: GrayRelease[] | undefined } }) =>
  state.data?.length ? 5000 : false;

// Of all configs that the user may read.
export const allGrayQuery = {
  queryKey: ["gray"],
  queryFn: async () => (await unwrap(api.GET("/v1/gray"))).items,
  refetchInterval,
  meta: dependsOnListed<GrayRelease[]>("gray", (all) => all.map(({ address }) => address)),
};

// Gray releases that change together, as the one with most instances. They select the same instances, which can read several of the configs.
export interface GrayGroup extends GrayRelease {
  configs: string[];
}

// The newest first.
export function groupGrayReleases(grays: readonly GrayRelease[]): GrayGroup[] {
  const groups = new Map<string, GrayGroup>();
  for (const gray of grays) {
    const id = `${gray.group ?? gray.address} ${gray.name}`;
    const group = groups.get(id);
    const largest = group && group.instances >= gray.instances ? group : gray;
    groups.set(id, { ...largest, configs: [...(group?.configs ?? []), gray.address] });
  }
  return [...groups.values()].sort((a, b) => b.started.localeCompare(a.started));
}

// In the order in which their rules are tried.
export const grayQuery = (address: ConfigAddress) => ({
  queryKey: ["gray", formatAddress(address)],
  queryFn: async () =>
    (await unwrap(api.GET("/v1/gray", { params: { query: { address: formatAddress(address) } } }))).items,
  refetchInterval,
  meta: dependsOn(["config"], address),
});

// Its text; what is encrypted in it stays so.
export const grayTextQuery = ({ address, name, revision }: Pick<GrayRelease, "address" | "name" | "revision">) => ({
  queryKey: ["gray", address, name, revision],
  queryFn: () =>
    unwrap(
      api.GET("/v1/configs/{env}/{app}/{cluster}/{name}", {
        params: {
          path: { ...parseAddress(address) },
          query: { gray: name },
          header: { "X-Config-Values": "encrypted" },
        },
        parseAs: "text",
      }),
    ) as Promise<string>,
  staleTime: Infinity,
  meta: { live: false },
});

const preconditionHeaders = (gray: GrayRelease | undefined) =>
  gray ? { "If-Match": `"${gray.revision}"` } : { "If-None-Match": "*" as const };

// Without `gray` a new one starts.
export const putGray = (
  address: ConfigAddress,
  name: string,
  gray: GrayRelease | undefined,
  body: GrayChange,
  emergency?: string | undefined,
) =>
  unwrap(
    api.PUT(path, {
      params: { path: address, query: { gray: name }, header: preconditionHeaders(gray) },
      body,
      headers: emergencyHeader(emergency),
    }),
  );

const grayParams = (gray: GrayRelease) => ({ path: parseAddress(gray.address), query: { gray: gray.name } });
const conditionalParams = (gray: GrayRelease) => ({ ...grayParams(gray), header: preconditionHeaders(gray) });

// It becomes the next version, for all instances.
export const promoteGray = (gray: GrayRelease) => unwrap(api.POST(path, { params: conditionalParams(gray) }));

// The leader changes the revision with each step, which must not make a request to stop fail.
export const pauseGray = (gray: GrayRelease) =>
  unwrap(api.PUT(path, { params: grayParams(gray), body: { held: true } }));

// The name of a rollout identifies its change. Any other gray release may have new content that the user has not seen.
export async function abandonGray(gray: GrayRelease) {
  try {
    return await unwrap(api.DELETE(path, { params: isRollout(gray) ? grayParams(gray) : conditionalParams(gray) }));
  } catch (error) {
    if (!isConflict(error) || !gray.sha256) throw error; // the hash of a secret may be hidden
    const current = (await grayQuery(parseAddress(gray.address)).queryFn()).find(({ name }) => name === gray.name);
    if (current?.started !== gray.started || current.sha256 !== gray.sha256) throw error;
    return unwrap(api.DELETE(path, { params: conditionalParams(current) }));
  }
}
