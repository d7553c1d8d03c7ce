import { EmptyState } from "@mantine/core";
import { useQuery } from "@tanstack/react-query";
import { IconLock } from "@tabler/icons-react";

import type { ConfigKey } from "../../api/keys";
import { applicationsQuery } from "../../api/rights";
import { ButtonLink } from "../../components/links";
import { Page } from "../../components/Page";
import { useTexts } from "../../i18n";
import { texts } from "./texts";

// Names the team of the application, if it has one: its administrators can grant a role.
export function useGranter(app: string): string {
  const t = useTexts(texts);
  const team = useQuery(applicationsQuery).data?.find((one) => one.name === app)?.team;
  return team ? t("ask_team", { team }) : t("ask_admin");
}

export function NoRight({ configKey: { app, env, name } }: { configKey: ConfigKey }) {
  const t = useTexts(texts);
  return (
    <Page title={name} name={name}>
      <EmptyState
        mt="xl"
        icon={<IconLock size={36} stroke={1.5} />}
        title={t("no_right", { app, env })}
        description={useGranter(app)}
      >
        <ButtonLink mt="md" variant="light" to="/apps">
          {t("applications")}
        </ButtonLink>
      </EmptyState>
    </Page>
  );
}
