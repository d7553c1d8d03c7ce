// The steps of a gray release, as people read them. It imports only types, so that a test needs no browser.
import type { GrayRelease } from "../../api/gray";

type Steps = NonNullable<GrayRelease["steps"]>;

export type Step = { instances: number } | { percent: number } | { promotion: true };
export type Phase = "passed" | "present" | "coming";

// All steps from the first to the promotion; none for a gray release without steps.
export function listSteps({ steps, percent, members = [] }: Pick<GrayRelease, "steps" | "percent" | "members">) {
  if (!steps) return [];
  // Of members that a person has chosen, the node does not keep whether they were a step.
  const instances = steps.instances || (percent === 0 ? members.length : 0);
  const all: (Step & { phase: Phase })[] = [];
  if (instances > 0) all.push({ instances, phase: percent > 0 ? "passed" : "present" });
  for (const passed of steps.passed ?? []) if (passed > 0) all.push({ percent: passed, phase: "passed" });
  if (percent > 0) all.push({ percent, phase: "present" });
  for (const coming of steps.percents) all.push({ percent: coming, phase: "coming" });
  if (steps.then_promote) all.push({ promotion: true, phase: "coming" });
  return all;
}

const units: Record<string, number> = { ms: 1, s: 1000, m: 60_000, h: 3_600_000, d: 86_400_000 };

// "1m30s", as the node writes it, in milliseconds.
const parseDuration = (text: string) =>
  [...text.matchAll(/([\d.]+)(ms|[smhd])/g)].reduce((sum, [, number, unit]) => sum + Number(number) * units[unit!]!, 0);

// What remains of the present step, in seconds and as a part of it. The browser's clock can differ from the node's, so
// it is never more than a step.
export function timeLeft({ due, every }: Pick<Steps, "due" | "every">, now: number) {
  const durationMs = parseDuration(every);
  if (!due || durationMs === 0) return undefined;
  const remainingMs = Math.min(Math.max(Date.parse(due) - now, 0), durationMs);
  return { seconds: Math.ceil(remainingMs / 1000), fraction: remainingMs / durationMs };
}

// "0:42", "1:05:00"
export function formatCountdown(seconds: number) {
  const [hours, minutes] = [Math.floor(seconds / 3600), Math.floor(seconds / 60) % 60];
  const padTwoDigits = (number: number) => String(number).padStart(2, "0");
  return `${hours > 0 ? `${hours}:${padTwoDigits(minutes)}` : minutes}:${padTwoDigits(seconds % 60)}`;
}
