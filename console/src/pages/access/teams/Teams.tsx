import { useState, type FormEvent } from "react";
import { Anchor, Button, Group, Skeleton, Text, TextInput } from "@mantine/core";
import { useMutation, useQuery, useQueryClient } from "@tanstack/react-query";
import { IconPlus } from "@tabler/icons-react";
import { getRouteApi } from "@tanstack/react-router";

import { api, ask, type Schemas } from "../../../api/client";
import { useMayEverywhere } from "../../../api/rights";
import { teamsQuery } from "../../../api/teams";
import { DataTable, type Column } from "../../../components/DataTable";
import { Failure } from "../../../components/Failure";
import { notifyFailed } from "../../../components/notify";
import { useTexts } from "../../../i18n";
import { Team } from "./Team";
import { texts } from "./texts";

const route = getRouteApi("/access");

function NewTeam({ taken, open }: { taken: string[]; open: (name: string) => void }) {
  const t = useTexts(texts);
  const client = useQueryClient();
  const [typed, setTyped] = useState("");
  const name = typed.trim();
  const isTaken = taken.includes(name);
  const create = useMutation({
    mutationFn: () => ask(api.PUT("/v1/teams/{name}", { params: { path: { name } }, body: {} })),
    onSuccess: async () => {
      await client.invalidateQueries({ queryKey: teamsQuery.queryKey });
      open(name);
    },
    onError: notifyFailed,
  });
  const submit = (event: FormEvent) => {
    event.preventDefault();
    if (name && !isTaken) create.mutate();
  };
  return (
    <form onSubmit={submit}>
      <Group align="start" mb="md">
        <TextInput
          aria-label={t("new_name")}
          placeholder={t("new_name")}
          error={isTaken && !create.isPending && t("name_taken")}
          value={typed}
          onChange={(event) => setTyped(event.currentTarget.value)}
          maxLength={128}
        />
        <Button type="submit" variant="default" leftSection={<IconPlus size={16} />} loading={create.isPending}>
          {t("new")}
        </Button>
      </Group>
    </form>
  );
}

export function Teams() {
  const t = useTexts(texts);
  const creates = useMayEverywhere()("manage_users");
  const wanted = route.useSearch({ select: (search) => search.team });
  const navigate = route.useNavigate();
  const teams = useQuery(teamsQuery);
  const open = (team?: string) => void navigate({ search: { tab: "teams", team } });

  if (teams.error) return <Failure error={teams.error} retry={() => void teams.refetch()} />;
  if (!teams.data) return <Skeleton h={320} />;
  const chosen = teams.data.find(({ name }) => name === wanted);
  if (chosen) return <Team key={chosen.name} team={chosen} close={() => open()} />;

  const columns: Column<Schemas["Team"]>[] = [
    {
      id: "name",
      title: t("team"),
      sort: (team) => team.name,
      cell: ({ name }) => (
        <Anchor component="button" size="sm" fw={600} onClick={() => open(name)}>
          {name}
        </Anchor>
      ),
    },
    {
      id: "members",
      title: t("members"),
      cell: ({ members, groups }) => [...members, ...groups].map((one) => one.name).join(", "),
    },
    { id: "applications", title: t("applications"), wide: true, cell: (team) => team.applications.join(", ") },
    { id: "description", title: t("description"), wide: true, cell: (team) => team.description },
  ];
  return (
    <>
      {creates && <NewTeam taken={teams.data.map((one) => one.name)} open={open} />}
      {teams.data.length > 0 ? (
        <DataTable
          label={t("title")}
          columns={columns}
          rows={teams.data}
          id={(team) => team.name}
          open={(team) => open(team.name)}
        />
      ) : (
        <Text c="dimmed" ta="center" p="xl">
          {t("none")}
        </Text>
      )}
    </>
  );
}
