import { useState } from "react";
import { Button, Group, MultiSelect, Select } from "@mantine/core";
import { useMutation, useQuery } from "@tanstack/react-query";

import { api, ask, type Schemas } from "../../../api/client";
import { applicationsQuery, environmentsQuery, useMay, useMayEverywhere } from "../../../api/rights";
import { useApplicationLabel } from "../../../components/ApplicationName";
import { useNotifyDependents } from "../../../components/dependents";
import { Failure } from "../../../components/Failure";
import { notifyDone, notifyFailed } from "../../../components/notify";
import { useTexts } from "../../../i18n";
import { roles, roleTexts } from "../roles";
import { useGrantName } from "../users/grants";
import { Items } from "./Items";
import { texts } from "./texts";

const grant = (name: string, body: Schemas["TeamGrantRequest"]) =>
  ask(api.POST("/v1/teams/{name}/grants", { params: { path: { name } }, body }));

function Add({ team }: { team: string }) {
  const t = useTexts(texts);
  const tRole = useTexts(roleTexts);
  const applicationLabel = useApplicationLabel();
  const may = useMay();
  const everywhere = useMayEverywhere()("manage_users");
  const environments = useQuery(environmentsQuery).data ?? [];
  const applications = (useQuery(applicationsQuery).data ?? []).filter(({ name }) =>
    may("manage_users", { application: name }),
  );
  const [role, setRole] = useState<Schemas["Role"]>("developer");
  const [chosen, setChosen] = useState<string[]>([]);
  const [place, setPlace] = useState("own"); // or "all", or "a:" and an application
  const add = useMutation({
    mutationFn: async () => {
      const scope = { team: place === "own" ? team : "", application: place.startsWith("a:") ? place.slice(2) : "" };
      for (const environment of chosen.length > 0 ? chosen : [""]) await grant(team, { role, environment, ...scope });
    },
    onSuccess: () => setChosen([]),
  });
  return (
    <>
      <Group align="end">
        <Select
          label={t("role")}
          data={roles.map((one) => ({ value: one, label: tRole(one) }))}
          value={role}
          onChange={(value) => value && setRole(value as Schemas["Role"])}
          allowDeselect={false}
        />
        <MultiSelect
          label={t("environments")}
          placeholder={chosen.length > 0 ? undefined : t("environments_all")}
          data={environments.map((one) => one.name)}
          value={chosen}
          onChange={setChosen}
          hidePickedOptions
          w={240}
        />
        <Select
          label={t("applies_to")}
          data={[
            { value: "own", label: t("applications_own") },
            ...(everywhere ? [{ value: "all", label: t("applications_all") }] : []),
            ...applications.map(({ name }) => ({ value: `a:${name}`, label: applicationLabel(name) })),
          ]}
          value={place}
          onChange={(value) => value && setPlace(value)}
          allowDeselect={false}
          searchable
          limit={50}
        />
        <Button onClick={() => add.mutate()} loading={add.isPending}>
          {t("grant")}
        </Button>
      </Group>
      {add.error && <Failure error={add.error} />}
    </>
  );
}

export function Grants({ team, runs }: { team: Schemas["Team"]; runs: boolean }) {
  const t = useTexts(texts);
  const nameOf = useGrantName();
  const notifyDependents = useNotifyDependents();
  const items = team.grants.map((body) => ({
    label: nameOf(body),
    remove: async () => {
      const after = await ask(api.DELETE("/v1/teams/{name}/grants", { params: { path: { name: team.name } }, body }));
      notifyDependents(nameOf(body), after?.dependents);
      notifyDone(t("removed", { name: nameOf(body) }), {
        label: t("undo"),
        act: () => void grant(team.name, body).catch(notifyFailed),
      });
    },
  }));
  return (
    <>
      <Items items={items} removable={runs} />
      {runs && <Add team={team.name} />}
    </>
  );
}
