import { Badge, Button, Skeleton } from "@mantine/core";
import { useMutation, useQuery } from "@tanstack/react-query";

import { api, ask, type Schemas } from "../../../api/client";
import { environmentsQuery, useMay } from "../../../api/rights";
import { usersQuery } from "../../../api/users";
import { DataTable, type Column } from "../../../components/DataTable";
import { useNotifyDependents } from "../../../components/dependents";
import { EnvironmentBadge } from "../../../components/EnvironmentBadge";
import { Failure } from "../../../components/Failure";
import { notifyFailed } from "../../../components/notify";
import { useTexts } from "../../../i18n";
import { roleTexts } from "../../access/roles";
import { GrantRow } from "./GrantRow";
import { texts } from "./texts";

interface Row {
  user: Schemas["User"];
  grant: Schemas["Grant"];
}

function TakeAway({ user, grant }: Row) {
  const t = useTexts(texts);
  const roleName = useTexts(roleTexts);
  const notifyDependents = useNotifyDependents();
  const remove = useMutation({
    mutationFn: () =>
      ask(api.DELETE("/v1/users/{name}/grants", { params: { path: { name: user.name } }, body: grant })),
    onSuccess: (changed) => notifyDependents(user.name, changed?.dependents),
    onError: notifyFailed,
  });
  return (
    <Button
      size="compact-sm"
      variant="subtle"
      color="red"
      loading={remove.isPending}
      onClick={() => remove.mutate()}
      aria-label={t("remove_name", { name: user.name, role: roleName(grant.role) })}
    >
      {t("remove")}
    </Button>
  );
}

// All users with a role here, including roles for more than this application.
export default function Access({ app, department }: { app: string; department: string }) {
  const t = useTexts(texts);
  const roleName = useTexts(roleTexts);
  const may = useMay();
  const users = useQuery(usersQuery);
  const environments = (useQuery(environmentsQuery).data ?? [])
    .map((one) => one.name)
    .filter((environment) => may("manage_users", { environment, application: app }));

  const holdsHere = (grant: Schemas["Grant"]) =>
    grant.role !== "operator" &&
    (!grant.application || grant.application === app) &&
    (!grant.department || grant.department === department);
  const rows = (users.data ?? [])
    .flatMap((user) => user.grants.filter(holdsHere).map((grant): Row => ({ user, grant })))
    .sort(
      (a, b) =>
        Number(b.grant.application === app) - Number(a.grant.application === app) ||
        a.user.name.localeCompare(b.user.name),
    );

  const holds = ({ application, department }: Schemas["Grant"]) =>
    application ? t("here") : department ? t("department", { name: department }) : t("everywhere");
  const columns: Column<Row>[] = [
    {
      id: "user",
      title: t("user"),
      sort: ({ user }) => user.name,
      cell: ({ user }) => (
        <>
          {user.display_name || user.name} {user.disabled && <Badge color="gray">{t("disabled")}</Badge>}
        </>
      ),
    },
    {
      id: "role",
      title: t("role"),
      width: 130,
      sort: ({ grant }) => grant.role,
      cell: ({ grant }) => roleName(grant.role),
    },
    {
      id: "environment",
      title: t("environments"),
      width: 160,
      sort: ({ grant }) => grant.environment,
      cell: ({ grant }) => (grant.environment ? <EnvironmentBadge name={grant.environment} /> : t("every")),
    },
    { id: "holds", title: t("holds"), wide: true, width: 200, cell: ({ grant }) => holds(grant) },
    {
      id: "actions",
      title: t("actions"),
      width: 110,
      align: "right",
      cell: (row) => row.grant.application === app && <TakeAway {...row} />,
    },
  ];

  if (users.error) return <Failure error={users.error} retry={() => void users.refetch()} />;
  if (!users.data) return <Skeleton h={200} />;
  return (
    <>
      <GrantRow app={app} users={users.data} environments={environments} />
      <DataTable
        label={t("title")}
        columns={columns}
        rows={rows}
        rowHeight={47}
        id={({ user, grant }) =>
          [user.name, grant.role, grant.environment, grant.application, grant.department].join("\n")
        }
      />
    </>
  );
}
