package io.github.configcenter.spring;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.springframework.boot.context.properties.source.ConfigurationProperty;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertySource;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.PropertySource;
import org.springframework.core.env.PropertySources;

/**
 * The application's Environment before and after some of its property sources are replaced. Both
 * are copies, and it does not matter where the sources come from.
 */
final class ConfigChange {
  private static final Pattern PLACEHOLDER = Pattern.compile("\\$\\{([^${}:]+)");

  final ConfigurableEnvironment before;
  final ConfigurableEnvironment after;

  /** The keys whose effective value differs, also through placeholders, with their spelling. */
  final Map<ConfigurationPropertyName, String> keys = new LinkedHashMap<>();

  final Set<ConfigurationPropertyName> added = new LinkedHashSet<>();
  final Set<ConfigurationPropertyName> removed = new LinkedHashSet<>();

  /** The keys that have left their source, also if another source still has a value for them. */
  final Map<ConfigurationPropertyName, String> dropped;

  /** For each key whose value has placeholders after the change, the keys that they name. */
  final Map<String, Set<ConfigurationPropertyName>> references = new LinkedHashMap<>();

  /** Only the conversion service comes from {@code running}. */
  ConfigChange(ConfigurableEnvironment running, PropertySources from, PropertySources to) {
    before = Sources.environment(running, from);
    after = Sources.environment(running, to);
    ConfigurationPropertySources.attach(before);
    ConfigurationPropertySources.attach(after);
    Map<ConfigurationPropertyName, String> written = differing(to, from);
    dropped = differing(from, to);
    dropped.keySet().removeAll(written.keySet());
    written.forEach(this::compare);
    dropped.forEach(this::compare);
    followPlaceholders();
  }

  /** Returns the name under which Spring's relaxed binding finds a key. */
  static ConfigurationPropertyName name(String key) {
    return ConfigurationPropertyName.adapt(key, '.');
  }

  /** Returns the keys that the placeholders in a text name. */
  static Set<ConfigurationPropertyName> placeholders(String text) {
    Set<ConfigurationPropertyName> names = new LinkedHashSet<>();
    for (Matcher matcher = PLACEHOLDER.matcher(text); matcher.find(); ) {
      names.add(name(matcher.group(1)));
    }
    return names;
  }

  /** Tells whether one of the names is {@code prefix} or below it. */
  static boolean anyWithin(
      ConfigurationPropertyName prefix, Collection<ConfigurationPropertyName> names) {
    return names.stream().anyMatch(name -> prefix.equals(name) || prefix.isAncestorOf(name));
  }

  /** Returns the effective value with its placeholders as written, or null. */
  static String text(ConfigurableEnvironment environment, ConfigurationPropertyName name) {
    for (ConfigurationPropertySource source : ConfigurationPropertySources.get(environment)) {
      ConfigurationProperty property = source.getConfigurationProperty(name);
      if (property != null) {
        return String.valueOf(property.getValue());
      }
    }
    return null;
  }

  /** Tells whether a text waits for Jasypt or Spring Cloud to decrypt it. */
  static boolean isEncrypted(String text) {
    return text != null && (text.contains("ENC(") || text.contains("{cipher}"));
  }

  boolean touches(ConfigurationPropertyName prefix) {
    return anyWithin(prefix, keys.keySet());
  }

  /** Returns a removed key that the placeholders in a text lead to, or null. */
  String removedKeyBehind(String text) {
    List<ConfigurationPropertyName> names = new ArrayList<>(placeholders(text));
    for (int i = 0; i < names.size(); i++) {
      if (removed.contains(names.get(i))) {
        return keys.get(names.get(i));
      }
      String value = text(after, names.get(i));
      if (value != null) {
        placeholders(value).stream().filter(name -> !names.contains(name)).forEach(names::add);
      }
    }
    return null;
  }

  /** Returns the keys that the other source of the same name lacks, or has with another value. */
  private static Map<ConfigurationPropertyName, String> differing(
      PropertySources these, PropertySources others) {
    Map<ConfigurationPropertyName, String> found = new LinkedHashMap<>();
    for (PropertySource<?> source : these) {
      PropertySource<?> other = others.get(source.getName());
      if (source != other) {
        Map<String, String> content = Sources.content(source);
        content.entrySet().removeAll(Sources.content(other).entrySet());
        content.keySet().forEach(key -> found.putIfAbsent(name(key), key));
      }
    }
    return found;
  }

  private void compare(ConfigurationPropertyName name, String key) {
    String oldText = text(before, name);
    String newText = text(after, name);
    if (!Objects.equals(oldText, newText)) {
      keys.putIfAbsent(name, key);
      if (oldText == null) {
        added.add(name);
      } else if (newText == null) {
        removed.add(name);
      }
    }
  }

  // Comparing resolved values instead would find a change in every ${random.int}.
  private void followPlaceholders() {
    for (PropertySource<?> source : after.getPropertySources()) {
      Sources.content(source)
          .forEach((key, value) -> {
            if (value.contains("${") && value.equals(text(after, name(key)))) {
              references.putIfAbsent(key, placeholders(value));
            }
          });
    }
    for (int known = -1; known != keys.size(); ) {
      known = keys.size();
      references.forEach((key, names) -> {
        if (!Collections.disjoint(names, keys.keySet())) {
          keys.putIfAbsent(name(key), key);
        }
      });
    }
  }
}
