import type { OpenedRequest, RequestRights } from "../../api/changeRequests";
import { awaitsPromotion } from "../../api/gray";
import { useObstacles } from "./obstacles";
import { useGrays } from "./useGrays";

export type Step = "ask_again" | "edit" | "publish" | "approve" | "comment";

// What moves the request forward for this user. Its button is the only filled one on the page.
export function useNextStep(request: OpenedRequest, rights: RequestRights): Step {
  const isReady = useObstacles(request).length === 0 && !request.publish_at;
  const { grays } = useGrays(request);
  const isProven = !request.gray || (grays.length > 0 && grays.every(awaitsPromotion));
  if (mayEditContent(request, rights) && request.configs.some(({ outdated }) => outdated)) return "edit";
  if (rights.mayEdit && request.status === "sent_back") return "ask_again";
  if (rights.mayApprove && request.approvals.length === 0 && !request.gray) return "approve";
  if (rights.mayPublish && isReady && isProven) return "publish";
  return rights.mayApprove ? "approve" : "comment";
}

export const mayEditContent = ({ configs }: OpenedRequest, rights: RequestRights) =>
  rights.mayEdit && !configs.some(({ masked }) => masked);

export const variantOf = (step: Step, next: Step) => (step === next ? "filled" : "default");
