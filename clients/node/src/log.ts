/** Fits `console`, pino and winston. */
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
