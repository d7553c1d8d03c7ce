import { useMutation, useQueryClient } from "@tanstack/react-query";

import { reviewChange, type Change, type Review } from "../../api/changes";

// Sends a comment or a verdict. It is pending until the page shows the result.
export function useReview(change: Change) {
  const client = useQueryClient();
  return useMutation({
    mutationFn: (review: Review) => reviewChange(change, review),
    onSettled: () => client.invalidateQueries({ queryKey: ["changes"] }),
  });
}
