import { useState } from "react";
import { Box, Button, MultiSelect, Paper, Select, Text } from "@mantine/core";
import { useMutation, useQuery } from "@tanstack/react-query";

import type { Schemas } from "../../../api/client";
import { applicationsQuery, environmentsQuery, useCan, useCanEverywhere } from "../../../api/authorization";
import { teamsQuery } from "../../../api/teams";
import { useApplicationLabel } from "../../../components/ApplicationName";
import { ErrorAlert } from "../../../components/ErrorAlert";
import { notifySuccess, notifyError } from "../../../components/notify";
import { getLanguage, useMessages } from "../../../i18n";
import { roles, roleMessages, useRoleDescription } from "../roles";
import { addGrant, isSameGrant, revokeGrant, type Grant } from "./grants";
import { messages } from "./messages";
import classes from "./Users.module.css";

type User = Schemas["User"];

const orAll = (names: string[]) => (names.length > 0 ? names : [""]);

// "a:order-service" and "t:trade": an application and a team may have the same name.
const parseScope = (value: string) => ({
  application: value.startsWith("a:") ? value.slice(2) : "",
  team: value.startsWith("t:") ? value.slice(2) : "",
});

interface Props {
  users: User[];
  usernames: string[];
  setUsernames: (names: string[]) => void;
}

// Grants one role to several users in several scopes.
export function GrantForm({ users, usernames, setUsernames }: Props) {
  const t = useMessages(messages);
  const applicationLabel = useApplicationLabel();
  const tRole = useMessages(roleMessages);
  const describeRole = useRoleDescription();
  const can = useCan();
  const canEverywhere = useCanEverywhere()("manage_users");
  const environments = (useQuery(environmentsQuery).data ?? []).filter(({ name }) =>
    can("manage_users", { environment: name }),
  );
  const applications = (useQuery(applicationsQuery).data ?? []).filter(({ name }) =>
    can("manage_users", { application: name }),
  );
  const teams = (useQuery(teamsQuery).data ?? []).map((item) => item.name);
  const [role, setRole] = useState<Schemas["Role"]>("viewer");
  const [selected, setSelected] = useState<string[]>([]);
  const [scopes, setScopes] = useState<string[]>([]);

  const add = useMutation({
    mutationFn: async () => {
      const grants: Grant[] = orAll(selected).flatMap((environment) =>
        orAll(scopes).map((scope) => ({ role, environment, ...parseScope(scope) })),
      );
      const missing = usernames.flatMap((name) => {
        const existingGrants = users.find((user) => user.name === name)?.grants ?? [];
        return grants
          .filter((grant) => !existingGrants.some((candidate) => isSameGrant(candidate, grant)))
          .map((grant) => ({ name, grant }));
      });
      for (const { name, grant } of missing) await addGrant(name, grant);
      return missing;
    },
    onSuccess: (added) => {
      const names = new Intl.ListFormat(getLanguage(), { style: "short" }).format(usernames);
      const undo = async () => {
        for (const { name, grant } of added) await revokeGrant(name, grant);
      };
      notifySuccess(t("granted", { role: tRole(role), people: names }), {
        label: t("undo"),
        onClick: () => void undo().catch(notifyError),
      });
      setUsernames([]);
      setRole("viewer");
      setSelected([]);
      setScopes([]);
    },
  });

  const production = environments.filter(
    (environment) => environment.production && (selected.length === 0 || selected.includes(environment.name)),
  );
  const isPrivileged = role === "publisher" || role === "admin" || role === "secrets";
  const isReady = usernames.length > 0 && (canEverywhere || selected.length > 0 || scopes.length > 0);
  return (
    <Paper withBorder p="md" mb="lg" component="section" aria-label={t("grant")}>
      <Box className={classes.grant}>
        <MultiSelect
          label={t("people")}
          placeholder={usernames.length === 0 ? t("people_some") : undefined}
          data={users.map((user) => ({
            value: user.name,
            label: user.display_name ? `${user.name} (${user.display_name})` : user.name,
          }))}
          value={usernames}
          onChange={setUsernames}
          searchable
          limit={50}
          hidePickedOptions
        />
        <Select
          label={t("role")}
          data={roles.map((role) => ({ value: role, label: tRole(role) }))}
          value={role}
          onChange={(value) => value && setRole(value as Schemas["Role"])}
          allowDeselect={false}
          maxDropdownHeight={400}
          comboboxProps={{ width: 320, position: "bottom-start" }}
          renderOption={({ option }) => (
            <Box>
              <Text size="sm">{option.label}</Text>
              <Text size="xs" c="dimmed">
                {describeRole(option.value)}
              </Text>
            </Box>
          )}
        />
        <MultiSelect
          label={t("environments")}
          placeholder={selected.length > 0 ? undefined : canEverywhere ? t("environments_all") : t("scopes_none")}
          data={environments.map((environment) => environment.name)}
          value={selected}
          onChange={setSelected}
          searchable
          hidePickedOptions
        />
        <MultiSelect
          label={t(teams.length > 0 ? "places" : "application")}
          placeholder={scopes.length > 0 ? undefined : t("scopes_all")}
          data={[
            { group: t("team"), items: teams.map((name) => ({ value: `t:${name}`, label: name })) },
            {
              group: t("application"),
              items: applications.map(({ name }) => ({ value: `a:${name}`, label: applicationLabel(name) })),
            },
          ]}
          value={scopes}
          onChange={setScopes}
          searchable
          limit={50}
          hidePickedOptions
        />
        <Button onClick={() => add.mutate()} loading={add.isPending} disabled={!isReady}>
          {t("add")}
        </Button>
      </Box>
      <Text size="xs" c="dimmed" mt="xs">
        {t("may", { role: tRole(role), permissions: describeRole(role) })}{" "}
        {isPrivileged && isReady && production.length > 0 && (
          <Text span inherit fw={600} c="var(--mantine-color-text)">
            {t("with_production", { names: production.map((item) => item.name).join(", ") })}
          </Text>
        )}
      </Text>
      {add.error && <ErrorAlert error={add.error} />}
    </Paper>
  );
}
