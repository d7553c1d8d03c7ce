import { useState, type FormEvent } from "react";
import { Alert, Button, Group, Modal, PasswordInput, Stack, Text } from "@mantine/core";
import { useMutation } from "@tanstack/react-query";

import { api, ask } from "../api/client";
import { messageOf } from "../api/errors";
import { logIn, useUser } from "../api/session";
import { notifyDone } from "../components/notify";
import { useTexts } from "../i18n";
import { texts } from "./texts";

export default function ChangePassword({ close }: { close: () => void }) {
  const t = useTexts(texts);
  const { name } = useUser();
  const [current, setCurrent] = useState("");
  const [password, setPassword] = useState("");
  const change = useMutation({
    mutationFn: async () => {
      const body = { password, current_password: current };
      await ask(api.PUT("/v1/users/{name}/password", { params: { path: { name } }, body }));
      await logIn(name, password); // the change has ended all logins, this one too
    },
    onSuccess: () => {
      notifyDone(t("password_changed"));
      close();
    },
  });
  const submit = (event: FormEvent) => {
    event.preventDefault();
    change.mutate();
  };
  return (
    <Modal opened onClose={close} title={t("change_password")}>
      <form onSubmit={submit}>
        <Stack gap="sm">
          <input type="text" name="username" autoComplete="username" value={name} readOnly hidden />
          <PasswordInput
            label={t("current_password")}
            autoComplete="current-password"
            value={current}
            onChange={(event) => setCurrent(event.currentTarget.value)}
            required
            data-autofocus
          />
          <PasswordInput
            label={t("new_password")}
            description={t("password_rule")}
            autoComplete="new-password"
            value={password}
            onChange={(event) => setPassword(event.currentTarget.value)}
            minLength={8}
            required
          />
          {change.error && (
            <Alert color="failure" role="alert" py="xs">
              {messageOf(change.error)}
            </Alert>
          )}
          <Text size="xs" c="dimmed">
            {t("password_ends")}
          </Text>
          <Group justify="end">
            <Button variant="default" onClick={close}>
              {t("cancel")}
            </Button>
            <Button type="submit" loading={change.isPending}>
              {t("change_password")}
            </Button>
          </Group>
        </Stack>
      </form>
    </Modal>
  );
}
