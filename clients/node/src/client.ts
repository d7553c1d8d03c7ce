import { BaseConfig, type Config, type Values } from "./config.js";
import { loadDiskCopy, saveDiskCopy } from "./disk-copy.js";
import { ConfigError, errorMessage, refusedError } from "./error.js";
import type { RawSnapshot, Report } from "./protocol.js";
import { ServerPool } from "./server-pool.js";
import { type Options, type Settings, resolveSettings } from "./settings.js";
import { Transport } from "./transport.js";

const LONG_POLL_WAIT_SECONDS = 10;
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
  readonly #report: Report = {};
  readonly #closing = new AbortController();
  // No other timer or socket of the client keeps the process alive.
  readonly #keepAlive: NodeJS.Timeout;
  #watchLoop: Promise<void> | undefined;

  constructor(application: string, options: Options<T>) {
    super(options);
    this.#application = application;
    this.#settings = resolveSettings(application, options);
    this.#transport = new Transport(this.#settings);
    this.#pool = new ServerPool(this.#settings.servers, this.#transport, this.log);
    this.#keepAlive = setInterval(() => {}, MAX_TIMER_MS);
  }

  async start(persistent: boolean): Promise<void> {
    await this.#transport.checkCredentials();
    const { copyPath } = this.#settings;
    const copy = copyPath ? await loadDiskCopy(copyPath) : undefined;
    this.#report.after = copy?.cursor;

    const snapshot = await this.#fetchInitialSnapshot();
    if (!snapshot || !(await this.#handleSnapshot(snapshot))) await this.#startFromCopy(copy);
    if (!persistent) this.#keepAlive.unref();
    this.#watchLoop = this.#run();
  }

  override async close(): Promise<void> {
    void super.close();
    this.#closing.abort();
    clearInterval(this.#keepAlive);
    await this.#watchLoop;
    this.#transport.disconnect();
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
        const result = await this.#pool.poll(this.#report, 0, deadline.signal);
        if (result.kind === "rejection") {
          const hint = "Check CONFIG_CENTER_TOKEN and the name of the application.";
          throw new ConfigError("rejected", `Cannot open ${this.#application}: ${this.#pool.lastError}. ${hint}`);
        }
        if (result.kind !== "snapshot") continue;
        if (!result.stale) return result.snapshot;
        stale = result.snapshot;
        this.#report.after = stale.cursor; // so that a second stale node cannot replace it with an older one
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
    const { refusal } = this.#report;
    const { servers, startTimeoutMs } = this.#settings;
    const lastError = this.#pool.lastError ?? `${servers.join(", ")}: no response`;
    const cause = refusal ?? `no snapshot within ${startTimeoutMs} ms (${lastError})`;

    const copyRefusal = copy && (await this.#applyUnlessClosed(copy));
    if (copy && copyRefusal === undefined) {
      this.#report.applied = copy.cursor;
      this.log("warn", `${this.#application} starts with the copy on disk of revision ${copy.revision}: ${cause}`);
    } else if (refusal !== undefined) {
      await this.#pool.sendFinalReport(this.#report, this.#closing.signal);
      throw refusedError(refusal);
    } else {
      const noCopy = copy ? `the copy on disk is refused (${copyRefusal})` : "there is no copy on disk";
      const hint = "Check CONFIG_CENTER_SERVER and the servers.";
      throw new ConfigError("unavailable", `Cannot open ${this.#application}: ${cause}, and ${noCopy}. ${hint}`);
    }
  }

  async #run(): Promise<void> {
    const { signal } = this.#closing;
    try {
      for (;;) {
        const result = await this.#pool.poll(this.#report, LONG_POLL_WAIT_SECONDS, signal);
        if (result.kind !== "snapshot" || (await this.#handleSnapshot(result.snapshot))) continue;
        const subject = `revision ${result.snapshot.revision} of ${this.#application}`;
        this.log("warn", `Refused ${subject}, and kept the old values: ${this.#report.refusal}`);
      }
    } catch (error) {
      if (!signal.aborted) throw error;
    }
  }

  /** Returns whether the snapshot is accepted. */
  async #handleSnapshot(snapshot: RawSnapshot): Promise<boolean> {
    this.#report.after = snapshot.cursor;
    this.#report.refusal = await this.#applyUnlessClosed(snapshot);
    if (this.#report.refusal !== undefined) return false;
    this.#report.applied = snapshot.cursor;
    try {
      if (this.#settings.copyPath) await saveDiskCopy(this.#settings.copyPath, snapshot);
    } catch (error) {
      this.log(
        "warn",
        `Cannot save the copy on disk: ${errorMessage(error)}. Set CONFIG_CENTER_COPIES to another directory.`,
      );
    }
    return true;
  }

  // An asynchronous schema or check can take any time, and `close` must not wait for it.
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
