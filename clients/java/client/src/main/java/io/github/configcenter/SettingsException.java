package io.github.configcenter;

/** An option, a variable, a file that they name or the program's type is invalid. */
public final class SettingsException extends ConfigException {
  private static final long serialVersionUID = 1;

  SettingsException(String message) {
    super(message);
  }
}
