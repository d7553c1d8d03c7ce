// Changes: edits to one application in one environment, which are reviewed, rolled out, stopped and undone as a whole.
// The server decides what may happen to a change, and lists that in its `actions`.
import { useQuery } from "@tanstack/react-query";

import { api, unwrap, fetchAllPages, type Schemas } from "./client";
import { dependsOn, dependsOnListed } from "./dependencies";
import { formatAddress, type ConfigAddress } from "./address";
import { useCan } from "./authorization";
import { emergencyHeader } from "./publishRules";
import type { paths } from "./schema";

export type Change = Schemas["Change"];
export type Edit = Change["edits"][number];
export type Action = NonNullable<Change["actions"]>[number];
export type TimelineEvent = NonNullable<Change["events"]>[number];
export type Targeting = NonNullable<NewChange["targeting"]>;
export type ChangeFilter = NonNullable<paths["/v1/changes"]["get"]["parameters"]["query"]>;
type Body<Operation extends { requestBody?: { content: { "application/json": unknown } } }> = NonNullable<
  Operation["requestBody"]
>["content"]["application/json"];
export type NewChange = Body<paths["/v1/changes"]["post"]>;
export type Review = Body<paths["/v1/changes/{number}/reviews"]["post"]>;

export const isInProgress = ({ state }: Change) => state === "rolling_out" || state === "paused";
export const isActive = (change: Change) => change.state === "open" || isInProgress(change);

// Returns whether its steps lead to all instances. Other changes in progress are gray releases.
export const isRollout = ({ steps, audience }: Change) =>
  Boolean(steps?.then_publish) && !audience?.labels?.length && !audience?.ip_ranges?.length;

// Returns whether instances or a guard gave evidence against the change.
export const hasFailed = ({ stop }: Change) =>
  stop?.rollback_withheld !== "not_cause" &&
  ["refused", "restarting", "lost", "failing", "slow", "declining", "logging", "unhealthy", "idle", "guard"].includes(
    stop?.kind ?? "",
  );

// Returns whether all its configs have been published again since.
export const isReplaced = ({ state, edits, edit_count }: Change) =>
  state === "published" && edits.length === edit_count && edits.every(({ summary }) => summary?.superseded);

// Returns whether the change has failed, and instances still read it.
export const isFailing = (change: Change) => change.state === "published" && hasFailed(change) && !isReplaced(change);

// Given the latest ended change of a config, returns whether the pages of that config point to it.
export const isLastStop = ({ stop, rolled_back_by: rollback }: Change) =>
  stop !== undefined && stop.kind !== "superseded" && !rollback;

export const findAction = ({ actions }: Change, name: string) => actions?.find(({ action }) => action === name);
export const isAllowed = (change: Change, name: string) => {
  const action = findAction(change, name);
  return action !== undefined && !action.refusal;
};

// Returns whether the user can roll the change back: at once, after a review, or in an emergency.
export function canRollBack(change: Change) {
  const action = findAction(change, "roll_back");
  return action !== undefined && Boolean(!action.refusal || action.emergency || change.can_propose);
}

export const listChanges = (query: ChangeFilter, signal?: AbortSignal) =>
  unwrap(api.GET("/v1/changes", { params: { query }, signal }));

const listAll = (query: ChangeFilter) =>
  fetchAllPages((cursor) => api.GET("/v1/changes", { params: { query: { ...query, limit: 100, cursor } } }));

// All changes that are open or in progress, as far as the user may read them.
export const activeChangesQuery = {
  queryKey: ["changes", "active"],
  queryFn: () => listAll({ state: "active" }),
  meta: dependsOnListed<Change[]>("change", (all) => all.flatMap(({ edits }) => edits.map(({ address }) => address))),
};

// Returns the changes of a config that are open or in progress.
export function useActiveChanges(address: ConfigAddress): Change[] {
  const config = formatAddress(address);
  const { data } = useQuery({
    queryKey: ["changes", "active", config],
    queryFn: () => listAll({ state: "active", config }),
    meta: dependsOn(["config"], address),
  });
  return data ?? [];
}

// The latest changes that instances have read and that have ended, most recent first.
export const endedChangesQuery = (filter: ChangeFilter) => ({
  queryKey: ["changes", "ended", filter],
  queryFn: async () => (await listChanges({ ...filter, state: "published,stopped,rolled_back" })).items,
  meta: dependsOn(["config"], { env: filter.environment, app: filter.application }),
});

// Returns the changes that wait for the user: those to review, and own ones that were sent back.
export function useWaitingChanges(): Change[] {
  const can = useCan();
  const { data } = useQuery({
    queryKey: ["changes", "waiting"],
    queryFn: () => listAll({ waiting: true }),
    enabled: can("read_draft"),
    meta: dependsOn(["change", "token"]), // Each page has this query, so it notices a revoked login.
  });
  return data ?? [];
}

export const changeQuery = (number: number) => ({
  queryKey: ["changes", number],
  queryFn: () => unwrap(api.GET("/v1/changes/{number}", { params: { path: { number } } })),
  meta: dependsOnListed<Change>("change", ({ edits }) => edits.map(({ address }) => address)),
});

export const openChange = (body: NewChange) => unwrap(api.POST("/v1/changes", { body }));

// These requests fail if the edits have changed since the user saw them.
const conditional = ({ number, revision }: Change) => ({ path: { number }, header: { "If-Match": `"${revision}"` } });

export const updateChange = (change: Change, body: Body<paths["/v1/changes/{number}"]["put"]>) =>
  unwrap(api.PUT("/v1/changes/{number}", { params: conditional(change), body }));

export const reviewChange = (change: Change, body: Review) =>
  unwrap(api.POST("/v1/changes/{number}/reviews", { params: conditional(change), body }));

// Publishes the change now, at a time, or to an audience. `emergency` is the reason for bypassing the policy.
export const publishChange = (
  change: Change,
  body: Body<paths["/v1/changes/{number}/publish"]["post"]>,
  emergency?: string,
) =>
  unwrap(
    api.POST("/v1/changes/{number}/publish", {
      params: conditional(change),
      body,
      headers: emergencyHeader(emergency),
    }),
  );

// `comment` is the reason for a pause or a stop.
export const controlChange = (
  { number }: Change,
  action: "pause" | "resume" | "stop",
  { comment, emergency }: { comment?: string; emergency?: string | undefined },
) =>
  unwrap(
    api.POST(`/v1/changes/{number}/${action}`, {
      params: { path: { number } },
      body: { comment },
      headers: emergencyHeader(emergency),
    }),
  );
