package io.github.configcenter.spring;

import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.condition.ConditionEvaluationReport;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;

/**
 * The keys that {@code @ConditionalOnProperty} and {@code @ConditionalOnExpression} have read. They
 * come from Spring Boot's report, because a condition that does not match leaves no bean behind.
 */
final class Conditions {
  static final String MAY_SWITCH_OFF = "a condition may switch its bean off";

  /** Such as "@ConditionalOnProperty (mail.enabled=true)" or "... (mail.[host,port])". */
  private static final Pattern ON_PROPERTY =
      Pattern.compile("@ConditionalOn\\w*Property \\(([^\\[=)]*)(?:\\[([^\\]]*)\\])?");

  final Set<ConfigurationPropertyName> keys = new HashSet<>();

  /** For each class or Class#method whose conditions have matched, the keys that they have read. */
  private final Map<String, Set<ConfigurationPropertyName>> matched = new HashMap<>();

  Conditions(ConfigurableListableBeanFactory factory) {
    ConditionEvaluationReport.get(factory)
        .getConditionAndOutcomesBySource()
        .forEach((source, outcomes) -> {
          Set<ConfigurationPropertyName> read = new HashSet<>();
          outcomes.forEach(each -> read.addAll(keysIn("" + each.getOutcome().getMessage())));
          keys.addAll(read);
          if (outcomes.isFullMatch()) {
            matched.put(source, read);
          }
        });
  }

  /** Tells whether a start after the change may lack the bean of a class or a Class#method. */
  boolean maySwitchOff(ConfigChange change, String origin) {
    return matched.entrySet().stream()
        .filter(each -> scope(origin).startsWith(scope(each.getKey())))
        .anyMatch(each -> !Collections.disjoint(each.getValue(), change.keys.keySet()));
  }

  /** Tells whether the change may switch off what reads a prefix, as mail.enabled does for mail. */
  boolean maySwitchOff(ConfigChange change, ConfigurationPropertyName prefix) {
    return matched.values().stream()
        .flatMap(Set::stream)
        .anyMatch(key -> prefix.isParentOf(key) && change.keys.containsKey(key));
  }

  /** The conditions of a class also apply to its methods and its nested classes. */
  private static String scope(String source) {
    return source.replace('$', '#') + "#";
  }

  private static Set<ConfigurationPropertyName> keysIn(String message) {
    Set<ConfigurationPropertyName> found = ConfigChange.placeholders(message);
    for (Matcher matcher = ON_PROPERTY.matcher(message); matcher.find(); ) {
      for (String name : (matcher.group(2) == null ? "" : matcher.group(2)).split(",")) {
        found.add(ConfigChange.name(matcher.group(1) + name));
      }
    }
    return found;
  }
}
