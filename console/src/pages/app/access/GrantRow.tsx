import { useState, type FormEvent } from "react";
import { Button, Group, MultiSelect, Select, Text } from "@mantine/core";
import { useMutation } from "@tanstack/react-query";

import { api, ask, type Schemas } from "../../../api/client";
import { Failure } from "../../../components/Failure";
import { useTexts } from "../../../i18n";
import { roleTexts, useRoleMeaning } from "../../access/roles";
import { texts } from "./texts";

const roles = ["viewer", "developer", "publisher", "secrets", "keys", "admin"] as const;
type Role = (typeof roles)[number];

// One role for several people in several environments, with one click.
export function GrantRow({
  app,
  users,
  environments,
}: {
  app: string;
  users: Schemas["User"][];
  environments: string[];
}) {
  const t = useTexts(texts);
  const roleName = useTexts(roleTexts);
  const meaning = useRoleMeaning();
  const [people, setPeople] = useState<string[]>([]);
  const [role, setRole] = useState<Role>("developer");
  const [where, setWhere] = useState<string[]>([]);
  const grant = useMutation({
    mutationFn: async () => {
      for (const name of people) {
        for (const environment of where.length > 0 ? where : [undefined])
          await ask(
            api.POST("/v1/users/{name}/grants", {
              params: { path: { name } },
              body: { role, application: app, environment },
            }),
          );
      }
    },
    onSuccess: () => setPeople([]),
  });
  const submit = (event: FormEvent) => {
    event.preventDefault();
    if (people.length > 0) grant.mutate();
  };
  return (
    <form onSubmit={submit}>
      <Group align="end" gap="sm" mb="md">
        <MultiSelect
          label={t("people")}
          placeholder={people.length === 0 ? t("people_advice") : undefined}
          data={users.map(({ name, display_name }) => ({
            value: name,
            label: display_name ? `${display_name} (${name})` : name,
          }))}
          value={people}
          onChange={setPeople}
          searchable
          flex="2 1 240px"
        />
        <Select
          label={t("role")}
          data={roles.map((one) => ({ value: one, label: roleName(one) }))}
          value={role}
          onChange={(value) => value && setRole(value as Role)}
          renderOption={({ option }) => (
            <div>
              <Text size="sm">{option.label}</Text>
              <Text size="xs" c="dimmed">
                {meaning(option.value)}
              </Text>
            </div>
          )}
          allowDeselect={false}
          flex="1 1 150px"
        />
        <MultiSelect
          label={t("environments")}
          placeholder={where.length === 0 ? t("every") : undefined}
          data={environments}
          value={where}
          onChange={setWhere}
          flex="1 1 200px"
        />
        <Button type="submit" loading={grant.isPending} disabled={people.length === 0}>
          {t("add")}
        </Button>
      </Group>
      {grant.error && <Failure error={grant.error} mb="md" />}
    </form>
  );
}
