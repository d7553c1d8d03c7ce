import { Stack, TagsInput, Text } from "@mantine/core";
import { useMutation, useQuery, useQueryClient } from "@tanstack/react-query";

import { api, unwrap } from "../api/client";
import { dependsOn } from "../api/dependencies";
import { useCan, useCanEverywhere } from "../api/authorization";
import { useMessages } from "../i18n";
import { messages } from "./messages";

const patternsQuery = {
  queryKey: ["environment-keys"],
  queryFn: () => unwrap(api.GET("/v1/environment-keys")),
  meta: dependsOn(["environment_keys"]),
};

// The patterns of environment-specific keys. "" stands for all applications.
export function usePatterns() {
  const client = useQueryClient();
  const can = useCan();
  const canEverywhere = useCanEverywhere();
  const { data } = useQuery(patternsQuery);
  const getPatterns = (all: typeof data, app: string) =>
    (app ? all?.applications.find(({ application }) => application === app)?.patterns : all?.patterns) ?? [];
  const change = useMutation({
    mutationFn: async ({ app, ...changed }: { app: string; add_patterns?: string[]; remove_patterns?: string[] }) => {
      const body = { application: app || undefined, ...changed };
      client.setQueryData(patternsQuery.queryKey, await unwrap(api.PUT("/v1/environment-keys", { body })));
      await client.invalidateQueries({ queryKey: ["promote"] });
    },
  });
  return {
    error: change.error,
    list: (app: string) => getPatterns(data, app),
    canChange: (app: string) =>
      app ? can("manage_applications", { environment: "", application: app }) : canEverywhere("manage_applications"),
    add: (app: string, pattern: string) => change.mutate({ app, add_patterns: [pattern] }),
    remove: (app: string, pattern: string) => change.mutate({ app, remove_patterns: [pattern] }),
  };
}

export function PatternEditor({ app, patterns }: { app: string; patterns: ReturnType<typeof usePatterns> }) {
  const t = useMessages(messages);
  return (
    <details>
      <Text component="summary" size="sm" style={{ cursor: "pointer" }}>
        {t("patterns")}
      </Text>
      <Stack gap="xs" mt="xs">
        <Text size="sm" c="dimmed">
          {t("patterns_help")}
        </Text>
        {[...new Set([app, ""])].map((item) => (
          <TagsInput
            key={item}
            label={item ? t("patterns_of", { app }) : t("patterns_of_all")}
            value={patterns.list(item)}
            readOnly={!patterns.canChange(item)}
            splitChars={[]}
            onOptionSubmit={(pattern) => patterns.add(item, pattern)}
            onRemove={(pattern) => patterns.remove(item, pattern)}
          />
        ))}
      </Stack>
    </details>
  );
}
