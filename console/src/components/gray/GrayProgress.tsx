// A gray release as a picture: its steps, and each instance in its state.
import { memo } from "react";
import { Alert, Skeleton, Stack, Text } from "@mantine/core";
import { IconAlertTriangle, IconEyeOff } from "@tabler/icons-react";

import type { GrayRelease } from "../../api/gray";
import {
  countStates,
  receivedGrayName,
  instanceId,
  isComplete,
  isUnhealthy,
  instanceName,
  useInstances,
  type Instance,
  type InstanceState,
} from "../../api/instances";
import { parseAddress } from "../../api/address";
import { useMessages } from "../../i18n";
import { ErrorAlert } from "../ErrorAlert";
import { UnhealthyInstances } from "../instances/UnhealthyInstances";
import { StateIcon, StateSummary, stateMessages } from "../instances/StateSummary";
import { IncompleteListAlerts } from "../InstanceTable";
import classes from "./GrayProgress.module.css";
import { StepBar } from "./StepBar";
import { messages } from "./messages";

const maxMarkers = 2000; // of one side; refused and lost ones come first

// The fewer instances, the more is shown of each.
const markerSize = (count: number) => (count <= 24 ? "named" : count <= 200 ? "large" : "small");
type Size = ReturnType<typeof markerSize>;

const Mark = memo(function Mark({ name, state, isNamed }: { name: string; state: InstanceState; isNamed: boolean }) {
  const title = `${name}: ${useMessages(stateMessages)(state)}`;
  if (!isNamed) return <StateIcon state={state} title={title} />;
  return (
    <span className={classes.named} role="img" aria-label={title} title={title}>
      <StateIcon state={state} />
      <span className="mono ellipsis">{name}</span>
    </span>
  );
});

function Side({ title, instances, size, isNew }: { title: string; instances: Instance[]; size: Size; isNew: boolean }) {
  const t = useMessages(messages);
  return (
    <div role="group" aria-label={title} className={classes.side} data-new={isNew || undefined}>
      <div className={classes.head}>
        <b>{title}</b> <span>{t("instances", { count: instances.length })}</span>{" "}
        <StateSummary counts={countStates(instances)} />
      </div>
      <div className={classes.marks} data-size={size}>
        {instances.slice(0, maxMarkers).map((instance) => (
          <Mark
            key={instanceId(instance)}
            name={instanceName(instance)}
            state={instance.state}
            isNamed={size === "named"}
          />
        ))}
        {instances.length > maxMarkers && <span>+{instances.length - maxMarkers}</span>}
      </div>
    </div>
  );
}

export function GrayProgress({ gray }: { gray: GrayRelease }) {
  const t = useMessages(messages);
  const { data, error, refetch } = useInstances({ config: parseAddress(gray.address) }, { fastPolling: true });
  const all = data?.items ?? [];
  const grayInstances = all.filter((instance) => receivedGrayName(instance) === gray.name);
  const others = all.filter((instance) => receivedGrayName(instance) !== gray.name);
  const size = markerSize(all.length);
  const isListComplete = data !== undefined && !error && isComplete(data);
  const tried = gray.steps?.tried ?? [];
  // In a first step of instances the leader chooses them at once.
  const isChoosing = gray.percent === 0 && Boolean(gray.steps?.instances);
  // One that is outdated gets it with its next request.
  const reachesNone =
    isListComplete && !isChoosing && grayInstances.length === 0 && !others.some(({ behind }) => behind);
  return (
    <Stack gap="sm" mt="md">
      <StepBar gray={gray} />
      {gray.problem && (
        <Alert color="caution" py="xs" icon={<IconAlertTriangle />} title={t(gray.held ? "decide" : "waits")}>
          <span className={classes.problem} lang="en">
            {gray.problem}
          </span>
        </Alert>
      )}
      {gray.steps && !gray.watched && isListComplete && (
        <Alert color="gray" py="xs" icon={<IconEyeOff />} title={t("not_watched")} role="status">
          {t("not_watched_explanation")}
        </Alert>
      )}
      {reachesNone && (
        <Alert color="yellow" py="xs" icon={<IconAlertTriangle />} role="status">
          {t("reaches_none")}
        </Alert>
      )}
      {error && <ErrorAlert error={error} onRetry={() => void refetch()} />}
      {!data && !error && <Skeleton h={72} />}
      {data && <IncompleteListAlerts instances={data} />}
      {all.length > 0 && (
        <div className={classes.sides}>
          <Side title={t("with_it")} instances={grayInstances} size={size} isNew />
          <Side title={t("others")} instances={others} size={size} isNew={false} />
        </div>
      )}
      <UnhealthyInstances instances={grayInstances.filter(isUnhealthy)} />
      {tried.length > 0 && (
        <Text size="sm" className={classes.problem}>
          {t("tried", { names: tried.join(", ") })}
        </Text>
      )}
    </Stack>
  );
}
