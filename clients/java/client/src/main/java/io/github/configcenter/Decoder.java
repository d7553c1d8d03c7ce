package io.github.configcenter;

/** Turns the values of a snapshot into a type of the program. */
interface Decoder {
  /**
   * Notes in {@code keys} which fields take which keys.
   *
   * @throws RefusedException with a reason that names the key, and never quotes the value
   */
  Object decode(Node node, KeyUsage keys);
}
