import { approvalsGiven, configsOf, type OpenedRequest } from "../../api/changeRequests";
import { useRules } from "../../api/rules";
import { exactTime } from "../../components/Time";
import { useTexts } from "../../i18n";
import { texts } from "./texts";

// Why it cannot be published now; none: it can.
export function useObstacles(request: OpenedRequest): string[] {
  const t = useTexts(texts);
  const { frozenUntil } = useRules()(request.environment, ...configsOf(request));
  const { environment, approvals_needed: needed } = request;
  const given = approvalsGiven(request);
  return [
    given < needed &&
      t(request.approvals.length > given ? "part_lacks_approvals" : "lacks_approvals", {
        environment,
        count: needed,
        given,
      }),
    frozenUntil && t("is_frozen", { environment, time: exactTime(new Date(frozenUntil)) }),
    request.configs.some((config) => config.outdated) && t("is_outdated"),
  ].filter((one) => typeof one === "string");
}
