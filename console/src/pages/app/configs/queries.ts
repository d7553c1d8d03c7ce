import { api, fetchAllPages } from "../../../api/client";
import { dependsOn } from "../../../api/dependencies";

export const configsQuery = (application: string) => ({
  queryKey: ["configs", { application }],
  queryFn: () =>
    fetchAllPages((cursor) => api.GET("/v1/configs", { params: { query: { application, limit: 1000, cursor } } })),
  meta: dependsOn(["config"], { app: application }),
});

export const draftsQuery = (application: string) => ({
  queryKey: ["drafts", { application }],
  queryFn: () =>
    fetchAllPages((cursor) => api.GET("/v1/drafts", { params: { query: { application, limit: 1000, cursor } } })),
  meta: dependsOn(["config"], { app: application }),
});
