import { useState } from "react";
import { Button, Group, Select, Skeleton, Text, TextInput } from "@mantine/core";
import { useDebouncedValue } from "@mantine/hooks";
import { useMutation, useQuery } from "@tanstack/react-query";
import { IconDownload } from "@tabler/icons-react";

import { api, unwrap, fetchAllPages, type Schemas } from "../../../api/client";
import { dependsOn } from "../../../api/dependencies";
import { environmentsQuery, useCan } from "../../../api/authorization";
import { usersQuery } from "../../../api/users";
import { DataTable, type Column } from "../../../components/DataTable";
import { useNotifyDependents } from "../../../components/dependents";
import { EnvironmentBadge } from "../../../components/EnvironmentBadge";
import { ErrorAlert } from "../../../components/ErrorAlert";
import { notifyError, notifySuccess } from "../../../components/notify";
import { toCsv, saveFile } from "../../../components/saveFile";
import { useMessages } from "../../../i18n";
import { addGrant, useFormatGrant } from "../../access/users/grants";
import { messages as userMessages } from "../../access/users/messages";
import { AnonymousReadForm } from "./AnonymousReadForm";
import { GrantForm } from "./GrantForm";
import { messages } from "./messages";

type Entry = Schemas["AccessEntry"];
type Reason = Schemas["AccessReason"];

function RevokeButton({ name, grant }: { name: string; grant: Schemas["Grant"] }) {
  const t = useMessages(messages);
  const formatGrant = useFormatGrant();
  const tUsers = useMessages(userMessages);
  const notifyDependents = useNotifyDependents();
  const remove = useMutation({
    mutationFn: () => unwrap(api.DELETE("/v1/users/{name}/grants", { params: { path: { name } }, body: grant })),
    onSuccess: (changed) => {
      notifyDependents(name, changed?.dependents);
      notifySuccess(tUsers("revoked", { user: name, grant: formatGrant(grant) }), {
        label: tUsers("undo"),
        onClick: () => void addGrant(name, grant).catch(notifyError),
      });
    },
    onError: notifyError,
  });
  return (
    <Button
      size="compact-xs"
      variant="subtle"
      color="gray"
      loading={remove.isPending}
      onClick={() => remove.mutate()}
      aria-label={t("remove_name", { name, role: formatGrant(grant) })}
    >
      {t("remove")}
    </Button>
  );
}

// Who can read, reveal and publish here, and why. The node computes it.
export default function AccessTab({ app, isShared }: { app: string; isShared: boolean }) {
  const t = useMessages(messages);
  const formatGrant = useFormatGrant();
  const can = useCan();
  const [environment, setEnvironment] = useState<string | null>(null);
  const [input, setInput] = useState("");
  const [config] = useDebouncedValue(input.trim(), 300);
  const report = useQuery({
    queryKey: ["access", app, environment, config],
    queryFn: () =>
      fetchAllPages((cursor) =>
        api.GET("/v1/applications/{app}/access", {
          params: {
            path: { app },
            query: { environment: environment ?? undefined, config: config || undefined, limit: 1000, cursor },
          },
        }),
      ),
    meta: dependsOn(["key"]),
  });
  const environments = (useQuery(environmentsQuery).data ?? []).map((item) => item.name);
  const allowedEnvironments = (permission: Schemas["Permission"]) =>
    environments.filter((environment) => can(permission, { environment, application: app }));
  const canGrant = can("manage_users", { application: app });
  const users = useQuery({ ...usersQuery, enabled: canGrant }).data;

  const formatReason = (entry: Entry, { source, grant, team = "", group = "" }: Reason) =>
    source === "own"
      ? formatGrant(grant)
      : t(source, { role: formatGrant(grant), team, group, creator: entry.created_by ?? "" });
  const formatAnonymousReason = (entry: Entry) => t(entry.reasons.length === 0 ? "anonymous" : "is_open");
  const canRevoke = ({ source, grant }: Reason) =>
    source === "own" &&
    grant.application === app &&
    can("manage_users", { environment: grant.environment, application: app });
  const save = (entries: Entry[]) => {
    const head = ["application", "kind", "name", "description", "read", "reveal", "publish", "why"];
    const rows = entries.map((entry) => [
      app,
      entry.kind,
      entry.name,
      entry.description,
      ...[entry.read, entry.reveal, entry.publish].map((names) => names.join(", ")),
      entry.kind === "anonymous"
        ? formatAnonymousReason(entry)
        : entry.reasons.map((reason) => formatReason(entry, reason)).join("; "),
    ]);
    saveFile(`access-${app}.csv`, "text/csv;charset=utf-8", toCsv([head, ...rows]));
  };

  const permissionColumn = (id: "read" | "reveal" | "publish"): Column<Entry> => ({
    id,
    title: t(id),
    width: 140,
    hideOnMobile: true,
    wrap: true,
    sortValue: (entry) => -entry[id].length,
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
      width: 200,
      mobileWidth: 130,
      sortValue: (entry) => entry.name,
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
          ? formatAnonymousReason(entry)
          : entry.reasons.map((reason) => (
              <div key={JSON.stringify(reason)}>
                {formatReason(entry, reason)}{" "}
                {canRevoke(reason) && <RevokeButton name={entry.name} grant={reason.grant} />}
              </div>
            )),
    },
    permissionColumn("read"),
    permissionColumn("reveal"),
    permissionColumn("publish"),
  ];

  return (
    <>
      {canGrant && users && <GrantForm app={app} users={users} environments={allowedEnvironments("manage_users")} />}
      {canGrant && <AnonymousReadForm app={app} environments={allowedEnvironments("manage_users")} />}
      <Group mb="xs">
        <Select
          aria-label={t("only_environment")}
          placeholder={t("every")}
          data={allowedEnvironments("inspect")}
          value={environment}
          onChange={setEnvironment}
          clearable
        />
        {isShared && (
          <TextInput
            aria-label={t("only_config")}
            placeholder={t("only_config")}
            value={input}
            onChange={(event) => setInput(event.currentTarget.value)}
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
      {report.error && <ErrorAlert error={report.error} onRetry={() => void report.refetch()} />}
      {!report.data && !report.error && <Skeleton h={200} />}
      {report.data && <DataTable label={t("title")} columns={columns} rows={report.data} id={(entry) => entry.name} />}
    </>
  );
}
