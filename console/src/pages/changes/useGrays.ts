import { useQuery } from "@tanstack/react-query";

import type { ChangeRequestDetail } from "../../api/changeRequests";
import { allGrayQuery, groupGrayReleases } from "../../api/gray";

// The running gray releases of a request, one for each group.
export function useGrays(request: ChangeRequestDetail) {
  const { data = [], error, refetch } = useQuery({ ...allGrayQuery, enabled: request.gray !== undefined });
  const grays = request.gray ? groupGrayReleases(data.filter((gray) => gray.change_request === request.number)) : [];
  return { grays, error, refetch };
}
