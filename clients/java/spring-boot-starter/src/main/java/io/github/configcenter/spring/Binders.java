package io.github.configcenter.spring;

import java.util.List;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.bind.PropertySourcesPlaceholdersResolver;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.core.convert.ConversionService;
import org.springframework.core.env.ConfigurableEnvironment;

/** Creates binders that convert as the application's own binder does. */
final class Binders {
  private static final String OWN_BINDER =
      "org.springframework.boot.context.internalConfigurationPropertiesBinder";

  private Binders() {}

  static Binder of(ConfigurableListableBeanFactory factory, ConfigurableEnvironment environment) {
    return new Binder(
        ConfigurationPropertySources.get(environment),
        new PropertySourcesPlaceholdersResolver(environment),
        conversionServices(factory),
        factory::copyRegisteredEditorsTo,
        null,
        null);
  }

  /** Which converters apply, and in which order, differs between versions and has no public API. */
  @SuppressWarnings("unchecked")
  private static List<ConversionService> conversionServices(
      ConfigurableListableBeanFactory factory) {
    return (List<ConversionService>)
        Reflection.call(factory.getBean(OWN_BINDER), "getConversionServices");
  }
}
