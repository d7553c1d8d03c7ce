import { useState, type FormEvent } from "react";
import { Button, Group, MultiSelect, Select, Text } from "@mantine/core";
import { useMutation } from "@tanstack/react-query";

import { api, unwrap, type Schemas } from "../../../api/client";
import { ErrorAlert } from "../../../components/ErrorAlert";
import { useMessages } from "../../../i18n";
import { roleMessages, useRoleDescription } from "../../access/roles";
import { messages } from "./messages";

const roles = ["viewer", "developer", "publisher", "secrets", "keys", "admin"] as const;
type Role = (typeof roles)[number];

// Grants one role to several users in several scopes.
export function GrantForm({
  app,
  users,
  environments,
}: {
  app: string;
  users: Schemas["User"][];
  environments: string[];
}) {
  const t = useMessages(messages);
  const roleName = useMessages(roleMessages);
  const describeRole = useRoleDescription();
  const [usernames, setUsernames] = useState<string[]>([]);
  const [role, setRole] = useState<Role>("developer");
  const [selectedEnvironments, setSelectedEnvironments] = useState<string[]>([]);
  const grant = useMutation({
    mutationFn: async () => {
      for (const name of usernames) {
        for (const environment of selectedEnvironments.length > 0 ? selectedEnvironments : [undefined])
          await unwrap(
            api.POST("/v1/users/{name}/grants", {
              params: { path: { name } },
              body: { role, application: app, environment },
            }),
          );
      }
    },
    onSuccess: () => setUsernames([]),
  });
  const handleSubmit = (event: FormEvent) => {
    event.preventDefault();
    if (usernames.length > 0) grant.mutate();
  };
  return (
    <form onSubmit={handleSubmit}>
      <Group align="end" gap="sm" mb="md">
        <MultiSelect
          label={t("people")}
          placeholder={usernames.length === 0 ? t("people_help") : undefined}
          data={users.map(({ name, display_name }) => ({
            value: name,
            label: display_name ? `${display_name} (${name})` : name,
          }))}
          value={usernames}
          onChange={setUsernames}
          searchable
          flex="2 1 240px"
        />
        <Select
          label={t("role")}
          data={roles.map((role) => ({ value: role, label: roleName(role) }))}
          value={role}
          onChange={(value) => value && setRole(value as Role)}
          renderOption={({ option }) => (
            <div>
              <Text size="sm">{option.label}</Text>
              <Text size="xs" c="dimmed">
                {describeRole(option.value)}
              </Text>
            </div>
          )}
          allowDeselect={false}
          flex="1 1 150px"
        />
        <MultiSelect
          label={t("environments")}
          placeholder={selectedEnvironments.length === 0 ? t("every") : undefined}
          data={environments}
          value={selectedEnvironments}
          onChange={setSelectedEnvironments}
          flex="1 1 200px"
        />
        <Button type="submit" loading={grant.isPending} disabled={usernames.length === 0}>
          {t("add")}
        </Button>
      </Group>
      {grant.error && <ErrorAlert error={grant.error} mb="md" />}
    </form>
  );
}
