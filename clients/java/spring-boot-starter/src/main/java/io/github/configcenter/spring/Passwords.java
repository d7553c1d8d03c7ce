package io.github.configcenter.spring;

import io.github.configcenter.RefusedException;
import java.util.AbstractMap.SimpleImmutableEntry;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.PropertySource;

/**
 * Keeps Spring from reading a decrypted value as a placeholder or an expression.
 *
 * <p>The Environment and the binder resolve a value once, so it is enough that the property source
 * has it escaped. The text of a {@code @Value} is resolved several times and then evaluated, so
 * there a token stands in for the password until the end: see {@link PasswordInjection}.
 */
final class Passwords {
  /** Since Spring 6.2, a backslash escapes the placeholder after it, so it is included. */
  private static final Pattern PLACEHOLDER_START = Pattern.compile("\\\\*\\$(?=\\{)");

  /** Spring 5 has no escape character, but all versions insert the default of a missing key. */
  private static final String AS_DEFAULT = "\\${config-center.as-written:$0}";

  private static final char TOKEN_START = '\uE000';
  private static final char TOKEN_END = '\uE001';

  /** Has the key and the value of each password that has a token, which contains its index. */
  private final CopyOnWriteArrayList<Map.Entry<String, String>> known =
      new CopyOnWriteArrayList<>();

  /** The content of a property source, with its passwords escaped. */
  static final class Escaped extends LinkedHashMap<String, Object> {
    private static final long serialVersionUID = 1;

    /** Has only those that Spring would change, as they were encrypted. */
    private final Map<String, String> passwords = new LinkedHashMap<>();

    Escaped(Map<String, Object> properties, Set<String> decryptedKeys) {
      super(properties);
      for (String key : decryptedKeys) {
        String value = String.valueOf(get(key));
        if (value.contains("${") || value.contains("#{")) {
          passwords.put(key, value);
          put(key, escape(value));
        }
      }
    }
  }

  /** Returns the passwords of a source that Spring would change, by their keys. */
  static Map<String, String> of(PropertySource<?> source) {
    Object content = Sources.unwrap(source).getSource();
    return content instanceof Escaped ? ((Escaped) content).passwords : Collections.emptyMap();
  }

  /**
   * Throws RefusedException if a value that refers to a password gets another one. Spring 5
   * resolves the default of a placeholder twice, which undoes the escaping.
   */
  static void checkReferences(
      ConfigurableEnvironment running, Iterable<PropertySource<?>> sources) {
    Passwords passwords = new Passwords();
    ConfigurableEnvironment masking = passwords.withTokens(running, sources);
    if (masking == null) {
      return;
    }
    ConfigurableEnvironment actual = Sources.environment(running, sources);
    ConfigurationPropertySources.attach(actual);
    for (PropertySource<?> source : actual.getPropertySources()) {
      if (!of(source).isEmpty()) {
        // One of them may come from a secret properties config, and be meant as a placeholder.
        Guard.log.info("Nothing is resolved inside of these secrets: " + of(source).keySet());
      }
      Sources.content(source)
          .forEach((key, text) -> {
            if (text.contains("${")
                && text.equals(ConfigChange.text(actual, ConfigChange.name(key)))) {
              passwords.checkReference(key, text, masking, actual);
            }
          });
    }
  }

  /**
   * Resolves a text that leads to a password, with a token in place of each. Any other text is
   * returned as it is.
   */
  String mask(ConfigurableEnvironment environment, String text) {
    ConfigurableEnvironment masking =
        text.contains("${") ? withTokens(environment, environment.getPropertySources()) : null;
    String masked = masking == null ? text : resolve(masking, text, false);
    return hasToken(masked) ? masked : text;
  }

  boolean hasToken(String text) {
    return !passwordsIn(text).isEmpty();
  }

  String unmask(String masked) {
    return unmask(masked, UnaryOperator.identity());
  }

  /** Like {@link #unmask}, for a text in which Spring will resolve placeholders once more. */
  String unmaskEscaped(String masked) {
    return unmask(masked, Passwords::escape);
  }

  /** Like {@link #unmask}, for a text in which Spring will evaluate expressions. */
  String unmaskTemplate(String masked) {
    boolean hasExpression = masked.contains("#{");
    for (Map.Entry<String, String> password : passwordsIn(masked)) {
      // The escape is itself an expression, and would be wrong inside of another one.
      if (hasExpression && password.getValue().contains("#{")) {
        throw new RefusedException(
            "a SpEL expression cannot be combined with the secret "
                + password.getKey()
                + ". Inject the secret by itself");
      }
    }
    return unmask(masked, password -> password.replace("#{", "#{'#'}{"));
  }

  private String unmask(String masked, UnaryOperator<String> escape) {
    for (Map.Entry<String, String> password : passwordsIn(masked)) {
      masked = masked.replace(tokenOf(password), escape.apply(password.getValue()));
    }
    return masked;
  }

  private static String escape(String password) {
    return PLACEHOLDER_START.matcher(password).replaceAll(AS_DEFAULT);
  }

  private void checkReference(
      String key, String text, ConfigurableEnvironment masking, ConfigurableEnvironment actual) {
    String masked = resolve(masking, text, false);
    for (Map.Entry<String, String> password : passwordsIn(masked)) {
      if (!resolve(actual, text, !masked.contains("${")).contains(password.getValue())) {
        throw new RefusedException(
            key
                + " would get another value for the secret "
                + password.getKey()
                + ", because this version of Spring resolves the default of a placeholder twice."
                + " Refer to the secret outside of a default");
      }
    }
  }

  /** Returns null if the sources have no password that needs a token. */
  private ConfigurableEnvironment withTokens(
      ConfigurableEnvironment running, Iterable<PropertySource<?>> sources) {
    List<PropertySource<?>> masking = new ArrayList<>();
    boolean hasPasswords = false;
    for (PropertySource<?> source : sources) {
      Map<String, Object> tokens = new LinkedHashMap<>();
      of(source)
          .forEach(
              (key, value) -> tokens.put(key, tokenOf(new SimpleImmutableEntry<>(key, value))));
      if (!tokens.isEmpty()) {
        masking.add(new MapPropertySource("tokens of " + source.getName(), tokens));
        hasPasswords = true;
      }
      masking.add(source);
    }
    if (!hasPasswords) {
      return null;
    }
    ConfigurableEnvironment environment = Sources.environment(running, masking);
    ConfigurationPropertySources.attach(environment);
    return environment;
  }

  private String tokenOf(Map.Entry<String, String> password) {
    known.addIfAbsent(password);
    return TOKEN_START + Integer.toString(known.indexOf(password)) + TOKEN_END;
  }

  private List<Map.Entry<String, String>> passwordsIn(String text) {
    List<Map.Entry<String, String>> found = new ArrayList<>();
    if (text.indexOf(TOKEN_START) >= 0) {
      known.stream().filter(password -> text.contains(tokenOf(password))).forEach(found::add);
    }
    return found;
  }

  /** Returns an empty text after a failure, because Spring's message quotes the values. */
  private static String resolve(
      ConfigurableEnvironment environment, String text, boolean isStrict) {
    try {
      return isStrict
          ? environment.resolveRequiredPlaceholders(text)
          : environment.resolvePlaceholders(text);
    } catch (IllegalArgumentException e) {
      return "";
    }
  }
}
