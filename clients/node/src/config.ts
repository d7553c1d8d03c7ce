/// <reference lib="esnext.disposable" preserve="true" />
import type { IncomingMessage, ServerResponse } from "node:http";
import { decode, type DecodeResult, type Frozen, type Schema } from "./decode.js";
import { ConfigError, errorMessage } from "./error.js";
import { findMisspelling, type KeyUsage } from "./keys.js";
import { type LogFunction, type Logger, createLog } from "./log.js";
import type { RawSnapshot } from "./protocol.js";
import { redact } from "./redaction.js";
import { Counts, httpOutcome, isProbe, type Outcome } from "./requests.js";
import { secretTexts, takesAny } from "./secrets.js";

/** Describes the value of a config that was opened without a schema. */
export type Values = Record<string, unknown>;

/** Holds the merged configs of an application at one revision. It is immutable. */
export interface Snapshot<T> {
  readonly value: Frozen<T>;
  readonly revision: number;
}

/** Holds the options that `open` and `Fake.open` both accept. */
export interface ConfigOptions<T> {
  /** Decodes each snapshot, and gives the value its type and defaults. Without it, the value is the plain JSON. */
  schema?: Schema<T>;
  /**
   * Runs after the schema, and before the program gets the value. To refuse the value, throw or reject.
   * The message of the error goes to the server and the log, without the secrets of the configs.
   */
  check?: (value: Frozen<T>) => void | Promise<void>;
  /** Receives the client's log messages. By default they go to standard error. */
  logger?: Logger;
}

/** Configures `Config.onChange`. */
export interface ListenerOptions {
  /** Removes the listener when it is aborted. */
  signal?: AbortSignal;
}

/** Is a middleware for Express or Connect. With `node:http`, call it first in the handler, without `next`. */
export type Middleware = (request: unknown, response: ServerResponse, next?: () => void) => void;

/** Gives a program its current config. `open` and `Fake.open` create one, and the caller closes it. */
export interface Config<T = Values> extends AsyncDisposable {
  /** Returns the last accepted value, deeply frozen. It does no I/O, and still works after `close`. */
  readonly value: Frozen<T>;
  /** Returns the last accepted value together with its revision. */
  readonly snapshot: Snapshot<T>;
  /**
   * Calls the listener with the current value before it returns, and then with each new value, in order.
   * Listeners are awaited one at a time, and later changes wait for them. Returns a function that removes the listener.
   *
   * An exception or a rejection refuses the change: the previous value returns, and the listeners that got the new one
   * are called with it. In the first call, it is reported as a refusal, too, but the value stays.
   */
  onChange(listener: (value: Frozen<T>) => unknown, options?: ListenerOptions): () => void;
  /** Counts a finished unit of work. Rollouts compare these counts. */
  recordRequest(durationMs: number, failed?: boolean): void;
  /** Reports whether the process can do its work, until the next call. Do not call it for a shutdown. */
  setHealthy(healthy: boolean): void;
  /** Returns a middleware that records each request, by the time until its response starts. It skips probes. */
  middleware(): Middleware;
  /**
   * Stops watching for changes, and tells the server that this end is planned. After an uncaught exception, or if
   * `process.exitCode` is an error, it leaves that to an exit with status 0.
   * Waits at most a second for the server, and not for a running check or listener. It is idempotent.
   */
  close(): Promise<void>;
}

type Offer = Pick<RawSnapshot, "body" | "revision"> & Partial<RawSnapshot>;

interface Listener<T> {
  readonly callback: (value: Frozen<T>) => unknown;
  seen?: Snapshot<T>;
  firstCall?: Promise<unknown>;
}

/** What a client and a fake share: decoding, the check, the current snapshot and the listeners. */
export abstract class BaseConfig<T> implements Config<T> {
  protected readonly log: LogFunction;
  protected readonly work: { healthy?: boolean; counts?: Counts } = {};
  protected probePaths: readonly string[] = [];
  /** Differs from `snapshot` while listeners run. */
  protected accepted!: Snapshot<T>;
  protected acceptedKeys: KeyUsage = { unused: [], unusedPointers: new Set(), fields: new Map() };
  readonly #schema: ConfigOptions<T>["schema"];
  readonly #check: ConfigOptions<T>["check"];
  readonly #listeners = new Set<Listener<T>>();
  readonly #loggedKeys = new Set<string>();
  #snapshot!: Snapshot<T>; // set before the program gets this object
  #acceptedOffer: Offer | undefined;
  #closed = false;

  protected constructor({ schema, check, logger }: ConfigOptions<T>) {
    if (schema !== undefined && typeof schema?.["~standard"]?.validate !== "function") {
      throw new ConfigError("settings", "The schema is not a Standard Schema. Use a validator such as zod or valibot.");
    }
    this.#schema = schema;
    this.#check = check;
    this.log = createLog(logger);
  }

  get value(): Frozen<T> {
    return this.#snapshot.value;
  }

  get snapshot(): Snapshot<T> {
    return this.#snapshot;
  }

  onChange(callback: (value: Frozen<T>) => unknown, { signal }: ListenerOptions = {}): () => void {
    const listener: Listener<T> = { callback };
    const remove = () => {
      this.#listeners.delete(listener);
      signal?.removeEventListener("abort", remove);
    };
    if (!signal?.aborted) {
      const snapshot = this.#snapshot;
      this.#listeners.add(listener);
      signal?.addEventListener("abort", remove);
      listener.firstCall = this.#call(listener).then((reason) => reason && this.refuseCurrent(snapshot, reason));
    }
    return remove;
  }

