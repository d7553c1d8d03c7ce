// Gray releases: another content of a config for some instances first.
import { api, unwrap, type Schemas } from "./client";
import { dependsOn, dependsOnListed } from "./dependencies";
import { isConflict } from "./errors";
import { formatAddress, parseAddress, type ConfigAddress } from "./address";
import { emergencyHeader } from "./publishRules";

export type GrayRelease = Schemas["GrayRelease"];
export type GrayChange = Schemas["GrayChange"];

const path = "/v1/gray/{env}/{app}/{cluster}/{name}";

// Returns whether the gray release was started by an environment's required steps. Such names are reserved.
export const isRollout = ({ name }: Pick<GrayRelease, "name">) => /^rollout-\d+$/.test(name);

// Returns whether the gray release runs on healthy instances and must be promoted manually.
export const awaitsPromotion = ({ instances, states, problem, steps }: GrayRelease) =>
  instances > 0 && states.refused + states.lost === 0 && !problem && !steps?.then_promote;

// Their instances change without a commit.
const refetchInterval = ({ state }: { state: { data?: GrayRelease[] | undefined } }) =>
  state.data?.length ? 5000 : false;

// Lists the running gray releases of all configs that the user can read.
export const allGrayQuery = {
  queryKey: ["gray"],
  queryFn: async () => (await unwrap(api.GET("/v1/gray"))).items,
  refetchInterval,
  meta: dependsOnListed<GrayRelease[]>("gray", (all) => all.map(({ address }) => address)),
};

// Gray releases that advance together, represented by the one with the most instances. Their counts are not added up,
// because one instance can read several of the configs.
export interface GrayGroup extends GrayRelease {
  configs: string[];
}

// Groups the gray releases that advance together, most recently started first.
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

// Lists the gray releases of a config in the order in which their rules are evaluated.
export const grayQuery = (address: ConfigAddress) => ({
  queryKey: ["gray", formatAddress(address)],
  queryFn: async () =>
    (await unwrap(api.GET("/v1/gray", { params: { query: { address: formatAddress(address) } } }))).items,
  refetchInterval,
  meta: dependsOn(["config"], address),
});

// Fetches the content of a gray release without decrypting its values.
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

// Updates `gray`, or starts a new gray release if it is undefined. Fails on a concurrent change.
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

// Publishes the content of the gray release to all instances as the next release.
export const promoteGray = (gray: GrayRelease) => unwrap(api.POST(path, { params: conditionalParams(gray) }));

// Pauses the automatic steps. It sends no If-Match, because every step changes the revision.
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
