package io.github.configcenter.spring;

import java.beans.Introspector;
import java.lang.annotation.Annotation;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.AnnotatedParameterizedType;
import java.lang.reflect.AnnotatedType;
import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Parameter;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.DataObjectPropertyName;
import org.springframework.boot.context.properties.bind.Name;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.core.DefaultParameterNameDiscoverer;
import org.springframework.core.ResolvableType;
import org.springframework.util.ReflectionUtils;
import org.springframework.util.StringUtils;

/** A property of a class, as Spring Boot's binder sees it. */
final class BeanProperty {
  private static final Pattern ACCESSOR = Pattern.compile("(get|is|set)(.+)");

  /** The name in Java, such as {@code maxItems}. */
  final String name;

  final ResolvableType type;

  /** Null if there is none. */
  final Method setter;

  /** The field that holds it, which can be static. Null if there is none. */
  final Field field;

  /** Those of the field, or of the constructor's parameter. */
  private Annotation[] annotations;

  private BeanProperty(Class<?> owner, String name, ResolvableType type, Method setter) {
    this.name = name;
    this.type = type;
    this.setter = setter;
    // Kotlin and Lombok give a field isEnabled the setter setEnabled.
    Field sameName = ReflectionUtils.findField(owner, name);
    this.field =
        sameName != null
            ? sameName
            : ReflectionUtils.findField(owner, "is" + StringUtils.capitalize(name));
    this.annotations = field == null ? new Annotation[0] : field.getAnnotations();
  }

  /** Returns the properties that have accessors or, in an immutable class, parameters or fields. */
  static Collection<BeanProperty> of(Class<?> owner) {
    Map<String, BeanProperty> found = new TreeMap<>();
    List<Method> accessors = accessors(owner);
    for (Method getter : accessors) {
      if (getter.getParameterCount() == 0) {
        ResolvableType type = ResolvableType.forMethodReturnType(getter, owner);
        found.put(nameOf(getter), new BeanProperty(owner, nameOf(getter), type, null));
      }
    }
    boolean mutable = false;
    for (Method setter : accessors) {
      if (setter.getParameterCount() == 1) {
        mutable = true;
        ResolvableType type = ResolvableType.forMethodParameter(setter, 0, owner);
        BeanProperty known = found.get(nameOf(setter));
        // Among overloads, the binder prefers the one that matches the getter.
        if (known == null || known.setter == null || type.toClass() == known.getterType(owner)) {
          found.put(nameOf(setter), new BeanProperty(owner, nameOf(setter), type, setter));
        }
      }
    }
    if (!mutable) {
      addConstructorParameters(owner, found);
      ReflectionUtils.doWithFields(
          owner,
          field ->
              found.putIfAbsent(
                  field.getName(),
                  new BeanProperty(
                      owner, field.getName(), ResolvableType.forField(field, owner), null)),
          field -> !Modifier.isStatic(field.getModifiers()));
    }
    found.values().removeIf(property -> !ConfigurationPropertyName.isValid(property.dashed()));
    return found.values();
  }

  /** Returns the getters and setters that the binder may call. */
  static List<Method> accessors(Class<?> owner) {
    List<Method> accessors = new ArrayList<>();
    for (Method method : ReflectionUtils.getUniqueDeclaredMethods(owner)) {
      if ((method.getModifiers() & (Modifier.STATIC | Modifier.PRIVATE | Modifier.PROTECTED)) == 0
          && !method.isBridge()
          && method.getDeclaringClass() != Object.class
          && ACCESSOR.matcher(method.getName()).matches()
          && method.getParameterCount() == (method.getName().startsWith("set") ? 1 : 0)) {
        accessors.add(method);
      }
    }
    return accessors;
  }

  /** Tells whether the binder fills a class property by property. */
  static boolean isNested(Class<?> type) {
    return !type.isPrimitive()
        && !type.isArray()
        && !Enum.class.isAssignableFrom(type)
        && !Map.class.isAssignableFrom(type)
        && !Collection.class.isAssignableFrom(type)
        && !type.getName().startsWith("java.")
        && !type.getName().startsWith("org.springframework.util.")
        && !type.getName().startsWith("org.springframework.core.");
  }

  ConfigurationPropertyName below(ConfigurationPropertyName parent) {
    return parent.append(dashed());
  }

  /** Returns a target without an object, with annotations such as {@code @DurationUnit}. */
  Bindable<Object> bindable() {
    return Bindable.of(type).withAnnotations(annotations);
  }

  /** Tells whether the field or the type of its elements has {@code @Valid}. */
  boolean cascadesValidation() {
    if (field == null) {
      return false;
    }
    List<AnnotatedElement> places = new ArrayList<>();
    places.add(field);
    AnnotatedType declared = field.getAnnotatedType();
    if (declared instanceof AnnotatedParameterizedType) {
      Collections.addAll(
          places, ((AnnotatedParameterizedType) declared).getAnnotatedActualTypeArguments());
    }
    return places.stream()
        .flatMap(place -> Arrays.stream(place.getAnnotations()))
        .anyMatch(each -> each.annotationType().getName().endsWith(".validation.Valid"));
  }

  /** Returns the type of the values of a map, a collection or an array, or else NONE. */
  static ResolvableType elementOf(ResolvableType type) {
    if (type.isArray()) {
      return type.getComponentType();
    }
    return Map.class.isAssignableFrom(type.toClass())
        ? type.asMap().getGeneric(1)
        : type.asCollection().getGeneric();
  }

  private static void addConstructorParameters(Class<?> owner, Map<String, BeanProperty> found) {
    for (Constructor<?> constructor : owner.getDeclaredConstructors()) {
      String[] names = new DefaultParameterNameDiscoverer().getParameterNames(constructor);
      for (int i = 0; names != null && i < names.length; i++) {
        Parameter parameter = constructor.getParameters()[i];
        Name renamed = parameter.getAnnotation(Name.class);
        String name = renamed != null ? renamed.value() : names[i];
        ResolvableType type = ResolvableType.forConstructorParameter(constructor, i);
        BeanProperty property = new BeanProperty(owner, name, type, null);
        property.annotations = parameter.getAnnotations();
        found.put(name, property);
      }
    }
  }

  private String dashed() {
    return DataObjectPropertyName.toDashedForm(name);
  }

  private Class<?> getterType(Class<?> owner) {
    Method getter = ReflectionUtils.findMethod(owner, "get" + StringUtils.capitalize(name));
    return getter == null ? null : getter.getReturnType();
  }

  private static String nameOf(Method accessor) {
    String name = accessor.getName();
    return Introspector.decapitalize(name.substring(name.startsWith("is") ? 2 : 3));
  }
}
