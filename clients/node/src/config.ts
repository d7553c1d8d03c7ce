/// <reference lib="esnext.disposable" preserve="true" />
import { decode, type DecodeResult, type Frozen, type Schema } from "./decode.js";
import { ConfigError, errorMessage } from "./error.js";
import { type LogFunction, type Logger, createLog } from "./log.js";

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
   * The message of the error goes to the server and the log, so leave values out of it.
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

/** Gives a program its current config. `open` and `Fake.open` create one, and the caller closes it. */
export interface Config<T = Values> extends AsyncDisposable {
  /** Returns the last accepted value, deeply frozen. It does no I/O, and still works after `close`. */
  readonly value: Frozen<T>;
  /** Returns the last accepted value together with its revision. */
  readonly snapshot: Snapshot<T>;
  /**
   * Calls the listener with the current value before it returns, and then with each new value, in order.
   * An asynchronous listener is not awaited. An exception or a rejection is logged, and the listener stays registered.
   * Returns a function that removes the listener.
   */
  onChange(listener: (value: Frozen<T>) => unknown, options?: ListenerOptions): () => void;
  /** Stops watching for changes, without waiting for a server or a running check. It is idempotent. */
  close(): Promise<void>;
}

/** What a client and a fake share: decoding, the check, the current snapshot and the listeners. */
export abstract class BaseConfig<T> implements Config<T> {
  protected readonly log: LogFunction;
  readonly #schema: ConfigOptions<T>["schema"];
  readonly #check: ConfigOptions<T>["check"];
  readonly #listeners = new Set<(value: Frozen<T>) => void>();
  readonly #loggedKeys = new Set<string>();
  #snapshot!: Snapshot<T>; // set before the program gets this object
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

  onChange(listener: (value: Frozen<T>) => unknown, { signal }: ListenerOptions = {}): () => void {
    const callListener = async (value: Frozen<T>) => {
      try {
        await listener(value);
      } catch (error) {
        this.log("error", `A listener has failed: ${(error instanceof Error && error.stack) || errorMessage(error)}`);
      }
    };
    const remove = () => {
      this.#listeners.delete(callListener);
      signal?.removeEventListener("abort", remove);
    };
    if (!signal?.aborted) {
      this.#listeners.add(callListener);
      signal?.addEventListener("abort", remove);
      void callListener(this.value);
    }
    return remove;
  }

  async close(): Promise<void> {
    this.#closed = true;
    this.#listeners.clear();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  /** Gives the values in `body` to the program, or returns the reason for refusing them. Calls must not overlap. */
  protected async apply({ body, revision }: { body: string; revision: number }): Promise<string | undefined> {
    const decoded = await this.#decodeAndCheck(body);
    if (decoded.refusal !== undefined) return truncateUtf8(decoded.refusal, 300);
    if (this.#closed) return undefined;
    this.#snapshot = Object.freeze({ value: decoded.value, revision });
    // A listener can add and remove others.
    for (const callListener of [...this.#listeners]) if (this.#listeners.has(callListener)) callListener(decoded.value);
    return undefined;
  }

  async #decodeAndCheck(body: string): Promise<DecodeResult<Frozen<T>>> {
    const decoded = await decode(body, this.#schema);
    if (decoded.refusal !== undefined) return decoded;
    this.#logUnused(decoded.unused);
    try {
      // The type forbids a predicate, but in JavaScript one would silently accept everything.
      const result: unknown = await this.#check?.(decoded.value);
      return result === false ? { refusal: "the check has returned false" } : decoded;
    } catch (error) {
      return { refusal: errorMessage(error) };
    }
  }

  #logUnused(unused: string[]): void {
    const keys = unused.filter((key) => !this.#loggedKeys.has(key)).sort();
    for (const key of keys) this.#loggedKeys.add(key);
    if (keys.length > 0) this.log("warn", `No field takes these keys, so they have no effect: ${keys.join(", ")}`);
  }
}

function truncateUtf8(text: string, maxBytes: number): string {
  const buffer = Buffer.alloc(maxBytes);
  return buffer.toString("utf8", 0, buffer.write(text)); // writes only whole characters
}
