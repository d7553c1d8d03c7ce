package io.github.configcenter;

/** Decides whether the program can use a value, before any other code sees it. */
@FunctionalInterface
public interface Check<T> {
  /**
   * Refuses the value by throwing. The message goes to the log and the server, so leave secrets out
   * of it.
   */
  void check(T value) throws Exception;
}
