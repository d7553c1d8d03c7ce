import { useState, type FormEvent } from "react";
import { Badge, Button, Group, Modal, Stack, Text, TextInput } from "@mantine/core";
import { useMutation } from "@tanstack/react-query";

import { api, unwrap } from "../../../api/client";
import { formatError } from "../../../api/errors";
import { ErrorAlert } from "../../../components/ErrorAlert";
import { useMessages } from "../../../i18n";
import { loadErrorMessages } from "../../../i18n/errors";
import { useFormatGrant } from "./grants";
import { messages } from "./messages";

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
  const t = useMessages(messages);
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

export function LdapCheckDialog({ onClose }: { onClose: () => void }) {
  const t = useMessages(messages);
  const formatGrant = useFormatGrant();
  const [name, setName] = useState("");
  const check = useMutation({
    mutationFn: async () => {
      const query = { name: name.trim() };
      const [result] = await Promise.all([
        unwrap(api.GET("/v1/ldap/check", { params: { query } })),
        loadErrorMessages(),
      ]);
      return result;
    },
  });
  const handleSubmit = (event: FormEvent) => {
    event.preventDefault();
    check.mutate();
  };
  const result = check.data;
  return (
    <Modal opened onClose={onClose} title={t("ldap_check")} size="lg">
      <form onSubmit={handleSubmit}>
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
          {check.error && <ErrorAlert error={check.error} />}
          {result?.steps.map((step, index) => (
            <Step
              key={index}
              title={isKnown(step.name) ? t(titles[step.name]) : step.name}
              ok={!step.error}
              lines={step.error ? [formatError(step.error)] : step.name === "groups" ? result.groups : [step.found]}
            />
          ))}
          {result?.can_log_in && (
            <Step
              title={t("roles")}
              ok
              lines={result.grants.length > 0 ? result.grants.map((grant) => formatGrant(grant)) : [t("no_roles")]}
            />
          )}
        </Stack>
      </form>
    </Modal>
  );
}
