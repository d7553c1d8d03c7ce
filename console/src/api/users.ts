import { api, fetchAllPages } from "./client";
import { dependsOn } from "./dependencies";

// Requires the permission inspect.
export const usersQuery = {
  queryKey: ["users"],
  queryFn: () => fetchAllPages((cursor) => api.GET("/v1/users", { params: { query: { limit: 1000, cursor } } })),
  refetchInterval: 60_000, // a lockout begins and ends without a commit
  meta: dependsOn(["key", "subscription", "change"]), // their dependents
};
