import { getRequestConfigNames, type ChangeRequestDetail } from "../../api/changeRequests";
import { usePublishRules } from "../../api/publishRules";
import { formatDateTime } from "../../components/RelativeTime";
import { useMessages } from "../../i18n";
import { messages } from "./messages";

// Returns localized reasons why the request cannot be published now, or an empty list if it can.
export function usePublishBlockers(request: ChangeRequestDetail): string[] {
  const t = useMessages(messages);
  const { frozenUntil } = usePublishRules()(request.environment, ...getRequestConfigNames(request));
  const { environment, approvals, approvals_missing: count = 0 } = request;
  return [
    count > 0 && t(approvals.length > 0 ? "missing_more_approvals" : "missing_approvals", { count }),
    frozenUntil && t("is_frozen", { environment, time: formatDateTime(new Date(frozenUntil)) }),
    request.configs.some((config) => config.outdated) && t("is_outdated"),
  ].filter((item) => typeof item === "string");
}
