package io.github.configcenter.spring;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;
import org.springframework.beans.BeanInstantiationException;
import org.springframework.beans.BeanUtils;
import org.springframework.boot.SpringBootVersion;
import org.springframework.boot.context.properties.bind.AbstractBindHandler;
import org.springframework.boot.context.properties.bind.BindContext;
import org.springframework.boot.context.properties.bind.BindException;
import org.springframework.boot.context.properties.bind.BindHandler;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.bind.UnboundConfigurationPropertiesException;
import org.springframework.boot.context.properties.bind.handler.NoUnboundElementsBindHandler;
import org.springframework.boot.context.properties.bind.validation.BindValidationException;
import org.springframework.boot.context.properties.bind.validation.ValidationBindHandler;
import org.springframework.boot.context.properties.bind.validation.ValidationErrors;
import org.springframework.boot.context.properties.source.ConfigurationProperty;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.UnboundElementsSourceFilter;
import org.springframework.context.MessageSourceResolvable;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.core.ResolvableType;
import org.springframework.core.convert.ConversionException;
import org.springframework.core.convert.ConverterNotFoundException;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.objenesis.ObjenesisStd;
import org.springframework.util.ReflectionUtils;
import org.springframework.validation.Errors;
import org.springframework.validation.FieldError;
import org.springframework.validation.MapBindingResult;
import org.springframework.validation.ObjectError;
import org.springframework.validation.SmartValidator;
import org.springframework.validation.Validator;

/** Binds and validates one {@code @ConfigurationProperties} class, apart from the running bean. */
final class PropertiesCheck extends AbstractBindHandler {
  /** Later versions of Spring Boot validate a nested object only if its field has @Valid. */
  private static final boolean VALIDATES_ALL_NESTED =
      String.valueOf(SpringBootVersion.getVersion()).matches("(2|3\\.[0-3])\\..*");

  private static final String UNKNOWN = "is not a known property";

  private final ConfigChange change;
  private final SideEffects sideEffects;
  private final ConfigurableEnvironment environment;
  private final Binder binder;
  private final Verdict verdict;

  /** These keep their defaults in the fresh object, so their constraints say nothing. */
  private final Set<ConfigurationPropertyName> unbound = new HashSet<>();

  private ConfigurationPropertyName root;
  private boolean ignoresInvalidFields;
  private boolean ignoresUnknownFields = true;

  /** Tells whether the running bean may have been given something that the fresh object lacks. */
  private boolean mayLackBeans = true;

  PropertiesCheck(
      ConfigChange change,
      SideEffects sideEffects,
      ConfigurableEnvironment environment,
      Binder binder,
      Verdict verdict) {
    this.change = change;
    this.sideEffects = sideEffects;
    this.environment = environment;
    this.binder = binder;
    this.verdict = verdict;
  }

  /** The defaults are null for a bean that has not been created. */
  void check(Readers.PropertiesBean bean, Defaults defaults, List<Validator> validators) {
    root = bean.prefix;
    ignoresInvalidFields = bean.annotation.ignoreInvalidFields();
    ignoresUnknownFields = bean.annotation.ignoreUnknownFields();
    List<Validator> all = new ArrayList<>(validators);
    if (Validator.class.isAssignableFrom(bean.type)) {
      all.add(onlyFor(bean.type, PropertiesCheck::validateItself));
    }
    boolean canCreate = canCreate(bean.type, bean.constructorBound);
    if (!canCreate) {
      convert(root, bean.type, defaults, all);
    } else if (bean.constructorBound) {
      mayLackBeans = false;
      bind(root, Bindable.of(bean.type), all);
    } else {
      Bindable<?> fresh = fresh(bean.type, defaults);
      mayLackBeans = defaults == null || !defaults.areAllIn(fresh.getValue().get());
      bind(root, fresh, all);
    }
    // The binder only finds unknown keys after it has bound the whole class.
    if (!ignoresUnknownFields && (!canCreate || !unbound.isEmpty())) {
      change.keys.keySet().stream()
          .filter(key -> root.isAncestorOf(key) && ConfigChange.text(environment, key) != null)
          .filter(key -> !bean.reads(key))
          .forEach(key -> verdict.problem(key, UNKNOWN));
    }
  }

  /** Checks the changed properties one by one, for a class that must not be created and bound. */
  void convert(
      ConfigurationPropertyName prefix,
      Class<?> type,
      Defaults defaults,
      List<Validator> validators) {
    for (BeanProperty property : BeanProperty.of(type)) {
      ConfigurationPropertyName name = property.below(prefix);
      if (!change.touches(name)) {
        continue;
      }
      List<Validator> inner = new ArrayList<>(validators);
      if (!VALIDATES_ALL_NESTED && !property.cascadesValidation()) {
        inner.removeIf(SmartValidator.class::isInstance);
      }
      if (BeanProperty.isNested(property.type.toClass()) && !change.keys.containsKey(name)) {
        Defaults within = defaults == null ? null : defaults.within(property.field);
        checkNested(name, property.type, within, inner);
        continue;
      }
      ResolvableType element = BeanProperty.elementOf(property.type);
      if (BeanProperty.isNested(element.toClass())) {
        changedEntries(name).forEach(entry -> checkNested(entry, element, null, inner));
      }
      if (!sideEffects.areAbsent(property.type)) {
        verdict.unchecked(name, "its type may have side effects");
        continue;
      }
      Object value = binder.bind(name, property.bindable(), this).orElse(null);
      if (value != null) {
        trySetter(name, type, property, value);
        validateValue(prefix, type, property, value, validators);
      } else if (defaults != null && defaults.knows(property.field)) {
        validateValue(prefix, type, property, defaults.valueOf(property.field), validators);
      }
    }
  }

