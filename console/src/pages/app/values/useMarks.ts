import { useMemo } from "react";
import { useQuery } from "@tanstack/react-query";

import { openRequestsQuery } from "../../../api/changeRequests";
import { allGrayQuery, type Gray } from "../../../api/gray";
import { useMay } from "../../../api/rights";

// What is under way for a config, besides its draft.
export interface Marks {
  grays: Gray[];
  requests: number[];
}

// By the key of the config.
export function useMarks(app: string, environments: readonly string[]): ReadonlyMap<string, Marks> {
  const may = useMay();
  const seesRequests = environments.some((environment) => may("read_draft", { environment, application: app }));
  const grays = useQuery({ ...allGrayQuery, refetchInterval: false }).data;
  const requests = useQuery({ ...openRequestsQuery, enabled: seesRequests }).data;
  return useMemo(() => {
    const marks = new Map<string, Marks>();
    const of = (key: string) => {
      const found = marks.get(key) ?? { grays: [], requests: [] };
      marks.set(key, found);
      return found;
    };
    for (const gray of grays ?? []) of(gray.address).grays.push(gray);
    for (const { number, configs } of requests ?? []) for (const { address: key } of configs) of(key).requests.push(number);
    return marks;
  }, [grays, requests]);
}
