package io.github.configcenter;

/** The base class of this library's exceptions. No message quotes a config value. */
public abstract class ConfigException extends RuntimeException {
  private static final long serialVersionUID = 1;

  ConfigException(String message) {
    super(message);
  }
}
