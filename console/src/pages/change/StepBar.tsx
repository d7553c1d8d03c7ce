import { IconCheck } from "@tabler/icons-react";

import { hasFailed, type Change } from "../../api/changes";
import { usePublishRules } from "../../api/publishRules";
import { useChangeFormatters } from "../../components/changes/formatters";
import { messages as statusMessages } from "../../components/changes/messages";
import { formatCountdown, getDeadline, listSteps, timeLeft } from "../../components/changes/steps";
import { useNow } from "../../components/changes/useNow";
import { useMessages } from "../../i18n";
import classes from "./Progress.module.css";
import { messages } from "./messages";

// The steps: those that are passed, the present one with its remaining time, and those to come.
export function StepBar({ change }: { change: Change }) {
  const t = useMessages(messages);
  const tStatus = useMessages(statusMessages);
  const { formatStep, formatStatus } = useChangeFormatters();
  const isRequired = usePublishRules()(change.environment, change.application).steps !== undefined;
  const now = useNow(getDeadline(change));
  const left = change.stop ? undefined : timeLeft(change, now);
  const isBaking = change.state === "published" && Boolean(left?.seconds);
  const hasBakeTime = isRequired || Boolean(change.steps?.bake_time);
  // A change keeps no record of a bake time that has passed without harm.
  const bakes =
    isBaking || (hasBakeTime && (hasFailed(change) || !["published", "rolled_back"].includes(change.state)));
  const steps = listSteps(change, { bakes });
  const isRunning = change.state === "rolling_out" || isBaking;
  const isLast = !isBaking && steps.at(-1)?.phase === "present";
  const { status, color: colorName } = formatStatus(change, now);
  const present = !isRunning
    ? status
    : left?.seconds
      ? tStatus("left", { time: formatCountdown(left.seconds) })
      : t(isLast ? "last_step" : "waits");
  const passed = (
    <>
      <IconCheck size={13} aria-hidden /> {t("passed")}
    </>
  );
  const done = { passed: 1, present: isLast || !isRunning ? 1 : 1 - (left?.fraction ?? 1), coming: 0 };
  const color = `var(--mantine-color-${colorName}-text)`;
  return (
    <ol className={classes.steps} aria-label={t("steps")} style={{ color }}>
      {steps.map((step, index) => (
        <li key={index} data-phase={step.phase} aria-current={step.phase === "present" ? "step" : undefined}>
          <div className={classes.bar}>
            <div style={{ width: `${100 * done[step.phase]}%` }} />
          </div>
          <div className={classes.step}>{formatStep(step)}</div>{" "}
          <div className={classes.phase}>{{ passed, present, coming: null }[step.phase]}</div>
        </li>
      ))}
    </ol>
  );
}
