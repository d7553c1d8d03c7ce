// What is going on in each application. It comes from one list of each kind, however many applications there are.
import { useMemo } from "react";
import { useQuery } from "@tanstack/react-query";

import { activeChangesQuery, type Change } from "../../api/changes";
import { api, fetchAllPages, type Schemas } from "../../api/client";
import { dependsOnListed } from "../../api/dependencies";
import { configAddresses, isComplete, useInstances, type Instance } from "../../api/instances";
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

const readApplications = (instance: Instance) => [
  ...new Set(configAddresses(instance).map((address) => parseAddress(address).app)),
];
const changedApplications = ({ application }: Change) => [application];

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
  const { data, isError } = useInstances({});
  return {
    listInstances: useByApplication({ data: data?.items, isError }, readApplications, "read"),
    hasAllInstances: data !== undefined && isComplete(data),
    hasTooManyInstances: data?.isTruncated === true,
    listChanges: useByApplication(useQuery(activeChangesQuery), changedApplications, "read"),
    listDrafts: useByApplication(useQuery(draftsQuery), applicationKeys, "read_draft"),
  };
}
