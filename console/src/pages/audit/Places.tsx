import { EmptyState, Group } from "@mantine/core";
import { IconHistory } from "@tabler/icons-react";
import { useQuery } from "@tanstack/react-query";

import { applicationsQuery, environmentsQuery, useMay } from "../../api/rights";
import { ButtonLink } from "../../components/links";
import { NotShown } from "../../components/More";
import { useTexts } from "../../i18n";
import { texts } from "./texts";

// For users who can read the records of some environments or applications only: the node requires a target in them.
export function Places() {
  const t = useTexts(texts);
  const may = useMay();
  const environments = useQuery(environmentsQuery).data ?? [];
  const applications = useQuery(applicationsQuery).data ?? [];
  const places = environments.flatMap(({ name: environment }) =>
    applications
      .filter(({ name: application }) => {
        const place = { environment, application };
        return may("read_audit", place) || may("publish", place);
      })
      .map(({ name }) => `${environment}/${name}`),
  );
  if (places.length === 0) return <EmptyState mt="xl" icon={<IconHistory size={40} />} title={t("no_right")} />;
  return (
    <EmptyState mt="xl" icon={<IconHistory size={40} />} title={t("choose")} description={t("choose_why")}>
      <Group gap="xs" justify="center" mt="md" maw={720}>
        {places.slice(0, 40).map((target) => (
          <ButtonLink key={target} to="/audit" search={{ target }} variant="default" size="xs">
            {target}
          </ButtonLink>
        ))}
      </Group>
      <NotShown count={places.length - 40} />
    </EmptyState>
  );
}
