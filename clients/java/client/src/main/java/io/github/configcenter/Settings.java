package io.github.configcenter;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.JsonObject;
import java.io.IOException;
import java.net.InetAddress;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.URLEncoder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.Paths;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Options, variables and defaults, combined and validated. */
final class Settings {
  static final String VERSION = "2.1.0";

  final String application;
  final String path;
  final List<URI> servers;
  final String instance;
  final String labels;
  final JsonObject selection = new JsonObject();
  final List<String> restartKeys;
  final long startTimeoutMillis;
  final boolean confirmsStart;
  final boolean saysGoodbye;

  // These are null if they are not set.
  final Path caFile;
  final Path certFile;
  final Path certKeyFile;
  final Path copies;
  final URI metricsUrl;
  final URI healthUrl;
  private final String token;
  private final Path tokenFile;
  private final String copyKey;

  /** Throws SettingsException. */
  Settings(ClientBuilder<?> options, Map<String, String> environment) {
    Function<String, String> variable =
        name -> emptyToNull(environment.get("CONFIG_CENTER_" + name));
    Function<String, String> setting =
        name -> or(options.variables.get(name), variable.apply(name));
    Function<String, Path> file = setting.andThen(name -> name == null ? null : Paths.get(name));

    application = options.application;
    path = requestPath(application, variable.apply("ENVIRONMENT"));
    List<String> urls = split(setting.apply("SERVER"));
    servers =
        (urls.isEmpty() ? Stream.of("127.0.0.1") : urls.stream())
            .map(Settings::serverUrl)
            .distinct()
            .sorted(Comparator.comparing(URI::toString))
            .collect(Collectors.toList());
    token =
        options.variables.get("TOKEN_FILE") != null
            ? options.variables.get("TOKEN")
            : setting.apply("TOKEN");
    tokenFile = file.apply("TOKEN_FILE");
    caFile = file.apply("CA_FILE");
    certFile = file.apply("CERT_FILE");
    certKeyFile = or(file.apply("CERT_KEY_FILE"), certFile);
    if (certKeyFile != null && certFile == null) {
      throw new SettingsException(
          "The key of a client certificate is set, but no certificate. Set both.");
    }
    instance = setting.apply("INSTANCE") != null ? setting.apply("INSTANCE") : hostName();
    labels = String.join(",", split(setting.apply("LABELS")));
    if ((instance + labels).chars().anyMatch(Character::isISOControl)) {
      throw new SettingsException(
          "The name or the labels of the instance contain control characters. Remove them.");
    }
    copies = copiesDirectory(options.variables.get("COPIES"), environment);
    copyKey = setting.apply("COPY_KEY");
    metricsUrl = probeUrl("metrics", setting.apply("METRICS_URL"));
    healthUrl = probeUrl("health", setting.apply("HEALTH_URL"));
    if (!options.configs.isEmpty()) {
      selection.add("configs", Json.array(options.configs));
    }
    if (!options.profiles.isEmpty()) {
      selection.add("profiles", Json.array(options.profiles));
    }
    if (options.resolve) {
      selection.addProperty("resolve", true);
    }
    restartKeys = options.restartKeys;
    confirmsStart = options.confirmsStart;
    saysGoodbye = options.saysGoodbye;
    startTimeoutMillis = or(options.startTimeout, Duration.ofSeconds(10)).toMillis();
    if (startTimeoutMillis <= 0) {
      throw new SettingsException("The start timeout is not positive. Set it to some seconds.");
    }
  }

  /**
   * Returns the key of the copy on disk, or null. A token other than an access key changes too
   * often to be one. Throws SettingsException.
   */
  String copyKey() {
    if (copyKey != null) {
      return copyKey;
    }
    String key = readToken();
    return key.startsWith("ck_") ? key : null;
  }

  private String readToken() {
    String key = token != null ? token.trim() : tokenFile != null ? readTokenFile() : "";
    if (!key.matches("[!-~]*")) {
      throw new SettingsException(
          "The token contains spaces, control or non-ASCII characters. Copy it again.");
    }
    return key;
  }

  /** Reads the token file, or throws SettingsException. No value contains a line break. */
  Map<String, String> headers() {
    String key = readToken();
    Map<String, String> headers = new LinkedHashMap<>();
    headers.put("Authorization", key.isEmpty() ? "" : "Bearer " + key);
    headers.put("Content-Type", "application/json");
    headers.put("User-Agent", "config-center-java/" + VERSION);
    headers.put("X-Config-Instance", instance);
    headers.put("X-Config-Labels", labels);
    headers.values().removeIf(String::isEmpty);
    return headers;
  }

