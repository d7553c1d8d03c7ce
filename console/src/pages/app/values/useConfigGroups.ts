import { useMemo } from "react";
import { useQuery } from "@tanstack/react-query";

import { applicationsQuery, useCan } from "../../../api/authorization";
import { useSharedApplication } from "../../../api/session";
import { listClusters, buildMatrix } from "../configs/matrix";
import { configsQuery } from "../configs/queries";
import type { ConfigMatrix } from "../configs/useConfigMatrix";
import { buildGroups } from "./groups";

// Leaves out the environments that the user may not read: their configs would seem to be missing.
export function useConfigGroups(app: string, cluster: string, { rows, environments: all }: ConfigMatrix) {
  const can = useCan();
  const sharedName = useSharedApplication() ?? "";
  const inherits = useQuery(applicationsQuery).data?.some(({ name }) => name === sharedName && name !== app) ?? false;
  const shared = useQuery({ ...configsQuery(sharedName), enabled: inherits });
  const sharedConfigs = inherits ? shared.data : undefined;
  const result = useMemo(() => {
    const environments = all.filter(
      (environment) => can("read", { environment, application: app }) || rows.some(({ cells }) => cells[environment]),
    );
    const sharedRows = buildMatrix(sharedConfigs ?? [], [], environments, () => undefined);
    return {
      environments,
      clusters: listClusters([...rows, ...sharedRows]),
      groups: buildGroups(rows, sharedRows, cluster, environments),
    };
  }, [app, cluster, rows, all, sharedConfigs, can]);
  return { ...result, shared };
}
