import { useMemo } from "react";
import { useQuery } from "@tanstack/react-query";

import { activeChangesQuery, endedChangesQuery, isLastStop, type Change } from "../../../api/changes";

// The changes of a config that are open or in progress, and the latest that has ended, if it was stopped.
export type PendingChanges = Change[];

// Returns them by config address.
export function usePendingChanges(app: string): ReadonlyMap<string, PendingChanges> {
  const active = useQuery(activeChangesQuery).data;
  const ended = useQuery(endedChangesQuery({ application: app, limit: 20 })).data;
  return useMemo(() => {
    const result = new Map<string, Change[]>();
    for (const change of ended ?? [])
      for (const { address } of change.edits)
        if (!result.has(address)) result.set(address, [change].filter(isLastStop));
    for (const change of active ?? [])
      for (const { address } of change.edits) result.set(address, [change, ...(result.get(address) ?? [])]);
    return result;
  }, [active, ended]);
}
