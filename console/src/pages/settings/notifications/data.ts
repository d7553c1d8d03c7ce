import { api, ask, askAll, type Schemas } from "../../../api/client";
import { dependsOn, dependsOnAnyCommit } from "../../../api/dependencies";

export type Subscription = Schemas["Subscription"];
export type Delivery = Schemas["Delivery"];
export type Change = Schemas["SubscriptionChange"];

export const forms = [
  "webhook",
  "slack",
  "teams",
  "dingtalk",
  "wecom",
  "feishu",
  "email",
  "spring-refresh",
  "spring-bus-refresh",
] as const satisfies Subscription["form"][];

// The first seven are what a subscription has unless told otherwise.
export const events = [
  "publish",
  "delete",
  "rollback",
  "gray-release",
  "change-request",
  "emergency",
  "key-expiry",
  "draft",
  "schema",
  "environment",
  "application",
  "access",
  "subscription",
  "operation",
  "all",
] as const satisfies Subscription["events"];
export const usualEvents = events.slice(0, 7);

export const subscriptionsQuery = {
  queryKey: ["subscriptions"],
  queryFn: () =>
    askAll((cursor) => api.GET("/v1/notifications/subscriptions", { params: { query: { limit: 1000, cursor } } })),
  meta: dependsOnAnyCommit, // a message about any change can fail
};

const of = (subscription: string) => ({ params: { path: { subscription } } });

export const deliveriesQuery = (name: string) => ({
  queryKey: ["subscriptions", name, "deliveries"],
  queryFn: ({ pageParam: cursor }: { pageParam: string | undefined }) => {
    const params = { ...of(name).params, query: { limit: 50, cursor } };
    return ask(api.GET("/v1/notifications/subscriptions/{subscription}/deliveries", { params }));
  },
  initialPageParam: undefined as string | undefined,
  getNextPageParam: (last: { next?: string }) => last.next,
  refetchInterval: 5000, // they are sent without a commit
  meta: dependsOn(["subscription"]),
});

export const putSubscription = (name: string, body: Change) =>
  ask(api.PUT("/v1/notifications/subscriptions/{subscription}", { ...of(name), body }));

export const deleteSubscription = (name: string) =>
  ask(api.DELETE("/v1/notifications/subscriptions/{subscription}", of(name)));

export const testSubscription = (name: string) =>
  ask(api.POST("/v1/notifications/subscriptions/{subscription}/test", of(name)));

// Without `deliveries` all that were given up.
export const retryDeliveries = (name: string, deliveries?: number[]) =>
  ask(
    api.POST("/v1/notifications/subscriptions/{subscription}/retry", {
      ...of(name),
      body: deliveries ? { deliveries } : {},
    }),
  );
