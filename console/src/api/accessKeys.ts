import { api, fetchAllPages } from "./client";
import { dependsOn } from "./dependencies";

export const accessKeysQuery = {
  queryKey: ["keys"],
  queryFn: () => fetchAllPages((cursor) => api.GET("/v1/keys", { params: { query: { limit: 1000, cursor } } })),
  refetchInterval: 60_000, // keys are used, and expire, without a commit
  meta: dependsOn(["key"]),
};
