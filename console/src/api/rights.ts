// What the user may do. It decides what is offered; the node decides what is done.
import { useQuery } from "@tanstack/react-query";

import { api, ask, askAll, type Schemas } from "./client";
import { dependsOnPermissions } from "./dependencies";
import { mayWith, type May } from "./permissions";
import { useUser } from "./session";

export const rolesQuery = {
  queryKey: ["roles"],
  queryFn: () => ask(api.GET("/v1/roles")),
  staleTime: Infinity,
  meta: { live: false },
};

export const applicationsQuery = {
  queryKey: ["applications"],
  queryFn: () => askAll((cursor) => api.GET("/v1/applications", { params: { query: { limit: 1000, cursor } } })),
  staleTime: 5 * 60_000, // it is large, and each new row of a list uses it for useMay()
  meta: dependsOnPermissions,
};

export const environmentsQuery = {
  queryKey: ["environments"],
  queryFn: () => askAll((cursor) => api.GET("/v1/environments", { params: { query: { limit: 1000, cursor } } })),
  meta: dependsOnPermissions,
};

// Made once for all components: a table has some in each row.
let last: { of: unknown[]; may: May } | undefined;
function sharedMay(...of: Parameters<typeof mayWith>): May {
  if (!last || of.some((one, at) => one !== last?.of[at])) last = { of, may: mayWith(...of) };
  return last.may;
}

// may("publish", { environment: "prod", application: "shop" }); without a place: anywhere at all.
export function useMay(): May {
  const { grants } = useUser();
  const roles = useQuery(rolesQuery).data?.items;
  const needsTeams = grants.some((grant) => grant.team !== "");
  const applications = useQuery({ ...applicationsQuery, enabled: needsTeams }).data;
  return sharedMay(grants, roles, applications);
}

// Before that, useMay() may say no where the answer is yes.
export function useRightsAreKnown(): boolean {
  const needsTeams = useUser().grants.some((grant) => grant.team !== "");
  const hasRoles = useQuery(rolesQuery).data !== undefined;
  const hasApplications = useQuery({ ...applicationsQuery, enabled: needsTeams }).data !== undefined;
  return hasRoles && (!needsTeams || hasApplications);
}

// Whether the permission holds everywhere, as for users and nodes.
export function useMayEverywhere(): (permission: Schemas["Permission"]) => boolean {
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

// Whether the user is an auditor who reads no config, of this application or at all.
export function useOnlyAudits(application?: string): boolean {
  const may = useMay();
  const place = application ? { application } : {};
  return may("inspect", place) && !may("read", place);
}
