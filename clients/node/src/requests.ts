// The counts of requests, and the rules that the middleware and a metrics page share.
import type { RequestCounts } from "./protocol.js";

export type Outcome = "ok" | "declined" | "failed";

const PROBE_NAMES = "metrics|prometheus|prometheus-django-metrics|healthcheck|livez|readyz|liveness|readiness";
const PROBE = new RegExp(`^/?actuator(/|$)|(^|/)(${PROBE_NAMES}|healthz?(/(live|ready|started))?)[/*]*$`);

export class Counts {
  completed = 0;
  failed = 0;
  declined = 0;
  slow = 0;
  milliseconds = 0;

  add(outcome: Outcome | undefined, count = 1): void {
    this.completed += count;
    if (outcome === "failed" || outcome === "declined") this[outcome] += count;
  }

  toReport(): RequestCounts {
    return {
      completed: Math.floor(this.completed),
      failed: Math.floor(this.failed),
      slow: Math.floor(this.slow),
      declined: Math.floor(this.declined) || undefined,
      duration_ms: Math.round(this.milliseconds) || undefined,
    };
  }
}

/** Also takes a class of statuses, such as `4xx`. */
export function httpOutcome(status: string): Outcome {
  if (status.startsWith("5")) return "failed";
  return /^[34]/.test(status) && status !== "304" ? "declined" : "ok";
}

/** Probes go on when the real traffic has ceased. `ownPaths` are those of the health and the metrics URL. */
export function isProbe(route: string, ownPaths: readonly string[]): boolean {
  return ownPaths.includes(route) || PROBE.test(route);
}
