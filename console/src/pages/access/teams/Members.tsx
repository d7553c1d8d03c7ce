import { useState } from "react";
import { Button, Checkbox, Group, MultiSelect, TextInput } from "@mantine/core";
import { useMutation, useQuery } from "@tanstack/react-query";

import { api, ask, type Schemas } from "../../../api/client";
import { usersQuery } from "../../../api/users";
import { useNotifyDependents } from "../../../components/dependents";
import { Failure } from "../../../components/Failure";
import { notifyDone, notifyFailed } from "../../../components/notify";
import { useTexts } from "../../../i18n";
import { Items } from "./Items";
import { texts } from "./texts";

type Member = Schemas["TeamMemberRequest"];

const addMember = (name: string, body: Member) =>
  ask(api.POST("/v1/teams/{name}/members", { params: { path: { name } }, body }));

function Add({ team }: { team: string }) {
  const t = useTexts(texts);
  const known = useQuery(usersQuery).data ?? [];
  const [users, setUsers] = useState<string[]>([]);
  const [typed, setTyped] = useState("");
  const [admin, setAdmin] = useState(false);
  const group = typed.trim();
  const add = useMutation({
    mutationFn: async () => {
      for (const user of users) await addMember(team, { user, admin });
      if (group) await addMember(team, { group, admin });
    },
    onSuccess: () => {
      setUsers([]);
      setTyped("");
      setAdmin(false);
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
        <TextInput label={t("group")} value={typed} onChange={(event) => setTyped(event.currentTarget.value)} />
        <Checkbox
          label={t("admin")}
          checked={admin}
          onChange={(event) => setAdmin(event.currentTarget.checked)}
          mb={8}
        />
        <Button onClick={() => add.mutate()} loading={add.isPending} disabled={users.length === 0 && !group}>
          {t("add")}
        </Button>
      </Group>
      {add.error && <Failure error={add.error} />}
    </>
  );
}

export function Members({ team, runs }: { team: Schemas["Team"]; runs: boolean }) {
  const t = useTexts(texts);
  const notifyDependents = useNotifyDependents();
  const item = (name: string, body: Member) => ({
    label: body.admin ? t("admin_of", { name }) : name,
    remove: async () => {
      const params = { path: { name: team.name } };
      const after = await ask(api.DELETE("/v1/teams/{name}/members", { params, body }));
      notifyDependents(name, after?.dependents);
      notifyDone(t("removed", { name }), {
        label: t("undo"),
        act: () => void addMember(team.name, body).catch(notifyFailed),
      });
    },
  });
  const items = [
    ...team.members.map(({ name, admin }) => item(name, { user: name, admin })),
    ...team.groups.map(({ name, admin }) => item(t("group_of", { name }), { group: name, admin })),
  ];
  return (
    <>
      <Items items={items} removable={runs} />
      {runs && <Add team={team.name} />}
    </>
  );
}
