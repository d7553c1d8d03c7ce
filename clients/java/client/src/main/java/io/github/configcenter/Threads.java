package io.github.configcenter;

import java.util.concurrent.Callable;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.function.BooleanSupplier;

/** The library's threads and its clock. A deadline is a value of {@link #now}. */
final class Threads {
  static final long NEVER = Long.MAX_VALUE;

  private static final long ORIGIN = System.nanoTime();

  private Threads() {}

  /** Returns monotonic milliseconds, which are never negative. */
  static long now() {
    return (System.nanoTime() - ORIGIN) / 1_000_000;
  }

  /** The JVM reveals that it is shutting down only by refusing changes to its hooks. */
  static boolean isJvmExiting() {
    try {
      Runtime.getRuntime().removeShutdownHook(new Thread());
      return false;
    } catch (IllegalStateException | SecurityException exitingOrUnknown) {
      return true;
    }
  }

  /** Runs the task in a new thread that does not keep the JVM alive. */
  static void start(String name, Runnable task) {
    Thread thread = new Thread(task, "config-center-" + name);
    thread.setDaemon(true);
    thread.start();
  }

  /** Like {@link #start}, for a task with a result. */
  static <V> Future<V> call(String name, Callable<V> task) {
    FutureTask<V> future = new FutureTask<>(task);
    start(name, future);
    return future;
  }

  /**
   * Waits on a monitor that this thread holds. Returns the condition, which is false after the
   * deadline or an interrupt.
   */
  static boolean await(Object monitor, BooleanSupplier condition, long deadline) {
    try {
      for (long left; !condition.getAsBoolean() && (left = deadline - now()) > 0; ) {
        monitor.wait(left);
      }
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    }
    return condition.getAsBoolean();
  }
}
