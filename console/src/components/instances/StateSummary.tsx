// The states of instances. Each has a shape, so that none is told by its colour alone.
import type { ReactNode } from "react";
import { Group, Text } from "@mantine/core";

import { instanceStates, type InstanceState, type StateCounts } from "../../api/instances";
import { defineMessages, useMessages } from "../../i18n";
import classes from "./StateSummary.module.css";

export const stateMessages = defineMessages("instance-states", {
  en: {
    applied: "applied",
    refused: "refused",
    delivered: "delivered",
    running: "running",
    lost: "lost",
    unknown: "unknown",
    about_applied: "The instance reported that it applied the content.",
    about_refused: "The instance reported that it refused the content.",
    about_delivered: "The agent passed the content on, and the program has not confirmed it.",
    about_running: "The instance received the content and is still watching for changes.",
    about_lost: "The instance stopped watching for changes, or keeps restarting.",
    about_unknown: "The instance reads without watching, or a node did not respond.",
  },
  zh: {
    applied: "已应用",
    refused: "已拒绝",
    delivered: "已送达",
    running: "运行中",
    lost: "已失联",
    unknown: "未知",
    about_applied: "实例上报已应用该内容。",
    about_refused: "实例上报已拒绝该内容。",
    about_delivered: "agent 已把内容交给程序，但程序没有确认。",
    about_running: "实例收到内容后仍在正常监听变更。",
    about_lost: "实例已停止监听变更，或在反复重启。",
    about_unknown: "实例只读取、不监听，或有节点没有响应。",
  },
});

const shapes: Record<InstanceState, ReactNode> = {
  applied: (
    <>
      <circle cx="8" cy="8" r="7.5" />
      <path d="M4.7 8.3l2.3 2.3 4.3-4.8" className={classes.sign} />
    </>
  ),
  refused: (
    <>
      <rect x="0.5" y="0.5" width="15" height="15" rx="2" />
      <path d="M5 5l6 6M11 5l-6 6" className={classes.sign} />
    </>
  ),
  delivered: (
    <>
      <circle cx="8" cy="8" r="6.7" className={classes.ring} />
      <path d="M5 8.2l2.1 2.1 3.9-4.4" className={classes.ring} />
    </>
  ),
  running: (
    <>
      <circle cx="8" cy="8" r="6.7" className={classes.ring} />
      <circle cx="8" cy="8" r="3.6" />
    </>
  ),
  lost: (
    <>
      <path d="M8 0.3l8 15H0z" />
      <path d="M8 6v3.5M8 12.6v.1" className={classes.sign} />
    </>
  ),
  unknown: <circle cx="8" cy="8" r="6.7" className={classes.ring} strokeDasharray="2.8 2.46" />,
};

// A decorative icon, hidden from screen readers. The caller must also give the state as text.
export function StateIcon({ state, title }: { state: InstanceState; title?: string }) {
  return (
    <svg viewBox="0 0 16 16" className={classes.mark} data-state={state} aria-hidden>
      {title && <title>{title}</title>}
      {shapes[state]}
    </svg>
  );
}

// "applied", or with `count` "3 applied".
export function StateLabel({ state, count }: { state: InstanceState; count?: number }) {
  const t = useMessages(stateMessages);
  return (
    <span className={classes.name} title={t(`about_${state}`)}>
      <StateIcon state={state} />
      {count === undefined ? t(state) : `${count} ${t(state)}`}
    </span>
  );
}

// The states that occur, with their numbers.
export function StateSummary({ counts }: { counts: StateCounts }) {
  const result = instanceStates.filter((state) => counts[state] > 0);
  if (result.length === 0) return null;
  return (
    <Group component="span" display="inline-flex" gap="0 10px" style={{ verticalAlign: "bottom" }}>
      {result.map((state) => (
        <Text key={state} span inherit c="var(--mantine-color-text)">
          <StateLabel state={state} count={counts[state]} />{" "}
        </Text>
      ))}
    </Group>
  );
}
