import { ActionIcon, Group, Select, Tooltip } from "@mantine/core";
import { useQuery } from "@tanstack/react-query";
import { IconArrowsExchange } from "@tabler/icons-react";

import { clustersQuery } from "../../api/clusters";
import { applicationsQuery, environmentsQuery } from "../../api/authorization";
import { useApplicationOption } from "../../components/ApplicationName";
import { useMessages } from "../../i18n";
import classes from "./Compare.module.css";
import type { Scope } from "./scopes";
import { messages } from "./messages";

function ScopePicker({
  name,
  scope,
  onChange,
}: {
  name: string;
  scope: Scope | undefined;
  onChange: (scope: Scope) => void;
}) {
  const t = useMessages(messages);
  const applicationOption = useApplicationOption();
  const environments = useQuery(environmentsQuery).data ?? [];
  const applications = useQuery(applicationsQuery).data ?? [];
  const clusters =
    useQuery({ ...clustersQuery(scope?.env ?? "", scope?.app ?? ""), enabled: scope?.app !== undefined }).data ?? [];
  const clusterNames = [
    ...new Set([...clusters.map((cluster) => cluster.cluster), ...(scope?.cluster ? [scope.cluster] : [])]),
  ];
  return (
    <fieldset className={classes.scope}>
      <legend>{name}</legend>
      <Select
        aria-label={t("environment")}
        placeholder={t("environment")}
        data={environments.map((environment) => environment.name)}
        value={scope?.env ?? null}
        onChange={(env) => env && onChange({ ...scope, env })}
        allowDeselect={false}
      />
      <Select
        aria-label={t("application")}
        placeholder={t("all_applications")}
        data={applications.map((application) => applicationOption(application.name))}
        value={scope?.app ?? null}
        onChange={(app) => scope && onChange({ env: scope.env, app: app ?? undefined })}
        disabled={!scope}
        searchable
        clearable
        limit={100}
        nothingFoundMessage={t("nothing_found")}
      />
      {scope?.app && clusterNames.length > 1 && (
        <Select
          aria-label={t("cluster")}
          placeholder={t("all_clusters")}
          data={clusterNames}
          value={scope.cluster ?? null}
          onChange={(cluster) => onChange({ env: scope.env, app: scope.app, cluster: cluster ?? undefined })}
          clearable
        />
      )}
    </fieldset>
  );
}

interface Props {
  from: Scope | undefined;
  to: Scope | undefined;
  onChange: (from: Scope | undefined, to: Scope | undefined) => void;
}

// Where both sides show the same application, they change it together.
export function ScopePickers({ from, to, onChange }: Props) {
  const t = useMessages(messages);
  const follow = (next: Scope, before: Scope | undefined, other: Scope | undefined) =>
    other && before?.app === other.app && next.app !== other.app ? { env: other.env, app: next.app } : other;
  return (
    <Group gap="sm" mb="md" align="end" className={classes.scopes}>
      <ScopePicker name={t("left")} scope={from} onChange={(next) => onChange(next, follow(next, from, to))} />
      <Tooltip label={t("exchange")}>
        <ActionIcon
          variant="default"
          size={36}
          aria-label={t("exchange")}
          onClick={() => onChange(to, from)}
          disabled={!from && !to}
        >
          <IconArrowsExchange size={18} />
        </ActionIcon>
      </Tooltip>
      <ScopePicker name={t("right")} scope={to} onChange={(next) => onChange(follow(next, to, from), next)} />
    </Group>
  );
}
