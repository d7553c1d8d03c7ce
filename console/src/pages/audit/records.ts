import { useInfiniteQuery, useQuery } from "@tanstack/react-query";

import { api, ask, type Schemas } from "../../api/client";

export interface Filters {
  actor?: string;
  action?: string;
  target?: string;
  outcome?: string;
  from?: string;
  to?: string;
  only?: "config_changes" | "emergency";
}

export const queryOf = <T extends Filters>({ only, ...rest }: T) => ({ ...rest, ...(only && { [only]: true }) });

export type AuditRecord = Schemas["AuditRecord"];

export const isEmergency = ({ after }: AuditRecord) =>
  (after as Record<string, unknown> | undefined)?.["emergency"] === true;

// The reason of an emergency, and the comment.
export function whyOf({ after, comment }: AuditRecord): string {
  const { reason } = (after ?? {}) as Record<string, unknown>;
  return [reason, comment].filter((one) => typeof one === "string" && one !== "").join(" · ");
}

// Records of refusals are written a moment after their time, so a newer one may have an older time.
const aMinuteBefore = (time: string) => new Date(new Date(time).getTime() - 60_000).toISOString();

// The answer may also be lines of text, where one asks for that: see save.ts.
const askRecords = (query: Filters & { limit: number; cursor?: string }, signal: AbortSignal) =>
  ask(api.GET("/v1/audit", { params: { query: queryOf(query) }, signal })) as Promise<Schemas["AuditPage"]>;

// Newest first, a page at a time. What comes in meanwhile is put before the first while `follows`: a table in whose
// middle one reads stays as it is.
export function useRecords(filters: Filters, follows: boolean) {
  const pages = useInfiniteQuery({
    queryKey: ["audit", filters],
    queryFn: ({ pageParam, signal }) => askRecords({ ...filters, limit: 100, cursor: pageParam }, signal),
    initialPageParam: undefined as string | undefined,
    getNextPageParam: (page) => page.next,
    meta: { live: false },
  });
  const known = pages.data?.pages.flatMap((page) => page.items) ?? [];
  const newest = known[0];
  const from = newest ? aMinuteBefore(newest.time) : filters.from;
  const since = useQuery({
    queryKey: ["audit", "since", filters, newest?.id],
    queryFn: ({ signal }) => askRecords({ ...filters, from, limit: 1000 }, signal),
    enabled: follows && pages.isSuccess && !filters.to,
  });
  const added = since.data?.items.filter((record) => record.id > (newest?.id ?? -1)) ?? [];
  return { ...pages, records: [...added, ...known] };
}
