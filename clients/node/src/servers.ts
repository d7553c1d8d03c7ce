import { setTimeout as sleep } from "node:timers/promises";
import type { Log } from "./log.js";
import type { Outcome, Report } from "./protocol.js";
import type { Transport } from "./transport.js";

// Limits the rate of requests if a server or a proxy ends each wait at once.
const MIN_WAIT_MS = 100;
// A socket keeps the process alive while it connects. This pause lets the process end between two attempts.
const MIN_PAUSE_MS = 10;
// Of each kind, in one outage. The first error is often just a closed connection, and a later one has the cause.
const MAX_LOGGED = 4;

interface Server {
  readonly url: string;
  notBefore: number; // on the clock of performance.now()
  failures: number; // in a row
  asked: boolean;
}

/** Chooses the server for each request, and makes the pauses. */
export class Servers {
  /** The last failure or rejection, with its server. */
  lastError: string | undefined;
  readonly #transport: Transport;
  readonly #log: Log;
  readonly #servers: Server[] = [];
  readonly #logged = new Map<string, Set<string>>(); // warnings by kind, since the last good response
  #current: Server;
  #source: Server | undefined; // of the last snapshot

  constructor(urls: readonly string[], transport: Transport, log: Log) {
    this.#transport = transport;
    this.#log = log;
    for (const url of urls) {
      const position = Math.floor(random(0, this.#servers.length + 1));
      this.#servers.splice(position, 0, { url, notBefore: 0, failures: 0, asked: false });
    }
    this.#current = this.#servers[0]!;
  }

  get allAsked(): boolean {
    return this.#servers.every((server) => server.asked);
  }

  /** Sends one request. Rejects only if `signal` is aborted. */
  async ask(report: Report, waitSeconds: number, signal: AbortSignal): Promise<Outcome> {
    const server = this.#current;
    const pause = Math.max(server.notBefore - performance.now(), this.#logged.size > 0 ? MIN_PAUSE_MS : 0);
    if (pause > 0) await sleep(Math.ceil(pause), undefined, { signal, ref: false });

    const began = performance.now();
    let outcome = await this.#transport.ask(server.url, report, waitSeconds, signal);
    if (outcome.kind === "unchanged" && !waitSeconds) {
      outcome = { ...outcome, kind: "failure", message: "the response has no snapshot (HTTP 204)" };
    } else if (outcome.kind === "snapshot" && waitSeconds && outcome.snapshot.cursor === report.after) {
      outcome = { ...outcome, kind: "unchanged" };
    }

    if (outcome.kind === "snapshot") this.#source = server;
    server.asked = true;
    server.failures = outcome.kind === "failure" ? server.failures + 1 : 0;
    server.notBefore = performance.now() + pauseAfter(outcome, server.failures);
    if (outcome.kind === "unchanged") server.notBefore = Math.max(server.notBefore, began + MIN_WAIT_MS);
    if ("message" in outcome || outcome.stale) {
      this.#transport.disconnect();
      this.#current = this.#servers.reduce((a, b) => (b.notBefore < a.notBefore ? b : a));
    }
    this.#record(server.url, outcome, waitSeconds > 0);
    return outcome;
  }

  /** Sends a report to the server of the last snapshot, without a pause or a retry. */
  async sendLastReport(report: Report, signal: AbortSignal): Promise<void> {
    if (this.#source) await this.#transport.ask(this.#source.url, report, 0, signal);
  }

  #record(url: string, outcome: Outcome, running: boolean): void {
    const warnOnce = (kind: string, message: string) => {
      const logged = this.#logged.get(kind) ?? new Set<string>();
      if (logged.has(message) || logged.size >= MAX_LOGGED) return;
      this.#logged.set(kind, logged.add(message));
      this.#log("warn", message);
    };
    if ("message" in outcome) {
      this.lastError = `${url}: ${outcome.message}`;
      // `open` throws a rejection.
      if (outcome.kind === "failure" || running) warnOnce(outcome.kind, `Request failed, retrying. ${this.lastError}`);
    } else if (outcome.stale) {
      warnOnce("stale", `${url} is stale, and may lack changes.`);
    } else if (this.#logged.size > 0) {
      this.#logged.clear();
      this.#log("info", `Recovered: ${url} answers.`);
    }
  }
}

function pauseAfter({ kind, retryAfterMs = 0 }: Outcome, failures: number): number {
  const backoff = kind === "failure" ? Math.min(100 * 2 ** (failures - 1), 1000) : kind === "rejection" ? 5000 : 0;
  return Math.max(backoff * random(0.5, 1), Math.min(retryAfterMs, 60_000) * random(1, 1.2));
}

function random(from: number, to: number): number {
  return from + Math.random() * (to - from);
}
