import { useEffect, useState } from "react";
import { IconCheck } from "@tabler/icons-react";

import type { Change } from "../../api/changes";
import { useChangeFormatters } from "../../components/changes/formatters";
import { messages as statusMessages } from "../../components/changes/messages";
import { formatCountdown, listSteps, timeLeft } from "../../components/changes/steps";
import { useMessages } from "../../i18n";
import classes from "./Progress.module.css";
import { messages } from "./messages";

function useNow() {
  const [now, setNow] = useState(Date.now);
  useEffect(() => {
    const timer = setInterval(() => setNow(Date.now()), 250);
    return () => clearInterval(timer);
  }, []);
  return now;
}

// The steps: those that are passed, the present one with its remaining time, and those to come.
export function StepBar({ change }: { change: Change }) {
  const t = useMessages(messages);
  const tStatus = useMessages(statusMessages);
  const { formatStep, formatStatus } = useChangeFormatters();
  const now = useNow();
  const steps = listSteps(change);
  const isRunning = change.state === "rolling_out" || change.state === "baking";
  const left = isRunning ? timeLeft(change, now) : undefined;
  const isLast = steps.at(-1)?.phase === "present";
  const present = !isRunning
    ? tStatus(change.state)
    : left?.seconds
      ? t("left", { time: formatCountdown(left.seconds) })
      : t(isLast ? "last_step" : "waits");
  const passed = (
    <>
      <IconCheck size={13} aria-hidden /> {t("passed")}
    </>
  );
  const done = { passed: 1, present: isLast || !isRunning ? 1 : 1 - (left?.fraction ?? 1), coming: 0 };
  const color = `var(--mantine-color-${formatStatus(change).color}-text)`;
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
