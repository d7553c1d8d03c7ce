// Loads and removes the example, with the ordinary requests and the permissions of the user.
import { activeChangesQuery, controlChange, reviewChange } from "../../../api/changes";
import { api, unwrap, fetchAllPages } from "../../../api/client";
import { parseAddress } from "../../../api/address";
import { applicationsQuery, environmentsQuery } from "../../../api/authorization";
import { configsQuery, draftsQuery } from "../../app/configs/queries";
import { applications, environments, isExampleApplication, steps } from "./definition";

const files = import.meta.glob<string>("../../../../../examples/petclinic/*.{yml,schema.json}", {
  query: "?raw",
  import: "default",
  eager: true,
});

// For JSON.parse().
function inlineFiles(_: string, value: unknown): unknown {
  const { file, replace = {} } = (value ?? {}) as { file?: string; replace?: Record<string, string> };
  if (file === undefined) return value;
  const text = Object.entries(files).find(([path]) => path.endsWith(`/${file}`))?.[1] ?? "";
  return Object.entries(replace).reduce((all, [from, to]) => all.replace(from, () => to), text);
}

export interface Blocker {
  reason: "application_exists" | "no_environment" | "protected_environment";
  name: string;
}

// Why the example cannot be loaded without touching what exists.
export async function findBlocker(): Promise<Blocker | null> {
  const [present, existingEnvironments] = await Promise.all([applicationsQuery.queryFn(), environmentsQuery.queryFn()]);
  const taken = present.find(({ name }) => applications.has(name));
  if (taken) return { reason: "application_exists", name: taken.name };
  for (const name of environments) {
    const environment = existingEnvironments.find((item) => item.name === name);
    if (!environment) return { reason: "no_environment", name };
    if (environment.approvals || environment.freezes?.length) return { reason: "protected_environment", name };
  }
  return null;
}

// The paths are data here, so they have no types.
const request = api.request as unknown as (
  method: string,
  path: string,
  options: object,
) => Promise<{ data?: unknown }>;

// Stops at the first error, and keeps what it has created.
export async function loadExample() {
  let number: number | undefined;
  for (const step of steps) {
    const body = step.body && (JSON.parse(JSON.stringify(step.body), inlineFiles) as unknown);
    const asText = { bodySerializer: String, headers: { "Content-Type": "application/octet-stream" } };
    const options = { params: { path: { number }, query: step.query }, body, ...(typeof body === "string" && asText) };
    number = ((await unwrap(request(step.method, step.path, options))) as { number?: number }).number ?? number;
  }
}

// Removes what exists of it, so it can be repeated after an error.
export async function removeExample() {
  const names = (await applicationsQuery.queryFn()).filter(isExampleApplication).map(({ name }) => name);
  const isOurs = (address: string) => names.includes(parseAddress(address).app);

  // First, and in one commit: if a rule of an environment refuses this, nothing has changed.
  const published = (await Promise.all(names.map((name) => configsQuery(name).queryFn()))).flat();
  if (published.length > 0) {
    const configs = published.map(({ address }) => ({ address, delete: true }));
    await unwrap(api.POST("/v1/configs", { params: { query: { comment: "Remove the example" } }, body: { configs } }));
  }
  for (const change of await activeChangesQuery.queryFn()) {
    if (!names.includes(change.application)) continue;
    await (change.state === "open" ? reviewChange(change, { verdict: "close" }) : controlChange(change, "stop"));
  }
  for (const { pattern } of await fetchAllPages((cursor) =>
    api.GET("/v1/schemas", { params: { query: { cursor } } }),
  )) {
    if (!isOurs(pattern)) continue;
    await unwrap(api.DELETE("/v1/schemas/{env}/{app}/{cluster}/{name}", { params: { path: parseAddress(pattern) } }));
  }
  for (const app of names) {
    for (const { address } of await draftsQuery(app).queryFn()) {
      const params = { path: parseAddress(address), query: { force: true } };
      await unwrap(api.DELETE("/v1/drafts/{env}/{app}/{cluster}/{name}", { params }));
    }
    await unwrap(api.DELETE("/v1/applications/{app}", { params: { path: { app } } }));
  }
}
