import { useState } from "react";
import { Button, Checkbox, Group, MultiSelect, TextInput } from "@mantine/core";
import { useMutation, useQuery } from "@tanstack/react-query";

import { api, unwrap, type Schemas } from "../../../api/client";
import { usersQuery } from "../../../api/users";
import { useNotifyDependents } from "../../../components/dependents";
import { ErrorAlert } from "../../../components/ErrorAlert";
import { notifySuccess, notifyError } from "../../../components/notify";
import { useMessages } from "../../../i18n";
import { PillList } from "./PillList";
import { messages } from "./messages";

type Member = Schemas["TeamMemberRequest"];

const addMember = (name: string, body: Member) =>
  unwrap(api.POST("/v1/teams/{name}/members", { params: { path: { name } }, body }));

function AddForm({ team }: { team: Schemas["Team"] }) {
  const t = useMessages(messages);
  const known = useQuery(usersQuery).data ?? [];
  const [users, setUsers] = useState<string[]>([]);
  const [input, setInput] = useState("");
  const [admin, setAdmin] = useState<boolean>(); // absent: members stay what they are
  const group = input.trim();
  const isAdminNow = (members: typeof team.members, name: string) =>
    members.some((member) => member.name === name && member.admin);
  const selected = [
    ...users.map((user) => isAdminNow(team.members, user)),
    ...(group ? [isAdminNow(team.groups, group)] : []),
  ];
  const add = useMutation({
    mutationFn: async () => {
      for (const user of users) await addMember(team.name, { user, admin });
      if (group) await addMember(team.name, { group, admin });
    },
    onSuccess: () => {
      setUsers([]);
      setInput("");
      setAdmin(undefined);
    },
  });
  return (
    <>
      <Group align="end">
        <MultiSelect
          label={t("users")}
          data={known.map((user) => user.name)}
          value={users}
          onChange={setUsers}
          searchable
          limit={50}
          hidePickedOptions
          w={240}
        />
        <TextInput label={t("group")} value={input} onChange={(event) => setInput(event.currentTarget.value)} />
        <Checkbox
          label={t("admin")}
          checked={admin ?? (selected.length > 0 && selected.every(Boolean))}
          onChange={(event) => setAdmin(event.currentTarget.checked)}
          mb={8}
        />
        <Button onClick={() => add.mutate()} loading={add.isPending} disabled={users.length === 0 && !group}>
          {t("add")}
        </Button>
      </Group>
      {add.error && <ErrorAlert error={add.error} />}
    </>
  );
}

export function TeamMembers({ team, isTeamAdmin }: { team: Schemas["Team"]; isTeamAdmin: boolean }) {
  const t = useMessages(messages);
  const notifyDependents = useNotifyDependents();
  const item = (name: string, body: Member) => ({
    label: body.admin ? t("admin_of", { name }) : name,
    remove: async () => {
      const params = { path: { name: team.name } };
      const after = await unwrap(api.DELETE("/v1/teams/{name}/members", { params, body }));
      notifyDependents(name, after?.dependents);
      notifySuccess(t("removed", { name }), {
        label: t("undo"),
        onClick: () => void addMember(team.name, body).catch(notifyError),
      });
    },
  });
  const items = [
    ...team.members.map(({ name, admin }) => item(name, { user: name, admin })),
    ...team.groups.map(({ name, admin }) => item(t("group_of", { name }), { group: name, admin })),
  ];
  return (
    <>
      <PillList items={items} removable={isTeamAdmin} />
      {isTeamAdmin && <AddForm team={team} />}
    </>
  );
}
