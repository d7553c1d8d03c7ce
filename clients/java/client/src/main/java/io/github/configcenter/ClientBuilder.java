package io.github.configcenter;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * The options of a client. An option that is null or empty takes its default. The CONFIG_CENTER_*
 * names are environment variables.
 */
public final class ClientBuilder<T> {
  final String application;
  final Class<T> type;

  /** Holds the options that replace a variable, by its name without CONFIG_CENTER_. */
  final Map<String, String> variables = new HashMap<>();

  Check<? super T> check;
  List<String> profiles = Collections.emptyList();
  List<String> configs = Collections.emptyList();
  List<String> restartKeys = Collections.emptyList();
  Duration startTimeout;
  boolean resolve;
  boolean confirmsStart;
  boolean saysGoodbye;

  ClientBuilder(String application, Class<T> type) {
    this.application = Objects.requireNonNull(application, "application");
    this.type = Objects.requireNonNull(type, "type");
  }

  /** Sets the server URLs. They default to CONFIG_CENTER_SERVER, then to http://127.0.0.1:8848. */
  public ClientBuilder<T> servers(String... urls) {
    return set("SERVER", String.join(",", Settings.split(urls)));
  }

  /**
   * Sets the access key. It defaults to CONFIG_CENTER_TOKEN, unless the token file option is set.
   */
  public ClientBuilder<T> token(String token) {
    return set("TOKEN", token);
  }

  /**
   * Names a file that holds an access key or token, and is reread for every request. It defaults to
   * CONFIG_CENTER_TOKEN_FILE.
   */
  public ClientBuilder<T> tokenFile(Path file) {
    return set("TOKEN_FILE", file);
  }

  /**
   * Names a PEM file of trusted certificate authorities. It defaults to CONFIG_CENTER_CA_FILE, then
   * to the JVM's trust store.
   */
  public ClientBuilder<T> caFile(Path file) {
    return set("CA_FILE", file);
  }

  /**
   * Names a PEM client certificate and its unencrypted key, which are reread for each connection.
   * They default to CONFIG_CENTER_CERT_FILE and CONFIG_CENTER_CERT_KEY_FILE.
   */
  public ClientBuilder<T> clientCertificate(Path certificate, Path key) {
    return set("CERT_FILE", certificate).set("CERT_KEY_FILE", key);
  }

  /**
   * Identifies this instance in gray releases. It defaults to CONFIG_CENTER_INSTANCE, then to the
   * host name.
   */
  public ClientBuilder<T> instance(String name) {
    return set("INSTANCE", name);
  }

  /**
   * Sets labels that gray releases can select, such as {@code zone=a}. They default to
   * CONFIG_CENTER_LABELS.
   */
  public ClientBuilder<T> labels(String... labels) {
    return set("LABELS", String.join(",", Settings.split(labels)));
  }

  /**
   * Names the directory for the copy on disk, or is {@code none} to keep no copy. It defaults to
   * CONFIG_CENTER_COPIES, then to config-center in $XDG_CACHE_HOME or ~/.cache.
   */
  public ClientBuilder<T> copies(String directory) {
    return set("COPIES", directory);
  }

  /**
   * Sets a long random text that encrypts the copy on disk. It defaults to CONFIG_CENTER_COPY_KEY,
   * then to the access key. With neither, as with a workload token, the copy lacks the secrets.
   */
  public ClientBuilder<T> copyKey(String key) {
    return set("COPY_KEY", key);
  }

  /**
   * Names this process's Prometheus metrics, whose HTTP requests are then reported. It defaults to
   * CONFIG_CENTER_METRICS_URL.
   */
  public ClientBuilder<T> metricsUrl(String url) {
    return set("METRICS_URL", url);
  }

  /**
   * Names this process's health check, whose result is then reported. It defaults to
   * CONFIG_CENTER_HEALTH_URL.
   */
  public ClientBuilder<T> healthUrl(String url) {
    return set("HEALTH_URL", url);
  }

  /** Sets the active profiles. With {@code eu}, order-eu.yaml overrides order.yaml. */
  public ClientBuilder<T> profiles(String... profiles) {
    this.profiles = Settings.split(profiles);
    return this;
  }

  /**
   * Names the configs to merge; the last one wins. By default, all configs with keys are merged.
   */
  public ClientBuilder<T> configs(String... names) {
    configs = Settings.split(names);
    return this;
  }

  /**
   * Makes the server replace placeholders such as <code>${server.port}</code>. It is off by
   * default.
   */
  public ClientBuilder<T> resolve(boolean resolve) {
    this.resolve = resolve;
    return this;
  }

  /**
   * Names the keys that the program only reads at its start; {@code server} also covers {@code
   * server.port}. A change of one is logged and reported as needing a restart.
   */
  public ClientBuilder<T> restartKeys(String... keys) {
    restartKeys = Settings.split(keys);
    return this;
  }

  /**
   * Limits how long {@link #open} waits for a server before it falls back to the copy on disk. It
   * defaults to 10 seconds.
   */
  public ClientBuilder<T> startTimeout(Duration timeout) {
    startTimeout = timeout;
    return this;
  }

  /** Sets the check of the first value and of each change. */
  public ClientBuilder<T> check(Check<? super T> check) {
    this.check = check;
    return this;
  }

  /**
   * Says that only the program's own start proves the first value. Until {@link
   * ConfigClient#started}, the value is reported as being applied and is not saved as the copy on
   * disk, and changes wait. So a check that is set meanwhile sees every change. It is off by
   * default.
   */
  public ClientBuilder<T> confirmsStart(boolean confirmsStart) {
    this.confirmsStart = confirmsStart;
    return this;
  }

  /**
   * Promises that the program closes the client at every planned exit, including one by SIGTERM.
   * The server then counts every other end as a crash. It is off by default, because the JVM does
   * not tell a library with which status it exits.
   */
  public ClientBuilder<T> saysGoodbye(boolean saysGoodbye) {
    this.saysGoodbye = saysGoodbye;
    return this;
  }

  /**
   * Returns after the first accepted snapshot. Daemon threads then follow changes.
   *
   * @throws SettingsException if an option, a variable or the type is invalid
   * @throws RejectedException if the server rejects the access key or the application
   * @throws RefusedException if neither the snapshot nor the copy on disk is accepted
   * @throws UnavailableException if there is neither a server nor a copy, or this thread is
   *     interrupted
   */
  public ConfigClient<T> open() {
    RemoteClient<T> client = new RemoteClient<>(new Settings(this, System.getenv()), type, check);
    client.start();
    return client;
  }

  private ClientBuilder<T> set(String variable, Object value) {
    variables.put(variable, value == null || value.toString().isEmpty() ? null : value.toString());
    return this;
  }
}
