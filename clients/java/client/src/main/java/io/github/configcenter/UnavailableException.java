package io.github.configcenter;

/** No server sent a snapshot within the start timeout, and there is no usable copy on disk. */
public final class UnavailableException extends ConfigException {
  private static final long serialVersionUID = 1;

  UnavailableException(String message) {
    super(message);
  }
}
