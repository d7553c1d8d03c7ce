package io.github.configcenter.spring;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.MutablePropertySources;
import org.springframework.core.env.PropertySource;
import org.springframework.core.env.PropertySources;
import org.springframework.util.DigestUtils;
import org.springframework.util.function.SingletonSupplier;

/** All property sources of an application before and after a change, whichever client brings it. */
final class SourceChange {
  private static final String JASYPT_CONVERTER = "encryptablePropertySourceConverter";

  final MutablePropertySources from;
  final MutablePropertySources to;

  /** For each source whose content differs, a fingerprint of its name and its content. */
  final Map<String, String> oldContents = new HashMap<>();

  final Map<String, String> newContents = new HashMap<>();

  private final ConfigurableApplicationContext context;
  private final Supplier<ConfigChange> keys;

  SourceChange(ConfigurableApplicationContext context, PropertySources from, PropertySources to) {
    this.context = context;
    this.from = decrypting(from);
    this.to = decrypting(to);
    from.forEach(source -> compare(source.getName(), source, to.get(source.getName())));
    to.stream()
        .filter(source -> !from.contains(source.getName()))
        .forEach(source -> compare(source.getName(), null, source));
    keys =
        SingletonSupplier.of(() -> new ConfigChange(context.getEnvironment(), this.from, this.to));
  }

  /** Returns what the change means for each key. It throws if a value cannot be decrypted. */
  ConfigChange keys() {
    return keys.get();
  }

  SourceChange reversed() {
    return new SourceChange(context, to, from);
  }

  /** Returns the change that leaves the sources of these names as they are. */
  SourceChange without(Collection<String> names) {
    MutablePropertySources rest = new MutablePropertySources(to);
    copy(to, from, rest, names);
    return new SourceChange(context, from, rest);
  }

  /** Changes the running Environment. */
  void install() {
    copy(from, to, context.getEnvironment().getPropertySources(), null);
  }

  /** Carries the differences over to the target: those of the names, or all if that is null. */
  private static void copy(
      PropertySources before,
      PropertySources after,
      MutablePropertySources target,
      Collection<String> names) {
    String predecessor = null;
    for (PropertySource<?> source : after) {
      String name = source.getName();
      if (source != before.get(name) && (names == null || names.contains(name))) {
        if (target.contains(name)) {
          target.replace(name, source);
        } else if (predecessor == null) {
          target.addFirst(source);
        } else {
          target.addAfter(predecessor, source);
        }
      }
      predecessor = target.contains(name) ? name : predecessor;
    }
    before.stream()
        .map(PropertySource::getName)
        .filter(name -> !after.contains(name) && (names == null || names.contains(name)))
        .forEach(target::remove);
  }

  private void compare(String name, PropertySource<?> before, PropertySource<?> after) {
    if (before != after) {
      String oldContent = fingerprint(name, before);
      String newContent = fingerprint(name, after);
      if (!oldContent.equals(newContent)) {
        oldContents.put(name, oldContent);
        newContents.put(name, newContent);
      }
    }
  }

  private static String fingerprint(String name, PropertySource<?> source) {
    StringBuilder text = new StringBuilder(name);
    new TreeMap<>(Sources.content(source))
        .forEach((key, value) -> text.append('\0').append(key).append('\0').append(value));
    return DigestUtils.md5DigestAsHex(text.toString().getBytes(UTF_8));
  }

  /** Jasypt has wrapped the running sources. Without a wrapper, beans would get ciphertexts. */
  private MutablePropertySources decrypting(PropertySources sources) {
    MutablePropertySources result = new MutablePropertySources(sources);
    if (context.containsBean(JASYPT_CONVERTER)) {
      Object converter = context.getBean(JASYPT_CONVERTER);
      for (PropertySource<?> source : sources) {
        if (source != context.getEnvironment().getPropertySources().get(source.getName())) {
          Object wrapped = Reflection.call(converter, "makeEncryptable", source);
          result.replace(source.getName(), (PropertySource<?>) wrapped);
        }
      }
    }
    return result;
  }
}
