import { setTimeout as sleep } from "node:timers/promises";
import type { LogFunction } from "./log.js";
import type { PollResult, Report } from "./protocol.js";
import type { Transport } from "./transport.js";

// Limits the rate of requests if a server or a proxy ends each wait at once.
const MIN_POLL_INTERVAL_MS = 100;
// A socket keeps the process alive while it connects. This pause lets the process end between two attempts.
const MIN_RETRY_DELAY_MS = 10;
// Of each kind, in one outage. The first error is often just a closed connection, and a later one has the cause.
const MAX_LOGGED_ERRORS = 4;

interface Server {
  readonly url: string;
  notBefore: number; // on the clock of performance.now()
  failures: number; // in a row
  tried: boolean;
  failed?: boolean; // the last request, also by a rejection
}

/** Selects the server for each request, and backs off from servers that fail. Calls to `poll` must not overlap. */
export class ServerPool {
  /** The last failure or rejection, with its server. */
  lastError: string | undefined;
  readonly #transport: Transport;
  readonly #log: LogFunction;
  readonly #servers: Server[] = [];
  readonly #loggedErrors = new Map<string, Set<string>>(); // warnings by kind, since the last good response
  #current: Server;
  #lastSnapshotServer: Server | undefined; // of the last snapshot

  constructor(urls: readonly string[], transport: Transport, log: LogFunction) {
    this.#transport = transport;
    this.#log = log;
    for (const url of urls) {
      const position = Math.floor(randomBetween(0, this.#servers.length + 1));
      this.#servers.splice(position, 0, { url, notBefore: 0, failures: 0, tried: false });
    }
    this.#current = this.#servers[0]!;
  }

  get allTried(): boolean {
    return this.#servers.every((server) => server.tried);
  }

  /** Returns the server for a goodbye, unless the pool is backing off after an error. */
  get reachableServer(): string | undefined {
    const { url, failed, notBefore } = this.#current;
    return failed && performance.now() < notBefore ? undefined : url;
  }

  /** Waits out the backoff of the current server. Call it before each `poll`. Rejects only if `signal` is aborted. */
  async pause(signal: AbortSignal): Promise<void> {
    const server = this.#current;
    const delayMs = Math.max(
      server.notBefore - performance.now(),
      this.#loggedErrors.size > 0 ? MIN_RETRY_DELAY_MS : 0,
    );
    if (delayMs > 0) await sleep(Math.ceil(delayMs), undefined, { signal, ref: false });
  }

  /** Sends one request. Rejects only if `signal` is aborted. */
  async poll(report: Report, waitSeconds: number, signal: AbortSignal): Promise<PollResult> {
    const server = this.#current;
    const startedAt = performance.now();
    let result = await this.#transport.poll(server.url, report, waitSeconds, signal);
    if (result.kind === "unchanged" && !waitSeconds) {
      result = { ...result, kind: "failure", message: "the response has no snapshot (HTTP 204)" };
    } else if (result.kind === "snapshot" && waitSeconds && result.snapshot.cursor === report.after) {
      result = { ...result, kind: "unchanged" };
    }

    if (result.kind === "snapshot") this.#lastSnapshotServer = server;
    server.tried = true;
    server.failed = "message" in result;
    server.failures = result.kind === "failure" ? server.failures + 1 : 0;
    server.notBefore = performance.now() + retryDelayMs(result, server.failures);
    if (result.kind === "unchanged") server.notBefore = Math.max(server.notBefore, startedAt + MIN_POLL_INTERVAL_MS);
    if ("message" in result || result.stale) {
      this.#transport.disconnect();
      this.#current = this.#servers.reduce((a, b) => (b.notBefore < a.notBefore ? b : a));
    }
    this.#logResult(server.url, result, waitSeconds > 0);
    return result;
  }

  /** Sends a report to the server of the last snapshot, without a pause or a retry. */
  async sendFinalReport(report: Report, signal: AbortSignal): Promise<void> {
    if (this.#lastSnapshotServer) await this.#transport.poll(this.#lastSnapshotServer.url, report, 0, signal);
  }

  #logResult(url: string, result: PollResult, running: boolean): void {
    const warnOnce = (kind: string, message: string) => {
      const logged = this.#loggedErrors.get(kind) ?? new Set<string>();
      if (logged.has(message) || logged.size >= MAX_LOGGED_ERRORS) return;
      this.#loggedErrors.set(kind, logged.add(message));
      this.#log("warn", message);
    };
    if ("message" in result) {
      this.lastError = `${url}: ${result.message}`;
      // `open` throws a rejection.
      if (result.kind === "failure" || running) warnOnce(result.kind, `Request failed, retrying. ${this.lastError}`);
    } else if (result.stale) {
      warnOnce("stale", `${url} is stale, and may lack changes.`);
    } else if (this.#loggedErrors.size > 0) {
      this.#loggedErrors.clear();
      this.#log("info", `Recovered: ${url} answers.`);
    }
  }
}

function retryDelayMs({ kind, retryAfterMs = 0 }: PollResult, failures: number): number {
  const backoff = kind === "failure" ? Math.min(100 * 2 ** (failures - 1), 1000) : kind === "rejection" ? 5000 : 0;
  return Math.max(backoff * randomBetween(0.5, 1), Math.min(retryAfterMs, 60_000) * randomBetween(1, 1.2));
}

function randomBetween(from: number, to: number): number {
  return from + Math.random() * (to - from);
}
