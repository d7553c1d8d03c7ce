package io.github.configcenter.spring;

import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.springframework.beans.BeanInstantiationException;
import org.springframework.beans.BeanUtils;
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
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.validation.Errors;
import org.springframework.validation.FieldError;
import org.springframework.validation.MapBindingResult;
import org.springframework.validation.ObjectError;
import org.springframework.validation.SmartValidator;
import org.springframework.validation.Validator;

/** Binds and validates one {@code @ConfigurationProperties} class, apart from the running bean. */
final class PropertiesCheck extends AbstractBindHandler {
  private final ConfigChange change;
  private final SideEffects sideEffects;
  private final ConfigurableEnvironment environment;
  private final Binder binder;
  private final Verdict verdict;

  /** These keep their defaults in the fresh object, so their constraints say nothing. */
  private final Set<ConfigurationPropertyName> unbound = new HashSet<>();

  private boolean ignoresInvalidFields;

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
    ignoresInvalidFields = bean.annotation.ignoreInvalidFields();
    boolean constructible = bean.constructorBound || hasDefaultConstructor(bean.type);
    if (!constructible || !sideEffects.areAbsent(ResolvableType.forClass(bean.type))) {
      verdict.unchecked(
          "the code of " + bean.type.getName(),
          constructible ? "it may have side effects" : "it has no default constructor");
      convert(bean.prefix, bean.type, defaults, validators);
      return;
    }
    Bindable<Object> target = Bindable.of(ResolvableType.forClass(bean.type));
    List<Validator> all = new ArrayList<>(validators);
    if (!bean.constructorBound) {
      // ConfigurationPropertiesBean.asBindTarget would bind the running object.
      Object fresh = BeanUtils.instantiateClass(bean.type);
      if (defaults != null) {
        defaults.copyTo(fresh);
      }
      target = target.withExistingValue(fresh);
    }
    if (Validator.class.isAssignableFrom(bean.type)) {
      all.add(new SelfValidator(bean.type));
    }
    BindHandler handler = this;
    if (!bean.annotation.ignoreUnknownFields()) {
      handler = new NoUnboundElementsBindHandler(handler, new UnboundElementsSourceFilter());
    }
    handler = new ValidationBindHandler(handler, all.toArray(new Validator[0]));
    try {
      if (bean.constructorBound) {
        binder.bindOrCreate(bean.prefix, target, handler);
      } else {
        binder.bind(bean.prefix, target, handler);
      }
    } catch (BindException e) {
      if (e.getCause() instanceof BindValidationException) {
        ValidationErrors errors = ((BindValidationException) e.getCause()).getValidationErrors();
        errors.forEach(each -> violation(errors.getName(), each));
      } else if (unbound.isEmpty()) {
        throw e;
      }
    }
  }

  /** Converts and validates the changed properties one by one, without an object of the class. */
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
      Class<?> propertyType = property.type.toClass();
      if (sideEffects.areAbsent(property.type)) {
        Object value = binder.bind(name, property.bindable(), this).orElse(null);
        boolean hasDefault = defaults != null && defaults.knows(property.field);
        if (value != null || hasDefault) {
          Object effective = value != null ? value : defaults.valueOf(property.field);
          validateValue(prefix, type, property, effective, validators);
        }
      } else if (BeanProperty.isNested(propertyType) && !change.keys.containsKey(name)) {
        convert(
            name,
            propertyType,
            defaults == null ? null : defaults.within(property.field),
            validators);
      } else {
        verdict.unchecked(name, "its type may have side effects");
      }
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
    if (cause instanceof UnboundConfigurationPropertiesException) {
      for (ConfigurationProperty property :
          ((UnboundConfigurationPropertiesException) cause).getUnboundProperties()) {
        if (!ConfigChange.anyWithin(property.getName(), unbound)) {
          verdict.problem(property.getName(), "is not a known property");
        }
      }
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
    } else if (cause instanceof NullPointerException && !ofConstructor) {
      verdict.unchecked(name, "its setter may need other beans");
    } else if (error instanceof ConversionException) {
      verdict.problem(name, "is not a valid " + type);
    } else {
      // The binder blames the whole object for an exception in a setter.
      ConfigurationProperty last = context.getConfigurationProperty();
      String code = ofConstructor ? "the constructor of " + type : "its setter";
      verdict.problem(
          ofConstructor || last == null ? name : last.getName(),
          "is refused by " + code + " with " + cause.getClass().getSimpleName());
    }
    return null;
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
    verdict.problem(name, "violates " + (standard ? "@" : "") + error.getCode() + limit);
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
  private static final class SelfValidator implements Validator {
    private final Class<?> type;

    SelfValidator(Class<?> type) {
      this.type = type;
    }

    @Override
    public boolean supports(Class<?> candidate) {
      return candidate == type;
    }

    @Override
    public void validate(Object target, Errors errors) {
      if (((Validator) target).supports(type)) {
        ((Validator) target).validate(target, errors);
      }
    }
  }
}
