import { Fragment, useState } from "react";
import { Alert, Badge, Button, EmptyState, Group, Popover, Skeleton, Switch, Text } from "@mantine/core";
import { useMutation, useQuery } from "@tanstack/react-query";
import { IconKey, IconPlus } from "@tabler/icons-react";

import { accessKeysQuery } from "../../../api/accessKeys";
import { api, unwrap, type Schemas } from "../../../api/client";
import { applicationsQuery, useCan, useCanEverywhere } from "../../../api/authorization";
import { ApplicationName } from "../../../components/ApplicationName";
import { DataTable, type Column } from "../../../components/DataTable";
import { useNotifyDependents } from "../../../components/dependents";
import { EnvironmentBadge } from "../../../components/EnvironmentBadge";
import { ErrorAlert } from "../../../components/ErrorAlert";
import { AnchorLink } from "../../../components/links";
import { notifyError } from "../../../components/notify";
import { useOneTimeSecrets } from "../../../components/OneTimeSecrets";
import { RelativeTime } from "../../../components/RelativeTime";
import { TeamScope } from "../../../components/ScopeSelect";
import { useMessages } from "../../../i18n";
import { NewAdminKeyDialog } from "./NewAdminKeyDialog";
import { NewKeyDialog } from "./NewKeyDialog";
import { NewKeySecrets } from "./NewKeySecrets";
import { messages } from "./messages";

type Key = Schemas["AccessKey"];

const isExpired = ({ expires_at }: Key) => expires_at !== undefined && Date.parse(expires_at) < Date.now();

// Asks when the question opens: the list can be minutes old.
function InUseWarning({ id }: { id: string }) {
  const t = useMessages(messages);
  const { data } = useQuery({
    queryKey: ["keys", id, "revoking"],
    queryFn: () => unwrap(api.DELETE("/v1/keys/{id}", { params: { path: { id }, query: { dry_run: true } } })),
    gcTime: 0,
    meta: { live: false },
  });
  if (!data?.in_use && !data?.missing_nodes) return null;
  return (
    <Alert color="caution" p="xs" mb="sm">
      {data.in_use ? (
        <>
          {t("in_use")} <RelativeTime at={data.last_used} />
        </>
      ) : (
        t("nodes_missing")
      )}
    </Alert>
  );
}

function RevokeButton({ id }: Key) {
  const t = useMessages(messages);
  const notifyDependents = useNotifyDependents();
  const revoke = useMutation({
    mutationFn: () => unwrap(api.DELETE("/v1/keys/{id}", { params: { path: { id } } })),
    onSuccess: (revoked) => notifyDependents(id, revoked?.dependents),
    onError: notifyError,
  });
  return (
    <Popover width={260} position="bottom-end" withArrow shadow="md" trapFocus>
      <Popover.Target>
        <Button size="compact-sm" variant="subtle" color="gray" aria-label={t("revoke_name", { id })}>
          {t("revoke")}
        </Button>
      </Popover.Target>
      <Popover.Dropdown>
        <InUseWarning id={id} />
        <Text size="sm" mb="sm">
          {t("revoke_question")}
        </Text>
        <Button size="xs" color="caution" loading={revoke.isPending} onClick={() => revoke.mutate()}>
          {t("revoke")}
        </Button>
      </Popover.Dropdown>
    </Popover>
  );
}

function Applications({ applications, team }: Key) {
  const t = useMessages(messages);
  if (team) return <TeamScope team={team} />;
  if (applications.length === 0) return t("all_applications");
  return (
    <span title={applications.join(", ")}>
      {applications.map((app, index) => (
        <Fragment key={app}>
          {index > 0 && ", "}
          <AnchorLink to="/apps/$app" params={{ app }} search={{ tab: "keys" }} inherit>
            <ApplicationName name={app} />
          </AnchorLink>
        </Fragment>
      ))}
    </span>
  );
}

