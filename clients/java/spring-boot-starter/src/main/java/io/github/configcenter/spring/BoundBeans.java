package io.github.configcenter.spring;

import java.lang.reflect.Method;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.commons.logging.LogFactory;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.context.properties.ConfigurationProperties;

/** Remembers each {@code @ConfigurationProperties} object, and its defaults, before it is bound. */
final class BoundBeans implements BeanPostProcessor {
  private final ConfigurableListableBeanFactory factory;
  private final Map<String, Object> objects = new ConcurrentHashMap<>();
  private final Map<String, Defaults> defaults = new ConcurrentHashMap<>();

  /** Must be called before the context is refreshed, so that this runs before the binding. */
  static BoundBeans install(ConfigurableListableBeanFactory factory) {
    BoundBeans beans = new BoundBeans(factory);
    factory.addBeanPostProcessor(beans);
    return beans;
  }

  private BoundBeans(ConfigurableListableBeanFactory factory) {
    this.factory = factory;
  }

  @Override
  public Object postProcessBeforeInitialization(Object bean, String name) {
    try {
      // Spring Cloud initializes the bean or its proxy again at each refresh.
      if (factory.containsBeanDefinition(name) && !AopUtils.isAopProxy(bean)) {
        Method method = Readers.factoryMethod(factory.getMergedBeanDefinition(name));
        if (Readers.annotation(method, bean.getClass(), ConfigurationProperties.class) != null) {
          objects.put(name, bean);
          defaults.computeIfAbsent(name, key -> new Defaults(bean));
        }
      }
    } catch (RuntimeException | LinkageError e) {
      LogFactory.getLog(BoundBeans.class).debug("Cannot read the defaults of " + name, e);
    }
    return bean;
  }

  /** Returns the latest object without its proxy, or null if none has been created. */
  Object object(String name) {
    return objects.get(name);
  }

  /** Returns null if the bean has not been created. */
  Defaults defaults(String name) {
    return defaults.get(name);
  }
}
