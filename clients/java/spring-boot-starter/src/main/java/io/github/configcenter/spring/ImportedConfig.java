package io.github.configcenter.spring;

import io.github.configcenter.ConfigClient;
import io.github.configcenter.RefusedException;
import io.github.configcenter.Values;
import java.lang.reflect.Method;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.springframework.beans.factory.BeanCreationException;
import org.springframework.boot.context.properties.bind.BindException;
import org.springframework.boot.env.OriginTrackedMapPropertySource;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.EnumerablePropertySource;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.PropertySource;
import org.springframework.util.ReflectionUtils;
import org.springframework.util.function.SingletonSupplier;

/**
 * One import of a running application: its client, and the property source that it keeps current.
 */
final class ImportedConfig {
  private static final Log log = LogFactory.getLog(ImportedConfig.class);
  private static final String JASYPT_CONVERTER = "encryptablePropertySourceConverter";

  final ConfigCenterResource resource;
  final ConfigClient<Values> client;

  private final MapPropertySource atStart;
  private volatile MapPropertySource current;
  private MapPropertySource previous;
  private volatile Set<String> restartKeys = Collections.emptySet();

  private ConfigurableApplicationContext context;
  private Supplier<Readers> readers;
  private ConfigCheck check;
  private BeanRefresher refresher;

  ImportedConfig(ConfigCenterResource resource) {
    this.resource = resource;
    client = resource.client.open();
    atStart = sourceOf(client.value());
    current = atStart;
    previous = atStart;
  }

  MapPropertySource source() {
    return current;
  }

  /** Reports that the application has started, and from then on checks and applies changes. */
  void follow(ConfigurableApplicationContext context, BoundBeans bound) {
    this.context = context;
    // Inspecting all beans takes time, so it waits for the first change.
    readers = SingletonSupplier.of(() -> new Readers(context.getBeanFactory(), bound));
    check = new ConfigCheck(context, bound, readers);
    refresher = new BeanRefresher(context, bound, readers);
    client.setCheck(this::check);
    client.onChange(this::apply);
    client.setRestartKeysSupplier(() -> restartKeys);
    ServiceSignals.health(context).ifPresent(client::setHealthSupplier);
    ServiceSignals.requests(context).ifPresent(client::setRequestsSupplier);
    client.started();
  }

  /** Describes a failure by its key or bean and its type. Spring's messages quote values. */
  static String describe(Throwable failure) {
    String subject = "";
    Throwable last = failure;
    Set<Throwable> seen = new HashSet<>();
    for (Throwable cause = failure; cause != null && seen.add(cause); cause = cause.getCause()) {
      if (cause instanceof BindException) {
        BindException failed = (BindException) cause;
        subject =
            " at "
                + (failed.getProperty() != null
                    ? failed.getProperty().getName()
                    : failed.getName());
      } else if (cause instanceof BeanCreationException) {
        subject = " in the bean " + ((BeanCreationException) cause).getBeanName();
      }
      last = cause;
    }
    return last.getClass().getSimpleName() + subject;
  }

  private void check(Values values) {
    MapPropertySource candidate = sourceOf(values);
    // A stop or a rollback must never be held back.
    if (isSame(candidate, current) || isSame(candidate, previous)) {
      return;
    }
    Verdict verdict = check.check(() -> change(current, candidate));
    if (!verdict.problems.isEmpty()) {
      throw new RefusedException(String.join("; ", verdict.problems));
    }
    if (!verdict.unchecked.isEmpty()) {
      log.info(resource + ": not checked: " + String.join("; ", verdict.unchecked));
    }
  }

  private void apply(Values values) {
    MapPropertySource next = sourceOf(values);
    if (isSame(next, current)) {
      return;
    }
    synchronized (refreshLock()) {
      try {
        ConfigChange change = change(current, next);
        previous = current;
        current = next;
        context.getEnvironment().getPropertySources().replace(next.getName(), decrypting(next));
        refresher.refresh(change);
        log.info(resource + ": changed " + change.keys.values());
      } catch (RuntimeException e) {
        // The client now calls this method with the earlier values.
        log.error(resource + ": the refresh failed", e);
        throw new RefusedException("the refresh failed with " + describe(e));
      }
    }
    findRestartKeys();
  }

  /** Spring Cloud's own refresh holds this lock while it reads and replaces all sources. */
  private Object refreshLock() {
    Object refresher = context.getBeanFactory().getSingleton("configDataContextRefresher");
    return refresher != null ? refresher : context.getEnvironment();
  }

  private void findRestartKeys() {
    try {
      Set<String> keys =
          RestartKeys.of(change(atStart, current), readers.get(), context.getBeanFactory());
      if (!restartKeys.containsAll(keys)) {
        log.warn(resource + ": these keys need a restart: " + keys);
      }
      restartKeys = keys;
    } catch (RuntimeException | LinkageError e) {
      log.warn(resource + ": cannot tell which keys need a restart: " + e.getClass().getName());
    }
  }

  private ConfigChange change(MapPropertySource from, MapPropertySource to) {
    return new ConfigChange(
        context.getEnvironment(),
        Collections.singletonList(decrypting(from)),
        Collections.singletonList(decrypting(to)));
  }

  /** Jasypt has wrapped the first source. Without a wrapper, beans would get the ciphertexts. */
  private EnumerablePropertySource<?> decrypting(MapPropertySource source) {
    if (!context.containsBean(JASYPT_CONVERTER)) {
      return source;
    }
    Object converter = context.getBean(JASYPT_CONVERTER);
    Method wrap =
        ReflectionUtils.findMethod(converter.getClass(), "makeEncryptable", PropertySource.class);
    return wrap == null
        ? source
        : (EnumerablePropertySource<?>) ReflectionUtils.invokeMethod(wrap, converter, source);
  }

  private static boolean isSame(MapPropertySource one, MapPropertySource other) {
    return one.getSource().equals(other.getSource());
  }

  private MapPropertySource sourceOf(Values values) {
    Map<String, Object> properties = new LinkedHashMap<>(values.toProperties());
    putIntegers("", values.toMap(), properties);
    // Spring Boot rejects these in a source that depends on profiles.
    properties.keySet().removeIf(key -> key.matches("spring\\.(profiles|config\\.activate)\\b.*"));
    return new OriginTrackedMapPropertySource(resource.toString(), properties, true);
  }

  /** Spring reads 10_000 and 0644 in YAML as integers, but would not convert those texts alike. */
  private static void putIntegers(String key, Object value, Map<String, Object> properties) {
    if (value instanceof Long) {
      properties.replace(key, value.toString());
    } else if (value instanceof Map) {
      ((Map<?, ?>) value)
          .forEach(
              (name, member) ->
                  putIntegers(
                      key.isEmpty() ? name.toString() : key + "." + name, member, properties));
    } else if (value instanceof List) {
      List<?> items = (List<?>) value;
      for (int i = 0; i < items.size(); i++) {
        putIntegers(key + "[" + i + "]", items.get(i), properties);
      }
    }
  }
}
