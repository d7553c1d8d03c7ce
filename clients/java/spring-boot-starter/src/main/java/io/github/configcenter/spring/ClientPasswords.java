package io.github.configcenter.spring;

import io.github.configcenter.RefusedException;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.springframework.beans.factory.BeanInitializationException;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.PropertySource;
import org.springframework.core.env.PropertySources;

/**
 * Keeps Spring from changing a password that another product's client has read.
 *
 * <p>An expression in it is escaped where Spring would evaluate it. A placeholder could only be
 * escaped in the property source, which belongs to the client and also serves code that resolves
 * nothing. So a password whose placeholder Spring would replace is refused. So is any value that
 * Spring would change, as long as no server has said whether it has a password.
 */
final class ClientPasswords implements BeanFactoryPostProcessor {
  /** Ends a start. It is no refusal of the config, because the config may be good. */
  private static final class NoVerdictException extends BeanInitializationException {
    private static final long serialVersionUID = 1;

    NoVerdictException(String key) {
      super(
          "Cannot start, because "
              + withoutVerdict(key)
              + ". Start while a node responds. To start without one later, keep the directory"
              + " config-center.copies as long as the client's cache, and use no password with ${"
              + " or #{. With config-center.guard.enabled=false, the start is not checked.");
    }
  }

  private final ConfigurableEnvironment environment;
  private final PasswordVerdicts verdicts;

  ClientPasswords(ConfigurableEnvironment environment, PasswordVerdicts verdicts) {
    this.environment = environment;
    this.verdicts = verdicts;
  }

  /** As an unordered processor, it runs after the one with which Apollo adds its sources. */
  @Override
  public void postProcessBeanFactory(ConfigurableListableBeanFactory factory) {
    checkStart();
    PasswordInjection.beforeEvaluation(factory, this::asTemplate);
  }

  /** Throws if the application must not start with the values that it has now. */
  void checkStart() {
    PropertySources sources = Sources.withCopiedNamespaces(environment.getPropertySources());
    ask(sources, source -> !verdicts.findUnknown(source).isEmpty());
    String refusal = checkPasswords(sources);
    if (refusal != null) {
      throw Failures.ofStart(new RefusedException(refusal));
    }
    String key = findUnknownKey(sources);
    if (key != null) {
      throw new NoVerdictException(key);
    }
  }

  /** Returns a refusal, or null. */
  String check(SourceChange change) {
    PropertySources sources = Sources.withCopiedNamespaces(change.to);
    ask(sources, source -> change.newContents.containsKey(source.getName()));
    String refusal = checkPasswords(sources);
    String key = refusal == null ? findUnknownKey(sources) : null;
    return key == null ? refusal : withoutVerdict(key) + ". Try again when a node responds";
  }

  private void ask(PropertySources sources, Predicate<PropertySource<?>> isNew) {
    verdicts.ask(sources.stream().filter(isNew).collect(Collectors.toList()));
  }

  private String checkPasswords(PropertySources sources) {
    for (String password : verdicts.passwords()) {
      String key = findKey(sources, password);
      if (key != null && isChanged(password, sources)) {
        return "Spring would replace a placeholder in the password of "
            + key
            + ", so it needs another password, or spring.config.import=config-center:";
      }
    }
    return null;
  }

  /** Returns null if each value that takes effect has a verdict, or stays as it is. */
  private String findUnknownKey(PropertySources sources) {
    for (PropertySource<?> source : sources) {
      for (Map.Entry<String, String> entry : verdicts.findUnknown(source).entrySet()) {
        if (firstWith(sources, entry.getKey()) == source
            && (entry.getValue().contains("#{") || isChanged(entry.getValue(), sources))) {
          return entry.getKey();
        }
      }
    }
    return null;
  }

  private static String withoutVerdict(String key) {
    return "Spring would change the value of "
        + key
        + ", and no node has said whether it has a password";
  }

  /** Returns null if no value that takes effect has the password. */
  private static String findKey(PropertySources sources, String password) {
    for (PropertySource<?> source : sources) {
      for (Map.Entry<String, String> entry : Sources.content(source).entrySet()) {
        if (entry.getValue().contains(password) && firstWith(sources, entry.getKey()) == source) {
          return entry.getKey();
        }
      }
    }
    return null;
  }

  private static PropertySource<?> firstWith(PropertySources sources, String key) {
    return sources.stream()
        .filter(source -> !Sources.isAttached(source) && source.containsProperty(key))
        .findFirst()
        .orElse(null);
  }

  private boolean isChanged(String text, PropertySources sources) {
    ConfigurableEnvironment resolver = Sources.environment(environment, sources);
    // With it, a placeholder also finds the other spellings of its key.
    ConfigurationPropertySources.attach(resolver);
    try {
      return !resolver.resolvePlaceholders(text).equals(text);
    } catch (IllegalArgumentException circular) {
      return true;
    }
  }

  private String asTemplate(String text) {
    for (String password : verdicts.passwords()) {
      if (password.contains("#{") && text.contains(password)) {
        // The escape is itself an expression, and would be wrong inside of another one.
        if (text.replace(password, "").contains("#{")) {
          throw new RefusedException(
              "a SpEL expression cannot be combined with a secret. Inject the secret by itself");
        }
        return Passwords.escapeExpressions(text);
      }
    }
    return text;
  }
}
