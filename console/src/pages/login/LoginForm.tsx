import { useState, type FormEvent } from "react";
import { Alert, Button, Divider, PasswordInput, Stack, Text, TextInput } from "@mantine/core";

import { ApiError, formatError } from "../../api/errors";
import { logIn, session } from "../../api/session";
import { useStore } from "../../api/store";
import { useMessages } from "../../i18n";
import { messages } from "./messages";
import { basePath } from "../../api/basePath";

const ssoErrors = ["refused", "unavailable", "expired", "failed", "second_factor"] as const;

// How a single sign-on ended, when it leads back here.
function useSsoError() {
  const t = useMessages(messages);
  const code = new URLSearchParams(window.location.search).get("login");
  const error = ssoErrors.find((item) => item === code);
  return error && t(`sso_${error}`);
}

// `user`: the user who has to log in again, because the page belongs to that user.
export function LoginForm({ user }: { user?: string }) {
  const t = useMessages(messages);
  const loginMethods = useStore(session);
  const error = useSsoError();
  const [errorMessage, setErrorMessage] = useState<string | undefined>(error);
  const [isRefused, setRefused] = useState(false);
  const [busy, setBusy] = useState(false);
  const [emergency, setEmergency] = useState(false);
  const onlySso = loginMethods?.sso && !loginMethods.password && !emergency;

  const handleSubmit = async (event: FormEvent<HTMLFormElement>) => {
    event.preventDefault();
    const fields = new FormData(event.currentTarget);
    setBusy(true);
    setErrorMessage(undefined);
    try {
      await logIn(user ?? String(fields.get("username")), String(fields.get("password")));
    } catch (error) {
      setErrorMessage(formatError(error));
      // A node does not tell a disabled account from a wrong password, which would confirm a stolen one.
      setRefused(error instanceof ApiError && error.reason === "wrong_user_or_password");
      setBusy(false);
    }
  };

  const back = encodeURIComponent(window.location.pathname.slice(basePath.length) + window.location.search);
  const target = user === undefined ? undefined : "_blank"; // what is typed on this page stays
  const problem = errorMessage && (
    <Alert color="failure" role="alert" py="xs">
      {errorMessage}
      {isRefused && <div>{t("maybe_disabled")}</div>}
    </Alert>
  );
  return (
    <Stack gap="md">
      {loginMethods?.sso && (
        <>
          <Button
            variant="default"
            size="md"
            component="a"
            href={`${basePath}/v1/sso/login?return=${back}`}
            target={target}
          >
            {t("with", { name: loginMethods.sso.name })}
          </Button>
          {target && (
            <Text size="xs" c="dimmed">
              {t("new_tab")}
            </Text>
          )}
          {!onlySso && <Divider label={t("or")} />}
        </>
      )}
      {onlySso && problem}
      {onlySso && (
        <Button variant="subtle" size="xs" onClick={() => setEmergency(true)}>
          {t("emergency")}
        </Button>
      )}
      <form hidden={Boolean(onlySso)} onSubmit={(event) => void handleSubmit(event)}>
        <Stack gap="sm">
          <TextInput
            label={t("user")}
            name="username"
            size="md"
            autoComplete="username"
            required
            defaultValue={user}
            disabled={user !== undefined}
            data-autofocus={user === undefined || undefined}
            autoFocus={user === undefined}
          />
          <PasswordInput
            label={t("password")}
            name="password"
            size="md"
            autoComplete="current-password"
            required
            autoFocus={user !== undefined}
            data-autofocus={user !== undefined || undefined}
          />
          {!onlySso && problem}
          <Button type="submit" size="md" mt="xs" loading={busy}>
            {t("log_in")}
          </Button>
        </Stack>
      </form>
    </Stack>
  );
}
