import { useEffect, useState } from "react";
import { IconCheck, IconPlayerPauseFilled } from "@tabler/icons-react";

import type { GrayRelease } from "../../api/gray";
import { useMessages } from "../../i18n";
import { formatDateTime } from "../RelativeTime";
import classes from "./GrayProgress.module.css";
import { formatCountdown, listSteps, timeLeft } from "./progress";
import { messages } from "./messages";
import { useGrayFormatters } from "./formatters";

function useNow() {
  const [now, setNow] = useState(Date.now);
  useEffect(() => {
    const timer = setInterval(() => setNow(Date.now()), 250);
    return () => clearInterval(timer);
  }, []);
  return now;
}

// The steps: those that are passed, the present one with its remaining time, and those to come.
export function StepBar({ gray }: { gray: GrayRelease }) {
  const t = useMessages(messages);
  const { formatStep } = useGrayFormatters();
  const now = useNow();
  const { steps, held } = gray;
  if (!steps) return null;
  const left = held ? undefined : timeLeft(steps, now);
  const isLast = steps.percents.length === 0 && !steps.then_promote && !steps.due;
  const present = held ? (
    <>
      <IconPlayerPauseFilled size={12} aria-hidden /> {t("held")}
    </>
  ) : left?.seconds ? (
    <span title={steps.due && formatDateTime(new Date(steps.due))}>
      {t("left", { time: formatCountdown(left.seconds) })}
    </span>
  ) : (
    t(isLast ? "last_step" : "waits")
  );
  const passed = (
    <>
      <IconCheck size={13} aria-hidden /> {t("passed")}
    </>
  );
  const done = { passed: 1, present: isLast ? 1 : 1 - (left?.fraction ?? 1), coming: 0 };
  return (
    <ol className={classes.steps} aria-label={t("steps")}>
      {listSteps(gray).map((step, index) => (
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
