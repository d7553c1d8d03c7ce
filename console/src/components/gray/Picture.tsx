// A gray release as a picture: its steps, and each instance in its state.
import { memo } from "react";
import { Alert, Skeleton, Stack, Text } from "@mantine/core";
import { IconAlertTriangle, IconEyeOff } from "@tabler/icons-react";

import type { Gray } from "../../api/gray";
import {
  countStates,
  grayOf,
  idOf,
  isComplete,
  isHarmed,
  nameOf,
  useInstances,
  type Instance,
  type State,
} from "../../api/instances";
import { parseKey } from "../../api/keys";
import { useTexts } from "../../i18n";
import { Failure } from "../Failure";
import { Harmed } from "../instances/Harmed";
import { StateMark, States, stateTexts } from "../instances/States";
import { Gaps } from "../InstanceTable";
import classes from "./Picture.module.css";
import { StepBar } from "./StepBar";
import { texts } from "./texts";

const mostMarks = 2000; // of one side; refused and lost ones come first

// The fewer instances, the more is shown of each.
const sizeFor = (count: number) => (count <= 24 ? "named" : count <= 200 ? "large" : "small");
type Size = ReturnType<typeof sizeFor>;

const Mark = memo(function Mark({ name, state, isNamed }: { name: string; state: State; isNamed: boolean }) {
  const title = `${name}: ${useTexts(stateTexts)(state)}`;
  if (!isNamed) return <StateMark state={state} title={title} />;
  return (
    <span className={classes.named} role="img" aria-label={title} title={title}>
      <StateMark state={state} />
      <span className="mono ellipsis">{name}</span>
    </span>
  );
});

function Side({ title, instances, size, isNew }: { title: string; instances: Instance[]; size: Size; isNew: boolean }) {
  const t = useTexts(texts);
  return (
    <div role="group" aria-label={title} className={classes.side} data-new={isNew || undefined}>
      <div className={classes.head}>
        <b>{title}</b> <span>{t("instances", { count: instances.length })}</span>{" "}
        <States counts={countStates(instances)} />
      </div>
      <div className={classes.marks} data-size={size}>
        {instances.slice(0, mostMarks).map((one) => (
          <Mark key={idOf(one)} name={nameOf(one)} state={one.state} isNamed={size === "named"} />
        ))}
        {instances.length > mostMarks && <span>+{instances.length - mostMarks}</span>}
      </div>
    </div>
  );
}

export function Picture({ gray }: { gray: Gray }) {
  const t = useTexts(texts);
  const { data, error, refetch } = useInstances({ config: parseKey(gray.address) }, { isQuick: true });
  const all = data?.items ?? [];
  const withIt = all.filter((one) => grayOf(one) === gray.name);
  const others = all.filter((one) => grayOf(one) !== gray.name);
  const size = sizeFor(all.length);
  const isWhole = data !== undefined && !error && isComplete(data);
  const tried = gray.steps?.tried ?? [];
  // In a first step of instances the leader chooses them at once.
  const isChoosing = gray.percent === 0 && Boolean(gray.steps?.instances);
  // One that is outdated gets it with its next request.
  const reachesNone = isWhole && !isChoosing && withIt.length === 0 && !others.some(({ behind }) => behind);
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
      {gray.steps && !gray.watched && isWhole && (
        <Alert color="gray" py="xs" icon={<IconEyeOff />} title={t("not_watched")} role="status">
          {t("not_watched_why")}
        </Alert>
      )}
      {reachesNone && (
        <Alert color="yellow" py="xs" icon={<IconAlertTriangle />} role="status">
          {t("reaches_none")}
        </Alert>
      )}
      {error && <Failure error={error} retry={() => void refetch()} />}
      {!data && !error && <Skeleton h={72} />}
      {data && <Gaps instances={data} />}
      {all.length > 0 && (
        <div className={classes.sides}>
          <Side title={t("with_it")} instances={withIt} size={size} isNew />
          <Side title={t("others")} instances={others} size={size} isNew={false} />
        </div>
      )}
      <Harmed instances={withIt.filter(isHarmed)} />
      {tried.length > 0 && (
        <Text size="sm" className={classes.problem}>
          {t("tried", { names: tried.join(", ") })}
        </Text>
      )}
    </Stack>
  );
}
