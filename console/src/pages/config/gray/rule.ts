// Converts between the fields of the form and the rule and the steps in the API. It imports only types, so that a test
// needs no browser.
import type { GrayRelease, GrayChange } from "../../../api/gray";
import type { RequiredSteps } from "../../../api/publishRules";

export interface StepsForm {
  isOn: boolean | undefined; // absent: the user has not chosen
  instances: string | number; // of the first step
  percents: string[];
  every: string;
  thenPromote: boolean;
  guard: "none" | "prometheus" | "webhook";
  prometheus: string;
  query: string;
  webhook: string;
  token: string;
  onFailure: "hold" | "abandon";
}

export interface RuleForm {
  name: string;
  percent: string | number | undefined; // absent: the user has not chosen one; "": none
  labels: string[];
  addresses: string[];
  members: string[];
  steps: StepsForm;
}

// The fields for a gray release, or for a new one. `proposed`: the steps that they show if it has none.
export function toRuleForm(gray: GrayRelease | undefined, proposed: RequiredSteps = {}): RuleForm {
  const steps = gray?.steps;
  const { instances = 0, percents = [], every = "" } = steps ?? proposed;
  return {
    name: gray?.name ?? "canary",
    percent: gray && (gray.percent || ""),
    labels: gray?.labels ?? [],
    addresses: gray?.addresses ?? [],
    members: gray?.members ?? [],
    steps: {
      isOn: gray && steps !== undefined,
      instances: instances || "",
      percents: percents.map(String),
      every,
      thenPromote: steps?.then_promote ?? true,
      guard: steps?.prometheus ? "prometheus" : steps?.webhook ? "webhook" : "none",
      prometheus: steps?.prometheus ?? "",
      query: steps?.query ?? "",
      webhook: steps?.webhook ?? "",
      token: "", // the server does not return it
      onFailure: steps?.on_failure ?? "hold",
    },
  };
}

export const withoutSteps = (rule: RuleForm): RuleForm => ({ ...rule, steps: { ...rule.steps, isOn: false } });

const hasAudience = ({ labels, addresses }: RuleForm) => labels.length + addresses.length > 0;

// A text for certain labels or hosts is often not meant for all, so it is not promoted unasked.
export const hasSteps = (rule: RuleForm) => rule.steps.isOn ?? !hasAudience(rule);

// What the field shows. A tenth of one host is usually no instance, so labels and addresses begin with all theirs.
export const effectivePercent = (rule: RuleForm) =>
  rule.percent ?? (rule.members.length > 0 || hasSteps(rule) ? "" : hasAudience(rule) ? 100 : 10);

// Whether the first step is a number of instances, which the node chooses.
export const canChooseFirst = (rule: RuleForm) =>
  hasSteps(rule) && effectivePercent(rule) === "" && rule.members.length === 0;

export const toRule = (rule: RuleForm) => ({
  percent: Number(effectivePercent(rule)) || undefined,
  labels: rule.labels,
  addresses: rule.addresses,
  members: rule.members,
});

// Without the steps that the share has reached already.
export function toSteps(rule: RuleForm): NonNullable<GrayChange["steps"]> | null {
  const { steps } = rule;
  const percents = steps.percents.map(Number).filter((percent) => !(percent <= Number(effectivePercent(rule))));
  // The node would take its usual steps for none.
  if (!hasSteps(rule) || (percents.length === 0 && !steps.thenPromote)) return null;
  return {
    instances: (canChooseFirst(rule) && Number(steps.instances)) || undefined,
    percents,
    every: steps.every,
    then_promote: steps.thenPromote,
    on_failure: steps.onFailure,
    ...(steps.guard === "prometheus" && { prometheus: steps.prometheus, query: steps.query }),
    ...(steps.guard === "webhook" && { webhook: steps.webhook }),
    ...(steps.guard !== "none" && steps.token !== "" && { token: steps.token }),
  };
}

// What to send. Of a running gray release only what the user has changed: new steps begin their time again.
export function toChange(rule: RuleForm, gray?: GrayRelease) {
  const before = gray && toRuleForm(gray);
  const differs = (part: (of: RuleForm) => unknown) =>
    !before || JSON.stringify(part(rule)) !== JSON.stringify(part(before));
  return {
    ...(differs(toRule) && toRule(rule)),
    ...(differs((of) => hasSteps(of) && of.steps) && { steps: toSteps(rule) }),
  };
}
