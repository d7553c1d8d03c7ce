package io.github.configcenter;

import java.util.Set;

/** Turns the values of a snapshot into a type of the program. */
interface Decoder {
  /**
   * Adds the keys that no field takes to {@code unused}.
   *
   * @throws RefusedException with a reason that names the key, and never quotes the value
   */
  Object decode(Node node, Set<String> unused);
}
