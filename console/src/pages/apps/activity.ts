// What is going on in each application. It comes from one list of each kind, however many applications there are.
import { useMemo } from "react";
import { useQuery } from "@tanstack/react-query";

import { getRequestApplications, openRequestsQuery } from "../../api/changeRequests";
import { api, fetchAllPages, type Schemas } from "../../api/client";
import { dependsOnListed } from "../../api/dependencies";
import { allGrayQuery } from "../../api/gray";
import { isComplete, uniqueProcesses, useInstances, type Instance } from "../../api/instances";
import { parseAddress } from "../../api/address";
import { useCan } from "../../api/authorization";

export const draftsQuery = {
  queryKey: ["drafts"],
  queryFn: () => fetchAllPages((cursor) => api.GET("/v1/drafts", { params: { query: { limit: 1000, cursor } } })),
  meta: dependsOnListed<Schemas["Draft"][]>("draft", (all) => all.map(({ address }) => address)),
};

function groupBy<T>(items: readonly T[], getGroupKeys: (item: T) => string[]) {
  const groups = new Map<string, T[]>();
  for (const item of items)
    for (const name of getGroupKeys(item)) if (!groups.get(name)?.push(item)) groups.set(name, [item]);
  return groups;
}

const applicationKeys = ({ address }: { address: string }) => [parseAddress(address).app];

// Instances in different environments can have the same name and address.
export const uniqueProcessesByEnvironment = (instances: readonly Instance[]) =>
  [...groupBy(instances, ({ address }) => [parseAddress(address).env]).values()].flatMap(uniqueProcesses);

// The items of an application. undefined: not known, because the list has not loaded or the user may not see them.
function useByApplication<T>(
  { data, isError }: { data: T[] | undefined; isError: boolean },
  getGroupKeys: (item: T) => string[],
  permission: Schemas["Permission"],
) {
  const can = useCan();
  const groups = useMemo(() => data && groupBy(data, getGroupKeys), [data, getGroupKeys]);
  return (application: string) =>
    !groups || isError ? undefined : (groups.get(application) ?? (can(permission, { application }) ? [] : undefined));
}

export function useActivity() {
  const can = useCan();
  const { data, isError } = useInstances({});
  const requests = useQuery({ ...openRequestsQuery, enabled: can("read_draft") });
  return {
    listInstances: useByApplication({ data: data?.items, isError }, applicationKeys, "read"),
    hasAllInstances: data !== undefined && isComplete(data),
    hasTooManyInstances: data?.isTruncated === true,
    listGrays: useByApplication(useQuery({ ...allGrayQuery, refetchInterval: false }), applicationKeys, "read"),
    listRequests: useByApplication(requests, getRequestApplications, "read_draft"),
    listDrafts: useByApplication(useQuery(draftsQuery), applicationKeys, "read_draft"),
  };
}
