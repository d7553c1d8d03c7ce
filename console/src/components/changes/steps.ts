// The steps of a change, as people read them. It imports only types, so that a test needs no browser.
import type { Change } from "../../api/changes";

export type Step = { instances: number } | { percent: number } | { publish: true } | { bake: true };
export type Phase = "passed" | "present" | "coming";

// Lists all steps up to the publish, and with `bakes` the bake time after it. The present step of a change that was
// stopped or rolled back is the one at which that happened.
export function listSteps(
  change: Pick<Change, "state" | "steps" | "audience" | "published_revision">,
  { bakes = false } = {},
) {
  const { steps, audience } = change;
  if (!steps) return [];
  const isPublished = change.state === "published" || Boolean(change.published_revision);
  const reached = audience ? (audience.percent ?? 0) : -1;
  const phase = (percent: number): Phase =>
    percent > reached ? "coming" : percent < reached || isPublished ? "passed" : "present";
  // Members that a person has chosen are a first step too, and so is a percentage that was set by hand.
  const instances = steps.instances || (reached === 0 ? (audience?.members?.length ?? 0) : 0);
  const percents = [...new Set([...(steps.percents ?? []), reached])].filter((percent) => percent > 0);
  const all: (Step & { phase: Phase })[] = instances > 0 ? [{ instances, phase: phase(0) }] : [];
  for (const percent of percents.sort((a, b) => a - b)) all.push({ percent, phase: phase(percent) });
  if (steps.then_publish) all.push({ publish: true, phase: isPublished ? "passed" : "coming" });
  if (steps.then_publish && bakes) all.push({ bake: true, phase: isPublished ? "present" : "coming" });
  return all;
}

const units: Record<string, number> = { ms: 1, s: 1000, m: 60_000, h: 3_600_000, d: 86_400_000 };

// "1m30s", as the node writes it, in milliseconds.
const parseDuration = (text: string) =>
  [...text.matchAll(/([\d.]+)(ms|[smhd])/g)].reduce((sum, [, number, unit]) => sum + Number(number) * units[unit!]!, 0);

// Returns the default of required steps: ten intervals, and at most an hour. It is empty for an invalid interval.
export function defaultBakeTime(interval: string) {
  const ms = Math.min(10 * parseDuration(interval), 3_600_000);
  const [unit, size] = Object.entries(units).findLast(([, size]) => ms % size === 0) ?? ["ms", 1];
  return ms > 0 ? `${ms / size}${unit}` : "";
}

// Returns when the present step or the bake time ends.
export const getDeadline = (change: Change) =>
  change.state === "rolling_out" ? change.step_due_at : change.state === "published" ? change.baking_until : undefined;

// What remains of the present step or the bake time, in seconds and as a part of it. The browser's clock can differ
// from the node's, so it is never more than a step. The bake time has no such bound, because a policy can extend it.
export function timeLeft(change: Change, now: number) {
  const { interval = "", bake_time: bakeTime } = change.steps ?? {};
  const due = getDeadline(change);
  const durationMs =
    due && change.state === "published"
      ? Math.max(parseDuration(bakeTime || defaultBakeTime(interval)), Date.parse(due) - now)
      : parseDuration(interval);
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
