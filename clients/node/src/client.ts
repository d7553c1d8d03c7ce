import { BaseConfig, type Config, type Values } from "./config.js";
import { readCopy, writeCopy } from "./copy.js";
import { ConfigError, messageOf, refused } from "./error.js";
import type { RawSnapshot, Report } from "./protocol.js";
import { Servers } from "./servers.js";
import { type Options, type Settings, settingsOf } from "./settings.js";
import { Transport } from "./transport.js";

const WAIT_SECONDS = 10;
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
  const client = new Client(application, options);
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

class Client<T> extends BaseConfig<T> {
  readonly #application: string;
  readonly #settings: Settings;
  readonly #transport: Transport;
  readonly #servers: Servers;
  readonly #report: Report = {};
  readonly #closing = new AbortController();
  // No other timer or socket of the client keeps the process alive.
  readonly #keepAlive: NodeJS.Timeout;
  #following: Promise<void> | undefined;

  constructor(application: string, options: Options<T>) {
    super(options);
    this.#application = application;
    this.#settings = settingsOf(application, options);
    this.#transport = new Transport(this.#settings);
    this.#servers = new Servers(this.#settings.servers, this.#transport, this.log);
    this.#keepAlive = setInterval(() => {}, MAX_TIMER_MS);
  }

  async start(persistent: boolean): Promise<void> {
    await this.#transport.checkCredentials();
    const { copyFile } = this.#settings;
    const copy = copyFile ? await readCopy(copyFile) : undefined;
    this.#report.after = copy?.cursor;

    const snapshot = await this.#firstSnapshot();
    if (!snapshot || !(await this.#receive(snapshot))) await this.#startWithCopy(copy);
    if (!persistent) this.#keepAlive.unref();
    this.#following = this.#follow();
  }

  override async close(): Promise<void> {
    void super.close();
    this.#closing.abort();
    clearInterval(this.#keepAlive);
    await this.#following;
    this.#transport.disconnect();
  }

  /** Returns nothing if there is no snapshot within the start timeout. */
  async #firstSnapshot(): Promise<RawSnapshot | undefined> {
    this.#closing.signal.throwIfAborted();
    const deadline = new AbortController();
    const end = () => deadline.abort();
    const timer = setTimeout(end, Math.min(this.#settings.startTimeoutMs, MAX_TIMER_MS));
    this.#closing.signal.addEventListener("abort", end);
    let stale: RawSnapshot | undefined;
    try {
      while (!stale || !this.#servers.allAsked) {
        const outcome = await this.#servers.ask(this.#report, 0, deadline.signal);
        if (outcome.kind === "rejection") {
          const advice = "Check CONFIG_CENTER_TOKEN and the name of the application.";
          throw new ConfigError("rejected", `Cannot open ${this.#application}: ${this.#servers.lastError}. ${advice}`);
        }
        if (outcome.kind !== "snapshot") continue;
        if (!outcome.stale) return outcome.snapshot;
        stale = outcome.snapshot;
        this.#report.after = stale.cursor; // so that a second stale node cannot replace it with an older one
      }
    } catch (error) {
      if (!deadline.signal.aborted || this.#closing.signal.aborted) throw error;
      this.#transport.disconnect();
    } finally {
      clearTimeout(timer);
      this.#closing.signal.removeEventListener("abort", end);
    }
    return stale;
  }

  async #startWithCopy(copy: RawSnapshot | undefined): Promise<void> {
    const { refusal } = this.#report;
    const { servers, startTimeoutMs } = this.#settings;
    const lastError = this.#servers.lastError ?? `${servers.join(", ")}: no response`;
    const cause = refusal ?? `no snapshot within ${startTimeoutMs} ms (${lastError})`;

    const copyRefusal = copy && (await this.#offerUnlessClosed(copy));
    if (copy && copyRefusal === undefined) {
      this.#report.applied = copy.cursor;
      this.log("warn", `${this.#application} starts with the copy on disk of revision ${copy.revision}: ${cause}`);
    } else if (refusal !== undefined) {
      await this.#servers.sendLastReport(this.#report, this.#closing.signal);
      throw refused(refusal);
    } else {
      const noCopy = copy ? `the copy on disk is refused (${copyRefusal})` : "there is no copy on disk";
      const advice = "Check CONFIG_CENTER_SERVER and the servers.";
      throw new ConfigError("unavailable", `Cannot open ${this.#application}: ${cause}, and ${noCopy}. ${advice}`);
    }
  }

  async #follow(): Promise<void> {
    const { signal } = this.#closing;
    try {
      for (;;) {
        const outcome = await this.#servers.ask(this.#report, WAIT_SECONDS, signal);
        if (outcome.kind !== "snapshot" || (await this.#receive(outcome.snapshot))) continue;
        const what = `revision ${outcome.snapshot.revision} of ${this.#application}`;
        this.log("warn", `Refused ${what}, and kept the old values: ${this.#report.refusal}`);
      }
    } catch (error) {
      if (!signal.aborted) throw error;
    }
  }

  /** Returns whether the snapshot is accepted. */
  async #receive(snapshot: RawSnapshot): Promise<boolean> {
    this.#report.after = snapshot.cursor;
    this.#report.refusal = await this.#offerUnlessClosed(snapshot);
    if (this.#report.refusal !== undefined) return false;
    this.#report.applied = snapshot.cursor;
    try {
      if (this.#settings.copyFile) await writeCopy(this.#settings.copyFile, snapshot);
    } catch (error) {
      this.log(
        "warn",
        `Cannot save the copy on disk: ${messageOf(error)}. Set CONFIG_CENTER_COPIES to another folder.`,
      );
    }
    return true;
  }

  // An asynchronous schema or check can take any time, and `close` must not wait for it.
  #offerUnlessClosed(snapshot: RawSnapshot): Promise<string | undefined> {
    const { signal } = this.#closing;
    return new Promise((resolve, reject) => {
      signal.throwIfAborted();
      signal.addEventListener("abort", reject);
      this.offer(snapshot)
        .then(resolve, reject)
        .finally(() => signal.removeEventListener("abort", reject));
    });
  }
}
