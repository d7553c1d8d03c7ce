// The steps of a change, as people read them. It imports only types, so that a test needs no browser.
import type { Change } from "../../api/changes";

export type Step = { instances: number } | { percent: number } | { publish: true };
export type Phase = "passed" | "present" | "coming";

// Lists all steps up to the publish. The present step of a stopped change is the one at which it stopped.
export function listSteps({ state, steps, audience }: Pick<Change, "state" | "steps" | "audience">) {
  if (!steps) return [];
  const reached = audience ? (audience.percent ?? 0) : -1;
  const phase = (percent: number): Phase =>
    percent > reached ? "coming" : percent < reached || state === "published" ? "passed" : "present";
  // Members that a person has chosen are a first step too, and so is a percentage that was set by hand.
  const instances = steps.instances || (reached === 0 ? (audience?.members?.length ?? 0) : 0);
  const percents = [...new Set([...(steps.percents ?? []), reached])].filter((percent) => percent > 0);
  const all: (Step & { phase: Phase })[] = instances > 0 ? [{ instances, phase: phase(0) }] : [];
  for (const percent of percents.sort((a, b) => a - b)) all.push({ percent, phase: phase(percent) });
  if (steps.then_publish) all.push({ publish: true, phase: state === "published" ? "passed" : "coming" });
  return all;
}

const units: Record<string, number> = { ms: 1, s: 1000, m: 60_000, h: 3_600_000, d: 86_400_000 };

// "1m30s", as the node writes it, in milliseconds.
const parseDuration = (text: string) =>
  [...text.matchAll(/([\d.]+)(ms|[smhd])/g)].reduce((sum, [, number, unit]) => sum + Number(number) * units[unit!]!, 0);

// What remains of the present step, in seconds and as a part of it. The browser's clock can differ from the node's, so
// it is never more than a step.
export function timeLeft({ steps, audience, step_due_at: due }: Change, now: number) {
  const isLast = steps?.then_publish && !steps.percents?.some((percent) => percent > (audience?.percent ?? 0));
  const durationMs = parseDuration((isLast && steps.bake_time) || steps?.interval || "");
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
