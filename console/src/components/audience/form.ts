// Converts between the fields of the forms and the audience and steps of the API. It imports no components, so that a test
// needs no browser.
import type { Change, Targeting } from "../../api/changes";
import type { RequiredSteps } from "../../api/publishRules";
import { changedFields } from "../../api/updates";

export interface StepsForm {
  instances: string | number; // of the first step
  percents: string[];
  interval: string;
  bakeTime: string;
  autoRollback: boolean;
  guard: "none" | "prometheus" | "webhook";
  prometheus: string;
  query: string;
  webhook: string;
  token: string;
  hasNoToken: boolean; // the user has chosen to remove the stored one, if there is one
  onFailure: "pause" | "stop";
}

export interface TargetingForm {
  name: string;
  percent: string | number | undefined; // absent: the user has not chosen one; "": none
  labels: string[];
  addresses: string[];
  members: string[];
  hasSteps: boolean | undefined; // absent: the user has not chosen
  thenPublish: boolean;
  steps: StepsForm;
}

export function toStepsForm({
  instances,
  percents = [],
  interval = "",
  bake_time = "",
  auto_rollback = true,
  guards,
}: RequiredSteps): StepsForm {
  const guard = guards?.[0];
  return {
    instances: instances || "",
    percents: percents.map(String),
    interval,
    bakeTime: bake_time,
    autoRollback: auto_rollback,
    guard: guard?.prometheus_url ? "prometheus" : guard?.webhook_url ? "webhook" : "none",
    prometheus: guard?.prometheus_url ?? "",
    query: guard?.query ?? "",
    webhook: guard?.webhook_url ?? "",
    token: "", // The server does not return it.
    hasNoToken: false,
    onFailure: guard?.on_failure === "stop" ? "stop" : "pause",
  };
}

const toGuardRequest = (steps: StepsForm) => ({
  ...(steps.guard === "webhook"
    ? { webhook_url: steps.webhook }
    : { prometheus_url: steps.prometheus, query: steps.query }),
  on_failure: steps.onFailure,
  token: steps.hasNoToken ? "" : steps.token || undefined,
});

// Has a value for each field of the form, which replaces the stored one.
export const toStepsRequest = (steps: StepsForm) => ({
  instances: Number(steps.instances),
  percents: steps.percents.map(Number),
  interval: steps.interval,
  bake_time: steps.bakeTime,
  auto_rollback: steps.autoRollback,
  guard: steps.guard === "none" ? null : toGuardRequest(steps),
});

// Returns what differs between two results of toStepsRequest().
export function changedSteps<Steps extends ReturnType<typeof toStepsRequest>>(before: Steps, after: Steps) {
  const { guard, ...changed } = changedFields(before, after);
  if (guard === undefined) return changed;
  return { ...changed, guard: guard && changedFields<ReturnType<typeof toGuardRequest>>(before.guard ?? {}, guard) };
}

// Returns the fields for a change in progress, or for a new gray release. They show `proposed` if it has no steps.
export function toTargetingForm(running: Change | undefined, proposed: RequiredSteps = {}): TargetingForm {
  const { audience, steps } = running ?? {};
  return {
    name: running?.name ?? "",
    percent: running && (audience?.percent || ""),
    labels: audience?.labels ?? [],
    addresses: audience?.ip_ranges ?? [],
    members: audience?.members ?? [],
    hasSteps: running && steps !== undefined,
    thenPublish: steps ? Boolean(steps.then_publish) : true,
    // The server adds the guards that the policy requires.
    steps: toStepsForm(steps ?? { ...proposed, guards: [] }),
  };
}

const hasSelector = ({ labels, addresses }: TargetingForm) => labels.length + addresses.length > 0;

// A text for certain labels or hosts is often not meant for all, so it is not published unasked.
export const hasSteps = (form: TargetingForm) => form.hasSteps ?? !hasSelector(form);

// What the field shows. A tenth of one host is usually no instance, so labels and addresses begin with all theirs.
export const effectivePercent = (form: TargetingForm) =>
  form.percent ?? (form.members.length > 0 || hasSteps(form) ? "" : hasSelector(form) ? 100 : 10);

// Whether the first step is a number of instances, which the node chooses.
export const canChooseFirst = (form: TargetingForm) =>
  hasSteps(form) && effectivePercent(form) === "" && form.members.length === 0;

export const toAudience = (form: TargetingForm) => ({
  percent: Number(effectivePercent(form)) || undefined,
  labels: form.labels,
  ip_ranges: form.addresses,
  members: form.members,
});

// Returns the steps that the percentage has not reached yet.
export function toSteps(form: TargetingForm) {
  const steps = toStepsRequest(form.steps);
  const percents = steps.percents.filter((percent) => !(percent <= Number(effectivePercent(form))));
  // The node would take its usual steps for none.
  if (!hasSteps(form) || (percents.length === 0 && !form.thenPublish)) return null;
  return {
    ...steps,
    instances: canChooseFirst(form) ? steps.instances : 0,
    percents,
    then_publish: form.thenPublish,
  };
}

// For a change in progress, it has only what the user has altered since the form showed `running`.
export function toTargeting(form: TargetingForm, running?: Change): Targeting {
  const steps = toSteps(form);
  if (!running) return { ...(form.name.trim() !== "" && { name: form.name.trim() }), ...toAudience(form), steps };
  const before = toTargetingForm(running);
  const audience = changedFields(toAudience(before), toAudience(form));
  // New steps begin their time again, so another percentage alone must not send any.
  const stepFields = (of: TargetingForm) => JSON.stringify(hasSteps(of) && [of.steps, of.thenPublish]);
  if (stepFields(form) === stepFields(before)) return audience;
  const stepsBefore = toSteps({ ...before, percent: form.percent });
  return { ...audience, steps: steps && stepsBefore ? changedSteps(stepsBefore, steps) : steps };
}