  /** Returns the items of lists that are separated by commas. */
  static List<String> split(String... lists) {
    return Stream.of(or(lists, new String[0]))
        .filter(Objects::nonNull)
        .flatMap(list -> Stream.of(list.split(",")))
        .map(String::trim)
        .filter(item -> !item.isEmpty())
        .collect(Collectors.toList());
  }

  private String readTokenFile() {
    try {
      String key = new String(Files.readAllBytes(tokenFile), UTF_8).trim();
      if (key.isEmpty()) {
        throw new SettingsException(
            "The token file " + tokenFile + " is empty. Write an access key into it.");
      }
      return key;
    } catch (IOException error) {
      throw new SettingsException(
          "Cannot read the token file: " + error + ". Check its path and mode.");
    }
  }

  private static <V> V or(V value, V fallback) {
    return value != null ? value : fallback;
  }

  private static String emptyToNull(String text) {
    return text == null || text.isEmpty() ? null : text;
  }

  private static String requestPath(String application, String environment) {
    List<String> names = new ArrayList<>(Arrays.asList(application.split("/", -1)));
    if (names.size() > 3 || !Collections.disjoint(names, Arrays.asList("", ".", ".."))) {
      throw new SettingsException(
          "The application \""
              + application
              + "\" is invalid. Write it as prod/shop or prod/shop/north.");
    }
    if (names.size() == 1) {
      if (environment == null) {
        throw new SettingsException(
            String.format(
                "The application \"%s\" has no environment. Write it as prod/%1$s, or set CONFIG_CENTER_ENVIRONMENT.",
                application));
      }
      names.add(0, environment);
    }
    names.add("default");
    return names.stream()
        .limit(3)
        .map(Settings::percentEncode)
        .collect(Collectors.joining("/", "/v1/merged/", ""));
  }

  private static String percentEncode(String name) {
    try {
      return URLEncoder.encode(name, "UTF-8").replace("+", "%20");
    } catch (IOException impossible) {
      throw new AssertionError(impossible);
    }
  }

  private static URI serverUrl(String server) {
    if (server.contains("@") || server.contains("?")) { // The message must not show a password.
      throw new SettingsException(
          "The URL of a server contains a user, a password or a query. Use a token instead.");
    }
    String text = server.replaceFirst("/*(#.*)?$", "");
    if (!server.contains("://")) {
      text =
          "http://"
              + (text.matches("[^/]*:\\d+(/.*)?") ? text : text.replaceFirst("/|$", ":8848$0"));
    }
    URI url = parseUrl(text);
    if (url == null) {
      throw new SettingsException(
          "The server \""
              + server
              + "\" is not a valid URL. Write it as http://HOST:PORT or https://HOST:PORT.");
    }
    return url;
  }

  private static URI probeUrl(String kind, String text) {
    URI url = text == null ? null : parseUrl(text);
    if (text != null && url == null) {
      throw new SettingsException(
          "The " + kind + " URL is invalid. Write it as http://HOST:PORT/PATH, without a user.");
    }
    return url;
  }

  private static URI parseUrl(String text) {
    try {
      URI url = new URI(text);
      return text.matches("https?://[!-~]+") && Connection.addressOf(url) != null ? url : null;
    } catch (URISyntaxException invalid) {
      return null;
    }
  }

  /** Returns null if copies are off. Without an option, the environment decides. */
  static Path copiesDirectory(String option, Map<String, String> environment) {
    String setting = or(emptyToNull(option), emptyToNull(environment.get("CONFIG_CENTER_COPIES")));
    if (setting != null) {
      return setting.equals("none") ? null : Paths.get(setting);
    }
    String home = or(emptyToNull(environment.get("HOME")), System.getProperty("user.home"));
    Path cache = Paths.get(or(emptyToNull(environment.get("XDG_CACHE_HOME")), home + "/.cache"));
    return cache.isAbsolute() ? cache.resolve("config-center") : null;
  }

  private static String hostName() {
    try {
      // getLocalHost asks DNS, which can be slow or not know the name.
      Path file = Paths.get("/proc/sys/kernel/hostname");
      return Files.isReadable(file)
          ? Files.readAllLines(file).get(0)
          : InetAddress.getLocalHost().getHostName();
    } catch (IOException error) {
      throw new SettingsException(
          "Cannot find the host name: " + error + ". Set CONFIG_CENTER_INSTANCE.");
    }
  }
}
