package io.github.configcenter.spring;

import java.lang.annotation.Annotation;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Constructor;
import java.lang.reflect.Executable;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Parameter;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import javax.sql.DataSource;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.aop.scope.ScopedProxyUtils;
import org.springframework.beans.BeanUtils;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.boot.autoconfigure.AutoConfigurationPackages;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.core.MethodParameter;
import org.springframework.core.ResolvableType;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.core.annotation.AnnotationUtils;
import org.springframework.core.convert.TypeDescriptor;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;
import org.springframework.validation.annotation.Validated;

/**
 * The places where an application reads its config. They come from the bean definitions, because
 * {@code ConfigurationPropertiesBean.getAll} would create lazy beans.
 */
final class Readers {
  /** The modules of an application share this start of their packages, such as com.example. */
  private static final Pattern ORGANIZATION =
      Pattern.compile("^(\\w+\\.(?:git\\w+\\.)?+\\w+)\\..*");

  /** A {@code @ConfigurationProperties} bean. */
  static final class PropertiesBean {
    String name;
    Class<?> type;
    ConfigurationProperties annotation;
    ConfigurationPropertyName prefix;
    boolean validated;
    boolean constructorBound;
    boolean singleton;

    /** A library reads its settings once, to build other objects. */
    boolean ofLibrary;

    /** Tells whether a refresh gives the application the new values. */
    boolean isRefreshed() {
      return !singleton || !(constructorBound || ofLibrary);
    }

    boolean reads(ConfigurationPropertyName key) {
      return prefix.isAncestorOf(key) && reads(ResolvableType.forClass(type), prefix, key);
    }

    private static boolean reads(
        ResolvableType type, ConfigurationPropertyName name, ConfigurationPropertyName key) {
      if (name.equals(key)) {
        return true;
      }
      ResolvableType element = BeanProperty.elementOf(type);
      if (BeanProperty.isNested(element.toClass())) {
        return reads(element, key.chop(name.getNumberOfElements() + 1), key);
      }
      if (!BeanProperty.isNested(type.toClass())) {
        return !SideEffects.isImmutable(type.toClass());
      }
      for (BeanProperty property : BeanProperty.of(type.toClass())) {
        ConfigurationPropertyName child = property.below(name);
        if (child.equals(key) || child.isAncestorOf(key)) {
          return reads(property.type, child, key);
        }
      }
      // The binder fills the object that is there, whose class can have further properties.
      return Modifier.isAbstract(type.toClass().getModifiers());
    }
  }

  /** A text with placeholders in {@code @Value} or {@code @Scheduled}. */
  static final class Expression {
    final String text;
    final TypeDescriptor type;

    /** The attribute of {@code @Scheduled}, or null for {@code @Value}. */
    final String attribute;

    final String beanName;

    Expression(String text, TypeDescriptor type, String attribute, String beanName) {
      this.text = text;
      this.type = type;
      this.attribute = attribute;
      this.beanName = beanName;
    }
  }

  final List<PropertiesBean> propertiesBeans = new ArrayList<>();
  final List<Expression> expressions = new ArrayList<>();

  final Conditions conditions;

  /** The beans that could not be inspected. */
  final Verdict skipped = new Verdict();

  private final ConfigurableListableBeanFactory factory;

  Readers(ConfigurableListableBeanFactory factory, BoundBeans bound) {
    this.factory = factory;
    conditions = new Conditions(factory);
    for (String name : factory.getBeanDefinitionNames()) {
      if (!factory.containsBeanDefinition(ScopedProxyUtils.getTargetBeanName(name))) {
        skipped.attempt("the bean " + name, () -> inspect(name, bound.object(name)));
      }
    }
  }

  /** Tells whether a bean is known to read a key, other than through another key's placeholder. */
  boolean read(ConfigurationPropertyName key) {
    return propertiesBeans.stream().anyMatch(bean -> bean.reads(key))
        || expressions.stream()
            .anyMatch(each -> ConfigChange.placeholders(each.text).contains(key));
  }

  /** Tells whether a bean keeps its values until a restart, and may not exist after that. */
  boolean maySwitchOff(ConfigChange change, String beanName) {
    BeanDefinition definition = factory.getMergedBeanDefinition(beanName);
    Method method = factoryMethod(definition);
    String origin =
        method != null
            ? method.getDeclaringClass().getName() + "#" + method.getName()
            : String.valueOf(definition.getBeanClassName());
    return definition.isSingleton() && conditions.maySwitchOff(change, origin);
  }

  /** Returns the {@code @Bean} method, or null. */
  static Method factoryMethod(BeanDefinition definition) {
    return definition instanceof RootBeanDefinition
        ? ((RootBeanDefinition) definition).getResolvedFactoryMethod()
        : null;
  }

