import type { GrayRelease } from "../../api/gray";
import type { RequiredSteps } from "../../api/publishRules";
import { useMessages } from "../../i18n";
import type { Step } from "./progress";
import { messages } from "./messages";

export function useGrayFormatters() {
  const t = useMessages(messages);
  const formatStep = (step: Step) =>
    "instances" in step
      ? t("instances", { count: step.instances })
      : "percent" in step
        ? t("percent", { percent: step.percent })
        : t("for_all");
  return {
    formatStep,
    // "1 instance → 10% → 100%, 1m each"
    formatPlan: ({ instances, percents = [], every = "" }: RequiredSteps) => {
      const steps = [...(instances ? [{ instances }] : []), ...percents.map((percent) => ({ percent }))];
      return t("plan", { steps: steps.map(formatStep).join(" → "), every });
    },
    // "canary (10%)", "canary (100% of blue, 10.0.0.7)", "canary (shop-1)"
    formatName: ({ name, percent, labels, addresses, members = [] }: GrayRelease) => {
      const all = percent === 0 ? members : [...labels, ...addresses];
      const some = all.length > 2 ? `${all.slice(0, 2).join(", ")}, …` : all.join(", ");
      if (percent === 0) return some ? t("only", { name, some }) : name;
      return t(some ? "share_of" : "share", { name, percent, some });
    },
    formatStartedBy: ({ author, started_by: starter = author }: GrayRelease) =>
      t(starter === author ? "by" : "by_two", { starter, author }),
  };
}
