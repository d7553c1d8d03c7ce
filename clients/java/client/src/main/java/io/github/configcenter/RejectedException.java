package io.github.configcenter;

/**
 * The server rejected the request, for example its access key. Another server would do the same.
 */
public final class RejectedException extends ConfigException {
  private static final long serialVersionUID = 1;

  private final int status;

  RejectedException(String message, int status) {
    super(message);
    this.status = status;
  }

  /** Returns the HTTP status, which is 404 if the application has no configs. */
  public int status() {
    return status;
  }
}