  /** Finds an annotation on a {@code @Bean} method, which can be null, or else on the class. */
  static <A extends Annotation> A annotation(Method method, Class<?> type, Class<A> wanted) {
    A found = method == null ? null : AnnotatedElementUtils.findMergedAnnotation(method, wanted);
    return found != null ? found : AnnotatedElementUtils.findMergedAnnotation(type, wanted);
  }

  private void inspect(String name, Object running) {
    BeanDefinition definition = factory.getMergedBeanDefinition(name);
    if (definition.isAbstract()) {
      return;
    }
    Class<?> type = running != null ? running.getClass() : typeOf(name, definition);
    if (type == null) {
      return;
    }
    type = ClassUtils.getUserClass(type);
    Method method = factoryMethod(definition);
    ConfigurationProperties annotation = annotation(method, type, ConfigurationProperties.class);
    if (annotation != null) {
      PropertiesBean bean = new PropertiesBean();
      bean.name = name;
      bean.type = type;
      bean.annotation = annotation;
      bean.prefix = ConfigurationPropertyName.of(annotation.prefix());
      bean.validated = annotation(method, type, Validated.class) != null;
      // The name and the type of this attribute differ between versions of Spring Boot.
      bean.constructorBound =
          Arrays.stream(definition.attributeNames())
              .anyMatch(
                  each -> "VALUE_OBJECT".equals(String.valueOf(definition.getAttribute(each))));
      bean.singleton = definition.isSingleton();
      bean.ofLibrary = !isOfApplication(type) || DataSource.class.isAssignableFrom(type);
      propertiesBeans.add(bean);
    }
    if (method != null) {
      addParameters(name, method);
    }
    if ((!isOfSpring(type) || isOfApplication(type)) && BeanProperty.isNested(type)) {
      addMembers(name, type, method == null);
    }
  }

  /** The declared type can be an interface, and the factory's answer can be a proxy's class. */
  private Class<?> typeOf(String name, BeanDefinition definition) {
    Class<?> declared = definition.getResolvableType().resolve();
    if (declared == null) {
      return factory.getType(name, false);
    }
    Object singleton = factory.getSingleton(name);
    Class<?> actual = singleton == null ? declared : AopProxyUtils.ultimateTargetClass(singleton);
    return declared.isAssignableFrom(actual) ? actual : declared;
  }

  private void addMembers(String name, Class<?> type, boolean constructedBySpring) {
    Constructor<?>[] constructors = type.getDeclaredConstructors();
    for (Constructor<?> constructor : constructors) {
      if (constructedBySpring
          && (constructors.length == 1
              || constructor.isAnnotationPresent(Autowired.class)
              || constructor.equals(BeanUtils.findPrimaryConstructor(type)))) {
        addParameters(name, constructor);
      }
    }
    ReflectionUtils.doWithFields(
        type,
        field -> addValue(name, field, () -> new TypeDescriptor(field)),
        field -> !Modifier.isStatic(field.getModifiers()));
    for (Method method : ReflectionUtils.getUniqueDeclaredMethods(type)) {
      if (method.getAnnotations().length == 0 || Modifier.isStatic(method.getModifiers())) {
        continue;
      }
      if (method.isAnnotationPresent(Autowired.class)) {
        addParameters(name, method);
      }
      if (method.getParameterCount() == 1) {
        addValue(name, method, () -> new TypeDescriptor(new MethodParameter(method, 0)));
      }
      for (Scheduled scheduled :
          AnnotatedElementUtils.getMergedRepeatableAnnotations(method, Scheduled.class)) {
        AnnotationUtils.getAnnotationAttributes(scheduled)
            .forEach((attribute, text) -> {
              if (text instanceof String && ((String) text).contains("${")) {
                TypeDescriptor string = TypeDescriptor.valueOf(String.class);
                expressions.add(new Expression((String) text, string, attribute, name));
              }
            });
      }
    }
  }

  private void addParameters(String name, Executable executable) {
    for (Parameter parameter : executable.getParameters()) {
      addValue(name, parameter, () -> new TypeDescriptor(MethodParameter.forParameter(parameter)));
    }
  }

  private void addValue(String name, AnnotatedElement element, Supplier<TypeDescriptor> type) {
    Value value = AnnotatedElementUtils.getMergedAnnotation(element, Value.class);
    if (value != null && value.value().contains("${")) {
      expressions.add(new Expression(value.value(), type.get(), null, name));
    }
  }

  private boolean isOfApplication(Class<?> type) {
    if (!AutoConfigurationPackages.has(factory)) {
      return !isOfSpring(type);
    }
    return AutoConfigurationPackages.get(factory).stream()
        .map(name -> isOfSpring(type) ? name : ORGANIZATION.matcher(name).replaceFirst("$1"))
        .anyMatch(name -> type.getName().startsWith(name + "."));
  }

  private static boolean isOfSpring(Class<?> type) {
    return type.getName().startsWith("org.springframework.");
  }
}
