import { Button, EmptyState, Group, Paper, SimpleGrid, Stack, Text, ThemeIcon } from "@mantine/core";
import { IconApps } from "@tabler/icons-react";

import { useCan } from "../../api/authorization";
import { useMessages } from "../../i18n";
import { messages } from "./messages";

const firstSteps = ["create", "publish", "connect"] as const;

// The next steps for a user who sees no application. The page shows the dialog: it stays when the first one exists.
export function Onboarding({ onOpen }: { onOpen: (dialog: "new" | "import") => void }) {
  const t = useMessages(messages);
  const canCreate = useCan()("manage_applications");
  return (
    <Stack gap="xl" align="center">
      <EmptyState
        mt="xl"
        icon={<IconApps size={40} />}
        title={t("empty")}
        description={t(canCreate ? "empty_help" : "empty_reader")}
      >
        {canCreate && (
          <Group mt="md" justify="center">
            <Button onClick={() => onOpen("new")}>{t("new")}</Button>
            <Button variant="default" onClick={() => onOpen("import")}>
              {t("import")}
            </Button>
          </Group>
        )}
      </EmptyState>
      {canCreate && (
        <SimpleGrid component="ol" aria-label={t("first_steps")} cols={{ base: 1, sm: 3 }} maw={860} m={0} p={0}>
          {firstSteps.map((step, index) => (
            <Paper key={step} component="li" withBorder p="md" style={{ listStyle: "none" }}>
              <Group gap="xs" mb={6} wrap="nowrap">
                <ThemeIcon variant="light" radius="xl" size={24} fz="sm" fw={600}>
                  {index + 1}
                </ThemeIcon>
                <Text fw={600}>{t(`step_${step}`)}</Text>
              </Group>
              <Text size="sm" c="dimmed">
                {t(`step_${step}_help`)}
              </Text>
            </Paper>
          ))}
        </SimpleGrid>
      )}
    </Stack>
  );
}
