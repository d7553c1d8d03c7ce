import { configsOf, type OpenedRequest } from "../../api/changeRequests";
import { useRules } from "../../api/rules";
import { exactTime } from "../../components/Time";
import { useTexts } from "../../i18n";
import { texts } from "./texts";

// Why it cannot be published now; none: it can.
export function useObstacles(request: OpenedRequest): string[] {
  const t = useTexts(texts);
  const { frozenUntil } = useRules()(request.environment, ...configsOf(request));
  const { environment, approvals, approvals_missing: count = 0 } = request;
  return [
    count > 0 && t(approvals.length > 0 ? "lacks_more_approvals" : "lacks_approvals", { count }),
    frozenUntil && t("is_frozen", { environment, time: exactTime(new Date(frozenUntil)) }),
    request.configs.some((config) => config.outdated) && t("is_outdated"),
  ].filter((one) => typeof one === "string");
}
