const BRAND = Symbol.for("config-center.ConfigError");

/** Reports why `open` failed, or why a fake refused its values. Branch on `code`; `message` is meant for people. */
export class ConfigError extends Error {
  override readonly name = "ConfigError";

  constructor(
    /**
     * - `settings`: an option or a variable is invalid.
     * - `rejected`: the server has rejected the request, for example its access key.
     * - `refused`: the schema, the check or a listener has refused the values.
     * - `unavailable`: no server has responded in time, and there is no usable copy on disk.
     */
    readonly code: "settings" | "rejected" | "refused" | "unavailable",
    message: string,
  ) {
    super(message);
    Object.defineProperty(this, BRAND, { value: true });
  }

  /** Also recognizes the errors of the package's other build, in a program that uses both `import` and `require`. */
  static override [Symbol.hasInstance](value: unknown): boolean {
    return this === ConfigError ? BRAND in Object(value) : super[Symbol.hasInstance](value);
  }
}

export function refusedError(reason: string): ConfigError {
  return new ConfigError("refused", `The program has refused its config: ${reason}. Correct the config.`);
}

export function errorMessage(error: unknown): string {
  // A host with several addresses fails with an AggregateError, which has no message.
  if (error instanceof AggregateError && !error.message) return error.errors.map(errorMessage).join(", ");
  const message = typeof error === "string" ? error : (error as Partial<Error> | null | undefined)?.message;
  return typeof message === "string" && message ? message : "an exception without a message";
}
