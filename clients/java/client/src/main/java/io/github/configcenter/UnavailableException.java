package io.github.configcenter;

/** No server sent a snapshot within the start timeout, and there is no usable copy on disk. */
public final class UnavailableException extends ConfigException {
  private static final long serialVersionUID = 1;

  private final boolean copyLacksSecrets;

  UnavailableException(String message) {
    this(message, false);
  }

  UnavailableException(String message, boolean copyLacksSecrets) {
    super(message);
    this.copyLacksSecrets = copyLacksSecrets;
  }

  /**
   * Tells whether the copy on disk was saved without its secrets. A program that would otherwise go
   * on with its defaults must not do so then, because they would replace its passwords.
   */
  public boolean copyLacksSecrets() {
    return copyLacksSecrets;
  }
}
