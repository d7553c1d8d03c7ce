import { api, fetchAllPages } from "./client";
import { dependsOn } from "./dependencies";
import { useUser } from "./session";

// The user's own teams, and those that the user administers or audits.
export const teamsQuery = {
  queryKey: ["teams"],
  queryFn: () => fetchAllPages((cursor) => api.GET("/v1/teams", { params: { query: { limit: 1000, cursor } } })),
  meta: dependsOn(["key", "subscription", "change"]), // its dependents
};

// Whether the user administers all applications of a team: in all environments, or in this one.
export function useIsTeamAdmin(): (team: string, environment?: string) => boolean {
  const { grants } = useUser();
  return (team, environment) =>
    grants.some(
      (grant) =>
        grant.role === "admin" &&
        !grant.application &&
        (!grant.team || grant.team === team) &&
        (!grant.environment || grant.environment === environment),
    );
}
