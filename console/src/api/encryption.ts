// Single encrypted values: SEALED(…) in the text of a config.
import { api, unwrap } from "./client";
import type { ConfigAddress } from "./address";

// Matches encrypted values as the server does. It returns a new RegExp each time, because a global one is stateful.
export const encryptedValuePattern = () => /SEALED\([\w-]{80,}\)/g;
export const isEncrypted = (value: string) => value.match(encryptedValuePattern())?.[0] === value;

export async function encryptValue({ env, app }: ConfigAddress, value: string) {
  const response = api.POST("/v1/encrypt/{env}/{app}", {
    params: { path: { env, app } },
    body: value,
    bodySerializer: (body) => body,
    headers: { "Content-Type": "application/octet-stream" },
  });
  return (await unwrap(response)).encrypted;
}

export const decryptValue = async ({ env, app }: ConfigAddress, encrypted: string) =>
  (await unwrap(api.POST("/v1/decrypt/{env}/{app}", { params: { path: { env, app } }, body: { encrypted } }))).value;
