// Change requests: configs of one environment that others look at before they are published together.
import { useQuery } from "@tanstack/react-query";

import { api, unwrap, fetchAllPages, type Schemas } from "./client";
import { dependsOn, dependsOnListed } from "./dependencies";
import { formatAddress, qualifiedConfigName, parseAddress, configScope, type ConfigAddress } from "./address";
import { useCan } from "./authorization";
import { emergencyHeader } from "./publishRules";

export type ChangeRequest = Schemas["ChangeRequest"];
export type ChangeRequestDetail = Schemas["ChangeRequestWithContent"];
export type ProposedConfig = Schemas["ProposedConfigWithContent"];
export type ReviewEvent = Schemas["ReviewEvent"];
export type ProposedConfigInput = Schemas["NewChangeRequest"]["configs"][number];

const getAddresses = ({ configs }: ChangeRequest) => configs.map(({ address }) => address);

export const openRequestsQuery = {
  queryKey: ["change-requests"],
  queryFn: () =>
    fetchAllPages((cursor) => api.GET("/v1/change-requests", { params: { query: { limit: 1000, cursor } } })),
  meta: dependsOnListed<ChangeRequest[]>("change_request", (requests) =>
    requests.filter(({ gray }) => gray).flatMap(getAddresses),
  ),
};

export const closedRequestsQuery = {
  queryKey: ["change-requests", "closed"],
  queryFn: ({ pageParam: cursor }: { pageParam: string | undefined }) =>
    unwrap(api.GET("/v1/change-requests", { params: { query: { status: "closed", limit: 100, cursor } } })),
  initialPageParam: undefined as string | undefined,
  getNextPageParam: (last: { next?: string }) => last.next,
  meta: dependsOn(["change_request"]),
};

// The requests that wait for the user: open ones to review, and own ones that were sent back.
export function useWaitingRequests(): ChangeRequest[] {
  const can = useCan();
  const { data } = useQuery({
    queryKey: ["change-requests", "waiting"],
    queryFn: () =>
      fetchAllPages((cursor) =>
        api.GET("/v1/change-requests", { params: { query: { waiting: true, limit: 1000, cursor } } }),
      ),
    enabled: can("read_draft"),
    meta: dependsOn(["change_request", "token"]), // each page has this query, so it notices a revoked login
  });
  return data ?? [];
}

export const changeRequestQuery = (number: number) => ({
  queryKey: ["change-requests", number],
  queryFn: () => unwrap(api.GET("/v1/change-requests/{number}", { params: { path: { number } } })),
  meta: dependsOnListed("change_request", getAddresses),
});

export const isClosed = ({ status }: ChangeRequest) => status === "published" || status === "withdrawn";

// Returns the first number of "1 of 2 approved". It reaches the required number only when every config is approved.
export const countApprovals = ({ approvals, approvals_needed: needed, approvals_missing: missing }: ChangeRequest) =>
  missing ? needed - missing : approvals.length;

export const getRequestApplications = ({ configs }: ChangeRequest) => [
  ...new Set(configs.map(({ address }) => parseAddress(address).app)),
];

export const getRequestConfigNames = ({ configs }: ChangeRequest) =>
  configs.map(({ address }) => qualifiedConfigName(parseAddress(address)));

export const includesConfig = ({ configs }: ChangeRequest, address: ConfigAddress) =>
  configs.some((config) => config.address === formatAddress(address));

// Returns whether the request proposes exactly this revision of the draft.
export const hasDraft = ({ configs }: ChangeRequest, draft: Schemas["Draft"]) =>
  configs.some((config) => config.address === draft.address && config.draft_revision === draft.revision);

export const createChangeRequest = (title: string, description: string, configs: ProposedConfigInput[]) =>
  unwrap(api.POST("/v1/change-requests", { body: { title, description, configs } }));

// Each change says which contents were looked at.
const conditionalParams = ({ number, revision }: ChangeRequest) => ({
  path: { number },
  header: { "If-Match": `"${revision}"` },
});

export const updateChangeRequest = (request: ChangeRequest, body: Schemas["ChangeRequestChange"]) =>
  unwrap(api.PUT("/v1/change-requests/{number}", { params: conditionalParams(request), body }));

export const reviewChangeRequest = (request: ChangeRequest, body: Schemas["Review"]) =>
  unwrap(api.POST("/v1/change-requests/{number}/reviews", { params: conditionalParams(request), body }));

// Publishes the request now, at a scheduled time, or as a gray release. `emergency` is the reason for bypassing rules.
export const publishChangeRequest = (
  request: ChangeRequest,
  options: Schemas["PublishChangeRequest"],
  emergency: string | undefined,
) => {
  const params = conditionalParams(request);
  return unwrap(
    api.POST("/v1/change-requests/{number}/publish", {
      params: { ...params, header: { ...params.header, ...emergencyHeader(emergency) } },
      body: options,
    }),
  );
};

export const unscheduleChangeRequest = ({ number }: ChangeRequest) =>
  unwrap(api.DELETE("/v1/change-requests/{number}/publish", { params: { path: { number } } }));

// Returns whether the user can comment on the request. Auditors can only view it.
export function useCanComment(request: ChangeRequest) {
  const can = useCan();
  return (
    !isClosed(request) && request.configs.some(({ address }) => can("read_draft", configScope(parseAddress(address))))
  );
}

export type RequestPermissions = ReturnType<ReturnType<typeof useRequestPermissions>>;

// What the user may do with a request, by the node's rules.
export function useRequestPermissions(user: string) {
  const can = useCan();
  return (request: ChangeRequest) => {
    type Config = ChangeRequest["configs"][number];
    const canOnConfig = (permission: Schemas["Permission"], config: Config) =>
      can(permission, configScope(parseAddress(config.address)));
    const canOnAllConfigs = (permission: (config: Config) => Schemas["Permission"]) =>
      !request.other_configs && request.configs.every((config) => canOnConfig(permission(config), config));
    const canPublish = canOnAllConfigs((config) => (config.delete ? "remove" : "publish"));
    const isOpen = request.status === "open";
    const canReview = isOpen && !request.authors.includes(user);
    const reviewable = canReview ? request.configs.filter((config) => canOnConfig("publish", config)) : [];
    const seen = reviewable.filter((config) => !config.masked || config.delete);
    return {
      canPublish: canPublish && isOpen,
      canApprove: seen.some(({ approvals = [] }) => !approvals.includes(user)),
      canSendBack: reviewable.length > 0,
      needsRevealPermission: seen.length < reviewable.length,
      canEdit: canOnAllConfigs(() => "edit_draft") && !isClosed(request),
      canWithdraw: (canPublish || request.author === user) && !isClosed(request),
      canRollBack: canOnAllConfigs(() => "edit_draft"), // if need be, by another change request
      canPublishEmergency: canOnAllConfigs(() => "emergency"),
    };
  };
}
