package io.github.configcenter.spring;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.github.configcenter.Reporter;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.PropertySources;
import org.springframework.util.StringUtils;

/** The settings and the version of Spring Cloud Config's client. A config is the path of a read. */
final class ConfigServerClient implements RefreshingClient, Reporter.Server {
  private static final String OF_IMPORT = "configDataConfigClientProperties";
  private static final String REPORTS = "/reports";
  private static final Pattern VERSION = Pattern.compile("\"version\"\\s*:\\s*(?:null|\"(.*?)\")");

  private final Map<String, Map<String, String>> headersByUrl = new LinkedHashMap<>();
  private final ConfigurableEnvironment environment;
  private final RemoteConfig config;

  /**
   * An import reads once without and once with its profiles, and keeps the version of the first
   * read. So the other version is fetched before each load. If the config changes in between,
   * another refresh follows.
   */
  private final boolean losesVersion;

  private Map<RemoteConfig, String> fetched;

  /** Returns null if the application does not read from a config server. */
  static ConfigServerClient find(BeanFactory beans, ConfigurableEnvironment environment) {
    if (beans.containsBean(OF_IMPORT)) {
      return new ConfigServerClient(beans.getBean(OF_IMPORT), environment, true);
    }
    return beans.containsBean("configServicePropertySource")
        ? new ConfigServerClient(beans.getBean("configClientProperties"), environment, false)
        : null;
  }

  private ConfigServerClient(
      Object properties, ConfigurableEnvironment environment, boolean isImport) {
    this.environment = environment;
    for (int i = 0; i < ((String[]) Reflection.call(properties, "getUri")).length; i++) {
      Object credentials = Reflection.call(properties, "getCredentials", i);
      headersByUrl.put(
          text(credentials, "getUri").replaceFirst("/$", "") + REPORTS,
          headers(properties, credentials));
    }
    String name =
        isImport
            ? text(properties, "getName")
            : environment.resolvePlaceholders(
                "${spring.cloud.config.name:${spring.application.name:application}}");
    String profiles = text(properties, "getProfile");
    boolean usesActiveProfiles = profiles.isEmpty() || profiles.equals("default");
    if (usesActiveProfiles) {
      String[] active = environment.getActiveProfiles();
      profiles = String.join(",", active.length > 0 ? active : environment.getDefaultProfiles());
    }
    losesVersion = isImport && usesActiveProfiles && !profiles.equals("default");
    String label = text(properties, "getLabel").split(",")[0].trim().replace("/", "(_)");
    config =
        new RemoteConfig(
            urls().toString(),
            this,
            name + "/" + profiles + (label.isEmpty() ? "" : "/" + label),
            null,
            source -> source.startsWith(isImport ? "configserver:" : Sources.BOOTSTRAP_PREFIX));
  }

  @Override
  public Map<RemoteConfig, String> versionsAtStart() {
    Guard.attempt("A version is unknown", () -> beforeLoad());
    return versionsAfterLoad(environment.getPropertySources());
  }

  @Override
  public void beforeLoad() {
    fetched = null;
    if (losesVersion) {
      fetched = fetchVersion();
    }
  }

  @Override
  public Map<RemoteConfig, String> versionsAfterLoad(PropertySources fresh) {
    return fresh.stream()
        .filter(source -> Sources.plainName(source.getName()).equals(Sources.CONFIG_VERSION))
        .map(source -> Objects.toString(source.getProperty("config.client.version"), ""))
        .map(version -> fetched != null ? fetched : Collections.singletonMap(config, version))
        .findFirst()
        .orElse(Collections.emptyMap());
  }

  @Override
  public Map<RemoteConfig, String> versionsAfterFailure() {
    return fetchVersion();
  }

  @Override
  public List<String> urls() {
    return new ArrayList<>(headersByUrl.keySet());
  }

  @Override
  public Map<String, String> headers(String url) {
    return headersByUrl.get(url);
  }

  private Map<RemoteConfig, String> fetchVersion() {
    RuntimeException failure = null;
    for (String url : urls()) {
      String base = url.substring(0, url.length() - REPORTS.length());
      try {
        Http response = new Http(base + "/" + Http.encode(config.name), headers(url));
        Matcher matcher = VERSION.matcher(Objects.toString(response.body, ""));
        return Collections.singletonMap(
            config, matcher.find() ? Objects.toString(matcher.group(1), "") : "");
      } catch (RuntimeException e) {
        failure = e;
      }
    }
    throw failure;
  }

  private static Map<String, String> headers(Object properties, Object credentials) {
    Map<String, String> headers = new LinkedHashMap<>();
    ((Map<?, ?>) Reflection.call(properties, "getHeaders"))
        .forEach((name, value) -> headers.put(name.toString(), value.toString()));
    if (Reflection.call(credentials, "getPassword") != null) {
      String login = text(credentials, "getUsername") + ":" + text(credentials, "getPassword");
      headers.put(
          "Authorization", "Basic " + Base64.getEncoder().encodeToString(login.getBytes(UTF_8)));
    }
    String token = text(properties, "getToken");
    if (StringUtils.hasText(token)) {
      headers.put("X-Config-Token", token);
    }
    return headers;
  }

  private static String text(Object target, String getter) {
    return Objects.toString(Reflection.call(target, getter), "");
  }
}
