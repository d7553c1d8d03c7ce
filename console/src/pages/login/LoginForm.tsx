import { useState, type FormEvent } from "react";
import { Alert, Button, Divider, PasswordInput, Stack, Text, TextInput } from "@mantine/core";

import { messageOf } from "../../api/errors";
import { logIn, session } from "../../api/session";
import { useStore } from "../../api/store";
import { useTexts } from "../../i18n";
import { texts } from "./texts";
import { root } from "../../api/root";

const troubles = ["refused", "unavailable", "expired", "failed", "second_factor"] as const;

// How a single sign-on ended, when it leads back here.
function useTrouble() {
  const t = useTexts(texts);
  const code = new URLSearchParams(window.location.search).get("login");
  const trouble = troubles.find((one) => one === code);
  return trouble && t(`sso_${trouble}`);
}

// `user`: the user who has to log in again, because the page belongs to that user.
export function LoginForm({ user }: { user?: string }) {
  const t = useTexts(texts);
  const ways = useStore(session);
  const trouble = useTrouble();
  const [refusal, setRefusal] = useState<string | undefined>(trouble);
  const [busy, setBusy] = useState(false);
  const [emergency, setEmergency] = useState(false);
  const onlySso = ways?.sso && !ways.password && !emergency;

  const submit = async (event: FormEvent<HTMLFormElement>) => {
    event.preventDefault();
    const fields = new FormData(event.currentTarget);
    setBusy(true);
    setRefusal(undefined);
    try {
      await logIn(user ?? String(fields.get("username")), String(fields.get("password")));
    } catch (error) {
      setRefusal(messageOf(error));
      setBusy(false);
    }
  };

  const back = encodeURIComponent(window.location.pathname.slice(root.length) + window.location.search);
  const target = user === undefined ? undefined : "_blank"; // what is typed on this page stays
  const problem = refusal && (
    <Alert color="failure" role="alert" py="xs">
      {refusal}
    </Alert>
  );
  return (
    <Stack gap="md">
      {ways?.sso && (
        <>
          <Button
            variant="default"
            size="md"
            component="a"
            href={`${root}/v1/sso/login?return=${back}`}
            target={target}
          >
            {t("with", { name: ways.sso.name })}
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
      <form hidden={Boolean(onlySso)} onSubmit={(event) => void submit(event)}>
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
