package io.github.configcenter.spring;

import io.github.configcenter.Reporter;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.bind.PropertySourcesPlaceholdersResolver;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.MutablePropertySources;
import org.springframework.core.env.PropertySource;
import org.springframework.core.env.PropertySources;
import org.springframework.util.StringUtils;

/** The settings and the versions of Spring Cloud Consul. A config is a folder or a file. */
final class ConsulClient implements RefreshingClient, Reporter.Server {
  private final Map<RemoteConfig, String> atStart = new LinkedHashMap<>();
  private final String token;
  private final boolean readsFiles;
  private final String agent;
  private Map<RemoteConfig, String> versionsOfFiles;

  /** Returns null if the application does not read from Consul. */
  static ConsulClient find(BeanFactory beans, ConfigurableEnvironment environment) {
    if (beans.containsBean("configDataConsulConfigIndexes")) {
      return new ConsulClient(
          beans.getBean("configDataConsulConfigProperties"),
          beans.getBean("configDataConsulConfigIndexes"),
          environment);
    }
    return beans.containsBean("consulPropertySourceLocator")
        ? new ConsulClient(
            beans.getBean("consulConfigProperties"),
            beans.getBean("consulPropertySourceLocator"),
            environment)
        : null;
  }

  private ConsulClient(Object properties, Object indexes, ConfigurableEnvironment environment) {
    token = (String) Reflection.call(properties, "getAclToken");
    readsFiles = Reflection.call(properties, "getFormat").toString().equals("FILES");
    Map<?, ?> indexByPath = (Map<?, ?>) Reflection.call(indexes, "getIndexes");
    // What Consul has sent cannot have told the client where Consul is.
    MutablePropertySources local = new MutablePropertySources(environment.getPropertySources());
    local.stream()
        .map(PropertySource::getName)
        .filter(name -> indexByPath.containsKey(Sources.plainName(name)))
        .forEach(local::remove);
    agent = findAgent(Sources.environment(environment, local).getPropertySources());
    indexByPath.forEach((path, index) -> {
      String key = path.toString().replaceFirst("^/", "");
      atStart.put(
          new RemoteConfig(agent, this, key, null, name -> path.equals(Sources.plainName(name))),
          Objects.toString(index, ""));
    });
  }

  @Override
  public Map<RemoteConfig, String> versionsAtStart() {
    return atStart;
  }

  /**
   * The source of a file has no index. One from before the load is safe: if the file changes in
   * between, another refresh follows.
   */
  @Override
  public void beforeLoad() {
    versionsOfFiles = Collections.emptyMap();
    if (readsFiles) {
      versionsOfFiles = fetchVersions();
    }
  }

  @Override
  public Map<RemoteConfig, String> versionsAfterLoad(PropertySources fresh) {
    if (readsFiles) {
      return versionsOfFiles;
    }
    Map<RemoteConfig, String> versions = new LinkedHashMap<>();
    for (RemoteConfig config : atStart.keySet()) {
      fresh.stream()
          .filter(source -> config.owns(source.getName()))
          .map(source ->
              Objects.toString(Reflection.call(Sources.unwrap(source), "getInitialIndex"), ""))
          .forEach(index -> versions.put(config, index));
    }
    return versions;
  }

  @Override
  public Map<RemoteConfig, String> versionsAfterFailure() {
    return fetchVersions();
  }

  @Override
  public List<String> urls() {
    return Collections.singletonList(agent + "/v1/kv-reports");
  }

  @Override
  public Map<String, String> headers(String url) {
    return StringUtils.hasText(token)
        ? Collections.singletonMap("X-Consul-Token", token)
        : Collections.emptyMap();
  }

  private Map<RemoteConfig, String> fetchVersions() {
    Map<RemoteConfig, String> versions = new LinkedHashMap<>();
    for (RemoteConfig config : atStart.keySet()) {
      String url = agent + "/v1/kv/" + Http.encode(config.name) + (readsFiles ? "" : "?recurse");
      Http response = new Http(url, headers(url));
      versions.put(config, response.body == null ? "" : response.header("X-Consul-Index"));
    }
    return versions;
  }

  private static String findAgent(PropertySources sources) {
    PropertySourcesPlaceholdersResolver resolver = new PropertySourcesPlaceholdersResolver(sources);
    Binder binder = new Binder(ConfigurationPropertySources.from(sources), resolver);
    String host = setting(binder, "host", "localhost");
    String port = setting(binder, "port", "8500");
    for (PropertySource<?> source : sources) {
      // Each source can have its own imports.
      for (String location :
          new Binder(ConfigurationPropertySources.from(source), resolver)
              .bind("spring.config.import", String[].class)
              .orElse(new String[0])) {
        if (location.matches("(optional:)?consul:.+")) {
          String address = location.replaceFirst(".*?consul:(//)?([^/?]*).*", "$2");
          String name = address.replaceFirst(":\\d+$", "");
          host = name.isEmpty() ? host : name;
          port = name.equals(address) ? port : address.substring(name.length() + 1);
        }
      }
    }
    String scheme = host.contains("://") ? "" : setting(binder, "scheme", "http") + "://";
    String path = setting(binder, "path", "").replaceAll("^/|/$", "");
    return scheme + host + ":" + port + (path.isEmpty() ? "" : "/" + path);
  }

  private static String setting(Binder binder, String name, String otherwise) {
    String value = binder.bind("spring.cloud.consul." + name, String.class).orElse("");
    return value.isEmpty() ? otherwise : value;
  }
}
