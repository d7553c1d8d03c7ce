package io.github.configcenter.spring;

import io.github.configcenter.Redactor;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertySource;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.context.properties.source.IterableConfigurationPropertySource;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.PropertySource;
import org.springframework.core.env.StandardEnvironment;

/**
 * Keeps all values out of reasons, because another product's client does not say which are secret.
 *
 * <p>The starter builds a reason from its own words and from names, so only a name can bring a
 * value in. Removing each fragment of each value from all of it would leave nothing to read.
 */
final class Reasons {
  /** A shorter value is in a reason by chance, as 1 is in {@code @Min(1)}. */
  private static final int MIN_VALUE_LENGTH = 4;

  private Reasons() {}

  /** Tells whether a text of the application's code has a fragment of a value below the prefix. */
  static boolean quotesValue(
      String text, ConfigurableEnvironment environment, ConfigurationPropertyName prefix) {
    List<String> values = new ArrayList<>();
    for (ConfigurationPropertySource source : ConfigurationPropertySources.get(environment)) {
      if (source instanceof IterableConfigurationPropertySource) {
        ((IterableConfigurationPropertySource) source)
            .stream()
                .filter(prefix::isAncestorOf)
                .map(name -> String.valueOf(ConfigChange.text(environment, name)))
                .forEach(value -> values.add(environment.resolvePlaceholders(value)));
      }
    }
    return !Redactor.redact(text, values).equals(text);
  }

  /**
   * Removes each value that has become a name, as a password becomes a key if a line breaks before
   * it. The names of the running keys stay, also where a value happens to repeat them.
   */
  static String withoutValues(String reason, SourceChange change) {
    String letters = lettersOf(reason);
    List<String> runningKeys =
        change.from.stream()
            .flatMap(source -> Sources.content(source).keySet().stream())
            .map(Reasons::lettersOf)
            .collect(Collectors.toList());
    List<String> quoted =
        Stream.concat(change.from.stream(), change.to.stream())
            .filter(source -> !isOfTheSystem(source))
            .flatMap(source -> Sources.content(source).values().stream())
            .flatMap(value -> Stream.of(value, lettersOf(value)))
            .filter(value -> {
              String name = lettersOf(value);
              return name.length() >= MIN_VALUE_LENGTH
                  && letters.contains(name)
                  && runningKeys.stream().noneMatch(key -> key.contains(name));
            })
            .collect(Collectors.toList());
    return Redactor.redact(reason, quoted);
  }

  private static boolean isOfTheSystem(PropertySource<?> source) {
    return StandardEnvironment.SYSTEM_PROPERTIES_PROPERTY_SOURCE_NAME.equals(source.getName())
        || StandardEnvironment.SYSTEM_ENVIRONMENT_PROPERTY_SOURCE_NAME.equals(source.getName());
  }

  /** Spring drops the case and most punctuation of a key. */
  private static String lettersOf(String text) {
    return text.replaceAll("[^\\p{L}\\p{N}]", "").toLowerCase(Locale.ROOT);
  }
}
