package io.github.configcenter.spring;

import java.util.Arrays;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import javax.sql.DataSource;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.springframework.beans.BeanUtils;
import org.springframework.boot.context.properties.ConfigurationPropertiesBindingPostProcessor;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertySource;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.context.properties.source.ConfigurationPropertyState;
import org.springframework.boot.logging.LogLevel;
import org.springframework.boot.logging.LoggerGroup;
import org.springframework.boot.logging.LoggerGroups;
import org.springframework.boot.logging.LoggingSystem;
import org.springframework.cloud.context.environment.EnvironmentChangeEvent;
import org.springframework.cloud.context.scope.refresh.RefreshScope;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.util.ReflectionUtils;

/** Brings the running beans in line with an Environment that has just changed. */
final class BeanRefresher {
  private static final Log log = LogFactory.getLog(BeanRefresher.class);

  private final ConfigurableApplicationContext context;
  private final BoundBeans bound;
  private final Supplier<Readers> readers;

  BeanRefresher(
      ConfigurableApplicationContext context, BoundBeans bound, Supplier<Readers> readers) {
    this.context = context;
    this.bound = bound;
    this.readers = readers;
  }

  /** Throws what the application's beans throw. The opposite change then repairs them. */
  void refresh(ConfigChange change) {
    prepare(change);
    if (hasRebinder(context)) {
      SpringCloud.refresh(context, new LinkedHashSet<>(change.keys.values()));
    }
  }

  /** Tells whether Spring Cloud binds the properties beans again at an EnvironmentChangeEvent. */
  static boolean hasRebinder(ConfigurableApplicationContext context) {
    // Spring Cloud Alibaba can replace the bean with its own.
    return context.containsLocalBean("configurationPropertiesRebinder")
        || context.containsLocalBean("smartConfigurationPropertiesRebinder");
  }

  /** Does the part of a refresh that Spring Cloud leaves undone at its EnvironmentChangeEvent. */
  void prepare(ConfigChange change) {
    boolean withSpringCloud = hasRebinder(context);
    for (Readers.PropertiesBean bean : readers.get().propertiesBeans) {
      Object object = bound.object(bean.name);
      // Spring Cloud also binds the beans of libraries again, except for the connection pool.
      if (object == null
          || bean.constructorBound
          || object instanceof DataSource
          || bean.ofLibrary && !withSpringCloud
          || !change.touches(bean.prefix)) {
        continue;
      }
      resetRemoved(change, bean.prefix, object, bound.defaults(bean.name));
      if (!withSpringCloud) {
        context
            .getBean(ConfigurationPropertiesBindingPostProcessor.class)
            .postProcessBeforeInitialization(object, bean.name);
      }
    }
    setLogLevels(change);
  }

  /** The binder only sets what is there, so a bean would keep the values of removed keys. */
  private void resetRemoved(
      ConfigChange change, ConfigurationPropertyName prefix, Object object, Defaults defaults) {
    for (BeanProperty property : BeanProperty.of(object.getClass())) {
      ConfigurationPropertyName name = property.below(prefix);
      if (ConfigChange.anyWithin(name, change.removed)) {
        try {
          reset(change, name, object, property, defaults);
        } catch (RuntimeException e) {
          log.warn(name + " may keep a removed value: " + e.getClass().getName());
        }
      }
    }
  }