  private void checkNested(
      ConfigurationPropertyName name,
      ResolvableType type,
      Defaults defaults,
      List<Validator> validators) {
    Class<?> raw = type.toClass();
    boolean immutable =
        !hasDefaultConstructor(raw)
            && BeanProperty.of(raw).stream().allMatch(each -> each.setter == null);
    if (!canCreate(raw, immutable) || !sideEffects.areAbsent(type)) {
      convert(name, raw, defaults, validators);
    } else if (immutable || defaults == null) {
      bind(name, Bindable.of(type), validators);
    } else {
      bind(name, fresh(raw, defaults), validators);
    }
  }

  /** Returns the entries of a map or a list in which a property has changed. */
  private Set<ConfigurationPropertyName> changedEntries(ConfigurationPropertyName container) {
    int size = container.getNumberOfElements() + 1;
    return change.keys.keySet().stream()
        .filter(key -> container.isAncestorOf(key) && key.getNumberOfElements() > size)
        .map(key -> key.chop(size))
        .collect(Collectors.toSet());
  }

  private boolean canCreate(Class<?> type, boolean constructorBound) {
    if (!constructorBound && !hasDefaultConstructor(type)) {
      verdict.unchecked("the code of " + type.getName(), "it has no default constructor");
      return false;
    }
    if (!sideEffects.areAbsent(ResolvableType.forClass(type))) {
      verdict.unchecked("the code of " + type.getName(), "it may have side effects");
      return false;
    }
    return true;
  }

  /** ConfigurationPropertiesBean.asBindTarget would bind the running object. */
  private static Bindable<?> fresh(Class<?> type, Defaults defaults) {
    Object fresh = BeanUtils.instantiateClass(type);
    if (defaults != null) {
      defaults.copyTo(fresh);
    }
    return Bindable.ofInstance(fresh);
  }

  private void bind(
      ConfigurationPropertyName name, Bindable<?> target, List<Validator> validators) {
    BindHandler handler = this;
    if (!ignoresUnknownFields) {
      handler = new NoUnboundElementsBindHandler(handler, new UnboundElementsSourceFilter());
    }
    Validator[] all =
        validators.stream()
            .map(each ->
                each instanceof SmartValidator && !VALIDATES_ALL_NESTED
                    ? onlyFor(target.getType().toClass(), each::validate)
                    : each)
            .toArray(Validator[]::new);
    handler = new ValidationBindHandler(handler, all);
    try {
      if (name.equals(root) && target.getValue() == null) {
        binder.bindOrCreate(name, target, handler);
      } else {
        binder.bind(name, target, handler);
      }
    } catch (BindException e) {
      if (e.getCause() instanceof BindValidationException) {
        ValidationErrors errors = ((BindValidationException) e.getCause()).getValidationErrors();
        errors.forEach(each -> violation(errors.getName(), each));
      } else if (e.getCause() instanceof UnboundConfigurationPropertiesException) {
        leftUnbound((UnboundConfigurationPropertiesException) e.getCause());
      } else if (unbound.isEmpty()) {
        refusedBy("the binder", e.getName(), NestedExceptionUtils.getMostSpecificCause(e));
      }
    }
  }

  private void leftUnbound(UnboundConfigurationPropertiesException error) {
    for (ConfigurationProperty property : error.getUnboundProperties()) {
      ConfigurationPropertyName name = property.getName();
      if (!ConfigChange.anyWithin(name, unbound)
          && unbound.stream().noneMatch(failed -> failed.isAncestorOf(name))) {
        verdict.problem(name, UNKNOWN);
      } else if (ignoresInvalidFields && !isEncrypted(name)) {
        // A start skips the invalid value, and then takes its key for an unknown one.
        verdict.problem(name, "cannot be bound");
      }
    }
  }

  /** A setter that only examines and stores its argument needs no constructed object. */
  private void trySetter(
      ConfigurationPropertyName name, Class<?> type, BeanProperty property, Object value) {
    if (property.setter == null
        || ignoresInvalidFields
        || isEncrypted(name)
        || !SideEffects.dependsOnlyOnArguments(type, property.setter)) {
      return;
    }
    try {
      ReflectionUtils.makeAccessible(property.setter);
      property.setter.invoke(new ObjenesisStd(false).newInstance(type), value);
    } catch (InvocationTargetException e) {
      refusedBy("its setter", name, e.getCause());
    } catch (IllegalAccessException e) {
      verdict.unchecked(name, "its setter cannot be called");
    }
  }

