package io.github.configcenter;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.nio.CharBuffer;

/**
 * The values do not fit the type, or the check or a listener refused them. A check or a listener
 * can throw it to choose the reason that the server gets.
 */
public final class RefusedException extends ConfigException {
  private static final long serialVersionUID = 1;
  private static final int MAX_REASON_BYTES = 300;

  private final String reason;

  /** Secrets are removed from it before it is shortened. */
  final transient String fullReason;

  /** The reason goes to the log and the server, without the secrets of the configs. */
  public RefusedException(String reason) {
    super("The program refused its config: " + shorten(reason) + ". Publish a corrected config.");
    this.reason = shorten(reason);
    fullReason = reason == null ? this.reason : reason;
  }

  /** Returns what the server is told: at most 300 bytes, and never nothing. */
  public String reason() {
    return reason;
  }

  private static String shorten(String reason) {
    if (reason == null || reason.isEmpty()) {
      return "no reason given";
    }
    // The encoder stops before the first character that does not fit.
    CharBuffer characters = CharBuffer.wrap(reason);
    UTF_8.newEncoder().encode(characters, ByteBuffer.allocate(MAX_REASON_BYTES), true);
    return reason.substring(0, characters.position());
  }
}
