// What differs between two places, by keys.
import { queryOptions } from "@tanstack/react-query";

import { api, unwrap, type Schemas } from "./client";
import { dependsOn } from "./dependencies";
import { parseAddress } from "./address";
import { progressiveQuery } from "./progressiveQuery";

// `includeEnvironmentKeys`: the values that a promotion from left to right would keep count as differences, such as addresses and passwords.
// `skip_secrets`: for a comparison that the user has not asked for. A look at a secret is audited.
export const comparisonQuery = (left: string, right: string, includeEnvironmentKeys = false, skip_secrets = false) =>
  queryOptions<Schemas["Comparison"]>({
    queryKey: ["comparison", left, right, includeEnvironmentKeys, skip_secrets],
    queryFn: ({ signal }) =>
      unwrap(
        api.GET("/v1/compare", {
          params: { query: { left, right, ignore_environment_keys: !includeEnvironmentKeys, skip_secrets } },
          signal,
        }),
      ),
    meta: dependsOn(["config", "environment_keys"], parseAddress(left), parseAddress(right)),
  });

// Of two whole environments. The data has `next` until it is complete.
export const environmentComparisonQuery = (left: string, right: string, includeEnvironmentKeys: boolean) =>
  progressiveQuery<Schemas["Comparison"]>(
    ["comparison", left, right, includeEnvironmentKeys],
    async (signal, onProgress) => {
      for (let partialResult: Schemas["Comparison"] = { equal: 0, configs: [] }; ; onProgress(partialResult)) {
        const query = {
          left,
          right,
          ignore_environment_keys: !includeEnvironmentKeys,
          limit: 1000,
          cursor: partialResult.next,
        };
        const page = await unwrap(api.GET("/v1/compare", { params: { query }, signal }));
        partialResult = {
          ...page,
          equal: partialResult.equal + page.equal,
          configs: [...partialResult.configs, ...page.configs],
          environment_specific: [...(partialResult.environment_specific ?? []), ...(page.environment_specific ?? [])],
        };
        if (!page.next) return partialResult;
      }
    },
  );
