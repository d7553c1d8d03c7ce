import { useState } from "react";
import { Button, Group, Select, Skeleton, Text, TextInput } from "@mantine/core";
import { useDebouncedValue } from "@mantine/hooks";
import { useMutation, useQuery } from "@tanstack/react-query";
import { IconDownload } from "@tabler/icons-react";

import { api, ask, askAll, type Schemas } from "../../../api/client";
import { dependsOn } from "../../../api/dependencies";
import { environmentsQuery, useMay } from "../../../api/rights";
import { usersQuery } from "../../../api/users";
import { DataTable, type Column } from "../../../components/DataTable";
import { useNotifyDependents } from "../../../components/dependents";
import { EnvironmentBadge } from "../../../components/EnvironmentBadge";
import { Failure } from "../../../components/Failure";
import { notifyFailed } from "../../../components/notify";
import { csvText, saveFile } from "../../../components/saveFile";
import { useTexts } from "../../../i18n";
import { useGrantName } from "../../access/users/grants";
import { AnonymousRead } from "./AnonymousRead";
import { GrantRow } from "./GrantRow";
import { texts } from "./texts";

type Entry = Schemas["AccessEntry"];
type Reason = Schemas["AccessReason"];

function TakeAway({ name, grant }: { name: string; grant: Schemas["Grant"] }) {
  const t = useTexts(texts);
  const grantName = useGrantName();
  const notifyDependents = useNotifyDependents();
  const remove = useMutation({
    mutationFn: () => ask(api.DELETE("/v1/users/{name}/grants", { params: { path: { name } }, body: grant })),
    onSuccess: (changed) => notifyDependents(name, changed?.dependents),
    onError: notifyFailed,
  });
  return (
    <Button
      size="compact-xs"
      variant="subtle"
      color="gray"
      loading={remove.isPending}
      onClick={() => remove.mutate()}
      aria-label={t("remove_name", { name, role: grantName(grant) })}
    >
      {t("remove")}
    </Button>
  );
}

// Who can read, reveal and publish here, and why. The node computes it.
export default function Access({ app, isShared }: { app: string; isShared: boolean }) {
  const t = useTexts(texts);
  const grantName = useGrantName();
  const may = useMay();
  const [environment, setEnvironment] = useState<string | null>(null);
  const [typed, setTyped] = useState("");
  const [config] = useDebouncedValue(typed.trim(), 300);
  const report = useQuery({
    queryKey: ["access", app, environment, config],
    queryFn: () =>
      askAll((cursor) =>
        api.GET("/v1/applications/{app}/access", {
          params: {
            path: { app },
            query: { environment: environment ?? undefined, config: config || undefined, limit: 1000, cursor },
          },
        }),
      ),
    meta: dependsOn(["key"]),
  });
  const environments = (useQuery(environmentsQuery).data ?? []).map((one) => one.name);
  const where = (permission: Schemas["Permission"]) =>
    environments.filter((one) => may(permission, { environment: one, application: app }));
  const mayGrant = may("manage_users", { application: app });
  const users = useQuery({ ...usersQuery, enabled: mayGrant }).data;

  const why = (entry: Entry, { source, grant, team = "", group = "" }: Reason) =>
    source === "own"
      ? grantName(grant)
      : t(source, { role: grantName(grant), team, group, creator: entry.created_by ?? "" });
  const whyAnonymous = (entry: Entry) => t(entry.reasons.length === 0 ? "anonymous" : "is_open");
  const mayRevoke = ({ source, grant }: Reason) =>
    source === "own" &&
    grant.application === app &&
    may("manage_users", { environment: grant.environment, application: app });
  const save = (entries: Entry[]) => {
    const head = ["application", "kind", "name", "description", "read", "reveal", "publish", "why"];
    const rows = entries.map((entry) => [
      app,
      entry.kind,
      entry.name,
      entry.description,
      ...[entry.read, entry.reveal, entry.publish].map((names) => names.join(", ")),
      entry.kind === "anonymous" ? whyAnonymous(entry) : entry.reasons.map((reason) => why(entry, reason)).join("; "),
    ]);
    saveFile(`access-${app}.csv`, "text/csv;charset=utf-8", csvText([head, ...rows]));
  };

  const permissionColumn = (id: "read" | "reveal" | "publish"): Column<Entry> => ({
    id,
    title: t(id),
    width: "max(110px, 12vw)",
    wide: true,
    wrap: true,
    sort: (entry) => -entry[id].length,
    cell: (entry) => (
      <Group gap={4}>
        {environments
          .filter((name) => entry[id].includes(name))
          .map((name) => (
            <EnvironmentBadge key={name} name={name} size="sm" />
          ))}
      </Group>
    ),
  });
  const columns: Column<Entry>[] = [
    {
      id: "who",
      title: t("who"),
      width: "max(130px, 16vw)",
      sort: (entry) => entry.name,
      cell: ({ name, description }) => (
        <>
          <Text size="sm" truncate title={name}>
            {name}
          </Text>
          <Text size="xs" c="dimmed" truncate title={description}>
            {description}
          </Text>
        </>
      ),
    },
    {
      id: "why",
      title: t("why"),
      wrap: true,
      cell: (entry) =>
        entry.kind === "anonymous"
          ? whyAnonymous(entry)
          : entry.reasons.map((reason) => (
              <div key={JSON.stringify(reason)}>
                {why(entry, reason)} {mayRevoke(reason) && <TakeAway name={entry.name} grant={reason.grant} />}
              </div>
            )),
    },
    permissionColumn("read"),
    permissionColumn("reveal"),
    permissionColumn("publish"),
  ];

  return (
    <>
      {mayGrant && users && <GrantRow app={app} users={users} environments={where("manage_users")} />}
      {mayGrant && <AnonymousRead app={app} environments={where("manage_users")} />}
      <Group mb="xs">
        <Select
          aria-label={t("only_environment")}
          placeholder={t("every")}
          data={where("inspect")}
          value={environment}
          onChange={setEnvironment}
          clearable
        />
        {isShared && (
          <TextInput
            aria-label={t("only_config")}
            placeholder={t("only_config")}
            value={typed}
            onChange={(event) => setTyped(event.currentTarget.value)}
          />
        )}
        <Button
          ml="auto"
          variant="default"
          leftSection={<IconDownload size={16} />}
          disabled={!report.data}
          onClick={() => save(report.data ?? [])}
        >
          {t("export")}
        </Button>
      </Group>
      {report.error && <Failure error={report.error} retry={() => void report.refetch()} />}
      {!report.data && !report.error && <Skeleton h={200} />}
      {report.data && <DataTable label={t("title")} columns={columns} rows={report.data} id={(entry) => entry.name} />}
    </>
  );
}
