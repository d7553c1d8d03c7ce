import { randomBytes } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { BaseConfig, type Config, type Snapshot, type Values } from "./config.js";
import { DiskCopy } from "./disk-copy.js";
import { ConfigError, refusedError } from "./error.js";
import { GOODBYE_TIMEOUT_MS, pendingGoodbyes, seesSigterm } from "./exits.js";
import { reportUnused } from "./keys.js";
import { Probes } from "./probes.js";
import type { RawSnapshot, Report } from "./protocol.js";
import { RestartKeys } from "./restart-keys.js";
import { ServerPool } from "./server-pool.js";
import { type Options, type Settings, resolveSettings } from "./settings.js";
import { send, Transport } from "./transport.js";

const LONG_POLL_WAIT_SECONDS = 10;
const APPLYING_WAIT_SECONDS = 1;
// Listeners that finish within this time cost no request of their own.
const APPLYING_DELAY_MS = 100;
const MAX_TIMER_MS = 2 ** 31 - 1;

/**
 * Returns the config of an application after its first snapshot is accepted, and then follows its changes.
 * Rejects with a `ConfigError`, or with the reason of `options.signal`.
 *
 * @param application `prod/shop`; with a cluster `prod/shop/north`; or `shop` with `CONFIG_CENTER_ENVIRONMENT`
 */
export async function open<T = Values>(application: string, options: Options<T> = {}): Promise<Config<T>> {
  const { signal, persistent = false } = options;
  signal?.throwIfAborted();
  const client = new RemoteClient(application, options);
  const cancel = () => void client.close();
  signal?.addEventListener("abort", cancel);
  try {
    await client.start(persistent);
    signal?.throwIfAborted();
    return client;
  } catch (error) {
    await client.close();
    throw signal?.aborted ? signal.reason : error;
  } finally {
    signal?.removeEventListener("abort", cancel);
  }
}

class RemoteClient<T> extends BaseConfig<T> {
  readonly #application: string;
  readonly #settings: Settings;
  readonly #transport: Transport;
  readonly #pool: ServerPool;
  readonly #probes: Probes;
  readonly #copy: DiskCopy;
  readonly #restartKeys: RestartKeys;
  readonly #id = randomBytes(8).toString("hex");
  readonly #closing = new AbortController();
  // No other timer or socket of the client keeps the process alive.
  readonly #keepAlive: NodeJS.Timeout;
  #state: Pick<Report, "after" | "applied" | "refusal" | "restart_keys" | "unused_keys"> = {};
  #refusedCurrent: { snapshot: Snapshot<T>; reason: string } | undefined;
  #next: RawSnapshot | undefined; // It waits for the listeners, and a newer one replaces it.
  #applyLoop: Promise<void> | undefined; // It runs beside the polls, so that a slow listener does not look like a crash.
  #watchLoop: Promise<void> | undefined;
  #polling: AbortController | undefined;
  #isApplying = false;
  #closed: Promise<void> | undefined;

  constructor(application: string, options: Options<T>) {
    super(options);
    this.#application = application;
    this.#settings = resolveSettings(application, options);
    this.#transport = new Transport(this.#settings);
    this.#pool = new ServerPool(this.#settings.servers, this.#transport, this.log);
    this.#probes = new Probes(this.#settings, this.log);
    this.probePaths = this.#probes.paths;
    const copyKey = () => this.#settings.copyKey ?? this.#transport.accessKey;
    this.#copy = new DiskCopy(this.#settings.copyPath, copyKey, this.log);
    this.#restartKeys = new RestartKeys(this.#settings.restartKeys, this.log);
    this.#keepAlive = setInterval(() => {}, MAX_TIMER_MS);
  }

