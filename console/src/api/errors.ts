import { withoutCommands } from "../i18n/commandAdvice";
import { formatConsoleError, loadErrorMessages, translateError } from "../i18n/errors";
import { localizeTimes } from "../i18n/time";
import type { components } from "./schema";

type Body = components["schemas"]["Error"];

// An error response from the server. `message` is always English; use formatError() for display.
export class ApiError extends Error {
  readonly status: number;
  readonly code: Body["error"]["code"];
  readonly reason: string | undefined;
  readonly values: object | undefined;
  readonly details: Record<string, unknown>;
  readonly requestId: string;

  constructor(status: number, body: Body) {
    super(body.error.message);
    this.name = "ApiError";
    this.status = status;
    this.code = body.error.code;
    this.reason = body.error.reason;
    this.values = body.error.values;
    this.details = (body.error.details ?? {}) as Record<string, unknown>;
    this.requestId = body.request_id;
  }
}

// The node cannot read a text, or cannot apply an edit to it.
export class ContentError extends ApiError {
  constructor(error: object) {
    super(400, { error: error as Body["error"], request_id: "" });
  }
}

// A request that the console did not send, or to which no node responded. Its message is localized.
export class ConsoleError extends Error {
  constructor(
    readonly reason: Parameters<typeof formatConsoleError>[0],
    name = "",
  ) {
    super(formatConsoleError(reason, name));
  }
}

const proxySizeLimitMessage =
  "a proxy rejected the request as too large (413). Raise its limit to match server.max_body";

export async function parseApiError(response: Response): Promise<ApiError> {
  const [text] = await Promise.all([response.text(), loadErrorMessages()]);
  try {
    const body = JSON.parse(text) as Partial<Body>;
    if (body.error) return new ApiError(response.status, body as Body);
  } catch {
    // a load balancer's own page
  }
  const error: Body["error"] =
    response.status === 413
      ? { code: "exhausted", reason: "proxy_refuses_size", values: {}, message: proxySizeLimitMessage }
      : { code: "internal", message: `${response.status} ${response.statusText}`.trim() };
  return new ApiError(response.status, {
    error,
    request_id: response.headers.get("X-Request-Id") ?? "",
  });
}

// Returns a localized message for an exception, an error embedded in a response, or a validation problem.
export function formatError(error: unknown): string {
  if (typeof error !== "object" || error === null || !("message" in error)) return localizeTimes(String(error));
  const translated = translateError("localized_message" in error ? error.localized_message : error);
  return localizeTimes(withoutCommands(translated ?? String(error.message)));
}

// Returns the localized message of a validation problem, without the config name and the position.
export function formatProblem({
  message,
  reason,
  localized_message: localizedMessage,
}: components["schemas"]["Problem"]): string {
  const short =
    localizedMessage && ["syntax_error", "content_refused"].includes(localizedMessage.reason)
      ? localizedMessage.values["problem"]
      : localizedMessage;
  return withoutCommands(translateError(short) ?? (reason || message));
}

// A TypeError is what a browser throws if the connection breaks during the body.
export const isNodeAway = (error: unknown) =>
  (error instanceof ConsoleError && error.reason === "no_response") || error instanceof TypeError;

export const isConflict = (error: unknown): error is ApiError => error instanceof ApiError && error.status === 412;
export const isNotFound = (error: unknown): error is ApiError => error instanceof ApiError && error.status === 404;
export const isForbidden = (error: unknown): error is ApiError => error instanceof ApiError && error.status === 403;
