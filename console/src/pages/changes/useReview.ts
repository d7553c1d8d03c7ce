import { useMutation, useQueryClient } from "@tanstack/react-query";

import { reviewRequest, type OpenedRequest } from "../../api/changeRequests";
import type { Schemas } from "../../api/client";

// Sends a comment or a verdict. It is pending until the page shows the result.
export function useReview(request: OpenedRequest) {
  const client = useQueryClient();
  return useMutation({
    mutationFn: (review: Schemas["Review"]) => reviewRequest(request, review),
    onSettled: () => client.invalidateQueries({ queryKey: ["change-requests"] }),
  });
}
