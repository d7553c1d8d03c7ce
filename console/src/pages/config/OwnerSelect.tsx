// The team that owns a shared config. Who manages the shared application can choose it.
import { Badge, NativeSelect } from "@mantine/core";
import { useMutation, useQuery, useQueryClient } from "@tanstack/react-query";

import { api, unwrap } from "../../api/client";
import type { ConfigAddress } from "../../api/address";
import { applicationsQuery, useCan } from "../../api/authorization";
import { teamsQuery } from "../../api/teams";
import { notifyError } from "../../components/notify";
import { useMessages } from "../../i18n";
import { messages } from "./messages";

export function OwnerSelect({ address: { app, name } }: { address: ConfigAddress }) {
  const t = useMessages(messages);
  const client = useQueryClient();
  const canManage = useCan()("manage_applications", { application: app });
  const owner = useQuery(applicationsQuery).data?.find((item) => item.name === app)?.config_teams?.[name] ?? "";
  const teams = (useQuery({ ...teamsQuery, enabled: canManage }).data ?? []).map((item) => item.name);
  const setOwner = useMutation({
    mutationFn: (team: string) =>
      unwrap(
        api.PUT("/v1/applications/{app}", { params: { path: { app } }, body: { config_teams: { [name]: team } } }),
      ),
    onSuccess: () => client.invalidateQueries({ queryKey: applicationsQuery.queryKey }),
    onError: notifyError,
  });
  if (!canManage || teams.length === 0)
    return owner ? <Badge color="gray">{t("owned_by", { team: owner })}</Badge> : null;
  const choices = [...new Set(["", owner, ...teams])];
  return (
    <NativeSelect
      size="xs"
      aria-label={t("owner")}
      data={choices.map((team) => ({ value: team, label: team ? t("owned_by", { team }) : t("no_owner") }))}
      value={owner}
      disabled={setOwner.isPending}
      onChange={(event) => setOwner.mutate(event.currentTarget.value)}
    />
  );
}
