import { useState } from "react";
import { Box, Button, MultiSelect, Paper, Select, Text } from "@mantine/core";
import { useMutation, useQuery } from "@tanstack/react-query";

import type { Schemas } from "../../../api/client";
import { applicationsQuery, environmentsQuery, useMay, useMayEverywhere } from "../../../api/rights";
import { teamsQuery } from "../../../api/teams";
import { useApplicationLabel } from "../../../components/ApplicationName";
import { Failure } from "../../../components/Failure";
import { notifyDone, notifyFailed } from "../../../components/notify";
import { language, useTexts } from "../../../i18n";
import { roles, roleTexts, useRoleMeaning } from "../roles";
import { addGrant, isSame, revokeGrant, type Grant } from "./grants";
import { texts } from "./texts";
import classes from "./Users.module.css";

type User = Schemas["User"];

const orAll = (names: string[]) => (names.length > 0 ? names : [""]);

// "a:order-service" and "t:trade": an application and a team may have the same name.
const placeOf = (value: string) => ({
  application: value.startsWith("a:") ? value.slice(2) : "",
  team: value.startsWith("t:") ? value.slice(2) : "",
});

interface Props {
  users: User[];
  people: string[];
  setPeople: (names: string[]) => void;
}

// Several people, environments and applications in one go.
export function GrantRow({ users, people, setPeople }: Props) {
  const t = useTexts(texts);
  const applicationLabel = useApplicationLabel();
  const tRole = useTexts(roleTexts);
  const meaning = useRoleMeaning();
  const may = useMay();
  const everywhere = useMayEverywhere()("manage_users");
  const environments = (useQuery(environmentsQuery).data ?? []).filter(({ name }) =>
    may("manage_users", { environment: name }),
  );
  const applications = (useQuery(applicationsQuery).data ?? []).filter(({ name }) =>
    may("manage_users", { application: name }),
  );
  const teams = (useQuery(teamsQuery).data ?? []).map((one) => one.name);
  const [role, setRole] = useState<Schemas["Role"]>("viewer");
  const [chosen, setChosen] = useState<string[]>([]);
  const [places, setPlaces] = useState<string[]>([]);

  const add = useMutation({
    mutationFn: async () => {
      const grants: Grant[] = orAll(chosen).flatMap((environment) =>
        orAll(places).map((place) => ({ role, environment, ...placeOf(place) })),
      );
      const missing = people.flatMap((name) => {
        const had = users.find((user) => user.name === name)?.grants ?? [];
        return grants.filter((grant) => !had.some((one) => isSame(one, grant))).map((grant) => ({ name, grant }));
      });
      for (const { name, grant } of missing) await addGrant(name, grant);
      return missing;
    },
    onSuccess: (added) => {
      const names = new Intl.ListFormat(language(), { style: "short" }).format(people);
      const undo = async () => {
        for (const { name, grant } of added) await revokeGrant(name, grant);
      };
      notifyDone(t("granted", { role: tRole(role), people: names }), {
        label: t("undo"),
        act: () => void undo().catch(notifyFailed),
      });
      setPeople([]);
      setRole("viewer");
      setChosen([]);
      setPlaces([]);
    },
  });

  const production = environments.filter((one) => one.production && (chosen.length === 0 || chosen.includes(one.name)));
  const isStrong = role === "publisher" || role === "admin" || role === "secrets";
  const isReady = people.length > 0 && (everywhere || chosen.length > 0 || places.length > 0);
  return (
    <Paper withBorder p="md" mb="lg" component="section" aria-label={t("grant")}>
      <Box className={classes.grant}>
        <MultiSelect
          label={t("people")}
          placeholder={people.length === 0 ? t("people_some") : undefined}
          data={users.map((user) => ({
            value: user.name,
            label: user.display_name ? `${user.name} (${user.display_name})` : user.name,
          }))}
          value={people}
          onChange={setPeople}
          searchable
          limit={50}
          hidePickedOptions
        />
        <Select
          label={t("role")}
          data={roles.map((one) => ({ value: one, label: tRole(one) }))}
          value={role}
          onChange={(value) => value && setRole(value as Schemas["Role"])}
          allowDeselect={false}
          maxDropdownHeight={400}
          comboboxProps={{ width: 320, position: "bottom-start" }}
          renderOption={({ option }) => (
            <Box>
              <Text size="sm">{option.label}</Text>
              <Text size="xs" c="dimmed">
                {meaning(option.value)}
              </Text>
            </Box>
          )}
        />
        <MultiSelect
          label={t("environments")}
          placeholder={chosen.length > 0 ? undefined : everywhere ? t("environments_all") : t("places_none")}
          data={environments.map((one) => one.name)}
          value={chosen}
          onChange={setChosen}
          searchable
          hidePickedOptions
        />
        <MultiSelect
          label={t(teams.length > 0 ? "places" : "application")}
          placeholder={places.length > 0 ? undefined : t("places_all")}
          data={[
            { group: t("team"), items: teams.map((name) => ({ value: `t:${name}`, label: name })) },
            {
              group: t("application"),
              items: applications.map(({ name }) => ({ value: `a:${name}`, label: applicationLabel(name) })),
            },
          ]}
          value={places}
          onChange={setPlaces}
          searchable
          limit={50}
          hidePickedOptions
        />
        <Button onClick={() => add.mutate()} loading={add.isPending} disabled={!isReady}>
          {t("add")}
        </Button>
      </Box>
      <Text size="xs" c="dimmed" mt="xs">
        {t("may", { role: tRole(role), permissions: meaning(role) })}{" "}
        {isStrong && isReady && production.length > 0 && (
          <Text span inherit fw={600} c="var(--mantine-color-text)">
            {t("with_production", { names: production.map((one) => one.name).join(", ") })}
          </Text>
        )}
      </Text>
      {add.error && <Failure error={add.error} />}
    </Paper>
  );
}
