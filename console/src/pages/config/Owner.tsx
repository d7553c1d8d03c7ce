// The team that owns a shared config. Who manages the shared application can choose it.
import { Badge, NativeSelect } from "@mantine/core";
import { useMutation, useQuery, useQueryClient } from "@tanstack/react-query";

import { api, ask } from "../../api/client";
import type { ConfigKey } from "../../api/keys";
import { applicationsQuery, useMay } from "../../api/rights";
import { teamsQuery } from "../../api/teams";
import { notifyFailed } from "../../components/notify";
import { useTexts } from "../../i18n";
import { texts } from "./texts";

export function Owner({ configKey: { app, name } }: { configKey: ConfigKey }) {
  const t = useTexts(texts);
  const client = useQueryClient();
  const manages = useMay()("manage_applications", { application: app });
  const owner = useQuery(applicationsQuery).data?.find((one) => one.name === app)?.config_teams?.[name] ?? "";
  const teams = (useQuery({ ...teamsQuery, enabled: manages }).data ?? []).map((one) => one.name);
  const give = useMutation({
    mutationFn: (team: string) =>
      ask(api.PUT("/v1/applications/{app}", { params: { path: { app } }, body: { config_teams: { [name]: team } } })),
    onSuccess: () => client.invalidateQueries({ queryKey: applicationsQuery.queryKey }),
    onError: notifyFailed,
  });
  if (!manages || teams.length === 0)
    return owner ? <Badge color="gray">{t("owned_by", { team: owner })}</Badge> : null;
  const choices = [...new Set(["", owner, ...teams])];
  return (
    <NativeSelect
      size="xs"
      aria-label={t("owner")}
      data={choices.map((team) => ({ value: team, label: team ? t("owned_by", { team }) : t("no_owner") }))}
      value={owner}
      disabled={give.isPending}
      onChange={(event) => give.mutate(event.currentTarget.value)}
    />
  );
}
