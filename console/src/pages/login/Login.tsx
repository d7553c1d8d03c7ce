import { Box, Center, Group, Paper, Text, Title } from "@mantine/core";

import { session } from "../../api/session";
import { useStore } from "../../api/store";
import { getLanguage, languages, setLanguage, useMessages, type Language } from "../../i18n";
import classes from "./Login.module.css";
import { LoginForm } from "./LoginForm";
import { messages } from "./messages";
import { consoleBasePath } from "../../api/basePath";

export default function Login() {
  const t = useMessages(messages);
  const node = useStore(session);
  return (
    <Center component="main" className={classes.page}>
      <Box w={380} maw="100%">
        <Group justify="center" mb="lg">
          <img src={`${consoleBasePath}icon.svg`} alt="" width={44} height={44} />
        </Group>
        <Title order={1} ta="center" mb="lg">
          {t("title")}
        </Title>
        <Paper withBorder p="xl" radius="lg" shadow="sm">
          <LoginForm />
        </Paper>
        {node?.development && node.password && (
          <Text size="xs" c="dimmed" mt="md" ta="center">
            {t("first")}
          </Text>
        )}
        <Group justify="center" gap="xs" mt="md">
          {Object.entries(languages).map(([code, name]) => (
            <button
              key={code}
              type="button"
              lang={code}
              className={classes.language}
              aria-pressed={getLanguage() === code}
              onClick={() => setLanguage(code as Language)}
            >
              {name}
            </button>
          ))}
          <Text size="xs" c="dimmed">
            {node?.version}
          </Text>
        </Group>
      </Box>
    </Center>
  );
}
