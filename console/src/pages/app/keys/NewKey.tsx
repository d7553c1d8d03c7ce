import { useState, type FormEvent } from "react";
import { Button, Checkbox, Group, Modal, Select, Stack, TagsInput, Text, TextInput } from "@mantine/core";
import { useMutation, useQuery } from "@tanstack/react-query";

import { api, ask } from "../../../api/client";
import { applicationsQuery, environmentsQuery, useMay } from "../../../api/rights";
import { useUser } from "../../../api/session";
import { useApplicationOption } from "../../../components/ApplicationName";
import { Failure } from "../../../components/Failure";
import { dayOf } from "../../../components/Time";
import { useTexts } from "../../../i18n";
import { texts } from "./texts";

export function NewKey({
  app: fixed,
  close,
  made,
}: {
  app?: string | undefined;
  close: () => void;
  made: (id: string, key: string) => void;
}) {
  const t = useTexts(texts);
  const applicationOption = useApplicationOption();
  const may = useMay();
  const environments = (useQuery(environmentsQuery).data ?? []).map((one) => one.name);
  const applications = useQuery({ ...applicationsQuery, enabled: fixed === undefined }).data ?? [];
  const [app, setApp] = useState<string | null>(fixed ?? null);
  const [others, setOthers] = useState<string[]>([]);
  const [wantsSecrets, setSecrets] = useState(true);
  const [chosen, setEnvironment] = useState<string | null>(null);
  const isForAll = useUser().grants.some(
    ({ role, environment }) => !environment && (role === "admin" || role === "keys"),
  );
  const allowed = environments.filter((one) => may("manage_keys", { environment: one, application: app ?? undefined }));
  const environment = chosen ?? (isForAll ? null : (allowed[0] ?? null));
  const [name, setName] = useState("");
  const [description, setDescription] = useState("");
  const [addresses, setAddresses] = useState<string[]>([]);
  const [expires, setExpires] = useState("");
  // A key gets no more than its creator has.
  const mayAll = (permission: "reveal" | "manage_users") =>
    (environment ? [environment] : environments).every((one) =>
      [app ?? undefined, ...others].every((application) => may(permission, { environment: one, application })),
    );
  const secrets = wantsSecrets && mayAll("reveal");

  const create = useMutation({
    mutationFn: () => {
      const expires_at = expires ? new Date(`${expires}T23:59:59`).toISOString() : undefined;
      const body = {
        applications: [app ?? "", ...others],
        secrets,
        environment: environment ?? undefined,
        name: name.trim() || undefined,
        description: description || undefined,
        addresses,
        expires_at,
      };
      return ask(api.POST("/v1/keys", { body }));
    },
    onSuccess: ({ id, key }) => {
      made(id, key);
      close();
    },
  });
  const submit = (event: FormEvent) => {
    event.preventDefault();
    create.mutate();
  };

  return (
    <Modal opened onClose={close} title={t("new")}>
      <form onSubmit={submit}>
        <Stack gap="sm">
          {fixed === undefined && (
            <Select
              label={t("application")}
              data={applications
                .map((one) => one.name)
                .filter((one) => may("manage_keys", { application: one }))
                .map(applicationOption)}
              value={app}
              onChange={setApp}
              searchable
              limit={50}
              required
              data-autofocus
            />
          )}
          <Select
            label={t("environment")}
            data={allowed}
            value={environment}
            onChange={setEnvironment}
            placeholder={t("every")}
            clearable={isForAll}
            data-autofocus={fixed !== undefined || undefined}
          />
          <TagsInput
            label={t("others")}
            description={t("others_advice")}
            value={others}
            onChange={setOthers}
            acceptValueOnBlur
          />
          <Checkbox
            label={t("secrets")}
            checked={secrets}
            disabled={!mayAll("reveal")}
            description={mayAll("reveal") ? undefined : t("secrets_need_role")}
            onChange={(event) => setSecrets(event.currentTarget.checked)}
          />
          <TextInput
            label={t("name")}
            description={t("name_advice")}
            value={name}
            onChange={(event) => setName(event.currentTarget.value)}
          />
          <TextInput
            label={t("description")}
            placeholder={t("description_advice")}
            value={description}
            onChange={(event) => setDescription(event.currentTarget.value)}
          />
          <TagsInput
            label={t("addresses")}
            description={t("addresses_advice")}
            value={addresses}
            onChange={setAddresses}
            splitChars={[",", " "]}
            acceptValueOnBlur
          />
          <TextInput
            type="date"
            label={t("expires")}
            description={t("expires_advice")}
            value={expires}
            min={dayOf(new Date())}
            onChange={(event) => setExpires(event.currentTarget.value)}
          />
          {!mayAll("manage_users") && (
            <Text size="xs" c="dimmed">
              {t("delegated_advice")}
            </Text>
          )}
          {create.error && <Failure error={create.error} />}
          <Group justify="end" mt="xs">
            <Button variant="default" onClick={close}>
              {t("cancel")}
            </Button>
            <Button type="submit" loading={create.isPending}>
              {t("create")}
            </Button>
          </Group>
        </Stack>
      </form>
    </Modal>
  );
}
