// The open drafts of each application. Asked for after the list is shown.
import { useMemo } from "react";
import { useQuery } from "@tanstack/react-query";

import { api, askAll, type Schemas } from "../../api/client";
import { dependsOnListed } from "../../api/dependencies";
import { parseKey } from "../../api/keys";

export const draftsQuery = {
  queryKey: ["drafts"],
  queryFn: () => askAll((cursor) => api.GET("/v1/drafts", { params: { query: { limit: 1000, cursor } } })),
  meta: dependsOnListed<Schemas["Draft"][]>("draft", (all) => all.map(({ key }) => key)),
};

export function useDraftCounts(): Map<string, number> {
  const drafts = useQuery(draftsQuery).data;
  return useMemo(() => {
    const counts = new Map<string, number>();
    for (const { key } of drafts ?? []) {
      const { app } = parseKey(key);
      counts.set(app, (counts.get(app) ?? 0) + 1);
    }
    return counts;
  }, [drafts]);
}
