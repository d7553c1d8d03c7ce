import { useState } from "react";
import { Alert, Button, Group, NativeSelect, Stack, Tabs, Text, Title } from "@mantine/core";
import { skipToken, useMutation, useQuery } from "@tanstack/react-query";
import { IconKey } from "@tabler/icons-react";

import { api, unwrap, type Schemas } from "../../../api/client";
import { readPublished } from "../../../api/contents";
import { readEntries } from "../../../api/entries";
import { parseAddress } from "../../../api/address";
import { environmentsQuery, useCan } from "../../../api/authorization";
import { ErrorAlert } from "../../../components/ErrorAlert";
import { useOneTimeSecrets } from "../../../components/OneTimeSecrets";
import { getLanguage, useMessages } from "../../../i18n";
import { configsQuery } from "../configs/queries";
import { NewKeySecrets } from "../keys/NewKeySecrets";
import { ConnectionStatus } from "./ConnectionStatus";
import { findBlocker, guideSections } from "./guide";
import { fileStem, placeholders, renderSnippet } from "./snippet";
import { GuideBlocks } from "./GuideBlocks";
import { DeniedRequests } from "./DeniedRequests";
import { messages } from "./messages";
import { basePath } from "../../../api/basePath";

// A key that the config has, so that the pasted program prints a value. Secret configs are not read for this.
function useSampleKey(config: Schemas["Config"] | undefined): string | undefined {
  const { data } = useQuery({
    queryKey: ["first key", config?.address, config?.revision],
    queryFn:
      config && !config.secret
        ? async () => {
            const text = await readPublished(parseAddress(config.address));
            const { entries } = await readEntries(text?.content ?? "", config.format);
            return entries.find(({ key }) => /^[a-z][\w.-]*$/i.test(key))?.key ?? null;
          }
        : skipToken,
    retry: false,
    meta: { live: false },
  });
  return data ?? undefined;
}

// All that a program needs to read its first config, ready to paste.
export default function ConnectTab({ app }: { app: string }) {
  const t = useMessages(messages);
  const can = useCan();
  const environments = (useQuery(environmentsQuery).data ?? []).map((item) => item.name);
  const configs = useQuery(configsQuery(app)).data;
  const [selected, setSelected] = useState<string>();
  const environment =
    selected ??
    environments.find((environment) => configs?.some((config) => config.environment === environment)) ??
    environments[0] ??
    "";
  const available = (configs ?? []).filter(
    (config) => config.environment === environment && config.cluster === "default",
  );
  const [selectedConfig, setSelectedConfig] = useState<string>();
  const config =
    available.find(({ name }) => name === selectedConfig) ??
    available.find(({ name }) => fileStem(name) === "application") ??
    available.find(({ name }) => fileStem(name)) ??
    available[0];
  const snippetParams = {
    server: new URL(window.location.origin + basePath),
    environment,
    application: app,
    config: config?.name ?? placeholders.config,
    key: useSampleKey(config) ?? placeholders.key,
  };
  const guide = guideSections(getLanguage());

  const { secrets, show, onDismiss } = useOneTimeSecrets();
  const key = useMutation({
    mutationFn: () =>
      unwrap(api.POST("/v1/keys", { body: { application: app, environment, description: t("key_description") } })),
    onSuccess: (created) =>
      show({
        id: created.environment,
        title: t("once", { environment: created.environment }),
        value: `export CONFIG_CENTER_TOKEN='${created.key}'`,
      }),
  });
  const isShown = secrets.some(({ id }) => id === environment);
  const changeTo = (value: string) => {
    setSelected(value);
    key.reset(); // the error is of the other environment
  };

  return (
    <Stack gap="lg" maw={860}>
      <Group>
        <NativeSelect
          label={t("environment")}
          data={environments}
          value={environment}
          onChange={(event) => changeTo(event.currentTarget.value)}
          w={220}
        />
        {config && (
          <NativeSelect
            label={t("config")}
            data={available.map(({ name }) => name)}
            value={config.name}
            onChange={(event) => setSelectedConfig(event.currentTarget.value)}
            w={280}
          />
        )}
      </Group>
      <section>
        <Title order={2} size="h3" mb={4}>
          {t("key")}
        </Title>
        <NewKeySecrets secrets={secrets} onDismiss={onDismiss} />
        {isShown ? null : can("manage_keys", { application: app, environment }) ? (
          <Group gap="md">
            <Button
              variant="default"
              leftSection={<IconKey size={16} />}
              loading={key.isPending}
              onClick={() => key.mutate()}
            >
              {t("make")}
            </Button>
            <Text size="sm" c="dimmed">
              {t("key_help", { app, environment })}
            </Text>
          </Group>
        ) : (
          <Text size="sm">{t("ask")}</Text>
        )}
        {key.error && <ErrorAlert error={key.error} />}
      </section>
      <section>
        <Title order={2} size="h3" mb="xs">
          {t("language")}
        </Title>
        {configs && !config && (
          <Alert color="yellow" mb="sm" role="note">
            {t("no_config", { app, environment, name: placeholders.config })}
          </Alert>
        )}
        <Tabs defaultValue="0" variant="pills">
          <Tabs.List mb="md">
            {guide.map(({ title }, index) => (
              <Tabs.Tab key={title} value={String(index)}>
                {title}
              </Tabs.Tab>
            ))}
          </Tabs.List>
          {guide.map((section, index) => {
            const blocker = config && findBlocker(section, config);
            return (
              <Tabs.Panel key={section.title} value={String(index)}>
                {blocker && (
                  <Alert color="yellow" mb="sm" role="note">
                    {t(blocker, { name: snippetParams.config })}
                  </Alert>
                )}
                {blocker !== "no_keys" && (
                  <GuideBlocks
                    parts={section.parts.map(({ text, code, syntax = "" }) =>
                      code ? { code: renderSnippet(code, syntax, snippetParams) } : { text },
                    )}
                  />
                )}
              </Tabs.Panel>
            );
          })}
        </Tabs>
      </section>
      <ConnectionStatus app={app} environment={environment} />
      <DeniedRequests app={app} environment={environment} />
    </Stack>
  );
}
