package io.github.configcenter.spring;

import java.util.HashSet;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;

/** Finds the changed keys that the application only reads at its start. */
final class RestartKeys {
  /** Spring Boot reads some of these without a bean, such as spring.main. */
  private static final Pattern OF_SPRING_BOOT =
      Pattern.compile("(spring|server|management|logging(?!\\.level\\.))\\..*");

  private RestartKeys() {}

  /**
   * Returns the keys in order.
   *
   * @param sinceStart begins at the config that the start has used
   * @param updated the expressions that the application's client injects again
   * @param rebinds whether properties beans are bound again after a change
   */
  static SortedSet<String> of(
      ConfigChange sinceStart,
      Readers readers,
      ConfigurableListableBeanFactory factory,
      Predicate<Readers.Expression> updated,
      boolean rebinds) {
    Set<ConfigurationPropertyName> readOnce = new HashSet<>(readers.conditions.keys);
    for (Readers.Expression expression : readers.expressions) {
      if (factory.containsSingleton(expression.beanName) && !updated.test(expression)) {
        readOnce.addAll(ConfigChange.placeholders(expression.text));
      }
    }
    SortedSet<String> keys = new TreeSet<>();
    sinceStart.keys.forEach((name, key) -> {
      if (readOnce.contains(name)
          || readers.propertiesBeans.stream()
              .anyMatch(
                  bean -> (rebinds ? !bean.isRefreshed() : bean.singleton) && bean.reads(name))
          || !readers.read(name) && OF_SPRING_BOOT.matcher(key).matches()) {
        keys.add(key);
      }
    });
    return keys;
  }
}
