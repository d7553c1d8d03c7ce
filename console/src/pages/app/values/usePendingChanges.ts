import { useMemo } from "react";
import { useQuery } from "@tanstack/react-query";

import { openRequestsQuery } from "../../../api/changeRequests";
import { allGrayQuery, type GrayRelease } from "../../../api/gray";
import { useCan } from "../../../api/authorization";

// What is under way for a config, besides its draft.
export interface PendingChanges {
  grays: GrayRelease[];
  requests: number[];
}

// Returns the running gray releases and open change requests, indexed by config address.
export function usePendingChanges(app: string, environments: readonly string[]): ReadonlyMap<string, PendingChanges> {
  const can = useCan();
  const canReadRequests = environments.some((environment) => can("read_draft", { environment, application: app }));
  const grays = useQuery({ ...allGrayQuery, refetchInterval: false }).data;
  const requests = useQuery({ ...openRequestsQuery, enabled: canReadRequests }).data;
  return useMemo(() => {
    const pendingChanges = new Map<string, PendingChanges>();
    const getOrCreate = (address: string) => {
      const result = pendingChanges.get(address) ?? { grays: [], requests: [] };
      pendingChanges.set(address, result);
      return result;
    };
    for (const gray of grays ?? []) getOrCreate(gray.address).grays.push(gray);
    for (const { number, configs } of requests ?? [])
      for (const { address } of configs) getOrCreate(address).requests.push(number);
    return pendingChanges;
  }, [grays, requests]);
}
