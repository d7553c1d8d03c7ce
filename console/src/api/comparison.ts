// What differs between two places, by keys.
import { queryOptions } from "@tanstack/react-query";

import { api, ask, type Schemas } from "./client";
import { dependsOn } from "./dependencies";
import { parseKey } from "./keys";
import { longQuery } from "./longQuery";

// `all`: the values that a promotion from left to right would keep count as differences, such as addresses and passwords.
// `skip_secrets`: for a comparison that the user has not asked for. A look at a secret is audited.
export const comparisonQuery = (left: string, right: string, all = false, skip_secrets = false) =>
  queryOptions<Schemas["Comparison"]>({
    queryKey: ["comparison", left, right, all, skip_secrets],
    queryFn: ({ signal }) =>
      ask(
        api.GET("/v1/compare", {
          params: { query: { left, right, ignore_environment_keys: !all, skip_secrets } },
          signal,
        }),
      ),
    meta: dependsOn(["config", "environment_keys"], parseKey(left), parseKey(right)),
  });

// Of two whole environments. The data has `next` until it is complete.
export const longComparisonQuery = (left: string, right: string, all: boolean) =>
  longQuery<Schemas["Comparison"]>(["comparison", left, right, all], async (signal, show) => {
    for (let soFar: Schemas["Comparison"] = { equal: 0, configs: [] }; ; show(soFar)) {
      const query = { left, right, ignore_environment_keys: !all, limit: 1000, cursor: soFar.next };
      const page = await ask(api.GET("/v1/compare", { params: { query }, signal }));
      soFar = {
        ...page,
        equal: soFar.equal + page.equal,
        configs: [...soFar.configs, ...page.configs],
        environment_specific: [...(soFar.environment_specific ?? []), ...(page.environment_specific ?? [])],
      };
      if (!page.next) return soFar;
    }
  });
