import { useState, type FormEvent } from "react";
import { Alert, Anchor, Button, Group, Modal, Select, Stack, TextInput } from "@mantine/core";
import { useMutation, useQuery, useQueryClient } from "@tanstack/react-query";
import { Link, useNavigate } from "@tanstack/react-router";

import { api, ask } from "../../api/client";
import { applicationsQuery, useMayEverywhere } from "../../api/rights";
import { teamsQuery, useRunsTeam } from "../../api/teams";
import { Failure } from "../../components/Failure";
import { useTexts } from "../../i18n";
import { texts } from "./texts";

// Only the name is required. It leads to the page of the new application.
export default function NewApplication({ close }: { close: () => void }) {
  const t = useTexts(texts);
  const navigate = useNavigate();
  const client = useQueryClient();
  const [name, setName] = useState("");
  const runs = useRunsTeam();
  const teams = (useQuery(teamsQuery).data ?? []).map((one) => one.name).filter((one) => runs(one));
  const needsTeam = !useMayEverywhere()("manage_applications");
  const [chosen, setChosen] = useState<string | null>(null);
  const team = chosen ?? (needsTeam ? teams[0] : undefined);
  const app = name.trim();
  const exists = useQuery(applicationsQuery).data?.some((one) => one.name === app);

  const create = useMutation({
    mutationFn: () => {
      const body = { team };
      return ask(api.PUT("/v1/applications/{app}", { params: { path: { app } }, body }));
    },
    onSuccess: async () => {
      await client.invalidateQueries({ queryKey: applicationsQuery.queryKey });
      await navigate({ to: "/apps/$app", params: { app } });
      close(); // opened from the palette, it would stay over that page
    },
  });
  const submit = (event: FormEvent) => {
    event.preventDefault();
    if (app && !exists) create.mutate();
  };

  return (
    <Modal opened onClose={close} title={t("new")}>
      <form onSubmit={submit}>
        <Stack gap="sm">
          <TextInput
            label={t("name")}
            description={t("name_advice")}
            value={name}
            onChange={(event) => setName(event.currentTarget.value)}
            maxLength={128}
            required
            data-autofocus
          />
          {teams.length > 0 && (
            <Select
              label={t("team")}
              placeholder={t("optional")}
              data={teams}
              value={team ?? null}
              onChange={setChosen}
              searchable
              limit={50}
            />
          )}
          {exists && (
            <Alert color="yellow" role="alert" py="xs">
              {t("exists")}{" "}
              <Anchor component={Link} to={`/apps/${encodeURIComponent(app)}`} size="sm" onClick={close}>
                {t("open")}
              </Anchor>
            </Alert>
          )}
          {create.error && <Failure error={create.error} />}
          <Group justify="end" mt="xs">
            <Button variant="default" onClick={close}>
              {t("cancel")}
            </Button>
            <Button type="submit" loading={create.isPending} disabled={!app || exists}>
              {t("create")}
            </Button>
          </Group>
        </Stack>
      </form>
    </Modal>
  );
}
