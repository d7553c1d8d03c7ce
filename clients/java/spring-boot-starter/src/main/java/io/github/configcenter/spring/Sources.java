package io.github.configcenter.spring;

import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.core.env.AbstractEnvironment;
import org.springframework.core.env.CompositePropertySource;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.EnumerablePropertySource;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.MutablePropertySources;
import org.springframework.core.env.PropertySource;
import org.springframework.core.env.PropertySources;
import org.springframework.util.ReflectionUtils;

/** Reads property sources without changing them. */
final class Sources {
  /** With bootstrap.yml, Spring Cloud puts this before the name of each remote source. */
  static final String BOOTSTRAP_PREFIX = "bootstrapProperties-";

  /** The source in which Spring Cloud Config's client keeps the version. It is no config. */
  static final String CONFIG_VERSION = "configClient";

  /** Starts the name of each source that holds Apollo's namespaces. */
  private static final String APOLLO_PREFIX = "Apollo";

  private static final int MAX_WRAPPERS = 8;

  private Sources() {}

  /** Returns a new Environment with these sources that converts as the running one does. */
  static ConfigurableEnvironment environment(
      ConfigurableEnvironment running, Iterable<PropertySource<?>> sources) {
    ConfigurableEnvironment copy = new AbstractEnvironment() {};
    for (PropertySource<?> source : sources) {
      if (!isAttached(source)) {
        copy.getPropertySources().addLast(source);
      }
    }
    copy.setConversionService(running.getConversionService());
    return copy;
  }

  /** The attached source is a view of the running Environment, and gives all of its values. */
  static boolean isAttached(PropertySource<?> source) {
    return ConfigurationPropertySources.isAttachedConfigurationPropertySource(source);
  }

  /** Returns the name that its client gave to a source. */
  static String plainName(String name) {
    return name.startsWith(BOOTSTRAP_PREFIX) ? name.substring(BOOTSTRAP_PREFIX.length()) : name;
  }

  /** Returns the source inside the wrappers of Jasypt and Spring Cloud. */
  static PropertySource<?> unwrap(PropertySource<?> source) {
    for (int i = 0; i < MAX_WRAPPERS; i++) {
      Method getter = ReflectionUtils.findMethod(source.getClass(), "getDelegate");
      if (getter == null || !PropertySource.class.isAssignableFrom(getter.getReturnType())) {
        break;
      }
      source = (PropertySource<?>) Reflection.call(source, "getDelegate");
    }
    return source;
  }

  /** Returns the namespaces in one of Apollo's sources, and nothing for any other source. */
  static List<PropertySource<?>> namespacesIn(PropertySource<?> source) {
    PropertySource<?> plain = source.getName().startsWith(APOLLO_PREFIX) ? unwrap(source) : null;
    return plain instanceof CompositePropertySource
        ? new ArrayList<>(((CompositePropertySource) plain).getPropertySources())
        : Collections.emptyList();
  }

  /** Returns the sources, with a copy of each namespace in place of Apollo's views. */
  static MutablePropertySources withCopiedNamespaces(PropertySources running) {
    MutablePropertySources sources = new MutablePropertySources();
    for (PropertySource<?> source : running) {
      List<PropertySource<?>> namespaces = namespacesIn(source);
      if (namespaces.isEmpty()) {
        sources.addLast(source);
      }
      for (PropertySource<?> namespace : namespaces) {
        // The same namespace can be there twice, and the first one wins.
        if (!sources.contains(namespace.getName())) {
          sources.addLast(
              new MapPropertySource(namespace.getName(), new LinkedHashMap<>(content(namespace))));
        }
      }
    }
    return sources;
  }

  /** Returns a new map of the values, not decrypted. It is empty for null. */
  static Map<String, String> content(PropertySource<?> source) {
    Map<String, String> content = new LinkedHashMap<>();
    if (source != null && !plainName(source.getName()).equals(CONFIG_VERSION)) {
      PropertySource<?> plain = unwrap(source);
      if (plain instanceof EnumerablePropertySource) {
        for (String key : ((EnumerablePropertySource<?>) plain).getPropertyNames()) {
          content.put(key, String.valueOf(plain.getProperty(key)));
        }
      }
    }
    return content;
  }
}
