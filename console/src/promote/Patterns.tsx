import { Stack, TagsInput, Text } from "@mantine/core";
import { useMutation, useQuery, useQueryClient } from "@tanstack/react-query";

import { api, ask } from "../api/client";
import { dependsOn } from "../api/dependencies";
import { useMay, useMayEverywhere } from "../api/rights";
import { useTexts } from "../i18n";
import { texts } from "./texts";

const patternsQuery = {
  queryKey: ["environment-keys"],
  queryFn: () => ask(api.GET("/v1/environment-keys")),
  meta: dependsOn(["environment_keys"]),
};

// The patterns of environment-specific keys. "" stands for all applications.
export function usePatterns() {
  const client = useQueryClient();
  const may = useMay();
  const mayEverywhere = useMayEverywhere();
  const { data } = useQuery(patternsQuery);
  const patternsIn = (all: typeof data, app: string) =>
    (app ? all?.applications.find(({ application }) => application === app)?.patterns : all?.patterns) ?? [];
  const change = useMutation({
    mutationFn: async ({ app, edit }: { app: string; edit: (now: string[]) => string[] }) => {
      const patterns = edit(patternsIn(await patternsQuery.queryFn(), app));
      const body = { application: app || undefined, patterns: patterns.length > 0 ? patterns : null };
      client.setQueryData(patternsQuery.queryKey, await ask(api.PUT("/v1/environment-keys", { body })));
      await client.invalidateQueries({ queryKey: ["promote"] });
    },
  });
  return {
    error: change.error,
    of: (app: string) => patternsIn(data, app),
    mayChange: (app: string) =>
      app ? may("manage_applications", { environment: "", application: app }) : mayEverywhere("manage_applications"),
    // The last matching pattern decides.
    add: (app: string, pattern: string) =>
      change.mutate({ app, edit: (now) => [...now.filter((one) => one !== pattern), pattern] }),
    remove: (app: string, pattern: string) =>
      change.mutate({ app, edit: (now) => now.filter((one) => one !== pattern) }),
  };
}

export function Patterns({ app, patterns }: { app: string; patterns: ReturnType<typeof usePatterns> }) {
  const t = useTexts(texts);
  return (
    <details>
      <Text component="summary" size="sm" style={{ cursor: "pointer" }}>
        {t("patterns")}
      </Text>
      <Stack gap="xs" mt="xs">
        <Text size="sm" c="dimmed">
          {t("patterns_advice")}
        </Text>
        {[...new Set([app, ""])].map((one) => (
          <TagsInput
            key={one}
            label={one ? t("patterns_of", { app }) : t("patterns_of_all")}
            value={patterns.of(one)}
            readOnly={!patterns.mayChange(one)}
            splitChars={[]}
            onOptionSubmit={(pattern) => patterns.add(one, pattern)}
            onRemove={(pattern) => patterns.remove(one, pattern)}
          />
        ))}
      </Stack>
    </details>
  );
}
