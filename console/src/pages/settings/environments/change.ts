import { api, ask, type Schemas } from "../../../api/client";

export const change = (env: string, body: Schemas["EnvironmentChange"]) =>
  ask(api.PUT("/v1/environments/{env}", { params: { path: { env } }, body }));
