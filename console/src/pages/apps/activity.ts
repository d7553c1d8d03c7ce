// What is going on in each application. It comes from one list of each kind, however many applications there are.
import { useMemo } from "react";
import { useQuery } from "@tanstack/react-query";

import { applicationsOf, openRequestsQuery } from "../../api/changeRequests";
import { api, askAll, type Schemas } from "../../api/client";
import { dependsOnListed } from "../../api/dependencies";
import { allGrayQuery } from "../../api/gray";
import { isComplete, programsOf, useInstances, type Instance } from "../../api/instances";
import { parseKey } from "../../api/keys";
import { useMay } from "../../api/rights";

export const draftsQuery = {
  queryKey: ["drafts"],
  queryFn: () => askAll((cursor) => api.GET("/v1/drafts", { params: { query: { limit: 1000, cursor } } })),
  meta: dependsOnListed<Schemas["Draft"][]>("draft", (all) => all.map(({ address }) => address)),
};

function groupBy<T>(items: readonly T[], namesOf: (item: T) => string[]) {
  const groups = new Map<string, T[]>();
  for (const item of items)
    for (const name of namesOf(item)) if (!groups.get(name)?.push(item)) groups.set(name, [item]);
  return groups;
}

const applicationOf = ({ address }: { address: string }) => [parseKey(address).app];

// Instances in different environments can have the same name and address.
export const programsIn = (instances: readonly Instance[]) =>
  [...groupBy(instances, ({ address }) => [parseKey(address).env]).values()].flatMap(programsOf);

// The items of an application. undefined: not known, because the list has not loaded or the user may not see them.
function useByApplication<T>(
  { data, isError }: { data: T[] | undefined; isError: boolean },
  namesOf: (item: T) => string[],
  permission: Schemas["Permission"],
) {
  const may = useMay();
  const groups = useMemo(() => data && groupBy(data, namesOf), [data, namesOf]);
  return (application: string) =>
    !groups || isError ? undefined : (groups.get(application) ?? (may(permission, { application }) ? [] : undefined));
}

export function useActivity() {
  const may = useMay();
  const { data, isError } = useInstances({});
  const requests = useQuery({ ...openRequestsQuery, enabled: may("read_draft") });
  return {
    instancesOf: useByApplication({ data: data?.items, isError }, applicationOf, "read"),
    hasAllInstances: data !== undefined && isComplete(data),
    hasTooManyInstances: data?.isCut === true,
    graysOf: useByApplication(useQuery({ ...allGrayQuery, refetchInterval: false }), applicationOf, "read"),
    requestsOf: useByApplication(requests, applicationsOf, "read_draft"),
    draftsOf: useByApplication(useQuery(draftsQuery), applicationOf, "read_draft"),
  };
}
