package io.github.configcenter.spring;

import com.alibaba.nacos.api.exception.NacosException;
import com.alibaba.nacos.client.config.filter.impl.ConfigFilterChainManager;
import com.alibaba.nacos.client.config.filter.impl.ConfigResponse;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.UnaryOperator;
import org.springframework.boot.context.config.ConfigData;
import org.springframework.boot.context.config.ConfigDataLoader;
import org.springframework.boot.context.config.ConfigDataLoaderContext;
import org.springframework.boot.context.config.ConfigDataLocation;
import org.springframework.boot.context.config.ConfigDataLocationResolver;
import org.springframework.boot.context.config.ConfigDataLocationResolverContext;
import org.springframework.boot.context.config.ConfigDataResource;
import org.springframework.boot.env.YamlPropertySourceLoader;
import org.springframework.cloud.bootstrap.config.PropertySourceLocator;
import org.springframework.core.env.CompositePropertySource;
import org.springframework.core.env.Environment;
import org.springframework.core.env.PropertySource;
import org.springframework.core.io.ByteArrayResource;

/**
 * Loads the YAML configs a and b as Spring Cloud Alibaba does, through nacos-client's filters. The
 * real one needs another version for each Spring Boot, and runs in tests/starter.
 */
final class FakeNacos {
  static final Map<String, String> CONTENTS = new ConcurrentHashMap<>();
  static volatile Runnable afterLoad;
  private static volatile ConfigFilterChainManager filters;

  private FakeNacos() {}

  static void connect(String url) {
    Properties settings = new Properties();
    settings.put("serverAddr", url);
    settings.put("namespace", "prod");
    settings.put("password", "the key");
    filters = new ConfigFilterChainManager(settings);
    CONTENTS.clear();
    afterLoad = () -> {};
  }

  private static List<PropertySource<?>> load(UnaryOperator<String> sourceName) {
    List<PropertySource<?>> sources = new ArrayList<>();
    for (String dataId : new String[] {"a", "b"}) {
      ConfigResponse response = new ConfigResponse();
      response.setTenant("prod");
      response.setGroup("shop");
      response.setDataId(dataId);
      response.setContent(CONTENTS.get(dataId));
      byte[] text = CONTENTS.getOrDefault(dataId, "").getBytes(StandardCharsets.UTF_8);
      try {
        filters.doFilter(null, response);
        sources.addAll(
            new YamlPropertySourceLoader()
                .load(sourceName.apply(dataId), new ByteArrayResource(text)));
      } catch (IOException | NacosException e) {
        throw new IllegalStateException(e);
      }
    }
    afterLoad.run();
    return sources;
  }

  public static final class Resource extends ConfigDataResource {}

  public static final class Resolver implements ConfigDataLocationResolver<Resource> {
    private static final Resource RESOURCE = new Resource();

    @Override
    public boolean isResolvable(
        ConfigDataLocationResolverContext context, ConfigDataLocation location) {
      return location.hasPrefix("fake-nacos:");
    }

    @Override
    public List<Resource> resolve(
        ConfigDataLocationResolverContext context, ConfigDataLocation location) {
      return Collections.singletonList(RESOURCE);
    }
  }

  public static final class Loader implements ConfigDataLoader<Resource> {
    @Override
    public ConfigData load(ConfigDataLoaderContext context, Resource resource) {
      return new ConfigData(FakeNacos.load(dataId -> "shop@" + dataId));
    }
  }

  public static final class Locator implements PropertySourceLocator {
    @Override
    public PropertySource<?> locate(Environment environment) {
      CompositePropertySource all = new CompositePropertySource("NACOS");
      if (environment.containsProperty("fake-nacos.bootstrap")) {
        load(dataId -> dataId + ",shop").forEach(all::addPropertySource);
      }
      return all;
    }
  }
}
