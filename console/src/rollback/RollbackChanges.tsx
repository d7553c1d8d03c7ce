import { Badge, Box, Paper, ScrollArea, Stack, Text } from "@mantine/core";

import { parseAddress } from "../api/address";
import type { RollbackPreview } from "../api/rollback";
import { KeyChanges } from "../components/KeyChanges";
import { useMessages } from "../i18n";
import { messages } from "./messages";

type Config = RollbackPreview["configs"][number];

// Configs with the same changes are one group: one value in 15 applications is one line.
function groupByChange(configs: readonly Config[]): Config[][] {
  const groups = new Map<string, Config[]>();
  for (const config of configs) {
    const { name, difference, keys, omitted_key_count, superseded } = config;
    const id = JSON.stringify([parseAddress(name).env, difference, keys, omitted_key_count, superseded]);
    groups.set(id, [...(groups.get(id) ?? []), config]);
  }
  return [...groups.values()];
}

// Many names would push the other groups out of sight.
function Names({ configs }: { configs: readonly Config[] }) {
  const t = useMessages(messages);
  const names = configs.map(({ name }) => <div key={name}>{name}</div>);
  return (
    <Text component="div" size="xs" c="dimmed" mt={4} style={{ overflowWrap: "anywhere" }}>
      {configs.length <= 3 ? (
        names
      ) : (
        <details>
          <Box component="summary" py={4} style={{ cursor: "pointer" }}>
            {t("configs", { count: configs.length })}
          </Box>
          {names}
        </details>
      )}
    </Text>
  );
}

export function RollbackChanges({ preview: { configs, config_count } }: { preview: RollbackPreview }) {
  const t = useMessages(messages);
  return (
    <section aria-label={t("preview")}>
      <Text size="sm" fw={600} mb={4}>
        {t("preview")}
      </Text>
      <ScrollArea.Autosize mah="40dvh" type="auto" viewportProps={{ tabIndex: 0 }}>
        <Stack gap="xs">
          {groupByChange(configs).map((group) => (
            <Paper key={group[0]?.name} withBorder p="xs">
              <KeyChanges configs={group} />
              {group[0]?.superseded && <Badge color="caution">{t("changed_since")}</Badge>}
              <Names configs={group} />
            </Paper>
          ))}
          {config_count > configs.length && (
            <Text size="sm">{t("not_listed", { count: config_count - configs.length })}</Text>
          )}
        </Stack>
      </ScrollArea.Autosize>
    </section>
  );
}