  recordRequest(durationMs: number, failed = false): void {
    this.#record(durationMs, failed ? "failed" : "ok");
  }

  setHealthy(healthy: boolean): void {
    if (this.work.healthy === undefined) this.reportNow();
    this.work.healthy = Boolean(healthy);
  }

  middleware(): Middleware {
    this.#startCounting();
    return (request, response, next) => {
      // Express takes the path at which a router is mounted out of `url`.
      const { url = "", originalUrl = url } = (request ?? {}) as Partial<IncomingMessage> & { originalUrl?: string };
      if (isProbe(originalUrl.split("?")[0]!, this.probePaths)) return next?.();
      const startedAt = performance.now();
      const { writeHead } = response;
      let isRecorded = false;
      const record = () => {
        if (!isRecorded) this.#record(performance.now() - startedAt, httpOutcome(String(response.statusCode)));
        isRecorded = true;
      };
      // A response has no event for its header, but each way of sending one calls this method.
      response.writeHead = function (this: ServerResponse, ...args: unknown[]) {
        const result: ServerResponse = Reflect.apply(writeHead, this, args);
        record();
        return result;
      };
      response.once("close", record);
      next?.();
    };
  }

  async close(): Promise<void> {
    this.#closed = true;
    this.#listeners.clear();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  /** Lets the real client tell the server of news before its wait ends. */
  protected reportNow(): void {}

  /** Lets the real client report that the first call of a listener has failed. */
  protected refuseCurrent(_snapshot: Snapshot<T>, _reason: string): void {}

  /** Gives the values in `body` to the program, or returns the reason for refusing them. Calls must not overlap. */
  protected async apply(raw: Offer): Promise<string | undefined> {
    const decoded = await this.#decodeAndCheck(raw);
    if (decoded.refusal !== undefined) {
      const secrets = [raw, this.#acceptedOffer].flatMap((held) => (held?.secret ? secretTexts(held.body) : []));
      return truncateUtf8(redact(decoded.refusal, secrets), 300);
    }
    if (this.#closed) return undefined;
    this.#snapshot = Object.freeze({ value: decoded.value, revision: raw.revision });
    for (const listener of this.#listeners) {
      const refusal = await this.#catchUp(listener);
      if (refusal === undefined) continue;
      this.#snapshot = this.accepted;
      for (const other of this.#listeners) await this.#catchUp(other);
      return refusal;
    }
    this.accepted = this.#snapshot;
    this.acceptedKeys = decoded.keys;
    this.#acceptedOffer = raw;
    return undefined;
  }

  async #catchUp(listener: Listener<T>): Promise<string | undefined> {
    await listener.firstCall;
    return listener.seen !== this.#snapshot && this.#listeners.has(listener) ? this.#call(listener) : undefined;
  }

  /** Returns the reason for a refusal if the listener fails. */
  async #call(listener: Listener<T>): Promise<string | undefined> {
    const { callback } = listener;
    listener.seen = this.#snapshot;
    try {
      await callback(this.value);
      return undefined;
    } catch (error) {
      this.log("error", `A listener has failed: ${(error instanceof Error && error.stack) || errorMessage(error)}`);
      const type = error instanceof Error ? error.constructor.name : typeof error; // The message can quote values.
      return truncateUtf8(`${callback.name ? `the listener ${callback.name}` : "a listener"} has thrown ${type}`, 300);
    }
  }

  #record(durationMs: number, outcome: Outcome): void {
    const counts = this.#startCounting();
    counts.add(outcome);
    if (durationMs > 1000) counts.slow++;
    if (Number.isFinite(durationMs) && durationMs > 0) counts.milliseconds += durationMs;
  }

  #startCounting(): Counts {
    if (!this.work.counts) this.reportNow();
    return (this.work.counts ??= new Counts());
  }

  async #decodeAndCheck({ body, rollback, omitted = [] }: Offer): Promise<DecodeResult<Frozen<T>>> {
    const decoded = await decode(body, this.#schema);
    if (decoded.refusal !== undefined) return decoded;
    if (takesAny(omitted, decoded.keys.unusedPointers)) return { refusal: "it lacks a secret that the program takes" };
    this.#logUnused(decoded.keys.unused);
    // A rollback may bring back a misspelled key, and must get through all the same.
    const refusal = rollback ? undefined : findMisspelling(decoded.keys, this.acceptedKeys);
    if (refusal !== undefined) return { refusal };
    try {
      // The type forbids a predicate, but in JavaScript one would silently accept everything.
      const result: unknown = await this.#check?.(decoded.value);
      return result === false ? { refusal: "the check has returned false" } : decoded;
    } catch (error) {
      return { refusal: errorMessage(error) };
    }
  }

  #logUnused(unused: string[]): void {
    const keys = unused.filter((key) => !this.#loggedKeys.has(key));
    for (const key of keys) this.#loggedKeys.add(key);
    if (keys.length > 0) this.log("warn", `No field takes these keys, so they have no effect: ${keys.join(", ")}`);
  }
}

function truncateUtf8(text: string, maxBytes: number): string {
  const buffer = Buffer.alloc(maxBytes);
  return buffer.toString("utf8", 0, buffer.write(text)); // writes only whole characters
}
