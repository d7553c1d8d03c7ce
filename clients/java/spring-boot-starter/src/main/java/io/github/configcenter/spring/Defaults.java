package io.github.configcenter.spring;

import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.core.CollectionFactory;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;
import org.springframework.util.StringUtils;

/**
 * The fields of a {@code @ConfigurationProperties} object before it was first bound. They include
 * what a {@code @Bean} method has set, which a fresh object lacks.
 */
final class Defaults {
  private static final int MAX_DEPTH = 4;

  private final Map<Field, Object> values = new HashMap<>();
  private final Map<Field, Defaults> nested = new HashMap<>();
  private boolean knowsAll = true;

  /** Reads the fields, and calls none of the object's methods. */
  Defaults(Object object) {
    this(object, 0);
  }

  private Defaults(Object object, int depth) {
    for (Class<?> type = object.getClass();
        BeanProperty.isNested(type);
        type = type.getSuperclass()) {
      for (Field field : type.getDeclaredFields()) {
        int modifiers = field.getModifiers();
        if (Modifier.isStatic(modifiers) && Modifier.isFinal(modifiers)) {
          continue;
        }
        try {
          Object value = read(field, object);
          // Copying an injected @Lazy collection would create its beans.
          if (AopUtils.isAopProxy(value)) {
            knowsAll = false;
            continue;
          }
          values.put(field, copyOf(value));
          if (depth < MAX_DEPTH && isNestedProperty(field, value)) {
            nested.put(field, new Defaults(value, depth + 1));
          }
        } catch (RuntimeException inaccessible) {
          knowsAll = false;
        }
      }
    }
  }

  boolean knows(Field field) {
    return values.containsKey(field);
  }

  /** Returns the default. A collection or a map is a new copy. */
  Object valueOf(Field field) {
    return copyOf(values.get(field));
  }

  /** Returns the defaults of the object that the field held, or null. */
  Defaults within(Field field) {
    return nested.get(field);
  }

  /** Gives a fresh object these defaults, except those that it would share with the running one. */
  void copyTo(Object fresh) {
    for (Field field : values.keySet()) {
      if (Modifier.isStatic(field.getModifiers()) || !field.getDeclaringClass().isInstance(fresh)) {
        continue;
      }
      Object value = valueOf(field);
      Object own = read(field, fresh);
      if (nested.containsKey(field)) {
        // A field can also be initialized with a shared constant.
        if (own != null && own != value) {
          nested.get(field).copyTo(own);
        }
      } else if (holdsOnlyImmutables(value)
          && !Modifier.isFinal(field.getModifiers())
          && ClassUtils.isAssignableValue(field.getType(), value)) {
        ReflectionUtils.setField(field, fresh, value);
      }
    }
  }

  /** Tells whether a fresh object has a value wherever the running one had, such as a bean. */
  boolean areAllIn(Object fresh) {
    for (Map.Entry<Field, Object> entry : values.entrySet()) {
      Field field = entry.getKey();
      if (entry.getValue() != null) {
        Object own = field.getDeclaringClass().isInstance(fresh) ? read(field, fresh) : null;
        if (own == null || nested.containsKey(field) && !nested.get(field).areAllIn(own)) {
          return false;
        }
      }
    }
    return knowsAll;
  }

  static Object read(Field field, Object object) {
    ReflectionUtils.makeAccessible(field);
    return ReflectionUtils.getField(field, object);
  }

  /** Leaves out injected beans, which lead to much of the application. */
  private static boolean isNestedProperty(Field field, Object value) {
    String getter = "get" + StringUtils.capitalize(field.getName());
    return value != null
        && BeanProperty.isNested(value.getClass())
        && !(value instanceof BeanFactory)
        && !field.isAnnotationPresent(Autowired.class)
        && ReflectionUtils.findMethod(field.getDeclaringClass(), getter) != null;
  }

  private static Object copyOf(Object value) {
    if (value instanceof Collection) {
      Collection<Object> copy = CollectionFactory.createApproximateCollection(value, 0);
      copy.addAll((Collection<?>) value);
      return copy;
    }
    if (value instanceof Map) {
      Map<Object, Object> copy = CollectionFactory.createApproximateMap(value, 0);
      copy.putAll((Map<?, ?>) value);
      return copy;
    }
    return value;
  }

  private static boolean holdsOnlyImmutables(Object value) {
    if (value instanceof Map) {
      return holdsOnlyImmutables(((Map<?, ?>) value).values());
    }
    Collection<?> items =
        value instanceof Collection ? (Collection<?>) value : Collections.singleton(value);
    return items.stream()
        .allMatch(item -> item == null || SideEffects.isImmutable(item.getClass()));
  }
}
