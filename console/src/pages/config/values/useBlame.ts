import { useMemo, useState } from "react";
import { useMediaQuery } from "@mantine/hooks";
import { useQuery } from "@tanstack/react-query";

import { api, unwrap } from "../../../api/client";
import { formatAddress, type ConfigAddress } from "../../../api/address";
import { changeAuthor, type LastChangeInfo } from "../../../components/LastChange";
import { formatDate } from "../../../components/RelativeTime";
import type { BlameData } from "../../../editor/types";
import type { BaseRelease } from "../initialBuffer";

function formatLabel(change: LastChangeInfo, isMobile: boolean) {
  if (change.unknown || !change.time) return `≤ ${change.release}`;
  return isMobile ? (changeAuthor(change) ?? "") : `${formatDate(new Date(change.time))} ${changeAuthor(change)}`;
}

// Who changed the lines of the release on which the text is based.
export function useBlame(
  address: ConfigAddress,
  { releaseNumber, revision, exists, text }: BaseRelease,
  isEnabled: boolean,
) {
  const enabled = isEnabled && exists;
  const params = { path: address, query: { release: releaseNumber, min_revision: revision } };
  const { data, error, isLoading } = useQuery({
    queryKey: ["config", formatAddress(address), "blame", releaseNumber],
    queryFn: () => unwrap(api.GET("/v1/blame/{env}/{app}/{cluster}/{name}", { params })),
    enabled,
    meta: { live: false },
  });
  const isMobile = useMediaQuery("(max-width: 48em)");
  const [atCursor, onCursor] = useState<number>();
  const column = useMemo((): BlameData | undefined => {
    if (!enabled || !data) return undefined;
    const changeIndexByLine = data.lines.flatMap(({ count, change }) => Array<number>(count).fill(change));
    return { text, changeIndexByLine, labels: data.changes.map((change) => formatLabel(change, isMobile)), onCursor };
  }, [enabled, data, text, isMobile]);
  return { column, onChange: data?.changes[atCursor ?? -1], error: enabled ? error : null, isLoading };
}
