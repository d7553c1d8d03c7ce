import { api, unwrap, type Schemas } from "../../../api/client";

export const updateEnvironment = (env: string, body: Schemas["EnvironmentChange"]) =>
  unwrap(api.PUT("/v1/environments/{env}", { params: { path: { env } }, body }));

// The rules of an environment, or those that a team adds to it. Then `name` is only for texts.
export type RuleTarget = Pick<
  Schemas["Environment"],
  "name" | "approvals" | "freezes" | "frozen_until" | "steps" | "exempt"
> & { team?: { name: string; env: string } };

export async function updateRules({ name, team }: RuleTarget, body: Schemas["TeamRulesChange"]) {
  if (team) await unwrap(api.PUT("/v1/teams/{name}/rules/{env}", { params: { path: team }, body }));
  else await updateEnvironment(name, body);
}
