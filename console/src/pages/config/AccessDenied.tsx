import { EmptyState } from "@mantine/core";
import { useQuery } from "@tanstack/react-query";
import { IconLock } from "@tabler/icons-react";

import type { ConfigAddress } from "../../api/address";
import { applicationsQuery } from "../../api/authorization";
import { ButtonLink } from "../../components/links";
import { Page } from "../../components/Page";
import { useMessages } from "../../i18n";
import { messages } from "./messages";

// Names the team of the application, if it has one: its administrators can grant a role.
export function useAccessHint(app: string): string {
  const t = useMessages(messages);
  const team = useQuery(applicationsQuery).data?.find((item) => item.name === app)?.team;
  return team ? t("ask_team", { team }) : t("ask_admin");
}

export function AccessDenied({ address: { app, env, name } }: { address: ConfigAddress }) {
  const t = useMessages(messages);
  return (
    <Page title={name} documentTitle={name}>
      <EmptyState
        mt="xl"
        icon={<IconLock size={36} stroke={1.5} />}
        title={t("access_denied", { app, env })}
        description={useAccessHint(app)}
      >
        <ButtonLink mt="md" variant="light" to="/apps">
          {t("applications")}
        </ButtonLink>
      </EmptyState>
    </Page>
  );
}
