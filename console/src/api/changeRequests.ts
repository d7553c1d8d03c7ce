// Change requests: configs of one environment that others look at before they are published together.
import { useQuery } from "@tanstack/react-query";

import { api, ask, askAll, type Schemas } from "./client";
import { dependsOn, dependsOnListed } from "./dependencies";
import { formatKey, inApplication, parseKey, placeOfConfig, type ConfigKey } from "./keys";
import { useMay } from "./rights";
import { emergencyHeader } from "./rules";

export type ChangeRequest = Schemas["ChangeRequest"];
export type OpenedRequest = Schemas["ChangeRequestWithContent"];
export type Proposed = Schemas["ProposedConfigWithContent"];
export type ReviewEvent = Schemas["ReviewEvent"];
export type NewItem = Schemas["NewChangeRequest"]["configs"][number];

const keysOf = ({ configs }: ChangeRequest) => configs.map(({ address }) => address);

export const openRequestsQuery = {
  queryKey: ["change-requests"],
  queryFn: () => askAll((cursor) => api.GET("/v1/change-requests", { params: { query: { limit: 1000, cursor } } })),
  meta: dependsOnListed<ChangeRequest[]>("change_request", (all) => all.filter(({ gray }) => gray).flatMap(keysOf)),
};

export const closedRequestsQuery = {
  queryKey: ["change-requests", "closed"],
  queryFn: ({ pageParam: cursor }: { pageParam: string | undefined }) =>
    ask(api.GET("/v1/change-requests", { params: { query: { status: "closed", limit: 100, cursor } } })),
  initialPageParam: undefined as string | undefined,
  getNextPageParam: (last: { next?: string }) => last.next,
  meta: dependsOn(["change_request"]),
};

// The requests that wait for the user: open ones to review, and own ones that were sent back.
export function useWaitingRequests(): ChangeRequest[] {
  const may = useMay();
  const { data } = useQuery({
    queryKey: ["change-requests", "waiting"],
    queryFn: () =>
      askAll((cursor) => api.GET("/v1/change-requests", { params: { query: { waiting: true, limit: 1000, cursor } } })),
    enabled: may("read_draft"),
    meta: dependsOn(["change_request", "token"]), // each page has this query, so it notices a revoked login
  });
  return data ?? [];
}

export const requestQuery = (number: number) => ({
  queryKey: ["change-requests", number],
  queryFn: () => ask(api.GET("/v1/change-requests/{number}", { params: { path: { number } } })),
  meta: dependsOnListed("change_request", keysOf),
});

export const isClosed = ({ status }: ChangeRequest) => status === "published" || status === "withdrawn";

// For "1 of 2 approved": all that are needed only if each config has its approvals.
export const approvalsGiven = ({ approvals, approvals_needed: needed, approvals_missing: missing }: ChangeRequest) =>
  missing ? needed - missing : approvals.length;

export const applicationsOf = ({ configs }: ChangeRequest) => [...new Set(configs.map(({ address }) => parseKey(address).app))];

export const configsOf = ({ configs }: ChangeRequest) => configs.map(({ address }) => inApplication(parseKey(address)));

export const changes = ({ configs }: ChangeRequest, key: ConfigKey) =>
  configs.some((config) => config.address === formatKey(key));

// Whether this draft is the content of the request: to users, the two are one thing.
export const hasDraft = ({ configs }: ChangeRequest, draft: Schemas["Draft"]) =>
  configs.some((config) => config.address === draft.address && config.draft_revision === draft.revision);

export const openRequest = (title: string, description: string, configs: NewItem[]) =>
  ask(api.POST("/v1/change-requests", { body: { title, description, configs } }));

// Each change says which contents were looked at.
const of = ({ number, revision }: ChangeRequest) => ({
  path: { number },
  header: { "If-Match": `"${revision}"` },
});

export const updateRequest = (request: ChangeRequest, body: Schemas["ChangeRequestChange"]) =>
  ask(api.PUT("/v1/change-requests/{number}", { params: of(request), body }));

export const reviewRequest = (request: ChangeRequest, body: Schemas["Review"]) =>
  ask(api.POST("/v1/change-requests/{number}/reviews", { params: of(request), body }));

// All of it now; or at a time; or for some instances first.
export const publishRequest = (
  request: ChangeRequest,
  how: Schemas["PublishChangeRequest"],
  emergency: string | undefined,
) => {
  const params = of(request);
  return ask(
    api.POST("/v1/change-requests/{number}/publish", {
      params: { ...params, header: { ...params.header, ...emergencyHeader(emergency) } },
      body: how,
    }),
  );
};

export const unscheduleRequest = ({ number }: ChangeRequest) =>
  ask(api.DELETE("/v1/change-requests/{number}/publish", { params: { path: { number } } }));

// An auditor sees a request, but takes no part in it.
export function useMayComment(request: ChangeRequest) {
  const may = useMay();
  return !isClosed(request) && request.configs.some(({ address }) => may("read_draft", placeOfConfig(parseKey(address))));
}

export type RequestRights = ReturnType<ReturnType<typeof useRequestRights>>;

// What the user may do with a request, by the node's rules.
export function useRequestRights(user: string) {
  const may = useMay();
  return (request: ChangeRequest) => {
    type Config = ChangeRequest["configs"][number];
    const mayFor = (permission: Schemas["Permission"], config: Config) =>
      may(permission, placeOfConfig(parseKey(config.address)));
    const everywhere = (permission: (config: Config) => Schemas["Permission"]) =>
      !request.other_configs && request.configs.every((config) => mayFor(permission(config), config));
    const mayPublish = everywhere((config) => (config.delete ? "remove" : "publish"));
    const isOpen = request.status === "open";
    const mayReview = isOpen && !request.authors.includes(user);
    const ownPart = mayReview ? request.configs.filter((config) => mayFor("publish", config)) : [];
    const seen = ownPart.filter((config) => !config.masked || config.delete);
    return {
      mayPublish: mayPublish && isOpen,
      mayApprove: seen.some(({ approvals = [] }) => !approvals.includes(user)),
      maySendBack: ownPart.length > 0,
      lacksReveal: seen.length < ownPart.length,
      mayEdit: everywhere(() => "edit_draft") && !isClosed(request),
      mayWithdraw: (mayPublish || request.author === user) && !isClosed(request),
      mayRollBack: everywhere(() => "edit_draft"), // if need be, by another change request
      mayEmergency: everywhere(() => "emergency"),
    };
  };
}