function useColumns(withApplications: boolean): Column<Key>[] {
  const t = useMessages(messages);
  const can = useCan();
  const application: Column<Key> = {
    id: "application",
    title: t("application"),
    width: 150,
    stacked: true,
    sortValue: (key) => key.applications.join(),
    cell: (key) => <Applications {...key} />,
  };
  return [
    ...(withApplications ? [application] : []),
    {
      id: "id",
      title: t("key"),
      width: 200,
      cell: ({ id, name, paused, role, secrets, workload, delegated, created_by, replace }) => (
        <>
          {name && (
            <Text size="sm" fw={600} truncate title={name}>
              {name}
            </Text>
          )}
          <span className="mono">{id}</span>
          {!paused && (role !== "viewer" || !secrets) && (
            <Text size="xs" c="dimmed">
              {role === "viewer" ? t("without_secrets") : t("role", { role })}
            </Text>
          )}
          {delegated && (
            <Text size="xs" c="dimmed" truncate>
              {t("delegated", { name: created_by })}
            </Text>
          )}
          {workload && (
            <Text size="xs" c="dimmed" style={{ overflowWrap: "anywhere" }}>
              {workload.issuer}:{" "}
              {Object.entries(workload.claims)
                .map(([claim, values]) => `${claim}=${values.join(",")}`)
                .join(" ")}
            </Text>
          )}
          {replace && (
            <Badge color="caution" display="flex" tt="none" title={t(replace)}>
              {t(replace)}
            </Badge>
          )}
          {paused && (
            <Badge color="gray" display="flex" title={t("paused_explanation")}>
              {t("paused")}
            </Badge>
          )}
        </>
      ),
    },
    {
      id: "environment",
      title: t("environment"),
      width: 120,
      stacked: true,
      wrap: true,
      sortValue: (key) => key.environment,
      cell: ({ environment }) => (environment ? <EnvironmentBadge name={environment} /> : t("every")),
    },
    {
      id: "description",
      title: t("description"),
      hideOnMobile: true,
      cell: ({ description }) => description && <span title={description}>{description}</span>,
    },
    {
      id: "addresses",
      title: t("addresses"),
      hideOnMobile: true,
      cell: ({ addresses }) => <span title={addresses.join(", ")}>{addresses.join(", ") || t("any")}</span>,
    },
    {
      id: "expires",
      title: t("expires"),
      hideOnMobile: true,
      width: 130,
      sortValue: (key) => key.expires_at ?? "9",
      cell: ({ expires_at }) => (expires_at ? <RelativeTime at={expires_at} /> : t("never")),
    },
    {
      id: "created",
      title: t("created"),
      hideOnMobile: true,
      width: 130,
      sortValue: (key) => key.created,
      cell: ({ created, created_by }) => (
        <>
          <RelativeTime at={created} />
          <Text size="xs" c="dimmed" truncate title={created_by}>
            {t("by", { name: created_by })}
          </Text>
        </>
      ),
    },
    {
      id: "last_used",
      title: t("last_used"),
      hideOnMobile: true,
      width: 130,
      sortValue: (key) => key.last_used ?? "",
      cell: ({ last_used, missing_nodes }) =>
        !last_used && missing_nodes ? t("use_unknown") : <RelativeTime at={last_used} />,
    },
    {
      id: "actions",
      title: t("actions"),
      width: 100,
      align: "right",
      cell: (key) =>
        key.revoked || isExpired(key) ? (
          <Badge color="gray">{t(key.revoked ? "revoked" : "expired")}</Badge>
        ) : (
          can("manage_keys", { environment: key.environment, application: key.applications[0] }) && (
            <RevokeButton {...key} />
          )
        ),
    },
  ];
}

// The keys that are valid for `app`; without it, all keys.
export default function AccessKeys({ app }: { app?: string }) {
  const t = useMessages(messages);
  const keys = useQuery(accessKeysQuery);
  const [showInactive, setShowInactive] = useState(false);
  const [onlyToReplace, setOnlyToReplace] = useState(false);
  const ownTeam = useQuery(applicationsQuery).data?.find(({ name }) => name === app)?.team;
  const canCreate = useCan()("manage_keys", { application: app });
  const canCreateAdminKey = useCanEverywhere()("manage_users") && app === undefined;
  const [isNew, setNew] = useState(false);
  const [isNewAdminKey, setNewAdminKey] = useState(false);
  const { secrets, show, onDismiss } = useOneTimeSecrets();
  const all = keys.data?.filter(
    ({ applications, team }) =>
      app === undefined || (team ? team === ownTeam : applications.length === 0 || applications.includes(app)),
  );
  const toReplace = all?.filter((key) => key.replace) ?? [];
  const rows =
    onlyToReplace && toReplace.length > 0
      ? toReplace
      : all?.filter((key) => showInactive || !(key.revoked || isExpired(key)));
  const columns = useColumns(app === undefined || (rows ?? []).some((key) => key.applications.length !== 1));

  return (
    <>
      <Group justify="space-between" mb="md">
        <Text size="sm" c="dimmed">
          {t(app === undefined ? "help_all" : "help")}
        </Text>
        <Group gap="xs">
          {canCreateAdminKey && (
            <Button variant="default" onClick={() => setNewAdminKey(true)}>
              {t("new_admin")}
            </Button>
          )}
          {canCreate && (
            <Button leftSection={<IconPlus size={16} />} onClick={() => setNew(true)}>
              {t("new")}
            </Button>
          )}
        </Group>
      </Group>
      {toReplace.length > 0 && (
        <Switch
          size="xs"
          mb="md"
          label={t("only_to_replace", { number: toReplace.length })}
          checked={onlyToReplace}
          onChange={(event) => setOnlyToReplace(event.currentTarget.checked)}
        />
      )}
      <NewKeySecrets secrets={secrets} onDismiss={onDismiss} />
      {keys.error && <ErrorAlert error={keys.error} onRetry={() => void keys.refetch()} />}
      {!rows && !keys.error && <Skeleton h={160} />}
      {rows?.length === 0 && <EmptyState mt="xl" icon={<IconKey size={36} />} title={t("empty")} />}
      {rows && rows.length > 0 && (
        <DataTable label={t("title")} columns={columns} rows={rows} rowHeight={47} id={(key) => key.id} />
      )}
      {all?.some((key) => key.revoked || isExpired(key)) && (
        <Switch
          size="xs"
          mt="md"
          label={t("show_revoked")}
          checked={showInactive}
          onChange={(event) => setShowInactive(event.currentTarget.checked)}
        />
      )}
      {isNewAdminKey && (
        <NewAdminKeyDialog
          onClose={() => setNewAdminKey(false)}
          onCreated={(id, value) => show({ id, title: t("once"), value })}
        />
      )}
      {isNew && (
        <NewKeyDialog
          app={app}
          onClose={() => setNew(false)}
          onCreated={(id, value) => show({ id, title: t("once"), value })}
        />
      )}
    </>
  );
}
