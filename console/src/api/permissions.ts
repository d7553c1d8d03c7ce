// What grants allow, by the same rule as the node's.
import type { Schemas } from "./client";

type Grant = Schemas["Grant"];

interface Scope {
  environment?: string;
  application?: string;
  config?: string | undefined; // its name: a team can own a config of the shared application
}

export type PermissionCheck = (permission: Schemas["Permission"], scope?: Scope) => boolean;

const ownerPermissions: string[] = ["read_draft", "edit_draft", "publish", "remove"];

// Builds a permission check from the user's grants. They are indexed by application, because a form can check 10,000
// applications.
export function createPermissionCheck(
  grants: Grant[],
  roles: Schemas["Roles"]["items"] = [],
  applications: Schemas["Application"][] = [],
): PermissionCheck {
  const permissions = new Map(roles.map((role) => [role.name, role.permissions]));
  const teams = new Map(applications.map(({ name, team }) => [name, team]));
  const owners = new Map(
    applications.flatMap(({ name, config_teams = {} }) =>
      Object.entries(config_teams).map(([config, team]) => [`${name}/${config}`, team] as const),
    ),
  );
  // "publish": all; "publish shop": for this application; "publish ": for no single one
  const grantIndex = new Map<string, Grant[]>();
  const add = (key: string, grant: Grant) => void (grantIndex.get(key)?.push(grant) ?? grantIndex.set(key, [grant]));
  for (const grant of grants) {
    for (const permission of permissions.get(grant.role) ?? []) {
      // An administrator of a team or an application cannot bypass the rules of an environment.
      if (permission === "emergency" && grant.role === "admin" && (grant.application || grant.team)) continue;
      add(permission, grant);
      add(`${permission} ${grant.application}`, grant);
    }
  }

  return (permission, { environment, application, config } = {}) => {
    const owner = config && ownerPermissions.includes(permission) ? owners.get(`${application}/${config}`) : undefined;
    const matchesScope = (grant: Grant) =>
      (!environment || !grant.environment || grant.environment === environment) &&
      (!application || !grant.team || grant.team === teams.get(application) || grant.team === owner);
    const has = (requested: string) =>
      (application ? [`${requested} ${application}`, `${requested} `] : [requested]).some((key) =>
        grantIndex.get(key)?.some(matchesScope),
      );
    return has(permission) && (permission !== "reveal" || has("read"));
  };
}
