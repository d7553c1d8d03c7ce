import { useState } from "react";
import { Alert, Button, Group, NativeSelect, Stack, Tabs, Text, Title } from "@mantine/core";
import { skipToken, useMutation, useQuery } from "@tanstack/react-query";
import { IconKey } from "@tabler/icons-react";

import { api, ask, type Schemas } from "../../../api/client";
import { readPublished } from "../../../api/contents";
import { parseKey } from "../../../api/keys";
import { environmentsQuery, useMay } from "../../../api/rights";
import { Failure } from "../../../components/Failure";
import { useSecrets } from "../../../components/ShownOnce";
import { language, useTexts } from "../../../i18n";
import { entriesOf } from "../../config/table/entries";
import { configsQuery } from "../configs/queries";
import { NewKeysShown } from "../keys/NewKeysShown";
import { FirstRequest } from "./FirstRequest";
import { fill, isPlain, obstacleOf, sections, stemOf, written } from "./guide";
import { Lines } from "./Lines";
import { Refusals } from "./Refusals";
import { texts } from "./texts";
import { root } from "../../../api/root";

// A key that the config has, so that the pasted program prints a value. Secret configs are not read for this.
function useKeyOf(config: Schemas["Config"] | undefined): string | undefined {
  const { data } = useQuery({
    queryKey: ["first key", config?.address, config?.revision],
    queryFn:
      config && !config.secret
        ? async () => {
            const text = await readPublished(parseKey(config.address));
            const entries = await entriesOf(text?.content ?? "", config.format);
            return entries.find(({ key }) => /^[a-z][\w.-]*$/i.test(key))?.key ?? null;
          }
        : skipToken,
    retry: false,
    meta: { live: false },
  });
  return data ?? undefined;
}

// All that a program needs to read its first config, ready to paste.
export default function Connect({ app }: { app: string }) {
  const t = useTexts(texts);
  const may = useMay();
  const environments = (useQuery(environmentsQuery).data ?? []).map((one) => one.name);
  const configs = useQuery(configsQuery(app)).data;
  const [chosen, setChosen] = useState<string>();
  const environment =
    chosen ?? environments.find((one) => configs?.some((each) => each.environment === one)) ?? environments[0] ?? "";
  const offered = (configs ?? []).filter(
    (one) => one.environment === environment && one.cluster === "default" && isPlain(one.name),
  );
  const [chosenConfig, setChosenConfig] = useState<string>();
  const config =
    offered.find(({ name }) => name === chosenConfig) ??
    offered.find(({ name }) => stemOf(name) === "application") ??
    offered.find(({ name }) => stemOf(name)) ??
    offered[0];
  const place = {
    server: new URL(window.location.origin + root),
    environment,
    application: app,
    config: config?.name ?? written.config,
    key: useKeyOf(config) ?? written.key,
  };
  const guide = sections(language());

  const { secrets, show, done } = useSecrets();
  const key = useMutation({
    mutationFn: () =>
      ask(api.POST("/v1/keys", { body: { application: app, environment, description: t("key_description") } })),
    onSuccess: (made) =>
      show({
        id: made.environment,
        title: t("once", { environment: made.environment }),
        value: `export CONFIG_CENTER_TOKEN='${made.key}'`,
      }),
  });
  const isShown = secrets.some(({ id }) => id === environment);
  const changeTo = (value: string) => {
    setChosen(value);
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
            data={offered.map(({ name }) => name)}
            value={config.name}
            onChange={(event) => setChosenConfig(event.currentTarget.value)}
            w={280}
          />
        )}
      </Group>
      <section>
        <Title order={2} size="h3" mb={4}>
          {t("key")}
        </Title>
        <NewKeysShown secrets={secrets} done={done} />
        {isShown ? null : may("manage_keys", { application: app, environment }) ? (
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
              {t("key_advice", { app, environment })}
            </Text>
          </Group>
        ) : (
          <Text size="sm">{t("ask")}</Text>
        )}
        {key.error && <Failure error={key.error} />}
      </section>
      <section>
        <Title order={2} size="h3" mb="xs">
          {t("language")}
        </Title>
        {configs && !config && (
          <Alert color="yellow" mb="sm" role="note">
            {t("no_config", { app, environment, name: written.config })}
          </Alert>
        )}
        <Tabs defaultValue="0" variant="pills">
          <Tabs.List mb="md">
            {guide.map(({ title }, at) => (
              <Tabs.Tab key={title} value={String(at)}>
                {title}
              </Tabs.Tab>
            ))}
          </Tabs.List>
          {guide.map((section, at) => {
            const obstacle = config && obstacleOf(section, config);
            return (
              <Tabs.Panel key={section.title} value={String(at)}>
                {obstacle && (
                  <Alert color="yellow" mb="sm" role="note">
                    {t(obstacle, { name: place.config })}
                  </Alert>
                )}
                {obstacle !== "no_keys" && (
                  <Lines
                    parts={section.parts.map(({ text, code }) => (code ? { code: fill(code, place) } : { text }))}
                  />
                )}
              </Tabs.Panel>
            );
          })}
        </Tabs>
      </section>
      <FirstRequest app={app} environment={environment} />
      <Refusals app={app} environment={environment} />
    </Stack>
  );
}
