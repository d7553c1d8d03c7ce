package io.github.configcenter.spring;

import java.util.concurrent.atomic.LongAdder;
import java.util.logging.Handler;
import java.util.logging.Level;
import java.util.logging.LogRecord;
import java.util.logging.Logger;

/**
 * Counts the errors that the starter and the client log. They are taken off the application's,
 * because the refusal of one change must not count against another.
 */
final class OwnErrors extends Handler {
  private static final LongAdder COUNT = new LongAdder();

  /** Without this reference, the logger could be collected together with its handler. */
  private static final Logger OF_CLIENT = Logger.getLogger("io.github.configcenter");

  static {
    OF_CLIENT.addHandler(new OwnErrors());
  }

  private OwnErrors() {}

  /** The cause can be null. */
  static void log(String message, Throwable cause) {
    if (Guard.log.isErrorEnabled()) {
      COUNT.increment();
      Guard.log.error(message, cause);
    }
  }

  static long count() {
    return COUNT.sum();
  }

  @Override
  public void publish(LogRecord entry) {
    if (Level.SEVERE.equals(entry.getLevel())
        && OF_CLIENT.getName().equals(entry.getLoggerName())) {
      COUNT.increment();
    }
  }

  @Override
  public void flush() {
    // Nothing is buffered.
  }

  @Override
  public void close() {
    // Nothing is open.
  }
}
