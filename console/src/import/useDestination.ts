// Where an import goes: what the user has chosen, or else what the files suggest.
import { useQuery } from "@tanstack/react-query";

import { applicationsQuery, environmentsQuery, useCan } from "../api/authorization";
import { clustersQuery } from "../api/clusters";
import type { Layout, Tree } from "./tree";

export interface Choices {
  env?: string | undefined;
  application?: string | undefined;
  cluster?: string | undefined;
  layout?: Layout | undefined;
}

export type Destination = ReturnType<typeof useDestination>;

export function useDestination(tree: Tree | undefined, fixedApp: string | undefined, choices: Choices) {
  const can = useCan();
  const environments = (useQuery(environmentsQuery).data ?? [])
    .map(({ name }) => name)
    .filter((environment) => can("publish", { environment, ...(fixedApp && { application: fixedApp }) }));
  const env = choices.env ?? environments[0] ?? "";
  const layout = choices.layout ?? tree?.layout ?? "names";

  // An export names its application and cluster. A directory's name counts only if there is one like it.
  const pick = (name: string | undefined, existing: string[]) =>
    name !== undefined && (tree?.manifest?.from || existing.includes(name)) ? [name] : [];
  const applicationList = useQuery(applicationsQuery);
  const applications = applicationList.data?.map(({ name }) => name) ?? [];
  const needsApplication = tree !== undefined && !fixedApp && layout !== "applications";
  const namedApplication = pick(tree?.application, applications);
  const application = needsApplication ? (choices.application ?? namedApplication[0]) : fixedApp;

  const existing = useQuery({
    ...clustersQuery(env, application && applications.includes(application) ? application : undefined),
    enabled: tree !== undefined && env !== "" && !applicationList.isPending && (!needsApplication || !!application),
  });
  const own = existing.data?.filter((item) => item.application === application).map((item) => item.cluster) ?? [];
  const namedCluster = pick(tree?.cluster, own);
  const clusters = layout === "names" ? [...new Set(["default", ...own, ...namedCluster])] : [];
  return {
    env,
    application,
    layout,
    cluster: clusters.find((name) => name === choices.cluster) ?? namedCluster[0] ?? "default",
    isComplete: existing.isSuccess,
    error: existing.error,
    // The clusters of the environment that the import can reach, as "application/cluster".
    existingClusters: new Set(existing.data?.map((item) => `${item.application}/${item.cluster}`)),
    options: {
      environments,
      applications: needsApplication ? [...new Set([...applications, ...namedApplication])] : undefined,
      layouts: tree?.layouts ?? [],
      clusters,
    },
  };
}