  async start(persistent: boolean): Promise<void> {
    await this.#transport.checkCredentials();
    const copy = await this.#copy.load();
    this.#state.after = copy?.cursor;

    const snapshot = await this.#fetchInitialSnapshot();
    if (snapshot) this.#state.after = snapshot.cursor;
    if (!snapshot || !(await this.#handleSnapshot(snapshot))) await this.#startFromCopy(copy);
    if (!copy) await this.#copy.save(); // There is no better content to keep.
    if (!persistent) this.#keepAlive.unref();
    pendingGoodbyes().add(this.#goodbye);
    this.#watchLoop = this.#untilClosed(this.#watch());
  }

  override close(): Promise<void> {
    return (this.#closed ??= this.#close());
  }

  protected override reportNow(): void {
    this.#polling?.abort();
  }

  protected override refuseCurrent(snapshot: Snapshot<T>, reason: string): void {
    this.#refusedCurrent = { snapshot, reason };
    if (snapshot === this.accepted) this.#copy.cancelTrial();
    this.reportNow();
  }

  async #close(): Promise<void> {
    this.#keepAlive.ref();
    void super.close();
    this.#closing.abort();
    this.#polling?.abort();
    await this.#applyLoop; // It does not wait for the listeners any more.
    await this.#copy.close();
    if (this.#watchLoop) {
      if (!pendingGoodbyes().mayBeFailing()) await this.#sayGoodbye(); // Otherwise the exit status decides.
      await this.#watchLoop;
    }
    this.#transport.disconnect();
    clearInterval(this.#keepAlive);
  }

  async #sayGoodbye(): Promise<void> {
    const request = this.#goodbye();
    if (request) {
      const { url, body, ...options } = request;
      await send(new URL(url), { ...options, agent: false }, body, GOODBYE_TIMEOUT_MS).catch(() => {});
    }
    pendingGoodbyes().delete(this.#goodbye);
  }

  // The probes are not read again: the program may have closed its port already.
  readonly #goodbye = () => {
    this.#copy.saveAtPlannedEnd();
    const server = this.#pool.reachableServer;
    const report = this.#buildReport();
    report.process.goodbye = true;
    return server ? this.#transport.prepare(server, report) : undefined;
  };

  #buildReport(): Report {
    const { latest } = this.#probes;
    const { healthy = latest.healthy, counts } = this.work;
    const report: Report = {
      ...this.#state,
      process: {
        id: this.#id,
        says_goodbye: seesSigterm() || undefined,
        healthy: healthy && latest.healthy !== false,
        requests: counts?.toReport() ?? latest.requests,
        metrics_problem: counts ? undefined : latest.metrics_problem,
      },
    };
    if (this.#refusedCurrent && this.#refusedCurrent.snapshot === this.accepted) {
      report.applied = undefined;
      report.refusal ??= this.#refusedCurrent.reason;
    }
    if (this.#isApplying) return { ...report, applying: true, refusal: undefined };
    return report.refusal ? { ...report, redacted: true } : report;
  }

  /** Returns nothing if there is no snapshot within the start timeout. */
  async #fetchInitialSnapshot(): Promise<RawSnapshot | undefined> {
    this.#closing.signal.throwIfAborted();
    const deadline = new AbortController();
    const abort = () => deadline.abort();
    const timer = setTimeout(abort, Math.min(this.#settings.startTimeoutMs, MAX_TIMER_MS));
    this.#closing.signal.addEventListener("abort", abort);
    let stale: RawSnapshot | undefined;
    try {
      while (!stale || !this.#pool.allTried) {
        await this.#pool.pause(deadline.signal);
        const result = await this.#pool.poll(this.#buildReport(), 0, deadline.signal);
        if (result.kind === "rejection") {
          const hint = "Check CONFIG_CENTER_TOKEN and the name of the application.";
          throw new ConfigError("rejected", `Cannot open ${this.#application}: ${this.#pool.lastError}. ${hint}`);
        }
        if (result.kind !== "snapshot") continue;
        if (!result.stale) return result.snapshot;
        stale = result.snapshot;
        this.#state.after = stale.cursor; // so that a second stale node cannot replace it with an older one
      }
    } catch (error) {
      if (!deadline.signal.aborted || this.#closing.signal.aborted) throw error;
      this.#transport.disconnect();
    } finally {
      clearTimeout(timer);
      this.#closing.signal.removeEventListener("abort", abort);
    }
    return stale;
  }

  async #startFromCopy(copy: RawSnapshot | undefined): Promise<void> {
    const { refusal } = this.#state;
    const { servers, startTimeoutMs } = this.#settings;
    const lastError = this.#pool.lastError ?? `${servers.join(", ")}: no response`;
    const cause = refusal ?? `no snapshot within ${startTimeoutMs} ms (${lastError})`;

    const copyRefusal = copy && (await this.#applyUnlessClosed(copy));
    if (copy && copyRefusal === undefined) {
      this.#noteApplied(copy);
      this.log("warn", `${this.#application} starts with the copy on disk of revision ${copy.revision}: ${cause}`);
    } else if (refusal !== undefined) {
      await this.#pool.sendFinalReport(this.#buildReport(), this.#closing.signal);
      throw refusedError(refusal);
    } else {
      const noCopy =
        this.#copy.problem ?? (copy ? `the copy on disk is refused (${copyRefusal})` : "there is no copy on disk");
      const hint = "Check CONFIG_CENTER_SERVER and the servers.";
      throw new ConfigError("unavailable", `Cannot open ${this.#application}: ${cause}, and ${noCopy}. ${hint}`);
    }
  }

  async #watch(): Promise<void> {
    const { signal } = this.#closing;
    for (;;) {
      await this.#pool.pause(signal);
      await this.#probes.read(signal);
      signal.throwIfAborted();
      this.#polling = new AbortController();
      const waitSeconds = this.#isApplying ? APPLYING_WAIT_SECONDS : LONG_POLL_WAIT_SECONDS;
      const result = await this.#pool.poll(this.#buildReport(), waitSeconds, this.#polling.signal).catch(() => {});
      this.#polling = undefined;
      if (result?.kind !== "snapshot") continue;
      this.#next = result.snapshot;
      this.#state.after = result.snapshot.cursor;
      if (!this.#isApplying) this.#applyLoop = this.#untilClosed(this.#applyChanges());
      await Promise.race([this.#applyLoop, sleep(APPLYING_DELAY_MS, undefined, { ref: false })]);
    }
  }

  async #applyChanges(): Promise<void> {
    this.#isApplying = true;
    for (let snapshot; (snapshot = this.#next);) {
      this.#next = undefined;
      if (await this.#handleSnapshot(snapshot)) continue;
      const subject = `revision ${snapshot.revision} of ${this.#application}`;
      this.log("warn", `Refused ${subject}, and kept the old values: ${this.#state.refusal}`);
    }
    this.#isApplying = false;
  }

  async #untilClosed(loop: Promise<void>): Promise<void> {
    try {
      await loop;
    } catch (error) {
      if (!this.#closing.signal.aborted) throw error;
    }
  }

  /** Returns whether the snapshot is accepted. */
  async #handleSnapshot(snapshot: RawSnapshot): Promise<boolean> {
    this.#state.refusal = await this.#applyUnlessClosed(snapshot);
    if (this.#state.refusal !== undefined) return false;
    this.#noteApplied(snapshot);
    this.#copy.startTrial(snapshot);
    return true;
  }

  #noteApplied(snapshot: RawSnapshot): void {
    this.#state.applied = snapshot.cursor;
    this.#state.restart_keys = this.#restartKeys.update(snapshot);
    this.#state.unused_keys = reportUnused(this.acceptedKeys);
  }

  // An asynchronous schema, check or listener can take any time, and `close` must not wait for it.
  #applyUnlessClosed(snapshot: RawSnapshot): Promise<string | undefined> {
    const { signal } = this.#closing;
    return new Promise((resolve, reject) => {
      signal.throwIfAborted();
      signal.addEventListener("abort", reject);
      this.apply(snapshot)
        .then(resolve, reject)
        .finally(() => signal.removeEventListener("abort", reject));
    });
  }
}
