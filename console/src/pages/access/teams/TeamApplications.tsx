import { useState } from "react";
import { Autocomplete, Button, Group } from "@mantine/core";
import { useMutation, useQuery } from "@tanstack/react-query";

import { api, unwrap, type Schemas } from "../../../api/client";
import { applicationsQuery, useCan, useCanEverywhere } from "../../../api/authorization";
import { ErrorAlert } from "../../../components/ErrorAlert";
import { notifySuccess, notifyError } from "../../../components/notify";
import { useMessages } from "../../../i18n";
import { PillList } from "./PillList";
import { messages } from "./messages";

const setTeam = (app: string, team: string) =>
  unwrap(api.PUT("/v1/applications/{app}", { params: { path: { app } }, body: { team } }));

export function TeamApplications({ team, isTeamAdmin }: { team: Schemas["Team"]; isTeamAdmin: boolean }) {
  const t = useMessages(messages);
  const can = useCan();
  // The administrator of only this team could not take an application back.
  const canRemove = useCanEverywhere()("manage_applications");
  const others = (useQuery(applicationsQuery).data ?? []).filter(
    (item) => item.team !== team.name && can("manage_applications", { application: item.name }),
  );
  const [input, setInput] = useState("");
  const add = useMutation({ mutationFn: () => setTeam(input.trim(), team.name), onSuccess: () => setInput("") });
  const items = team.applications.map((name) => ({
    label: name,
    remove: async () => {
      await setTeam(name, "");
      notifySuccess(t("removed", { name }), {
        label: t("undo"),
        onClick: () => void setTeam(name, team.name).catch(notifyError),
      });
    },
  }));
  return (
    <>
      <PillList items={items} removable={canRemove} />
      {isTeamAdmin && (
        <Group align="end">
          <Autocomplete
            label={t("application")}
            data={others.map((item) => item.name)}
            value={input}
            onChange={setInput}
            limit={50}
          />
          <Button onClick={() => add.mutate()} loading={add.isPending} disabled={!input.trim()}>
            {t("add")}
          </Button>
        </Group>
      )}
      {add.error && <ErrorAlert error={add.error} />}
    </>
  );
}
