import { useState } from "react";
import { Anchor, Badge, Box, Button, Group, Pill, Skeleton, Text, TextInput } from "@mantine/core";
import { useQuery } from "@tanstack/react-query";
import { IconPlus, IconSearch } from "@tabler/icons-react";
import { getRouteApi } from "@tanstack/react-router";

import type { Schemas } from "../../../api/client";
import { useCan, useCanEverywhere } from "../../../api/authorization";
import { useHasLdap, useUser } from "../../../api/session";
import { usersQuery } from "../../../api/users";
import { DataTable, type Column } from "../../../components/DataTable";
import { useNotifyDependents } from "../../../components/dependents";
import { ErrorAlert } from "../../../components/ErrorAlert";
import { notifySuccess, notifyError } from "../../../components/notify";
import { OneTimeSecrets, useOneTimeSecrets } from "../../../components/OneTimeSecrets";
import { RelativeTime } from "../../../components/RelativeTime";
import { useMessages } from "../../../i18n";
import { GrantForm } from "./GrantForm";
import { addGrant, revokeGrant, useFormatGrant, type Grant } from "./grants";
import { LdapCheckDialog } from "./LdapCheckDialog";
import { NewUserDialog } from "./NewUserDialog";
import { messages } from "./messages";
import { UserMenu } from "./UserMenu";
import classes from "./Users.module.css";

const route = getRouteApi("/access");

type User = Schemas["User"];

const maxVisibleGrants = 8;

function Grants({ user }: { user: User }) {
  const t = useMessages(messages);
  const formatGrant = useFormatGrant();
  const notifyDependents = useNotifyDependents();
  const [showAll, setShowAll] = useState(false);
  const canRevoke = useCan()("manage_users");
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
    notifySuccess(t("revoked", { user: user.name, grant: formatGrant(grant) }), {
      label: t("undo"),
      onClick: () => void addGrant(user.name, grant).catch(notifyError),
    });
  };
  const left = user.grants.length - maxVisibleGrants;
  return (
    <Box className={classes.grants}>
      {user.grants.slice(0, showAll ? undefined : maxVisibleGrants).map((grant) => {
        const name = formatGrant(grant);
        return (
          <Pill
            key={name}
            className={classes.role}
            withRemoveButton={canRevoke}
            onRemove={() => void revoke(grant).catch(notifyError)}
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
      {!showAll && left > 0 && (
        <Anchor component="button" size="sm" onClick={() => setShowAll(true)}>
          {t("more", { count: left })}
        </Anchor>
      )}
    </Box>
  );
}

function useColumns(showPassword: (name: string, password: string) => void): Column<User>[] {
  const t = useMessages(messages);
  const { name: currentUser } = useUser();
  return [
    {
      id: "name",
      title: t("user"),
      width: 230,
      mobileWidth: 130,
      sortValue: (user) => user.name,
      cell: (user) => (
        <>
          <Text size="sm" fw={600} truncate title={user.name}>
            {user.name}
            {user.name === currentUser && ` (${t("you")})`}
          </Text>
          <Text size="xs" c="dimmed" truncate title={user.display_name}>
            {user.display_name}
          </Text>
          {user.disabled && <Badge color="gray">{t(user.disabled_by_directory ? "account_left" : "disabled")}</Badge>}
          {user.locked_until && (
            <Badge color="caution" title={t("locked_explanation")}>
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
      hideOnMobile: true,
      sortValue: (user) => user.created,
      cell: (user) => <RelativeTime at={user.created} />,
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
  const t = useMessages(messages);
  const formatGrant = useFormatGrant();
  const canManage = useCanEverywhere()("manage_users");
  const canGrant = useCan()("manage_users");
  const { q = "", new: adding } = route.useSearch();
  const navigate = route.useNavigate();
  const users = useQuery(usersQuery);
  const [usernames, setUsernames] = useState<string[]>([]);
  const hasLdap = useHasLdap();
  const [isCheckingLdap, setCheckingLdap] = useState(false);
  const setNew = (isNew: boolean) =>
    void navigate({ search: (before) => ({ ...before, new: isNew ? "user" : undefined }), replace: true });
  const { secrets, show, onDismiss } = useOneTimeSecrets();
  const showPassword = (name: string, password: string) =>
    show({ id: name, title: t("password_of", { user: name }), value: password });
  const columns = useColumns(showPassword);

  if (users.error && !users.data) return <ErrorAlert error={users.error} onRetry={() => void users.refetch()} />;
  if (!users.data) return <Skeleton h={320} />;
  const words = q.toLowerCase().split(/\s+/);
  const rows = users.data.filter((user) => {
    const text = [user.name, user.display_name, ...user.grants.flatMap((grant) => [formatGrant(grant), grant.role])]
      .join(" ")
      .toLowerCase();
    return words.every((word) => text.includes(word));
  });
  return (
    <>
      <OneTimeSecrets
        secrets={secrets}
        copyLabel={t("copy_password")}
        dismissLabel={t("passed_on")}
        leavePrompt={t("password_leave")}
        onDismiss={onDismiss}
      />
      {canGrant && <GrantForm users={users.data} usernames={usernames} setUsernames={setUsernames} />}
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
        {canManage && hasLdap && (
          <Button variant="default" ml="auto" onClick={() => setCheckingLdap(true)}>
            {t("ldap_check")}
          </Button>
        )}
        {canManage && (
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
          isDimmed={(user) => user.disabled}
        />
      ) : (
        <Text c="dimmed" ta="center" p="xl">
          {t("none")}
        </Text>
      )}
      {isCheckingLdap && <LdapCheckDialog onClose={() => setCheckingLdap(false)} />}
      {adding && canManage && (
        <NewUserDialog
          onClose={() => setNew(false)}
          onCreated={(name, password) => {
            showPassword(name, password);
            setUsernames([name]);
          }}
        />
      )}
    </>
  );
}
