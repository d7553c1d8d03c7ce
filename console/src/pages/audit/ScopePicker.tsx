import { EmptyState, Group } from "@mantine/core";
import { IconHistory } from "@tabler/icons-react";
import { useQuery } from "@tanstack/react-query";

import { applicationsQuery, environmentsQuery, rolesQuery, useCan } from "../../api/authorization";
import { useUser } from "../../api/session";
import { ButtonLink } from "../../components/links";
import { OmittedCount } from "../../components/Pagination";
import { useMessages } from "../../i18n";
import { messages } from "./messages";

// For users who can read the records of some teams, environments or applications only: the node requires a target in them.
export function ScopePicker() {
  const t = useMessages(messages);
  const can = useCan();
  const environments = useQuery(environmentsQuery).data ?? [];
  const applications = useQuery(applicationsQuery).data ?? [];
  const roles = useQuery(rolesQuery).data?.items ?? [];
  const teams = useUser()
    .grants.filter(({ role }) => roles.find(({ name }) => name === role)?.permissions.includes("read_audit"))
    .flatMap(({ team }) => team || []);
  const paths = environments.flatMap(({ name: environment }) =>
    applications
      .filter(({ name: application }) => {
        const scope = { environment, application };
        return can("read_audit", scope) || can("publish", scope);
      })
      .map(({ name }) => `${environment}/${name}`),
  );
  const scopes = [...new Set(teams), ...paths];
  if (scopes.length === 0) return <EmptyState mt="xl" icon={<IconHistory size={40} />} title={t("access_denied")} />;
  return (
    <EmptyState mt="xl" icon={<IconHistory size={40} />} title={t("choose")} description={t("choose_explanation")}>
      <Group gap="xs" justify="center" mt="md" maw={720}>
        {scopes.slice(0, 40).map((target) => (
          <ButtonLink key={target} to="/audit" search={{ target }} variant="default" size="xs">
            {target}
          </ButtonLink>
        ))}
      </Group>
      <OmittedCount count={scopes.length - 40} />
    </EmptyState>
  );
}
