import { useMemo } from "react";
import { useQuery } from "@tanstack/react-query";

import { applicationsQuery, useMay } from "../../../api/rights";
import { useSharedApplication } from "../../../api/session";
import { clustersOf, toMatrix } from "../configs/matrix";
import { configsQuery } from "../configs/queries";
import type { Matrix } from "../configs/useMatrix";
import { groupsOf } from "./groups";

// Leaves out the environments that the user may not read: their configs would seem to be missing.
export function useGroups(app: string, cluster: string, { rows, environments: all }: Matrix) {
  const may = useMay();
  const sharedName = useSharedApplication() ?? "";
  const inherits = useQuery(applicationsQuery).data?.some(({ name }) => name === sharedName && name !== app) ?? false;
  const shared = useQuery({ ...configsQuery(sharedName), enabled: inherits });
  const sharedConfigs = inherits ? shared.data : undefined;
  const found = useMemo(() => {
    const environments = all.filter(
      (environment) => may("read", { environment, application: app }) || rows.some(({ cells }) => cells[environment]),
    );
    const sharedRows = toMatrix(sharedConfigs ?? [], [], environments, () => undefined);
    return {
      environments,
      clusters: clustersOf([...rows, ...sharedRows]),
      groups: groupsOf(rows, sharedRows, cluster, environments),
    };
  }, [app, cluster, rows, all, sharedConfigs, may]);
  return { ...found, shared };
}
