// How a request reaches a node: it outlives an expired login and a node that is away, so that nothing typed is lost.
import { createStore } from "./store";

// The time at which the server became unreachable, or null while it is reachable.
export const offlineSince = createStore<Date | null>(null);

// The time of the latest 401 whose request is waiting for a new login, or null. ReloginDialog opens while it is set.
export const loginRequiredAt = createStore<Date | null>(null);

const sleep = (milliseconds: number, signal: AbortSignal) =>
  new Promise<void>((resolve, reject) => {
    const timer = setTimeout(resolve, milliseconds);
    signal.addEventListener("abort", () => {
      clearTimeout(timer);
      reject(signal.reason);
    });
  });

const waitForLogin = (signal: AbortSignal) =>
  new Promise<void>((resolve, reject) => {
    loginRequiredAt.set(new Date());
    const stop = loginRequiredAt.subscribe(() => {
      if (loginRequiredAt.get()) return;
      stop();
      resolve();
    });
    signal.addEventListener("abort", () => {
      stop();
      reject(signal.reason);
    });
  });

const isMutation = (request: Request) => request.method !== "GET" && request.method !== "HEAD";

// A balancer without a node (502, 503, 504), and a node without a leader.
const isUnavailable = (response: Response) => [502, 503, 504].includes(response.status);

// A node says why it cannot make the change now. A new leader is there within seconds. A full disk, or a request that
// takes longer than allowed, needs the user.
const hasReason = (response: Response) => response.headers.get("Content-Type")?.startsWith("application/json") ?? false;
const retryTimeoutMs = 30_000; // ms

// Like fetch(), but retries after a 401 once the user has logged in again. A mutation is retried indefinitely while the
// server is unreachable, and for 30 seconds while it reports being unavailable; the Idempotency-Key makes that safe.
// Reads fail immediately, and their queries retry them.
export async function fetchWithRetry(request: Request): Promise<Response> {
  let rejectedSince: number | undefined;
  for (let attempt = 0; ; attempt++) {
    let response: Response | undefined;
    try {
      response = await fetch(request.clone());
    } catch (error) {
      if (request.signal.aborted) throw error;
      if (offlineSince.get() === null) offlineSince.set(new Date());
      if (!isMutation(request)) throw error;
    }
    rejectedSince =
      response && isUnavailable(response) && hasReason(response) ? (rejectedSince ?? Date.now()) : undefined;
    const isRejected = rejectedSince !== undefined && Date.now() - rejectedSince > retryTimeoutMs;
    if (response && (!isUnavailable(response) || isRejected)) offlineSince.set(null);
    if (response?.status === 401 && !request.url.endsWith("/v1/session")) {
      await waitForLogin(request.signal);
    } else if (response && (isRejected || !(isMutation(request) && isUnavailable(response)))) {
      return response;
    } else {
      if (offlineSince.get() === null) offlineSince.set(new Date());
      await sleep(Math.min(500 * 2 ** attempt, 5000), request.signal);
    }
  }
}
