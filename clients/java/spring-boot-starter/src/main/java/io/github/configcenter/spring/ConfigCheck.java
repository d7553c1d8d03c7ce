package io.github.configcenter.spring;

import io.github.configcenter.RefusedException;
import java.time.DateTimeException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.springframework.beans.TypeMismatchException;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.config.PlaceholderConfigurerSupport;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.context.properties.bind.BindException;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName.Form;
import org.springframework.boot.logging.LogLevel;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.support.PropertySourcesPlaceholderConfigurer;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.PropertySource;
import org.springframework.expression.ParseException;
import org.springframework.expression.ParserContext;
import org.springframework.expression.spel.standard.SpelExpressionParser;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.scheduling.support.CronExpression;
import org.springframework.util.ClassUtils;
import org.springframework.util.StringUtils;
import org.springframework.validation.Validator;
import org.springframework.validation.beanvalidation.LocalValidatorFactoryBean;

/**
 * Predicts whether a running application could take a change, and could start with it. The check
 * touches no running bean, creates no lazy one, and never throws. In doubt, a change passes.
 */
final class ConfigCheck {
  static final ConfigurationPropertyName LOG_LEVELS = ConfigurationPropertyName.of("logging.level");
  private static final ConfigurationPropertyName MAIN = ConfigurationPropertyName.of("spring.main");
  private static final String VALIDATOR_BEAN = EnableConfigurationProperties.VALIDATOR_BEAN_NAME;
  private static final String KEEP_SPELLING =
      "must keep this spelling, because a placeholder finds no other";

  /** What any version of Spring takes as a delay besides ISO 8601, such as 500 or 1h 30m. */
  private static final Pattern DELAY =
      Pattern.compile("(?i)[-+]?\\(?(\\d++(ns|us|ms|s|m|h|d)? ?)++\\)?");

  private final ConfigurableApplicationContext context;
  private final ConfigurableListableBeanFactory factory;
  private final BoundBeans bound;
  private final Supplier<Readers> readers;
  private final SideEffects sideEffects = new SideEffects();
  private Validator beanValidator;

  ConfigCheck(ConfigurableApplicationContext context, BoundBeans bound, Supplier<Readers> readers) {
    this.context = context;
    this.factory = context.getBeanFactory();
    this.bound = bound;
    this.readers = readers;
  }

  /** Calls {@code isRollback}, which may ask a server, only if the verdict depends on it. */
  synchronized Verdict check(Supplier<ConfigChange> change, BooleanSupplier isRollback) {
    Verdict verdict = new Verdict();
    verdict.attempt("the change", () -> checkAll(change.get(), isRollback, verdict));
    return verdict;
  }

  private void checkAll(ConfigChange change, BooleanSupplier isRollback, Verdict verdict) {
    verdict.unchecked.addAll(readers.get().skipped.unchecked);
    for (Readers.PropertiesBean bean : readers.get().propertiesBeans) {
      if (!change.touches(bean.prefix)) {
        continue;
      }
      if (!bean.isRefreshed()
          && (readers.get().maySwitchOff(change, bean.name)
              || readers.get().conditions.maySwitchOff(change, bean.prefix))) {
        verdict.unchecked("the constraints of " + bean.prefix, Conditions.MAY_SWITCH_OFF);
        convert(change, bean.prefix, bean.type, verdict);
      } else {
        bind(
            change,
            bean.prefix,
            verdict,
            check -> check.check(bean, bound.defaults(bean.name), validators(bean)));
      }
    }
    if (change.touches(MAIN)) {
      convert(change, MAIN, SpringApplication.class, verdict);
    }
    for (Readers.Expression expression : readers.get().expressions) {
      verdict.attempt(
          subject(expression),
          () ->
              verdict.addNew(
                  change, (environment, found) -> resolve(change, expression, environment, found)));
    }
    change.keys.forEach(
        (name, key) -> verdict.attempt(key, () -> checkKey(change, name, key, verdict)));
    // Taking back the correction of a misspelled key looks just like misspelling it.
    if (!verdict.misspellings.isEmpty() && !isRollback.getAsBoolean()) {
      verdict.problems.addAll(verdict.misspellings);
    }
    // A connection is the only step that others can notice, so it is the last resort.
    if (verdict.problems.isEmpty()
        && factory.getBeanNamesForType(DataSource.class, true, false).length > 0) {
      DataSourceCheck.check(change, readers.get(), context.getClassLoader(), verdict);
    }
  }

  private void convert(
      ConfigChange change, ConfigurationPropertyName prefix, Class<?> type, Verdict verdict) {
    bind(
        change,
        prefix,
        verdict,
        check -> check.convert(prefix, type, null, Collections.emptyList()));
  }

  private void bind(
      ConfigChange change, Object subject, Verdict verdict, Consumer<PropertiesCheck> work) {
    verdict.attempt(
        subject,
        () ->
            verdict.addNew(
                change,
                (environment, found) -> {
                  Binder binder = Binders.of(factory, environment);
                  work.accept(new PropertiesCheck(change, sideEffects, environment, binder, found));
                }));
  }

