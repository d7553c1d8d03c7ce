import { useQuery } from "@tanstack/react-query";

import type { OpenedRequest } from "../../api/changeRequests";
import { allGrayQuery, groupsOf } from "../../api/gray";

// The running gray releases of a request, one for each group.
export function useGrays(request: OpenedRequest) {
  const { data = [], error, refetch } = useQuery({ ...allGrayQuery, enabled: request.gray !== undefined });
  const grays = request.gray ? groupsOf(data.filter((gray) => gray.change_request === request.number)) : [];
  return { grays, error, refetch };
}
