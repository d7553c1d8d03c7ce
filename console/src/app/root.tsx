import { createRootRoute, Link } from "@tanstack/react-router";
import { Button, Code, EmptyState } from "@mantine/core";
import { IconError404, IconMoodSad } from "@tabler/icons-react";

import { formatError } from "../api/errors";
import { useMessages } from "../i18n";
import { Shell } from "./Shell";
import { messages } from "./messages";

function NotFound() {
  const t = useMessages(messages);
  return (
    <EmptyState mt="xl" icon={<IconError404 size={40} />} title={t("not_found")}>
      <Button component={Link} to="/apps" mt="md">
        {t("to_start")}
      </Button>
    </EmptyState>
  );
}

function ErrorFallback({ error }: { error: unknown }) {
  const t = useMessages(messages);
  return (
    <EmptyState
      mt="xl"
      icon={<IconMoodSad size={40} />}
      title={t("broken")}
      description={<Code>{formatError(error)}</Code>}
    >
      <Button mt="md" onClick={() => window.location.reload()}>
        {t("reload")}
      </Button>
    </EmptyState>
  );
}

export const rootRoute = createRootRoute({
  component: Shell,
  notFoundComponent: NotFound,
  errorComponent: ErrorFallback,
});
