import type { Gray } from "../../api/gray";
import type { RequiredSteps } from "../../api/rules";
import { useTexts } from "../../i18n";
import type { Step } from "./progress";
import { texts } from "./texts";

export function useGrayWords() {
  const t = useTexts(texts);
  const stepName = (step: Step) =>
    "instances" in step
      ? t("instances", { count: step.instances })
      : "percent" in step
        ? t("percent", { percent: step.percent })
        : t("for_all");
  return {
    stepName,
    // "1 instance → 10% → 100%, 1m each"
    planOf: ({ instances, percents = [], every = "" }: RequiredSteps) => {
      const steps = [...(instances ? [{ instances }] : []), ...percents.map((percent) => ({ percent }))];
      return t("plan", { steps: steps.map(stepName).join(" → "), every });
    },
    // "canary (10%)", "canary (100% of blue, 10.0.0.7)", "canary (shop-1)"
    nameOf: ({ name, percent, labels, addresses, members = [] }: Gray) => {
      const all = percent === 0 ? members : [...labels, ...addresses];
      const some = all.length > 2 ? `${all.slice(0, 2).join(", ")}, …` : all.join(", ");
      if (percent === 0) return some ? t("only", { name, some }) : name;
      return t(some ? "share_of" : "share", { name, percent, some });
    },
    startedBy: ({ author, started_by: starter = author }: Gray) =>
      t(starter === author ? "by" : "by_two", { starter, author }),
  };
}
