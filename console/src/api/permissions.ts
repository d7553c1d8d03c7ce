// What grants allow, by the same rule as the node's.
import type { Schemas } from "./client";

type Grant = Schemas["Grant"];

interface Place {
  environment?: string;
  application?: string;
}

export type May = (permission: Schemas["Permission"], place?: Place) => boolean;

// Forms ask about each of 10,000 applications, so an answer looks only at the grants that can be for that application.
export function mayWith(
  grants: Grant[],
  roles: Schemas["Roles"]["items"] = [],
  applications: Schemas["Application"][] = [],
): May {
  const permissions = new Map(roles.map((role) => [role.name, role.permissions]));
  const teams = new Map(applications.map(({ name, team }) => [name, team]));
  // "publish": all; "publish shop": for this application; "publish ": for no single one
  const found = new Map<string, Grant[]>();
  const add = (key: string, grant: Grant) => void (found.get(key)?.push(grant) ?? found.set(key, [grant]));
  for (const grant of grants) {
    for (const permission of permissions.get(grant.role) ?? []) {
      add(permission, grant);
      add(`${permission} ${grant.application}`, grant);
    }
  }

  return (permission, { environment, application } = {}) => {
    const fits = (grant: Grant) =>
      (!environment || !grant.environment || grant.environment === environment) &&
      (!application || !grant.team || grant.team === teams.get(application));
    const has = (wanted: string) =>
      (application ? [`${wanted} ${application}`, `${wanted} `] : [wanted]).some((key) => found.get(key)?.some(fits));
    return has(permission) && (permission !== "reveal" || has("read"));
  };
}
