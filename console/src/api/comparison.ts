// What differs between two places, by keys.
import { api, ask } from "./client";
import { dependsOn } from "./dependencies";
import { parseKey } from "./keys";

// `all`: the values that a promotion from left to right would keep count as differences, such as addresses and passwords.
// `skip_secrets`: for a comparison that the user has not asked for. A look at a secret is audited.
export const comparisonQuery = (left: string, right: string, all = false, skip_secrets = false) => ({
  queryKey: ["comparison", left, right, all, skip_secrets],
  queryFn: () =>
    ask(api.GET("/v1/compare", { params: { query: { left, right, ignore_environment_keys: !all, skip_secrets } } })),
  meta: dependsOn(["config", "environment_keys"], parseKey(left), parseKey(right)),
});
