package io.github.configcenter.spring;

import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.beans.factory.support.BeanDefinitionRegistryPostProcessor;
import org.springframework.cloud.context.named.NamedContextFactory.Specification;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationContextAware;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.PropertySource;
import org.springframework.util.ClassUtils;
import org.springframework.util.ObjectUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Installs {@link PasswordInjection} in a child context, such as that of a Feign client. It is a
 * registry's processor, because those run before all placeholder configurers.
 */
final class ChildPasswords implements BeanDefinitionRegistryPostProcessor, ApplicationContextAware {
  /**
   * Adds the class to a default configuration, which all child contexts of a kind load. It cannot
   * add a specification of its own, because Feign casts each one to its class.
   */
  static final class Installer implements BeanPostProcessor {
    private final Set<Class<?>> kinds = ConcurrentHashMap.newKeySet();

    @Override
    public Object postProcessAfterInitialization(Object bean, String name) {
      if (bean instanceof Specification) {
        Guard.attempt("A child context may change passwords", () -> extend((Specification) bean));
      }
      return bean;
    }

    private void extend(Specification specification) {
      Class<?> kind = specification.getClass();
      Method setter = ClassUtils.getMethodIfAvailable(kind, "setConfiguration", Class[].class);
      if (setter != null && specification.getName().startsWith("default.") && kinds.add(kind)) {
        Object classes =
            ObjectUtils.addObjectToArray(specification.getConfiguration(), ChildPasswords.class);
        ReflectionUtils.invokeMethod(setter, specification, classes);
      }
    }
  }

  private ApplicationContext context;

  @Override
  public void setApplicationContext(ApplicationContext context) {
    this.context = context;
  }

  @Override
  public void postProcessBeanDefinitionRegistry(BeanDefinitionRegistry registry) {}

  @Override
  public void postProcessBeanFactory(ConfigurableListableBeanFactory factory) {
    if (context.getParent() != null
        && context.getParent().containsBean(PasswordInjection.class.getName())) {
      new PasswordInjection(environmentOf(context), this::current).beforeConfigurers(factory);
    }
  }

  /** The child has copied the list of its parent's sources, in which a change replaces one. */
  private ConfigurableEnvironment current() {
    List<PropertySource<?>> sources = new ArrayList<>();
    for (PropertySource<?> copied : environmentOf(context).getPropertySources()) {
      PropertySource<?> latest =
          environmentOf(context.getParent()).getPropertySources().get(copied.getName());
      sources.add(latest != null ? latest : copied);
    }
    return Sources.environment(environmentOf(context), sources);
  }

  private static ConfigurableEnvironment environmentOf(ApplicationContext context) {
    return (ConfigurableEnvironment) context.getEnvironment();
  }
}
