import { useState } from "react";
import { Anchor, Badge, Box, Button, Group, Pill, Skeleton, Text, TextInput } from "@mantine/core";
import { useQuery } from "@tanstack/react-query";
import { IconPlus, IconSearch } from "@tabler/icons-react";
import { getRouteApi } from "@tanstack/react-router";

import type { Schemas } from "../../../api/client";
import { useMay, useMayEverywhere } from "../../../api/rights";
import { useHasLdap, useUser } from "../../../api/session";
import { usersQuery } from "../../../api/users";
import { DataTable, type Column } from "../../../components/DataTable";
import { useNotifyDependents } from "../../../components/dependents";
import { Failure } from "../../../components/Failure";
import { notifyDone, notifyFailed } from "../../../components/notify";
import { ShownOnce, useSecrets } from "../../../components/ShownOnce";
import { Time } from "../../../components/Time";
import { useTexts } from "../../../i18n";
import { GrantRow } from "./GrantRow";
import { addGrant, revokeGrant, useGrantName, type Grant } from "./grants";
import { LdapCheck } from "./LdapCheck";
import { NewUser } from "./NewUser";
import { texts } from "./texts";
import { UserMenu } from "./UserMenu";
import classes from "./Users.module.css";

const route = getRouteApi("/access");

type User = Schemas["User"];

const most = 8;

function Grants({ user }: { user: User }) {
  const t = useTexts(texts);
  const nameOf = useGrantName();
  const notifyDependents = useNotifyDependents();
  const [withAll, setWithAll] = useState(false);
  const mayRevoke = useMay()("manage_users");
  const teams = user.teams && <Text size="sm">{t("member_of", { names: user.teams.join(", ") })}</Text>;
  if (user.grants.length === 0 && !teams) {
    return (
      <Text size="sm" c="dimmed">
        {t("no_roles")}
      </Text>
    );
  }
  const revoke = async (grant: Grant) => {
    notifyDependents(user.name, (await revokeGrant(user.name, grant))?.dependents);
    notifyDone(t("revoked", { user: user.name, grant: nameOf(grant) }), {
      label: t("undo"),
      act: () => void addGrant(user.name, grant).catch(notifyFailed),
    });
  };
  const left = user.grants.length - most;
  return (
    <Box className={classes.grants}>
      {user.grants.slice(0, withAll ? undefined : most).map((grant) => {
        const name = nameOf(grant);
        return (
          <Pill
            key={name}
            className={classes.role}
            withRemoveButton={mayRevoke}
            onRemove={() => void revoke(grant).catch(notifyFailed)}
            removeButtonProps={{
              "aria-label": t("revoke", { grant: name, user: user.name }),
              "aria-hidden": false,
              tabIndex: 0,
            }}
          >
            {name}
          </Pill>
        );
      })}
      {teams}
      {!withAll && left > 0 && (
        <Anchor component="button" size="sm" onClick={() => setWithAll(true)}>
          {t("more", { count: left })}
        </Anchor>
      )}
    </Box>
  );
}

function useColumns(showPassword: (name: string, password: string) => void): Column<User>[] {
  const t = useTexts(texts);
  const { name: oneself } = useUser();
  return [
    {
      id: "name",
      title: t("user"),
      width: "max(130px, 18vw)",
      sort: (user) => user.name,
      cell: (user) => (
        <>
          <Text size="sm" fw={600} truncate title={user.name}>
            {user.name}
            {user.name === oneself && ` (${t("you")})`}
          </Text>
          <Text size="xs" c="dimmed" truncate title={user.display_name}>
            {user.display_name}
          </Text>
          {user.disabled && <Badge color="gray">{t(user.disabled_by_directory ? "ldap_left" : "disabled")}</Badge>}
          {user.locked_until && (
            <Badge color="caution" title={t("locked_why")}>
              {t("locked")}
            </Badge>
          )}
        </>
      ),
    },
    { id: "roles", title: t("roles"), wrap: true, cell: (user) => <Grants user={user} /> },
    {
      id: "created",
      title: t("created"),
      width: 140,
      wide: true,
      sort: (user) => user.created,
      cell: (user) => <Time at={user.created} />,
    },
    {
      id: "actions",
      title: t("actions"),
      width: 80,
      align: "right",
      cell: (user) => <UserMenu user={user} showPassword={showPassword} />,
    },
  ];
}

export function Users() {
  const t = useTexts(texts);
  const nameOf = useGrantName();
  const manages = useMayEverywhere()("manage_users");
  const mayGrant = useMay()("manage_users");
  const { q = "", new: adding } = route.useSearch();
  const navigate = route.useNavigate();
  const users = useQuery(usersQuery);
  const [people, setPeople] = useState<string[]>([]);
  const hasLdap = useHasLdap();
  const [checksLdap, setChecksLdap] = useState(false);
  const setNew = (isNew: boolean) =>
    void navigate({ search: (before) => ({ ...before, new: isNew ? "user" : undefined }), replace: true });
  const { secrets, show, done } = useSecrets();
  const showPassword = (name: string, password: string) =>
    show({ id: name, title: t("password_of", { user: name }), value: password });
  const columns = useColumns(showPassword);

  if (users.error) return <Failure error={users.error} retry={() => void users.refetch()} />;
  if (!users.data) return <Skeleton h={320} />;
  const words = q.toLowerCase().split(/\s+/);
  const rows = users.data.filter((user) => {
    const text = [user.name, user.display_name, ...user.grants.flatMap((grant) => [nameOf(grant), grant.role])]
      .join(" ")
      .toLowerCase();
    return words.every((word) => text.includes(word));
  });
  return (
    <>
      <ShownOnce
        secrets={secrets}
        copy={t("copy_password")}
        copied={t("passed_on")}
        leave={t("password_leave")}
        done={done}
      />
      {mayGrant && <GrantRow users={users.data} people={people} setPeople={setPeople} />}
      <Group justify="space-between" mb="xs">
        <TextInput
          aria-label={t("find")}
          placeholder={t("find")}
          leftSection={<IconSearch size={16} />}
          value={q}
          onChange={(event) => {
            const { value } = event.currentTarget;
            void navigate({ search: (before) => ({ ...before, q: value || undefined }), replace: true });
          }}
          w={320}
          maw="100%"
        />
        {manages && hasLdap && (
          <Button variant="default" ml="auto" onClick={() => setChecksLdap(true)}>
            {t("ldap_check")}
          </Button>
        )}
        {manages && (
          <Button variant="default" leftSection={<IconPlus size={16} />} onClick={() => setNew(true)}>
            {t("new")}
          </Button>
        )}
      </Group>
      {rows.length > 0 ? (
        <DataTable
          label={t("title")}
          columns={columns}
          rows={rows}
          id={(user) => user.name}
          fade={(user) => user.disabled}
        />
      ) : (
        <Text c="dimmed" ta="center" p="xl">
          {t("none")}
        </Text>
      )}
      {checksLdap && <LdapCheck close={() => setChecksLdap(false)} />}
      {adding && manages && (
        <NewUser
          close={() => setNew(false)}
          made={(name, password) => {
            showPassword(name, password);
            setPeople([name]);
          }}
        />
      )}
    </>
  );
}
