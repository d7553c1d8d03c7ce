import { useMemo, useState } from "react";
import { useMediaQuery } from "@mantine/hooks";
import { useQuery } from "@tanstack/react-query";

import { api, ask } from "../../../api/client";
import { formatKey, type ConfigKey } from "../../../api/keys";
import { writerOf, type Change } from "../../../components/LastChange";
import { dayOf } from "../../../components/Time";
import type { BlameColumn } from "../../../editor/types";
import type { Origin } from "../open";

function labelOf(change: Change, isPhone: boolean) {
  if (change.unknown || !change.time) return `≤ ${change.release}`;
  return isPhone ? (writerOf(change) ?? "") : `${dayOf(new Date(change.time))} ${writerOf(change)}`;
}

// Who changed the lines of the release on which the text is based.
export function useBlame(key: ConfigKey, { version, revision, exists, text }: Origin, isWanted: boolean) {
  const enabled = isWanted && exists;
  const params = { path: key, query: { release: version, min_revision: revision } };
  const { data, error, isLoading } = useQuery({
    queryKey: ["config", formatKey(key), "blame", version],
    queryFn: () => ask(api.GET("/v1/blame/{env}/{app}/{cluster}/{name}", { params })),
    enabled,
    meta: { live: false },
  });
  const isPhone = useMediaQuery("(max-width: 48em)");
  const [atCursor, onCursor] = useState<number>();
  const column = useMemo((): BlameColumn | undefined => {
    if (!enabled || !data) return undefined;
    const changeOfLine = data.lines.flatMap(({ count, change }) => Array<number>(count).fill(change));
    return { text, changeOfLine, labels: data.changes.map((change) => labelOf(change, isPhone)), onCursor };
  }, [enabled, data, text, isPhone]);
  return { column, change: data?.changes[atCursor ?? -1], error: enabled ? error : null, isLoading };
}
