// How all queries are repeated when they fail, and when their failure is shown.
import { QueryClient, type Query } from "@tanstack/react-query";

import { ApiError, isNodeAway } from "./errors";

const maxUnavailableRetries = 8; // about 30 s, in which a cluster has a new leader
const maxSilentFailures = 3; // about 4 s

// A node that is away comes back. What a node refuses it will refuse again.
const shouldRetry = (failures: number, error: Error) =>
  isNodeAway(error) || (error instanceof ApiError && error.status >= 502 && failures < maxUnavailableRetries);

// Pages expect other refusals, such as 403 and 404, and explain them themselves.
const isFaultOfNode = (error: unknown) => error instanceof ApiError && (error.status >= 500 || error.status === 429);

export function createQueryClient() {
  const client = new QueryClient({
    defaultOptions: {
      queries: {
        staleTime: 5000,
        retry: shouldRetry,
        retryDelay: (attempt) => Math.min(500 * 2 ** attempt, 5000),
        refetchInterval: ({ state, meta }) => meta?.live !== false && isFaultOfNode(state.error) && 10_000,
        networkMode: "always",
      },
      mutations: { retry: false, networkMode: "always" },
    },
  });
  // A page with nothing to show gets the error while the attempts go on. One that has data keeps it, and its forms.
  client.getQueryCache().subscribe((event) => {
    if (event.type !== "updated" || event.action.type !== "failed") return;
    const { query, action } = event;
    if (action.failureCount > maxSilentFailures && query.state.data === undefined)
      query.setState({ status: "error", error: action.error });
  });
  return client;
}

function getLastingFailure(query: Query) {
  const { error, fetchFailureCount, fetchFailureReason, fetchStatus } = query.state;
  if (fetchStatus === "fetching" && fetchFailureCount > maxSilentFailures) return fetchFailureReason;
  return query.isActive() && isFaultOfNode(error) ? error : null;
}

// Returns the error of a query that keeps failing, if there is one. Its page may not look at that error.
export const findLastingFailure = (client: QueryClient) =>
  client.getQueryCache().getAll().map(getLastingFailure).find(Boolean) ?? null;
