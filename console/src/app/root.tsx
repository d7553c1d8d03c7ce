import { createRootRoute, Link } from "@tanstack/react-router";
import { Button, Code, EmptyState } from "@mantine/core";
import { IconError404, IconMoodSad } from "@tabler/icons-react";

import { messageOf } from "../api/errors";
import { useTexts } from "../i18n";
import { Shell } from "./Shell";
import { texts } from "./texts";

function NotFound() {
  const t = useTexts(texts);
  return (
    <EmptyState mt="xl" icon={<IconError404 size={40} />} title={t("not_found")}>
      <Button component={Link} to="/apps" mt="md">
        {t("to_start")}
      </Button>
    </EmptyState>
  );
}

function Broken({ error }: { error: unknown }) {
  const t = useTexts(texts);
  return (
    <EmptyState
      mt="xl"
      icon={<IconMoodSad size={40} />}
      title={t("broken")}
      description={<Code>{messageOf(error)}</Code>}
    >
      <Button mt="md" onClick={() => window.location.reload()}>
        {t("reload")}
      </Button>
    </EmptyState>
  );
}

export const rootRoute = createRootRoute({ component: Shell, notFoundComponent: NotFound, errorComponent: Broken });
