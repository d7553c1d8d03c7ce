package io.github.configcenter;

/** Follows the value of a client. */
@FunctionalInterface
public interface Listener<T> {
  /**
   * Puts a value to use, or refuses it by throwing. The server gets the reason of a {@link
   * RefusedException}, and only the type of any other exception, whose message can quote values.
   */
  void onChange(T value) throws Exception;
}
