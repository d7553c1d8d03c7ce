import { useMutation, useQueryClient } from "@tanstack/react-query";

import { reviewChangeRequest, type ChangeRequestDetail } from "../../api/changeRequests";
import type { Schemas } from "../../api/client";

// Sends a comment or a verdict. It is pending until the page shows the result.
export function useReview(request: ChangeRequestDetail) {
  const client = useQueryClient();
  return useMutation({
    mutationFn: (review: Schemas["Review"]) => reviewChangeRequest(request, review),
    onSettled: () => client.invalidateQueries({ queryKey: ["change-requests"] }),
  });
}
