// Single encrypted values: SEALED(…) in the text of a config.
import { api, ask } from "./client";
import type { ConfigKey } from "./keys";

// As the node recognises them. A new expression for each use, because it has a position.
export const sealedPattern = () => /SEALED\([\w-]{80,}\)/g;
export const isSealed = (value: string) => value.match(sealedPattern())?.[0] === value;

export async function seal({ env, app }: ConfigKey, value: string) {
  const answer = api.POST("/v1/encrypt/{env}/{app}", {
    params: { path: { env, app } },
    body: value,
    bodySerializer: (body) => body,
    headers: { "Content-Type": "application/octet-stream" },
  });
  return (await ask(answer)).encrypted;
}

export const unseal = async ({ env, app }: ConfigKey, sealed: string) =>
  (await ask(api.POST("/v1/decrypt/{env}/{app}", { params: { path: { env, app } }, body: { encrypted: sealed } }))).value;