  private List<Validator> validators(Readers.PropertiesBean bean) {
    List<Validator> validators = new ArrayList<>();
    if (factory.containsBean(VALIDATOR_BEAN)) {
      validators.add(factory.getBean(VALIDATOR_BEAN, Validator.class));
    }
    if (bean.validated
        && Stream.of("javax.validation.Validator", "jakarta.validation.Validator")
            .anyMatch(api -> ClassUtils.isPresent(api, context.getClassLoader()))) {
      if (beanValidator == null) {
        beanValidator = BeanValidation.create(context);
      }
      validators.add(beanValidator);
    }
    return validators;
  }

  private void resolve(
      ConfigChange change,
      Readers.Expression expression,
      ConfigurableEnvironment environment,
      Verdict verdict) {
    String text = resolved(environment, expression.text);
    if (environment == change.after
        && Objects.equals(text, resolved(change.before, expression.text))) {
      return;
    }
    String subject = subject(expression);
    Passwords passwords = new Passwords();
    String masked = passwords.mask(environment, expression.text);
    String template = passwords.hasToken(masked) ? masked : text;
    if (environment == change.after && isRespelled(change, expression)) {
      // The application can run with the placeholder's default, but cannot start without one.
      if (text != null) {
        verdict.misspelling(subject, KEEP_SPELLING);
      } else {
        verdict.problem(subject, KEEP_SPELLING);
      }
    } else if (text == null) {
      if (readers.get().maySwitchOff(change, expression.beanName)) {
        verdict.unchecked(subject, Conditions.MAY_SWITCH_OFF);
      } else if (!resolvesStrictly()) {
        verdict.unchecked(subject, "the application ignores unresolvable placeholders");
      } else if (hasOwnPlaceholderValues()) {
        verdict.unchecked(subject, "a placeholder configurer may supply it");
      } else {
        verdict.problem(subject, unresolved(change, subject, expression.text));
      }
    } else if (ConfigChange.isEncrypted(text)) {
      verdict.unchecked(subject, "it is encrypted");
    } else if (template.contains("#{")) {
      try {
        new SpelExpressionParser()
            .parseExpression(passwords.unmaskTemplate(template), ParserContext.TEMPLATE_EXPRESSION);
        verdict.unchecked(subject, "it is part of a SpEL expression");
      } catch (ParseException e) {
        verdict.problem(subject, "breaks the syntax of a SpEL expression");
      } catch (RefusedException e) {
        verdict.problem(subject, "cannot be injected: " + e.getMessage());
      }
    } else if (!sideEffects.areAbsent(expression.type.getResolvableType())) {
      verdict.unchecked(subject, "its type may have side effects");
    } else if (expression.attribute != null) {
      checkSchedule(subject, expression.attribute, text, verdict);
    } else {
      Class<?> type = expression.type.getType();
      try {
        factory.getTypeConverter().convertIfNecessary(text, type, expression.type);
      } catch (TypeMismatchException e) {
        verdict.problem(subject, "is not a valid " + type.getSimpleName());
      }
    }
  }

  /** Relaxed binding applies to ${page-size}, but not to ${pageSize}. */
  private static boolean isRespelled(ConfigChange change, Readers.Expression expression) {
    return ConfigChange.placeholders(expression.text).stream()
        .anyMatch(name ->
            change.before.containsProperty(spelling(name))
                && !change.after.containsProperty(spelling(name))
                && !change.keys.containsKey(name));
  }

  private static void checkSchedule(String key, String attribute, String text, Verdict verdict) {
    try {
      if (text.isEmpty() || text.equals(Scheduled.CRON_DISABLED) && attribute.equals("cron")) {
        return;
      } else if (attribute.equals("cron")) {
        CronExpression.parse(text);
      } else if (attribute.equals("zone")) {
        StringUtils.parseTimeZoneString(text);
      } else if (attribute.endsWith("String") && !DELAY.matcher(text).matches()) {
        Duration.parse(text);
      }
    } catch (IllegalArgumentException | DateTimeException e) {
      verdict.problem(key, "is not a valid " + attribute + " of @Scheduled");
    }
  }

  private void checkKey(
      ConfigChange change, ConfigurationPropertyName name, String key, Verdict verdict) {
    String text = ConfigChange.text(change.after, name);
    if (text == null) {
      return;
    }
    if (LOG_LEVELS.isAncestorOf(name)) {
      try {
        Binder.get(change.after).bind(name, Bindable.of(LogLevel.class));
      } catch (BindException e) {
        verdict.problem(key, "is not a valid LogLevel");
      }
    } else if (readers.get().conditions.keys.contains(name)) {
      verdict.unchecked(key, "a condition reads it");
    } else if (!isRead(change, name)) {
      change.dropped.forEach((gone, spelling) -> {
        if (!change.added.contains(name) || !isRead(change, gone)) {
          return;
        }
        if (isMisspelling(name, gone)) {
          verdict.misspelling(key, "looks like a misspelling of " + spelling);
        } else if (areOfOneClass(name, gone)) {
          verdict.misspelling(spelling, "is gone, and no field takes the new key " + key);
        }
      });
      verdict.unchecked(key, "no bean is known to read it");
    } else if (resolved(change.after, text) == null
        && readers.get().propertiesBeans.stream().anyMatch(bean -> bean.reads(name))) {
      // The binder keeps such a placeholder as text, which is what a message template wants.
      if (change.removedKeyBehind(text) != null && resolved(change.before, text) != null) {
        verdict.problem(key, unresolved(change, key, text));
      } else {
        verdict.unchecked(key, "it has a placeholder that stays unresolved");
      }
    }
  }

