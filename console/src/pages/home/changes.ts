import { useInfiniteQuery } from "@tanstack/react-query";

import { api, unwrap, type Schemas } from "../../api/client";
import { dependsOn } from "../../api/dependencies";
import { minutesAgo } from "../../components/TimeInput";

export type RecentChange = Schemas["RecentChange"];

export const periods = { "1h": 60, "24h": 24 * 60, "7d": 7 * 24 * 60 }; // minutes

// As in the address.
export interface Filters {
  environment?: string | undefined;
  application?: string | undefined;
  author?: string | undefined;
  since?: keyof typeof periods | undefined;
  only?: "emergencies" | undefined;
}

// Latest first, a page at a time.
export function useRecentChanges(filters: Filters) {
  const { environment, application, author, since, only } = filters;
  return useInfiniteQuery({
    queryKey: ["recent changes", filters],
    queryFn: ({ pageParam: cursor, signal }) => {
      const query = {
        environment,
        application,
        author,
        since: since && minutesAgo(periods[since]),
        emergency: only && true,
        limit: 20,
        cursor,
      };
      return unwrap(api.GET("/v1/changes", { params: { query }, signal }));
    },
    initialPageParam: undefined as string | undefined,
    getNextPageParam: (page) => page.next,
    // Instances get a change without a commit. Each page is work for all nodes.
    refetchInterval: ({ state }) => 10_000 * (state.data?.pages.length ?? 1),
    meta: dependsOn(["config"], { env: environment, app: application }),
  });
}
