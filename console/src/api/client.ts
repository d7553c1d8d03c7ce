// The node's API, with the types of its OpenAPI document:
//
//   const page = await unwrap(api.GET("/v1/configs", { params: { query: { environment: "prod" } } }));
import createClient from "openapi-fetch";

import { parseApiError } from "./errors";
import type { components, paths } from "./schema";
import { userHeader } from "./session";
import { fetchWithRetry } from "./transport";
import { basePath } from "./basePath";

export type Schemas = components["schemas"];

// Returns 128 random bits in hex. crypto.randomUUID() is unavailable over plain HTTP.
export const randomId = () =>
  Array.from(crypto.getRandomValues(new Uint8Array(16)), (byte) => byte.toString(16).padStart(2, "0")).join("");

// A config's name may contain "/", which is not encoded in the path.
export const encodePath = (value: string) => value.split("/").map(encodeURIComponent).join("/");

export const api = createClient<paths>({
  baseUrl: window.location.origin + basePath,
  fetch: fetchWithRetry,
  headers: { "X-Requested-With": "config-center-console" },
  pathSerializer: (path, parameters) =>
    path.replace(/\{(\w+)\}/g, (_, name: string) => encodePath(String(parameters[name]))),
});

api.use({
  onRequest({ request }) {
    for (const [name, value] of Object.entries(userHeader())) request.headers.set(name, value);
    if (request.method !== "GET" && !request.headers.has("Idempotency-Key"))
      request.headers.set("Idempotency-Key", randomId());
    return request;
  },
  async onResponse({ response }) {
    if (!response.ok && response.status !== 304) throw await parseApiError(response);
    return response;
  },
});

// Resolves to the response body, or rejects with an ApiError if the server rejects the request.
export async function unwrap<T>(response: Promise<{ data?: T }>): Promise<T> {
  return (await response).data as T;
}

// Follows the cursor of a paginated list and returns all of its items.
export async function fetchAllPages<T>(
  fetchPage: (cursor?: string) => Promise<{ data?: { items: T[]; next?: string } }>,
): Promise<T[]> {
  const items: T[] = [];
  for (let cursor: string | undefined; ;) {
    const response = await unwrap(fetchPage(cursor));
    items.push(...response.items);
    if (!response.next) return items;
    cursor = response.next;
  }
}
