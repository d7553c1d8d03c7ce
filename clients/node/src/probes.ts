import * as http from "node:http";
import * as https from "node:https";
import type { LogFunction } from "./log.js";
import type { RequestCounts, Work } from "./protocol.js";
import type { Settings } from "./settings.js";
import { send } from "./transport.js";

const PROBE_TIMEOUT_MS = 1000;

// In order of preference, each with one second in its unit.
const DURATIONS = Object.entries({
  http_server_request_duration_seconds: 1,
  http_server_request_duration: 1,
  http_server_duration_milliseconds: 1000,
  http_server_duration: 1000,
  http_server_requests_seconds: 1,
  http_request_duration_seconds: 1,
  flask_http_request_duration_seconds: 1,
  starlette_request_duration_seconds: 1,
  django_http_requests_latency_seconds_by_view_method: 1,
});
const COUNTERS = [
  "http_requests_total",
  "http_request_total",
  "flask_http_request_total",
  "django_http_responses_total_by_status_view_method_total",
];
const STATUS_LABELS = ["http_response_status_code", "http_status_code", "status_code", "status", "code"];
const ROUTE_LABELS = ["http_route", "http_target", "route", "handler", "path", "uri", "view"];
// Requests for these pages go on when the real traffic has ceased.
const MONITORING_PAGE = /(^|\/)(metrics|prometheus|prometheus-django-metrics|health|healthz|livez|readyz)\/*$/;
const SAMPLE =
  /^((?:http|flask|starlette|django)_\w+)(?:[ \t]*\{((?:[^"}\n]|"(?:[^"\\\n]|\\.)*")*)\}|[ \t])[ \t]*(\S+)/gm;
const LABEL = /(\w+)\s*=\s*"((?:[^"\\]|\\.)*)"/g;

/** Reads the program's health and its counts of requests from its own URLs. */
export class Probes {
  /** Holds what `read` has found. */
  readonly latest: Work = {};
  readonly #settings: Settings;
  readonly #log: LogFunction;
  #hasWarned = false;

  constructor(settings: Settings, log: LogFunction) {
    this.#settings = settings;
    this.#log = log;
  }

  /** Takes at most a second. Rejects only if `signal` is aborted. */
  async read(signal: AbortSignal): Promise<void> {
    const { healthUrl, metricsUrl } = this.#settings;
    const [health, metrics] = await Promise.all([healthUrl, metricsUrl].map((url) => url && get(url, signal)));
    signal.throwIfAborted();
    const healthy = !!health && health.status >= 200 && health.status < 400;
    // A program that is starting is not unhealthy.
    if (healthy || this.latest.healthy !== undefined) this.latest.healthy = healthy;
    this.latest.requests = metrics?.status === 200 ? countRequests(metrics.body) : undefined;
    if (metrics?.status === 200 && !this.latest.requests && !this.#hasWarned) {
      this.#hasWarned = true;
      this.#log("warn", "The metrics URL has no known metric of HTTP requests, or none yet.");
    }
  }
}

function get(url: URL, signal: AbortSignal) {
  const agent = new (url.protocol === "https:" ? https : http).Agent(); // The global one can have a proxy.
  return send(url, { agent, signal }, undefined, PROBE_TIMEOUT_MS).catch(() => undefined);
}

/** Returns nothing if a page in the Prometheus text format has no known family. */
function countRequests(page: string): RequestCounts | undefined {
  const samples = [...page.matchAll(SAMPLE)].map(([, name, text = "", value]) => {
    const labels = new Map([...text.matchAll(LABEL)].map(([, label, value]) => [label, value]));
    const status = labels.get(STATUS_LABELS.find((label) => labels.has(label)));
    const route = ROUTE_LABELS.map((label) => labels.get(label)).find(Boolean) ?? "";
    return { name, status, bound: Number(labels.get("le")), value: MONITORING_PAGE.test(route) ? 0 : Number(value) };
  });
  const series = (wanted: string) =>
    samples.filter(({ name, value }) => name === wanted && value >= 0 && value < 2 ** 53);
  const sum = (items: typeof samples) => Math.floor(items.reduce((total, { value }) => total + value, 0));

  const [family, second = 1] = DURATIONS.find(([name]) => series(`${name}_count`).length > 0) ?? [];
  let totals = series(`${family}_count`);
  const buckets = series(`${family}_bucket`).filter(({ bound }) => bound <= second);
  const largest = buckets.reduce((most, { bound }) => Math.max(most, bound), -Infinity);
  const slow = buckets.length > 0 ? sum(totals) - sum(buckets.filter(({ bound }) => bound === largest)) : 0;
  if (totals.every(({ status }) => status === undefined)) {
    totals = COUNTERS.map(series).find((items) => items.length > 0) ?? totals;
  }
  if (totals.length === 0) return undefined;
  const completed = sum(totals);
  const failed = sum(totals.filter(({ status }) => status?.startsWith("5")));
  return { completed, failed, slow: Math.max(0, Math.min(slow, completed)) };
}
