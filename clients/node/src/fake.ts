import { BaseConfig, type ConfigOptions, type Values } from "./config.js";
import { refusedError } from "./error.js";
import type { Format } from "./values.js";

/** Configures `Fake.open`. */
export interface FakeOptions<T> extends ConfigOptions<T> {
  /** The format of the config that the values stand for: with `env`, `{ PORT: "80" }` fills `port: z.int()`. */
  format?: Format;
}

/** A `Config` for unit tests. It decodes, checks and calls listeners as a client does, without a server or a disk. */
export class Fake<T = Values> extends BaseConfig<T> {
  #format: Format = "json";
  #revision = 0;
  #previous: Promise<unknown> = Promise.resolve();

  /** Starts with `values` at revision 1. Rejects with a `ConfigError` if they are refused. */
  static async open<T = Values>(values: object, options: FakeOptions<T> = {}): Promise<Fake<T>> {
    const fake = new Fake(options);
    fake.#format = options.format ?? fake.#format;
    await fake.set(values);
    return fake;
  }

  /**
   * Replaces all values, which must be JSON data, and resolves after the listeners were called.
   * If the values are refused, it rejects with a `ConfigError`, and the old ones stay.
   */
  async set(values: object): Promise<void> {
    const snapshot = { body: JSON.stringify({ values, formats: { "": this.#format } }), revision: ++this.#revision };
    const applied = this.#previous.then(() => this.apply(snapshot));
    this.#previous = applied;
    const refusal = await applied;
    if (refusal !== undefined) throw refusedError(refusal);
  }
}
