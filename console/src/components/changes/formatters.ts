import { parseAddress } from "../../api/address";
import { hasFailed, isFailing, isInProgress, isRollout, type Change } from "../../api/changes";
import { formatError } from "../../api/errors";
import type { RequiredSteps } from "../../api/publishRules";
import { useMessages } from "../../i18n";
import { messages } from "./messages";
import { formatCountdown, timeLeft, type Step } from "./steps";

// Each change has one status, and its color says whether it needs attention.
function getStatus(change: Change, isBaking: boolean) {
  switch (change.state) {
    case "open":
      if (change.sent_back) return ["sent_back", "caution"] as const;
      if (change.problem && !change.publisher) return ["publish_failed", "failure"] as const;
      if (change.edits.some(({ outdated }) => outdated)) return ["outdated", "caution"] as const;
      if (change.approvals_missing) return ["in_review", "blue"] as const;
      if (change.publish_at) return ["scheduled", "blue"] as const;
      return [change.publisher ? "waiting" : change.approvals_needed ? "in_review" : "open", "blue"] as const;
    case "rolling_out":
      return [isRollout(change) ? "rolling_out" : "gray_release", "violet"] as const;
    case "paused":
      return ["paused", "caution"] as const;
    case "published":
      if (isFailing(change)) return ["failing", "failure"] as const;
      return isBaking ? (["baking", "violet"] as const) : (["published", "teal"] as const);
    default:
      if (change.stop?.kind === "superseded") return ["superseded", "gray"] as const;
      return [change.state, hasFailed(change) ? "failure" : "gray"] as const;
  }
}

export function useChangeFormatters() {
  const t = useMessages(messages);
  const formatStep = (step: Step) =>
    "instances" in step
      ? t("instances", { count: step.instances })
      : "percent" in step
        ? t("percent", { percent: step.percent })
        : t("bake" in step ? "bake" : "publish");
  // "10%", "100% of blue, 10.0.0.7", "1 instance"
  const formatReach = ({ audience }: Change) => {
    const { percent = 0, labels = [], ip_ranges: ranges = [], members = [] } = audience ?? {};
    const all = [...labels, ...ranges];
    const some = all.length > 2 ? `${all.slice(0, 2).join(", ")}, …` : all.join(", ");
    return percent === 0
      ? t("instances", { count: members.length })
      : t(some ? "percent_of" : "percent", { percent, some });
  };
  return {
    formatStep,
    formatNumber: (number: number) => t("number", { number }),
    // "1 instance → 10% → 100%, 1m each"
    formatPlan: ({ instances, percents = [], interval = "" }: RequiredSteps) => {
      const steps = [...(instances ? [{ instances }] : []), ...percents.map((percent) => ({ percent }))];
      return t("plan", { steps: steps.map(formatStep).join(" → "), interval });
    },
    // "Stopped: cart-1 refused pool.size", in the user's language
    formatStop: (change: Change) => {
      const reason = formatError(change.stop?.description ?? "").replace(/key:([^\s:]+):ck_\w+/, "$1");
      if (change.stop?.rollback_withheld === "not_cause") return reason;
      return t("with_reason", { status: t(change.state === "published" ? "failed" : change.state), reason });
    },
    // A change that was published without a comment has no title.
    formatTitle: ({ title, name, kind, rolls_back: undone, edits: [first], edit_count: number }: Change) => {
      if (title || name) return title || (name ?? "");
      if (undone) return t("roll_back", { what: undone.map((other) => `#${other}`).join(", ") });
      if (!first || number !== 1) return t(kind === "rollback" ? "roll_back_several" : "several", { number });
      const config = parseAddress(first.address).name;
      if (kind === "rollback") return t("roll_back", { what: config });
      return t(first.remove ? "remove" : first.create ? "create" : "update", { name: config });
    },
    // A published change bakes until `now` reaches its deadline: see useNow().
    formatStatus: (change: Change, now = Date.now()) => {
      const seconds = timeLeft(change, now)?.seconds ?? 0;
      const [key, color] = getStatus(change, seconds > 0);
      const { approvals_needed: needed = 0, approvals_missing: missing = 0 } = change;
      const status = t(key, { given: needed - missing, needed });
      const detail = isInProgress(change)
        ? formatReach(change)
        : key === "baking" && t("left", { time: formatCountdown(seconds) });
      return { color, status, label: detail ? t("with_detail", { status, detail }) : status };
    },
  };
}
