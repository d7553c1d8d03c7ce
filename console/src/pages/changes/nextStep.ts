import type { ChangeRequestDetail, RequestPermissions } from "../../api/changeRequests";
import { awaitsPromotion } from "../../api/gray";
import { usePublishBlockers } from "./usePublishBlockers";
import { useGrays } from "./useGrays";

export type NextStep = "request_review_again" | "edit" | "publish" | "approve" | "comment";

// What moves the request forward for this user. Its button is the only filled one on the page.
export function useNextStep(request: ChangeRequestDetail, permissions: RequestPermissions): NextStep {
  const isReady = usePublishBlockers(request).length === 0 && !request.publish_at;
  const { grays } = useGrays(request);
  const isProven = !request.gray || (grays.length > 0 && grays.every(awaitsPromotion));
  if (canEditContent(request, permissions) && request.configs.some(({ outdated }) => outdated)) return "edit";
  if (permissions.canEdit && request.status === "sent_back") return "request_review_again";
  if (permissions.canApprove && request.approvals.length === 0 && !request.gray) return "approve";
  if (permissions.canPublish && isReady && isProven) return "publish";
  return permissions.canApprove ? "approve" : "comment";
}

export const canEditContent = ({ configs }: ChangeRequestDetail, permissions: RequestPermissions) =>
  permissions.canEdit && !configs.some(({ masked }) => masked);

export const buttonVariant = (step: NextStep, next: NextStep) => (step === next ? "filled" : "default");