  /** Notes the failure and goes on. Spring's messages quote values, so they are not used. */
  @Override
  public Object onFailure(
      ConfigurationPropertyName name, Bindable<?> target, BindContext context, Exception error)
      throws Exception {
    Throwable cause = NestedExceptionUtils.getMostSpecificCause(error);
    if (cause instanceof BindValidationException) {
      throw error;
    }
    // Spring Boot ignores a value of the prefix itself, which an empty section in YAML has.
    if (name.equals(root) && error instanceof ConverterNotFoundException) {
      return null;
    }
    if (cause instanceof UnboundConfigurationPropertiesException) {
      leftUnbound((UnboundConfigurationPropertiesException) cause);
      return null;
    }
    boolean followsEarlierFailure = ConfigChange.anyWithin(name, unbound);
    unbound.add(name);
    boolean ofConstructor = error instanceof BeanInstantiationException;
    String type = target.getType().toClass().getSimpleName();
    if (followsEarlierFailure || ignoresInvalidFields) {
      return null;
    } else if (isEncrypted(name)) {
      verdict.unchecked(name, "it is encrypted");
    } else if (cause instanceof NullPointerException && !ofConstructor && mayLackBeans) {
      verdict.unchecked(name, "its setter may need other beans");
    } else if (error instanceof ConversionException) {
      verdict.problem(name, "is not a valid " + type);
    } else {
      // The binder blames the whole object for an exception in a setter.
      ConfigurationProperty last = context.getConfigurationProperty();
      String code = ofConstructor ? "the constructor of " + type : "its setter";
      refusedBy(code, ofConstructor || last == null ? name : last.getName(), cause);
    }
    return null;
  }

  private void refusedBy(String code, ConfigurationPropertyName name, Throwable cause) {
    verdict.problem(name, "is refused by " + code + " with " + cause.getClass().getSimpleName());
  }

  private void validateValue(
      ConfigurationPropertyName prefix,
      Class<?> type,
      BeanProperty property,
      Object value,
      List<Validator> validators) {
    Errors errors = new MapBindingResult(new HashMap<>(), prefix.toString());
    for (Validator validator : validators) {
      if (validator instanceof SmartValidator) {
        try {
          ((SmartValidator) validator).validateValue(type, property.name, value, errors);
        } catch (IllegalArgumentException unknownProperty) {
          // A property without a getter or an instance field has no constraints.
        }
      }
    }
    errors.getAllErrors().forEach(error -> violation(prefix, error));
  }

  private void violation(ConfigurationPropertyName owner, ObjectError error) {
    String key = owner.toString();
    if (error instanceof FieldError) {
      key += "." + ((FieldError) error).getField().replaceAll("([a-z0-9])([A-Z])", "$1-$2");
    }
    ConfigurationPropertyName name = ConfigChange.name(key);
    // A method such as isRangeValid can depend on any property that could not be bound.
    if (!unbound.isEmpty() && ConfigChange.text(environment, name) == null
        || ConfigChange.anyWithin(name, unbound)) {
      return;
    }
    if (isEncrypted(name)) {
      verdict.unchecked(name, "it is encrypted");
      return;
    }
    // Bean Validation gives the field, and then the constraint's attributes. The arguments of other
    // validators can be values.
    Object[] arguments = error.getArguments();
    boolean standard =
        arguments != null
            && arguments.length > 0
            && arguments[0] instanceof MessageSourceResolvable;
    String limit =
        standard && arguments.length == 2 && arguments[1] instanceof Number
            ? "(" + arguments[1] + ")"
            : "";
    // Some validators put a message with the value in the place of the code.
    String code = String.valueOf(error.getCode());
    verdict.problem(
        name,
        code.matches("[\\w.-]+") && (standard || !Reasons.quotesValue(code, environment, owner))
            ? "violates " + (standard ? "@" : "") + code + limit
            : "is refused by a validator");
  }

  private boolean isEncrypted(ConfigurationPropertyName name) {
    String text = ConfigChange.text(environment, name);
    return text != null && ConfigChange.isEncrypted(environment.resolvePlaceholders(text));
  }

  private static boolean hasDefaultConstructor(Class<?> type) {
    return !Modifier.isAbstract(type.getModifiers())
        && Arrays.stream(type.getDeclaredConstructors())
            .anyMatch(constructor -> constructor.getParameterCount() == 0);
  }

  /** Spring Boot lets a properties class that implements Validator validate itself. */
  private static void validateItself(Object target, Errors errors) {
    if (((Validator) target).supports(target.getClass())) {
      ((Validator) target).validate(target, errors);
    }
  }

  private static Validator onlyFor(Class<?> type, BiConsumer<Object, Errors> validation) {
    return new Validator() {
      @Override
      public boolean supports(Class<?> candidate) {
        return candidate == type;
      }

      @Override
      public void validate(Object target, Errors errors) {
        validation.accept(target, errors);
      }
    };
  }
}
