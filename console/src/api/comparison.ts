// What differs between two places, by keys.
import { queryOptions } from "@tanstack/react-query";

import { api, unwrap, type Schemas } from "./client";
import { dependsOn } from "./dependencies";
import { parseAddress } from "./address";
import { progressiveQuery } from "./progressiveQuery";

// Compares two scopes key by key. `includeEnvironmentKeys` also reports keys that a promotion would keep, such as hosts
// and passwords. Set `skip_secrets` for background comparisons, because reading a secret is audited.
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

// Compares two whole environments page by page. The result is partial as long as it has `next`.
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
