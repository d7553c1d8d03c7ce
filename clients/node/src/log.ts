/** Receives log messages. `console`, pino and winston all implement it. Exceptions that it throws are ignored. */
export interface Logger {
  info(message: string): void;
  warn(message: string): void;
  error(message: string): void;
}

export type LogFunction = (level: keyof Logger, message: string) => void;

export function createLog(logger: Logger | undefined): LogFunction {
  return (level, message) => {
    const line = `config-center: ${message}`;
    try {
      if (logger) logger[level](line);
      else console.error(line);
    } catch {
      // A broken logger must not end the updates.
    }
  };
}
