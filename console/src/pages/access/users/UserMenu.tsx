import { useState } from "react";
import { ActionIcon, Box, Menu } from "@mantine/core";
import { useMutation, useQueryClient } from "@tanstack/react-query";
import { useNavigate } from "@tanstack/react-router";
import { IconDots, IconHistory, IconLock, IconLockOpen, IconPassword, IconTrash } from "@tabler/icons-react";

import { api, ask, type Schemas } from "../../../api/client";
import { useMay, useMayEverywhere } from "../../../api/rights";
import { useUser } from "../../../api/session";
import { usersQuery } from "../../../api/users";
import { ConfirmPopover } from "../../../components/ConfirmPopover";
import { useNotifyDependents } from "../../../components/dependents";
import { notifyDone, notifyFailed } from "../../../components/notify";
import { useTexts } from "../../../i18n";
import { makePassword } from "./password";
import { texts } from "./texts";

type User = Schemas["User"];

interface Props {
  user: User;
  showPassword: (name: string, password: string) => void;
}

export function UserMenu({ user, showPassword }: Props) {
  const t = useTexts(texts);
  const notifyDependents = useNotifyDependents();
  const navigate = useNavigate();
  const client = useQueryClient();
  const [asksDelete, setAsksDelete] = useState(false);
  const manages = useMayEverywhere()("manage_users");
  const audits = useMay()("read_audit");
  const isOneself = useUser().name === user.name;
  const { name } = user;
  const params = { path: { name } };

  const setDisabled = async (disabled: boolean) => {
    const changed = await ask(api.PUT("/v1/users/{name}", { params, body: { disabled } }));
    notifyDependents(name, changed?.dependents);
    notifyDone(t(disabled ? "is_disabled" : "is_enabled", { user: name }), {
      label: t("undo"),
      act: () => void ask(api.PUT("/v1/users/{name}", { params, body: { disabled: !disabled } })).catch(notifyFailed),
    });
  };
  const unlock = async () => {
    await ask(api.POST("/v1/users/{name}/unlock", { params }));
    await client.invalidateQueries(usersQuery);
    notifyDone(t("is_unlocked", { user: name }));
  };
  const resetPassword = async () => {
    const password = makePassword();
    await ask(api.PUT("/v1/users/{name}/password", { params, body: { password } }));
    showPassword(name, password);
  };
  const remove = useMutation({
    mutationFn: () => ask(api.DELETE("/v1/users/{name}", { params })),
    onSuccess: (deleted) => {
      notifyDone(t("deleted", { user: name }));
      notifyDependents(name, deleted?.dependents);
    },
    onError: notifyFailed,
  });

  return (
    <ConfirmPopover
      opened={asksDelete}
      close={() => setAsksDelete(false)}
      question={t("delete_question", { user: name })}
      action={t("delete")}
      act={() => remove.mutate()}
      isBusy={remove.isPending}
    >
      <Box display="inline-block">
        <Menu position="bottom-end">
          <Menu.Target>
            <ActionIcon aria-label={t("actions_for", { user: name })}>
              <IconDots size={17} />
            </ActionIcon>
          </Menu.Target>
          <Menu.Dropdown>
            {audits && (
              <Menu.Item
                leftSection={<IconHistory size={15} />}
                onClick={() => void navigate({ to: "/audit", search: { actor: name } })}
              >
                {t("did", { user: name })}
              </Menu.Item>
            )}
            {manages && user.locked_until && (
              <Menu.Item leftSection={<IconLockOpen size={15} />} onClick={() => void unlock().catch(notifyFailed)}>
                {t("unlock")}
              </Menu.Item>
            )}
            {manages && !isOneself && (
              <>
                <Menu.Item
                  leftSection={<IconPassword size={15} />}
                  onClick={() => void resetPassword().catch(notifyFailed)}
                >
                  {t("password")}
                </Menu.Item>
                <Menu.Item
                  leftSection={user.disabled ? <IconLockOpen size={15} /> : <IconLock size={15} />}
                  onClick={() => void setDisabled(!user.disabled).catch(notifyFailed)}
                >
                  {t(user.disabled ? "enable" : "disable")}
                </Menu.Item>
                <Menu.Item leftSection={<IconTrash size={15} />} onClick={() => setAsksDelete(true)}>
                  {t("delete")}
                </Menu.Item>
              </>
            )}
          </Menu.Dropdown>
        </Menu>
      </Box>
    </ConfirmPopover>
  );
}
