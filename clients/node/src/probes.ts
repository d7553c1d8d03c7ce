import * as http from "node:http";
import * as https from "node:https";
import type { LogFunction } from "./log.js";
import type { Work } from "./protocol.js";
import { Counts, httpOutcome, isProbe, type Outcome } from "./requests.js";
import type { Settings } from "./settings.js";
import { send } from "./transport.js";

const PROBE_TIMEOUT_MS = 1000;
// One fall can be the restart of a worker. Two within this many reads mean that each read shows another worker.
const JUMP_WINDOW = 20;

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
  "http_server_requests_total",
];
const STATUS_LABELS = ["http_response_status_code", "http_status_code", "status_code", "status", "code"];
const ROUTE_LABELS = ["http_route", "http_target", "route", "handler", "path", "uri", "view"];
const GRPC_FAILURES = ["unknown", "deadlineexceeded", "unimplemented", "internal", "unavailable", "dataloss"];
const WARNINGS = {
  no_metric: "The metrics URL has no known metric of HTTP or gRPC requests, or none yet.",
  no_status:
    "The requests at the metrics URL have no status label, so rollouts cannot see failures. " +
    "Add the label `status`, or use the middleware.",
  counters_jump:
    "The counters at the metrics URL keep falling, so they are no longer reported. With several workers, " +
    "serve the sum of all of them (multiprocess mode, or prom-client's AggregatorRegistry), or use the middleware.",
};
const SAMPLE =
  /^((?:http|flask|starlette|django|grpc_server)_\w+)(?:[ \t]*\{((?:[^"}\n]|"(?:[^"\\\n]|\\.)*")*)\}|[ \t])[ \t]*(\S+)/gm;
const LABEL = /(\w+)\s*=\s*"((?:[^"\\]|\\.)*)"/g;

type Problem = keyof typeof WARNINGS;

/** Reads the program's health and its counts of requests from its own URLs. */
export class Probes {
  /** Holds what `read` has found. */
  readonly latest: Work = {};
  /** Lists the paths of the two URLs. */
  readonly paths: readonly string[];
  readonly #settings: Settings;
  readonly #log: LogFunction;
  readonly #loggedProblems = new Set<Problem>();
  #completed = 0;
  #falls: boolean[] = [];

  constructor(settings: Settings, log: LogFunction) {
    this.#settings = settings;
    this.#log = log;
    this.paths = [settings.healthUrl, settings.metricsUrl].flatMap((url) => url?.pathname ?? []);
  }

  /** Takes at most a second. Rejects only if `signal` is aborted. */
  async read(signal: AbortSignal): Promise<void> {
    const { healthUrl } = this.#settings;
    const metricsUrl = this.latest.metrics_problem === "counters_jump" ? undefined : this.#settings.metricsUrl;
    const [health, metrics] = await Promise.all([healthUrl, metricsUrl].map((url) => url && get(url, signal)));
    signal.throwIfAborted();
    const healthy = !!health && health.status >= 200 && health.status < 400;
    // A program that is starting is not unhealthy.
    if (healthy || this.latest.healthy !== undefined) this.latest.healthy = healthy;
    if (metricsUrl) this.#noteMetrics(metrics?.status === 200 ? countRequests(metrics.body, this.paths) : undefined);
  }

  #noteMetrics(result: Counts | Problem | undefined): void {
    if (result instanceof Counts) {
      this.#falls = [...this.#falls, result.completed < this.#completed].slice(-JUMP_WINDOW);
      this.#completed = result.completed;
      if (this.#falls.filter(Boolean).length >= 2) result = "counters_jump";
    }
    this.latest.requests = result instanceof Counts ? result.toReport() : undefined;
    this.latest.metrics_problem = result instanceof Counts || result === "no_metric" ? undefined : result;
    if (typeof result === "string" && !this.#loggedProblems.has(result)) {
      this.#loggedProblems.add(result);
      this.#log("warn", WARNINGS[result]);
    }
  }
}

function get(url: URL, signal: AbortSignal) {
  const agent = new (url.protocol === "https:" ? https : http).Agent(); // The global one can have a proxy.
  return send(url, { agent, signal }, undefined, PROBE_TIMEOUT_MS).catch(() => undefined);
}

interface Sample {
  name: string;
  outcome: Outcome | undefined;
  bound: number;
  value: number;
}

/** The samples of probes count as 0. */
function parseSamples(page: string, probePaths: readonly string[]): Sample[] {
  return [...page.matchAll(SAMPLE)].map(([, name = "", text = "", value]) => {
    const labels = new Map([...text.matchAll(LABEL)].map(([, label, value]) => [label, value]));
    const first = (...names: string[]) => names.map((label) => labels.get(label)).find(Boolean) ?? "";
    const [code, status] = [first("grpc_code"), first(...STATUS_LABELS)];
    const outcome = code ? grpcOutcome(code) : status ? httpOutcome(status) : undefined;
    const isWork = !isProbe(first(...ROUTE_LABELS), probePaths) && first("grpc_service") !== "grpc.health.v1.Health";
    return { name, outcome, bound: Number(labels.get("le")), value: isWork ? Number(value) : 0 };
  });
}

function grpcOutcome(code: string): Outcome {
  const name = code.replaceAll("_", "").toLowerCase();
  return GRPC_FAILURES.includes(name) ? "failed" : ["ok", "canceled", "cancelled"].includes(name) ? "ok" : "declined";
}

/** Returns the counts of a page in the Prometheus text format, or why it has none. */
function countRequests(page: string, probePaths: readonly string[]): Counts | Problem {
  const samples = parseSamples(page, probePaths).filter(({ value }) => value >= 0 && value < 2 ** 53);
  const series = (wanted: string) => samples.filter(({ name }) => name === wanted);
  const sum = (items: Sample[]) => items.reduce((total, { value }) => total + value, 0);
  const hasStatus = (items: Sample[]) => items.some(({ outcome }) => outcome);

  const counts = new Counts();
  const add = (requests: Sample[], family: string, second: number) => {
    for (const { outcome, value } of requests) counts.add(outcome, value);
    const buckets = series(`${family}_bucket`).filter(({ bound }) => bound <= second);
    const largest = buckets.reduce((most, { bound }) => Math.max(most, bound), -Infinity);
    const slow = sum(series(`${family}_count`)) - sum(buckets.filter(({ bound }) => bound === largest));
    if (buckets.length > 0) counts.slow += Math.max(0, Math.min(slow, sum(requests)));
    counts.milliseconds += sum(series(`${family}_sum`)) * (1000 / second);
  };

  const [family = "", second = 1] = DURATIONS.find(([name]) => series(`${name}_count`).length > 0) ?? [];
  let requests = series(`${family}_count`);
  if (!hasStatus(requests)) requests = COUNTERS.map(series).find((items) => items.length > 0) ?? requests;
  const calls = series("grpc_server_handled_total");
  if (calls.length === 0 && !hasStatus(requests)) return requests.length > 0 ? "no_status" : "no_metric";
  add(requests, family, second);
  if (calls.length > 0) add(calls, "grpc_server_handling_seconds", 1);
  return counts;
}
