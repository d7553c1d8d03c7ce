import { Button, EmptyState, Group, Paper, SimpleGrid, Stack, Text, ThemeIcon } from "@mantine/core";
import { IconApps, IconPaw } from "@tabler/icons-react";

import { useMay } from "../../api/rights";
import { useTexts } from "../../i18n";
import { useMayUseExample } from "./example/permission";
import { texts } from "./texts";

const firstSteps = ["create", "publish", "connect"] as const;

// The next steps for a user who sees no application. The page shows the dialog: it stays when the first one exists.
export function FirstApplication({ open }: { open: (dialog: "new" | "import" | "example") => void }) {
  const t = useTexts(texts);
  const mayCreate = useMay()("manage_applications");
  const mayUseExample = useMayUseExample();
  return (
    <Stack gap="xl" align="center">
      <EmptyState
        mt="xl"
        icon={<IconApps size={40} />}
        title={t("empty")}
        description={t(mayCreate ? "empty_advice" : "empty_reader")}
      >
        {mayCreate && (
          <Group mt="md" justify="center">
            <Button onClick={() => open("new")}>{t("new")}</Button>
            <Button variant="default" onClick={() => open("import")}>
              {t("import")}
            </Button>
            {mayUseExample && (
              <Button variant="default" leftSection={<IconPaw size={16} />} onClick={() => open("example")}>
                {t("load_example")}
              </Button>
            )}
          </Group>
        )}
      </EmptyState>
      {mayCreate && (
        <SimpleGrid component="ol" aria-label={t("first_steps")} cols={{ base: 1, sm: 3 }} maw={860} m={0} p={0}>
          {firstSteps.map((step, at) => (
            <Paper key={step} component="li" withBorder p="md" style={{ listStyle: "none" }}>
              <Group gap="xs" mb={6} wrap="nowrap">
                <ThemeIcon variant="light" radius="xl" size={24} fz="sm" fw={600}>
                  {at + 1}
                </ThemeIcon>
                <Text fw={600}>{t(`step_${step}`)}</Text>
              </Group>
              <Text size="sm" c="dimmed">
                {t(`step_${step}_advice`)}
              </Text>
            </Paper>
          ))}
        </SimpleGrid>
      )}
    </Stack>
  );
}
