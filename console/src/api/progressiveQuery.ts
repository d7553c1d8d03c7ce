// A query that can read all configs, in many requests. Its data is what it has found so far. It ends when the user leaves
// the page, and is repeated only when the user asks for that.
import { queryOptions, type QueryKey } from "@tanstack/react-query";

import { isNodeAway } from "./errors";

export const progressiveQuery = <T>(
  queryKey: QueryKey,
  run: (signal: AbortSignal, onProgress: (partialResult: T) => void) => Promise<T>,
) =>
  queryOptions({
    queryKey,
    queryFn: ({ client, signal }) =>
      run(signal, (partialResult) => signal.aborted || client.setQueryData(queryKey, partialResult)),
    gcTime: 0, // a part must not be taken for the whole later
    refetchOnWindowFocus: false,
    retry: (_, error) => isNodeAway(error),
    meta: { live: false },
  });
