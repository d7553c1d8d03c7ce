// What differs between two places, by keys.
import { api, ask } from "./client";

// `all`: the values that a promotion from left to right would keep count as differences, such as addresses and passwords.
export const comparisonQuery = (left: string, right: string, all = false) => ({
  queryKey: ["comparison", left, right, all],
  queryFn: () => ask(api.GET("/v1/compare", { params: { query: { left, right, ignore_environment_keys: !all } } })),
});
