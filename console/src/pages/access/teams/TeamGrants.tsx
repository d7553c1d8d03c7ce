import { useState } from "react";
import { Button, Group, MultiSelect, Select } from "@mantine/core";
import { useMutation, useQuery } from "@tanstack/react-query";

import { api, unwrap, type Schemas } from "../../../api/client";
import { applicationsQuery, environmentsQuery, useCan, useCanEverywhere } from "../../../api/authorization";
import { useApplicationLabel } from "../../../components/ApplicationName";
import { useNotifyDependents } from "../../../components/dependents";
import { ErrorAlert } from "../../../components/ErrorAlert";
import { notifySuccess, notifyError } from "../../../components/notify";
import { useMessages } from "../../../i18n";
import { roles, roleMessages } from "../roles";
import { useFormatGrant } from "../users/grants";
import { PillList } from "./PillList";
import { messages } from "./messages";

const grant = (name: string, body: Schemas["TeamGrantRequest"]) =>
  unwrap(api.POST("/v1/teams/{name}/grants", { params: { path: { name } }, body }));

function AddForm({ team }: { team: string }) {
  const t = useMessages(messages);
  const tRole = useMessages(roleMessages);
  const applicationLabel = useApplicationLabel();
  const can = useCan();
  const canEverywhere = useCanEverywhere()("manage_users");
  const environments = useQuery(environmentsQuery).data ?? [];
  const applications = (useQuery(applicationsQuery).data ?? []).filter(({ name }) =>
    can("manage_users", { application: name }),
  );
  const [role, setRole] = useState<Schemas["Role"]>("developer");
  const [selected, setSelected] = useState<string[]>([]);
  const [selectedScope, setSelectedScope] = useState("own"); // or "all", or "a:" and an application
  const add = useMutation({
    mutationFn: async () => {
      const scope = {
        team: selectedScope === "own" ? team : "",
        application: selectedScope.startsWith("a:") ? selectedScope.slice(2) : "",
      };
      for (const environment of selected.length > 0 ? selected : [""])
        await grant(team, { role, environment, ...scope });
    },
    onSuccess: () => setSelected([]),
  });
  return (
    <>
      <Group align="end">
        <Select
          label={t("role")}
          data={roles.map((role) => ({ value: role, label: tRole(role) }))}
          value={role}
          onChange={(value) => value && setRole(value as Schemas["Role"])}
          allowDeselect={false}
        />
        <MultiSelect
          label={t("environments")}
          placeholder={selected.length > 0 ? undefined : t("environments_all")}
          data={environments.map((environment) => environment.name)}
          value={selected}
          onChange={setSelected}
          hidePickedOptions
          w={240}
        />
        <Select
          label={t("applies_to")}
          data={[
            { value: "own", label: t("applications_own") },
            ...(canEverywhere ? [{ value: "all", label: t("applications_all") }] : []),
            ...applications.map(({ name }) => ({ value: `a:${name}`, label: applicationLabel(name) })),
          ]}
          value={selectedScope}
          onChange={(value) => value && setSelectedScope(value)}
          allowDeselect={false}
          searchable
          limit={50}
        />
        <Button onClick={() => add.mutate()} loading={add.isPending}>
          {t("grant")}
        </Button>
      </Group>
      {add.error && <ErrorAlert error={add.error} />}
    </>
  );
}

export function TeamGrants({ team, isTeamAdmin }: { team: Schemas["Team"]; isTeamAdmin: boolean }) {
  const t = useMessages(messages);
  const formatGrant = useFormatGrant();
  const notifyDependents = useNotifyDependents();
  const items = team.grants.map((body) => ({
    label: formatGrant(body),
    remove: async () => {
      const after = await unwrap(
        api.DELETE("/v1/teams/{name}/grants", { params: { path: { name: team.name } }, body }),
      );
      notifyDependents(formatGrant(body), after?.dependents);
      notifySuccess(t("removed", { name: formatGrant(body) }), {
        label: t("undo"),
        onClick: () => void grant(team.name, body).catch(notifyError),
      });
    },
  }));
  return (
    <>
      <PillList items={items} removable={isTeamAdmin} />
      {isTeamAdmin && <AddForm team={team.name} />}
    </>
  );
}
