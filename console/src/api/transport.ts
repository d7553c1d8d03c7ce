// One attempt to reach a node, and what it says about the connection and the login. writes.ts sends writes with it.
import { ConsoleError } from "./errors";
import { createStore } from "./store";

// The time at which the server became unreachable, or null while it is reachable.
export const offlineSince = createStore<Date | null>(null);

// The time of the latest 401 whose request is waiting for a new login, or null. ReloginDialog opens while it is set.
export const loginRequiredAt = createStore<Date | null>(null);

// Resolves after a new login, or as soon as the signal is aborted.
export const waitForLogin = (signal: AbortSignal) =>
  new Promise<void>((resolve) => {
    loginRequiredAt.set(new Date());
    const finish = () => (stop(), resolve());
    const stop = loginRequiredAt.subscribe(() => loginRequiredAt.get() ?? finish());
    if (signal.aborted) finish();
    signal.addEventListener("abort", finish);
  });

// Returns a controller that is also aborted with `signal`. Browsers before 2024 lack AbortSignal.any().
export function followAbort(signal: AbortSignal) {
  const controller = new AbortController();
  if (signal.aborted) controller.abort();
  signal.addEventListener("abort", () => controller.abort());
  return controller;
}

// A balancer without a node, or a node without a leader.
export const isUnavailable = (response: Response) => [502, 503, 504].includes(response.status);

// Sends a request once. Resolves to undefined if no node responds before `signal` is aborted.
export async function sendOnce(request: Request, signal: AbortSignal): Promise<Response | undefined> {
  let response: Response | undefined;
  try {
    const received = await fetch(request.clone(), { signal });
    if (request.method !== "GET") await received.clone().arrayBuffer(); // half a response confirms nothing
    response = received;
  } catch {
    if (signal.aborted) return undefined;
  }
  // A node gives its reason as JSON. A balancer has a page of its own.
  const isFromNode =
    response && (!isUnavailable(response) || response.headers.get("Content-Type")?.startsWith("application/json"));
  offlineSince.set(isFromNode ? null : (offlineSince.get() ?? new Date()));
  return isFromNode ? response : undefined;
}

// A node ends a slow read much earlier, so this is reached only if the network swallows the request.
const readTimeoutMs = 60_000;

// Sends a request that changes nothing, again after a 401 once the user has logged in. Throws if no node responds;
// queryClient.ts repeats the query.
export async function sendRead(request: Request): Promise<Response> {
  for (;;) {
    const timeout = followAbort(request.signal);
    // Other methods have a body, which can take long to upload.
    const timer = request.method === "GET" ? setTimeout(() => timeout.abort(), readTimeoutMs) : undefined;
    const response = await sendOnce(request, timeout.signal);
    clearTimeout(timer);
    request.signal.throwIfAborted();
    if (!response) throw new ConsoleError("no_response");
    if (response.status !== 401) return response;
    await waitForLogin(request.signal);
  }
}
