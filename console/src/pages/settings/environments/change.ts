import { api, ask, type Schemas } from "../../../api/client";

export const change = (env: string, body: Schemas["EnvironmentChange"]) =>
  ask(api.PUT("/v1/environments/{env}", { params: { path: { env } }, body }));

// The rules of an environment, or those that a team adds to it. Then `name` is only for texts.
export type Ruled = Pick<
  Schemas["Environment"],
  "name" | "approvals" | "freezes" | "frozen_until" | "steps" | "exempt"
> & { ofTeam?: { name: string; env: string } };

export async function changeRules({ name, ofTeam }: Ruled, body: Schemas["TeamRulesChange"]) {
  if (ofTeam) await ask(api.PUT("/v1/teams/{name}/rules/{env}", { params: { path: ofTeam }, body }));
  else await change(name, body);
}

export async function currentFreezes({ name, ofTeam }: Ruled) {
  const query = { consistency: "strong" as const };
  if (!ofTeam) {
    const environment = await ask(api.GET("/v1/environments/{env}", { params: { path: { env: name }, query } }));
    return environment.freezes ?? [];
  }
  const team = await ask(api.GET("/v1/teams/{name}", { params: { path: { name: ofTeam.name }, query } }));
  return team.rules.find((one) => one.environment === ofTeam.env)?.freezes ?? [];
}