  private boolean isRead(ConfigChange change, ConfigurationPropertyName name) {
    return readers.get().read(name)
        || MAIN.isAncestorOf(name)
        || readers.get().conditions.keys.contains(name)
        || change.references.values().stream().anyMatch(names -> names.contains(name));
  }

  /**
   * Tells whether a new key stands beside one that a properties class of the application reads.
   * Anywhere else, code that the check cannot see may well read it.
   */
  private boolean areOfOneClass(ConfigurationPropertyName added, ConfigurationPropertyName read) {
    return read.getParent().isParentOf(added)
        && readers.get().propertiesBeans.stream()
            .anyMatch(bean -> !bean.ofLibrary && !bean.prefix.isEmpty() && bean.reads(read));
  }

  /** Tells whether two keys differ by one slip of the hand. Keys such as v1 and v2 do not. */
  private static boolean isMisspelling(
      ConfigurationPropertyName one, ConfigurationPropertyName other) {
    String a = one.toString().replaceAll("[-\\d]", "");
    String b = other.toString().replaceAll("[-\\d]", "");
    int start = 0;
    int endA = a.length();
    int endB = b.length();
    while (start < endA && start < endB && a.charAt(start) == b.charAt(start)) {
      start++;
    }
    while (endA > start && endB > start && a.charAt(endA - 1) == b.charAt(endB - 1)) {
      endA--;
      endB--;
    }
    int length = Math.max(endA, endB) - start;
    String reversed = new StringBuilder(a.substring(start, endA)).reverse().toString();
    return length == 1 || length == 2 && reversed.equals(b.substring(start, endB));
  }

  // Only a removed key is named, because a placeholder in a value can be part of a password.
  private static String unresolved(ConfigChange change, String subject, String text) {
    String removed = change.removedKeyBehind(text);
    if (removed == null) {
      return "has a placeholder that cannot be resolved";
    }
    return ConfigChange.name(removed).equals(ConfigChange.name(subject))
        ? "is required"
        : "needs " + removed + ", which is removed";
  }

  private static String resolved(ConfigurableEnvironment environment, String text) {
    Passwords passwords = new Passwords();
    try {
      return passwords.unmask(
          environment.resolveRequiredPlaceholders(passwords.mask(environment, text)));
    } catch (IllegalArgumentException e) {
      return null;
    }
  }

  private boolean resolvesStrictly() {
    try {
      factory.resolveEmbeddedValue("${config-center.a-key-that-does-not-exist}");
      return false;
    } catch (IllegalArgumentException e) {
      return true;
    }
  }

  /** Tells whether placeholders also see files that are not part of the Environment. */
  private boolean hasOwnPlaceholderValues() {
    for (Object configurer :
        factory.getBeansOfType(PlaceholderConfigurerSupport.class, false, false).values()) {
      if (!(configurer instanceof PropertySourcesPlaceholderConfigurer)) {
        return true;
      }
      PropertySource<?> local =
          ((PropertySourcesPlaceholderConfigurer) configurer)
              .getAppliedPropertySources()
              .get(PropertySourcesPlaceholderConfigurer.LOCAL_PROPERTIES_PROPERTY_SOURCE_NAME);
      if (local == null || !((Map<?, ?>) local.getSource()).isEmpty()) {
        return true;
      }
    }
    return false;
  }

  /** Returns a key as it was written. Its toString would turn pageSize into pagesize. */
  private static String spelling(ConfigurationPropertyName name) {
    StringBuilder key = new StringBuilder();
    for (int i = 0; i < name.getNumberOfElements(); i++) {
      String element = name.getElement(i, Form.ORIGINAL);
      key.append(name.isNumericIndex(i) ? "[" + element + "]" : i == 0 ? element : "." + element);
    }
    return key.toString();
  }

  private static String subject(Readers.Expression expression) {
    return ConfigChange.placeholders(expression.text).stream()
        .map(ConfigCheck::spelling)
        .collect(Collectors.joining(" or "));
  }

  /** A class of its own, so that the check also loads without Bean Validation. */
  private static final class BeanValidation {
    static Validator create(ConfigurableApplicationContext context) {
      LocalValidatorFactoryBean validator = new LocalValidatorFactoryBean();
      validator.setApplicationContext(context);
      validator.afterPropertiesSet();
      return validator;
    }
  }
}
