import { api, askAll } from "./client";
import { dependsOn } from "./dependencies";

// Requires the permission inspect.
export const usersQuery = {
  queryKey: ["users"],
  queryFn: () => askAll((cursor) => api.GET("/v1/users", { params: { query: { limit: 1000, cursor } } })),
  meta: dependsOn(["login", "authenticate", "key", "subscription", "change_request"]), // failed logins, and dependents
};
