// What the user may do. It decides what is offered; the node decides what is done.
import { useQuery } from "@tanstack/react-query";

import { api, unwrap, fetchAllPages, type Schemas } from "./client";
import { dependsOnPermissions } from "./dependencies";
import { createPermissionCheck, type PermissionCheck } from "./permissions";
import { useUser } from "./session";

export const rolesQuery = {
  queryKey: ["roles"],
  queryFn: () => unwrap(api.GET("/v1/roles")),
  staleTime: Infinity,
  meta: { live: false },
};

export const applicationsQuery = {
  queryKey: ["applications"],
  queryFn: () => fetchAllPages((cursor) => api.GET("/v1/applications", { params: { query: { limit: 1000, cursor } } })),
  staleTime: 5 * 60_000, // it is large, and each new row of a list uses it for useCan()
  meta: dependsOnPermissions,
};

export const environmentsQuery = {
  queryKey: ["environments"],
  queryFn: () => fetchAllPages((cursor) => api.GET("/v1/environments", { params: { query: { limit: 1000, cursor } } })),
  meta: dependsOnPermissions,
};

// Made once for all components: a table has some in each row.
let last: { args: unknown[]; can: PermissionCheck } | undefined;
function memoizedPermissionCheck(...args: Parameters<typeof createPermissionCheck>): PermissionCheck {
  if (!last || args.some((item, index) => item !== last?.args[index]))
    last = { args, can: createPermissionCheck(...args) };
  return last.can;
}

// Returns a permission check: can("publish", { environment: "prod" }). Without a scope, a grant in any scope suffices.
export function useCan(): PermissionCheck {
  const { grants } = useUser();
  const roles = useQuery(rolesQuery).data?.items;
  const needsTeams = grants.some((grant) => grant.team !== "");
  const applications = useQuery({ ...applicationsQuery, enabled: needsTeams }).data;
  return memoizedPermissionCheck(grants, roles, applications);
}

// Returns whether the data behind useCan() has loaded. Until then, it can deny what is permitted.
export function usePermissionsLoaded(): boolean {
  const needsTeams = useUser().grants.some((grant) => grant.team !== "");
  const hasRoles = useQuery(rolesQuery).data !== undefined;
  const hasApplications = useQuery({ ...applicationsQuery, enabled: needsTeams }).data !== undefined;
  return hasRoles && (!needsTeams || hasApplications);
}

// Whether the permission holds everywhere, as for users and nodes.
export function useCanEverywhere(): (permission: Schemas["Permission"]) => boolean {
  const { grants } = useUser();
  const roles = useQuery(rolesQuery).data;
  return (permission) =>
    grants.some(
      (grant) =>
        !grant.environment &&
        !grant.application &&
        !grant.team &&
        roles?.items.find((role) => role.name === grant.role)?.permissions.includes(permission),
    );
}

// Returns whether the user can inspect but not read configs, in this application or, without one, anywhere.
export function useIsAuditOnly(application?: string): boolean {
  const can = useCan();
  const scope = application ? { application } : {};
  return can("inspect", scope) && !can("read", scope);
}
