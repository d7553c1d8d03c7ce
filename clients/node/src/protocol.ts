// The messages of docs/reference/client-protocol.md.

export interface Report {
  after?: string;
  applied?: string;
  applying?: true;
  refusal?: string;
  redacted?: true;
  restart_keys?: string[];
  unused_keys?: string[];
  process: Work & { id: string; says_goodbye?: true; goodbye?: true };
}

export interface Work {
  healthy?: boolean;
  requests?: RequestCounts;
  metrics_problem?: "no_status" | "counters_jump";
}

export interface RequestCounts {
  completed: number;
  failed: number;
  slow: number;
  declined?: number;
  duration_ms?: number;
}

/** A snapshot that is not decoded yet. `body` is the JSON text of the response. */
export interface RawSnapshot {
  cursor: string;
  revision: number;
  inProgress: boolean;
  rollback: boolean;
  secret: boolean;
  body: string;
  /** Has the JSON Pointers of the secrets that a copy on disk lacks. */
  omitted?: string[];
}

export type PollResult = { stale?: boolean; retryAfterMs?: number } & (
  | { kind: "snapshot"; snapshot: RawSnapshot }
  | { kind: "unchanged" }
  | { kind: "rejection" | "failure"; message: string }
);

export function parseSnapshot(body: string): RawSnapshot | undefined {
  const { cursor, revision, values, in_progress, rollback, secret } = parseBody(body);
  if (typeof cursor !== "string" || !cursor) return undefined;
  if (typeof values !== "object" || values === null || Array.isArray(values)) return undefined;
  return {
    cursor,
    revision: typeof revision === "number" ? revision : 0,
    inProgress: in_progress === true,
    rollback: rollback === true,
    secret: secret === true,
    body,
  };
}

/** Reads a result of `omitSecrets`. */
export function parseCopyWithoutSecrets(content: string): RawSnapshot | undefined {
  const { omitted, snapshot = null } = parseBody(content);
  const parsed = parseSnapshot(JSON.stringify(snapshot));
  return parsed && Array.isArray(omitted) ? { ...parsed, omitted } : undefined;
}

export function parseResponse(status: number, headers: Record<string, unknown>, body: string): PollResult {
  const stale = headers["x-config-stale"] === "true";
  const retryAfter = String(headers["retry-after"]);
  const common = { stale, retryAfterMs: /^\d+$/.test(retryAfter) ? Number(retryAfter) * 1000 : undefined };

  if (status === 204) return { ...common, kind: "unchanged" };
  const snapshot = status === 200 && parseSnapshot(body);
  if (snapshot) return { ...common, kind: "snapshot", snapshot };
  const message = parseBody(body).error?.message;
  if (typeof message !== "string") {
    return { ...common, kind: "failure", message: `the response is not from config-center (HTTP ${status})` };
  }
  const kind = [400, 401, 403, 404].includes(status) && !stale ? "rejection" : "failure";
  return { ...common, kind, message: `${message} (HTTP ${status})` };
}

function parseBody(body: string): {
  cursor?: unknown;
  revision?: unknown;
  values?: unknown;
  in_progress?: unknown;
  rollback?: unknown;
  secret?: unknown;
  omitted?: unknown;
  snapshot?: unknown;
  error?: { message?: unknown };
} {
  try {
    return JSON.parse(body) ?? {};
  } catch {
    return {};
  }
}