  @SuppressWarnings("unchecked")
  private void reset(
      ConfigChange change,
      ConfigurationPropertyName name,
      Object object,
      BeanProperty property,
      Defaults defaults) {
    if (defaults == null || !defaults.knows(property.field)) {
      log.warn(name + " keeps a removed value, because its default is unknown");
      return;
    }
    Object current = Defaults.read(property.field, object);
    Object initial = defaults.valueOf(property.field);
    Defaults nested = defaults.within(property.field);
    boolean remains = remains(change.after, name);
    if (current instanceof Map && (remains || initial != null)) {
      Map<Object, Object> wanted =
          initial == null ? new LinkedHashMap<>() : (Map<Object, Object>) initial;
      Binders.of(context.getBeanFactory(), change.after)
          .bind(name, property.bindable())
          .ifBound(entries -> wanted.putAll((Map<?, ?>) entries));
      try {
        // Requests that run meanwhile must keep seeing the entries that stay.
        ((Map<?, ?>) current).keySet().retainAll(wanted.keySet());
        ((Map<Object, Object>) current).putAll(wanted);
      } catch (UnsupportedOperationException immutable) {
        write(object, property, wanted);
      }
    } else if (current != null
        && nested != null
        && (current == initial || isMutable(current.getClass()))) {
      resetRemoved(change, name, current, nested);
    } else if (!remains) {
      if (property.setter == null && current instanceof Collection && initial != null) {
        ((Collection<?>) current).clear();
        ((Collection<Object>) current).addAll((Collection<?>) initial);
      } else {
        write(object, property, initial);
      }
    } else if (current != null && isMutable(current.getClass())) {
      // The binder has created this object, so a new one has its defaults.
      resetRemoved(
          change, name, current, new Defaults(BeanUtils.instantiateClass(current.getClass())));
    }
  }

  private static boolean isMutable(Class<?> type) {
    return BeanProperty.isNested(type)
        && BeanProperty.of(type).stream()
            .anyMatch(each -> each.setter != null || !SideEffects.isImmutable(each.type.toClass()))
        && Arrays.stream(type.getDeclaredConstructors())
            .anyMatch(each -> each.getParameterCount() == 0);
  }

  private static boolean remains(
      ConfigurableEnvironment environment, ConfigurationPropertyName name) {
    for (ConfigurationPropertySource source : ConfigurationPropertySources.get(environment)) {
      if (source.containsDescendantOf(name) == ConfigurationPropertyState.PRESENT) {
        return true;
      }
    }
    return ConfigChange.text(environment, name) != null;
  }

  /** The setter updates what depends on the value, but it may refuse or alter a default. */
  private static void write(Object object, BeanProperty property, Object value) {
    if (property.setter != null) {
      try {
        ReflectionUtils.makeAccessible(property.setter);
        property.setter.invoke(object, value);
      } catch (ReflectiveOperationException | IllegalArgumentException e) {
        log.debug(property.setter + " does not take its default");
      }
    }
    ReflectionUtils.setField(property.field, object, value);
  }

  /** Gives each logger that the change names the level that it has afterwards. */
  void setLogLevels(ConfigChange change) {
    LoggingSystem system = context.getBeanProvider(LoggingSystem.class).getIfUnique();
    LoggerGroups groups =
        context.getBeanProvider(LoggerGroups.class).getIfUnique(LoggerGroups::new);
    change.keys.forEach((name, key) -> {
      if (system == null || !ConfigCheck.LOG_LEVELS.isAncestorOf(name)) {
        return;
      }
      String logger = key.substring("logging.level".length()).replaceAll("^\\.|[\\[\\]]", "");
      boolean root = logger.equalsIgnoreCase(LoggingSystem.ROOT_LOGGER_NAME);
      LogLevel level =
          Binder.get(change.after)
              .bind(name, Bindable.of(LogLevel.class))
              .orElse(root ? LogLevel.INFO : null);
      LoggerGroup group = groups.get(logger);
      if (group != null && group.hasMembers()) {
        group.configureLogLevel(level, system::setLogLevel);
      } else {
        system.setLogLevel(root ? null : logger, level);
      }
    });
  }

  /** A class of its own, so that the refresher also loads without Spring Cloud. */
  private static final class SpringCloud {
    static void refresh(ConfigurableApplicationContext context, Set<String> keys) {
      context.publishEvent(new EnvironmentChangeEvent(context, keys));
      context.getBeanProvider(RefreshScope.class).ifUnique(RefreshScope::refreshAll);
    }
  }
}
