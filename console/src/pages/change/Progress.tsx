// The deployment of a change as a picture: its audience, its steps, and each program in its state.
import { memo } from "react";
import { Alert, Badge, Group, Paper, Skeleton, Stack, Text } from "@mantine/core";
import { IconAlertTriangle, IconEyeOff } from "@tabler/icons-react";

import { isInProgress, type Change } from "../../api/changes";
import {
  countStates,
  instanceId,
  instanceName,
  isComplete,
  useInstances,
  type Instance,
  type InstanceState,
} from "../../api/instances";
import { Adoption } from "../../components/changes/Adoption";
import { ErrorAlert } from "../../components/ErrorAlert";
import { StateIcon, StateSummary, stateMessages } from "../../components/instances/StateSummary";
import { IncompleteListAlerts } from "../../components/InstanceTable";
import { formatActor, InstanceName } from "../../components/names";
import { useMessages } from "../../i18n";
import { Evidence } from "./Evidence";
import classes from "./Progress.module.css";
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
      <InstanceName name={name} title={title} />
    </span>
  );
});

function Side({ instances, size, isNew }: { instances: Instance[]; size: Size; isNew: boolean }) {
  const t = useMessages(messages);
  const title = t(isNew ? "with_it" : "without_it");
  return (
    <div role="group" aria-label={title} className={classes.side} data-new={isNew || undefined}>
      <div className={classes.head}>
        <b>{title}</b> {isNew ? <StateSummary counts={countStates(instances)} /> : <span>{instances.length}</span>}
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

function Instances({ change }: { change: Change }) {
  const t = useMessages(messages);
  const { number, environment, application, audience, steps } = change;
  const { data, error, refetch } = useInstances({ change: number, environment, application }, { fastPolling: true });
  if (!data) return error ? <ErrorAlert error={error} onRetry={() => void refetch()} /> : <Skeleton h={72} />;

  const all = data.items;
  const [updated, others] = [all.filter((item) => item.has_change), all.filter((item) => !item.has_change)];
  const isListComplete = !error && isComplete(data);
  // The leader chooses the instances of a first step at once, and an outdated one gets it with its next request.
  const isStarting = (!audience?.percent && Boolean(steps?.instances)) || others.some(({ behind }) => behind);
  return (
    <>
      {steps && !change.instances?.watched && isListComplete && (
        <Alert color="gray" py="xs" icon={<IconEyeOff />} title={t("not_watched")} role="status">
          {t("not_watched_explanation")}
        </Alert>
      )}
      {isListComplete && !isStarting && updated.length === 0 && (
        <Alert color="yellow" py="xs" icon={<IconAlertTriangle />} role="status">
          {t("reaches_none")}
        </Alert>
      )}
      {error && <ErrorAlert error={error} onRetry={() => void refetch()} />}
      <IncompleteListAlerts instances={data} />
      {all.length > 0 && (
        <div className={classes.sides}>
          <Side instances={updated} size={markerSize(all.length)} isNew />
          <Side instances={others} size={markerSize(all.length)} isNew={false} />
        </div>
      )}
    </>
  );
}

const Values = ({ values }: { values: string[] }) =>
  values.map((value) => (
    <Badge key={value} color="gray" className="mono" maw="100%">
      {value}
    </Badge>
  ));

function Audience({ change: { name, audience, publisher } }: { change: Change }) {
  const t = useMessages(messages);
  const { percent = 0, labels = [], ip_ranges: ranges = [], members = [] } = audience ?? {};
  const some = [...labels, ...ranges];
  return (
    <Group gap={6} fz="sm">
      {name && <b>{name}</b>}
      {percent > 0 && <span>{t(some.length > 0 ? "share_of" : "share", { percent })}</span>}
      {percent > 0 && <Values values={some} />}
      {members.length > 0 && <span>{t(percent > 0 ? "and_members" : "only_members")}</span>}
      <Values values={members} />
      {publisher && (
        <Text span inherit c="dimmed">
          · {t("started_by", { name: formatActor(publisher) })}
        </Text>
      )}
    </Group>
  );
}

export function Progress({ change }: { change: Change }) {
  const t = useMessages(messages);
  const { audience, steps, instances, tried_members: tried = [] } = change;
  const isRunning = isInProgress(change);
  const hasSteps = audience !== undefined && steps !== undefined;
  if (!audience && !instances?.total) return null;
  return (
    <Paper withBorder p="md" component="section" aria-label={t("deployment")}>
      <Stack gap="sm">
        {audience && (isRunning || !hasSteps) && <Audience change={change} />}
        {hasSteps && <StepBar change={change} />}
        {isRunning && <Instances change={change} />}
        {change.state === "published" && instances && (
          <Text size="sm">
            <Adoption change={change} />
          </Text>
        )}
        {isRunning && tried.length > 0 && (
          <Text size="sm" style={{ overflowWrap: "anywhere" }}>
            {t("tried", { names: tried.join(", ") })}
          </Text>
        )}
        <Evidence change={change} />
      </Stack>
    </Paper>
  );
}
