import { useState } from "react";
import { Autocomplete, Button, Group } from "@mantine/core";
import { useMutation, useQuery } from "@tanstack/react-query";

import { api, ask, type Schemas } from "../../../api/client";
import { applicationsQuery, useMay, useMayEverywhere } from "../../../api/rights";
import { Failure } from "../../../components/Failure";
import { notifyDone, notifyFailed } from "../../../components/notify";
import { useTexts } from "../../../i18n";
import { Items } from "./Items";
import { texts } from "./texts";

const setTeam = (app: string, team: string) =>
  ask(api.PUT("/v1/applications/{app}", { params: { path: { app } }, body: { team } }));

export function Applications({ team, runs }: { team: Schemas["Team"]; runs: boolean }) {
  const t = useTexts(texts);
  const may = useMay();
  // The administrator of only this team could not take an application back.
  const removes = useMayEverywhere()("manage_applications");
  const others = (useQuery(applicationsQuery).data ?? []).filter(
    (one) => one.team !== team.name && may("manage_applications", { application: one.name }),
  );
  const [typed, setTyped] = useState("");
  const add = useMutation({ mutationFn: () => setTeam(typed.trim(), team.name), onSuccess: () => setTyped("") });
  const items = team.applications.map((name) => ({
    label: name,
    remove: async () => {
      await setTeam(name, "");
      notifyDone(t("removed", { name }), {
        label: t("undo"),
        act: () => void setTeam(name, team.name).catch(notifyFailed),
      });
    },
  }));
  return (
    <>
      <Items items={items} removable={removes} />
      {runs && (
        <Group align="end">
          <Autocomplete
            label={t("application")}
            data={others.map((one) => one.name)}
            value={typed}
            onChange={setTyped}
            limit={50}
          />
          <Button onClick={() => add.mutate()} loading={add.isPending} disabled={!typed.trim()}>
            {t("add")}
          </Button>
        </Group>
      )}
      {add.error && <Failure error={add.error} />}
    </>
  );
}
