// What has become of the last change of a config. A gray release that has ended is only known from the recent changes.
import { Alert, Stack, Text } from "@mantine/core";
import { IconAlertOctagon, IconCircleCheck } from "@tabler/icons-react";
import { useQuery } from "@tanstack/react-query";

import { api, ask, type Schemas } from "../../api/client";
import { dependsOn } from "../../api/dependencies";
import { isHarmed, useInstances, type Instance } from "../../api/instances";
import { formatKey, parseKey, type ConfigKey } from "../../api/keys";
import { Harmed } from "../../components/instances/Harmed";
import { KeyChanges } from "../../components/KeyChanges";
import { Time } from "../../components/Time";
import { useTexts } from "../../i18n";
import { texts } from "./gray/texts";

type Change = Schemas["RecentChange"];

// Absent if the application has had many changes since.
function useLastChange(configKey: ConfigKey): Change | undefined {
  const query = { environment: configKey.env, application: configKey.app, limit: 20 };
  const key = formatKey(configKey);
  return useQuery({
    queryKey: ["recent changes", "of application", query],
    queryFn: () => ask(api.GET("/v1/changes", { params: { query } })),
    meta: dependsOn(["config"], configKey),
  }).data?.items.find(({ configs, failure }) => failure?.address === key || configs.some(({ name }) => name === key));
}

function Failed({ change, failure }: { change: Change; failure: Schemas["ChangeFailure"] }) {
  const t = useTexts(texts);
  const { gray: name } = change;
  const isStopped = change.action === "gray.abandon";
  const all = useInstances({ config: parseKey(failure.address) }).data?.items ?? [];
  // They have the published content again, and can have applied it.
  const refusing = (one: Instance): Instance[] => (one.refusal?.gray === name ? [{ ...one, state: "refused" }] : []);
  return (
    <Alert
      color="failure"
      icon={<IconAlertOctagon />}
      title={isStopped ? t("stopped", { name: name ?? "" }) : t("harms")}
      role="status"
      flex="none"
      py="xs"
      mb="xs"
    >
      <Stack gap={4}>
        <Text size="sm" style={{ overflowWrap: "anywhere" }}>
          <span lang="en">{failure.reason}</span> · <Time at={change.time} />
        </Text>
        <Harmed instances={isStopped ? all.flatMap(refusing) : all.filter(isHarmed)} />
        <Text size="sm">{t(isStopped ? "stopped_advice" : "harms_advice")}</Text>
      </Stack>
    </Alert>
  );
}

// Says that a gray release has stopped by itself, or that the published text harms instances, until the next change.
export function FailedChange({ configKey }: { configKey: ConfigKey }) {
  const change = useLastChange(configKey);
  // A paused gray release shows its problem itself.
  if (!change?.failure || change.failure.changed_since || change.action === "gray.change") return null;
  return <Failed change={change} failure={change.failure} />;
}

// The good end of a picture.
export function Promoted({ configKey }: { configKey: ConfigKey }) {
  const t = useTexts(texts);
  const change = useLastChange(configKey);
  if (change?.action !== "gray.promote" || change.failure) return null;
  return (
    <Alert color="teal" icon={<IconCircleCheck />} title={t("was_promoted")} role="status" py="xs">
      <KeyChanges configs={change.configs.filter(({ name }) => name === formatKey(configKey))} most={5} />
      <Time at={change.time} />
    </Alert>
  );
}
