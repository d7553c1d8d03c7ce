// Loads the keys that no running program of an application takes.
import { useQuery } from "@tanstack/react-query";

import { api, unwrap } from "../../../api/client";

const refreshInterval = 30_000;

// Returns a function that lists the environments in which a key of a config is unused. One that the user may not read,
// or that does not answer, has no such keys.
export function useUnusedKeys(app: string, cluster: string, environments: readonly string[]) {
  const { data } = useQuery({
    queryKey: ["unused keys", app, environments],
    queryFn: async () => {
      const pages = await Promise.allSettled(
        environments.map((env) =>
          unwrap(api.GET("/v1/instances/unused-keys", { params: { query: { prefix: `${env}/${app}/` } } })),
        ),
      );
      const items = pages.flatMap((page) => (page.status === "fulfilled" ? page.value.items : []));
      return new Set(items.map(({ address, key }) => `${address}\n${key}`));
    },
    staleTime: refreshInterval,
    refetchInterval: refreshInterval,
    meta: { live: false },
  });
  return (name: string, key: string): string[] =>
    environments.filter((env) => data?.has(`${env}/${app}/${cluster}/${name}\n${key}`));
}
