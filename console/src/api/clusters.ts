import { api, fetchAllPages } from "./client";
import { dependsOn } from "./dependencies";

// The clusters of an application or, without one, of all applications in the environment.
export const clustersQuery = (environment: string, application?: string) => ({
  queryKey: ["clusters", environment, application],
  queryFn: () =>
    fetchAllPages((cursor) =>
      api.GET("/v1/clusters", { params: { query: { environment, application, limit: 1000, cursor } } }),
    ),
  meta: dependsOn(["cluster"]),
});
