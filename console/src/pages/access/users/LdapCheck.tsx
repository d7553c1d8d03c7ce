import { useState, type FormEvent } from "react";
import { Badge, Button, Group, Modal, Stack, Text, TextInput } from "@mantine/core";
import { useMutation } from "@tanstack/react-query";

import { api, ask } from "../../../api/client";
import { messageOf } from "../../../api/errors";
import { Failure } from "../../../components/Failure";
import { useTexts } from "../../../i18n";
import { loadErrors } from "../../../i18n/errors";
import { useGrantName } from "./grants";
import { texts } from "./texts";

const titles = {
  server: "ldap_server",
  certificate: "ldap_certificate",
  service_account: "ldap_service_account",
  entry: "ldap_entry",
  groups: "ldap_groups",
  user: "user",
} as const;

const isKnown = (step: string): step is keyof typeof titles => step in titles;

function Step({ title, ok, lines }: { title: string; ok: boolean; lines: string[] }) {
  const t = useTexts(texts);
  return (
    <div>
      <Group gap="xs">
        <Badge color={ok ? "green" : "failure"}>{t(ok ? "ldap_ok" : "ldap_failed")}</Badge>
        <Text size="sm" fw={600}>
          {title}
        </Text>
      </Group>
      {lines.map((line) => (
        <Text key={line} size="sm" style={{ overflowWrap: "anywhere" }}>
          {line}
        </Text>
      ))}
    </div>
  );
}

export function LdapCheck({ close }: { close: () => void }) {
  const t = useTexts(texts);
  const nameOf = useGrantName();
  const [name, setName] = useState("");
  const check = useMutation({
    mutationFn: async () => {
      const query = { name: name.trim() };
      const [result] = await Promise.all([ask(api.GET("/v1/ldap/check", { params: { query } })), loadErrors()]);
      return result;
    },
  });
  const submit = (event: FormEvent) => {
    event.preventDefault();
    check.mutate();
  };
  const result = check.data;
  return (
    <Modal opened onClose={close} title={t("ldap_check")} size="lg">
      <form onSubmit={submit}>
        <Stack gap="sm">
          <Group align="end">
            <TextInput
              label={t("ldap_name")}
              value={name}
              onChange={(event) => setName(event.currentTarget.value)}
              required
              autoComplete="off"
              spellCheck={false}
              data-autofocus
            />
            <Button type="submit" loading={check.isPending}>
              {t("ldap_run")}
            </Button>
          </Group>
          {check.error && <Failure error={check.error} />}
          {result?.steps.map((step, at) => (
            <Step
              key={at}
              title={isKnown(step.name) ? t(titles[step.name]) : step.name}
              ok={!step.error}
              lines={step.error ? [messageOf(step.error)] : step.name === "groups" ? result.groups : [step.found]}
            />
          ))}
          {result?.can_log_in && (
            <Step
              title={t("roles")}
              ok
              lines={result.grants.length > 0 ? result.grants.map((grant) => nameOf(grant)) : [t("no_roles")]}
            />
          )}
        </Stack>
      </form>
    </Modal>
  );
}
