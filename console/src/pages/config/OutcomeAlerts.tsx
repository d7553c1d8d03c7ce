// What has become of the last change of a config. A gray release that has ended is only known from the recent changes.
import { Alert, Stack, Text } from "@mantine/core";
import { IconAlertOctagon, IconCircleCheck } from "@tabler/icons-react";
import { useQuery } from "@tanstack/react-query";

import { api, unwrap, type Schemas } from "../../api/client";
import { dependsOn } from "../../api/dependencies";
import { isUnhealthy, useInstances, type Instance } from "../../api/instances";
import { formatAddress, parseAddress, type ConfigAddress } from "../../api/address";
import { UnhealthyInstances } from "../../components/instances/UnhealthyInstances";
import { KeyChanges } from "../../components/KeyChanges";
import { RelativeTime } from "../../components/RelativeTime";
import { useMessages } from "../../i18n";
import { messages } from "./gray/messages";

type Change = Schemas["RecentChange"];

// Absent if the application has had many changes since.
function useLastChange(address: ConfigAddress): Change | undefined {
  const query = { environment: address.env, application: address.app, limit: 20 };
  const key = formatAddress(address);
  return useQuery({
    queryKey: ["recent changes", "of application", query],
    queryFn: () => unwrap(api.GET("/v1/changes", { params: { query } })),
    meta: dependsOn(["config"], address),
  }).data?.items.find(({ configs, failure }) => failure?.address === key || configs.some(({ name }) => name === key));
}

function FailureAlert({ onChange, failure }: { onChange: Change; failure: Schemas["ChangeFailure"] }) {
  const t = useMessages(messages);
  const { gray: name } = onChange;
  const isStopped = onChange.action === "gray.abandon";
  const all = useInstances({ config: parseAddress(failure.address) }).data?.items ?? [];
  // They have the published content again, and can have applied it.
  const refusing = (instance: Instance): Instance[] =>
    instance.refusal?.gray === name ? [{ ...instance, state: "refused" }] : [];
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
          <span lang="en">{failure.reason}</span> · <RelativeTime at={onChange.time} />
        </Text>
        <UnhealthyInstances instances={isStopped ? all.flatMap(refusing) : all.filter(isUnhealthy)} />
        <Text size="sm">{t(isStopped ? "stopped_help" : "harms_help")}</Text>
      </Stack>
    </Alert>
  );
}

// Says that a gray release has stopped by itself, or that the published text harms instances, until the next change.
export function FailedChangeAlert({ address }: { address: ConfigAddress }) {
  const change = useLastChange(address);
  // A paused gray release shows its problem itself.
  if (!change?.failure || change.failure.changed_since || change.action === "gray.change") return null;
  return <FailureAlert onChange={change} failure={change.failure} />;
}

// Confirms a promotion while it is the latest change of the config.
export function PromotedAlert({ address }: { address: ConfigAddress }) {
  const t = useMessages(messages);
  const change = useLastChange(address);
  if (change?.action !== "gray.promote" || change.failure) return null;
  return (
    <Alert color="teal" icon={<IconCircleCheck />} title={t("was_promoted")} role="status" py="xs">
      <KeyChanges configs={change.configs.filter(({ name }) => name === formatAddress(address))} limit={5} />
      <RelativeTime at={change.time} />
    </Alert>
  );
}
