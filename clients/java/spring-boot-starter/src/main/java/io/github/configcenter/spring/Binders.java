package io.github.configcenter.spring;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.springframework.beans.factory.annotation.BeanFactoryAnnotationUtils;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.context.properties.ConfigurationPropertiesBinding;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.bind.PropertySourcesPlaceholdersResolver;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.convert.ApplicationConversionService;
import org.springframework.core.convert.ConversionService;
import org.springframework.core.convert.converter.Converter;
import org.springframework.core.convert.converter.GenericConverter;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.format.Formatter;

/** Creates binders that convert as the application's own binder does. */
final class Binders {
  private Binders() {}

  static Binder of(ConfigurableListableBeanFactory factory, ConfigurableEnvironment environment) {
    List<ConversionService> services = new ArrayList<>();
    if (factory.getConversionService() != null) {
      services.add(factory.getConversionService());
    }
    services.add(ApplicationConversionService.getSharedInstance());
    List<Object> converters = new ArrayList<>();
    for (Class<?> kind : Arrays.asList(Converter.class, GenericConverter.class, Formatter.class)) {
      converters.addAll(
          BeanFactoryAnnotationUtils.qualifiedBeansOfType(
                  factory, kind, ConfigurationPropertiesBinding.VALUE)
              .values());
    }
    if (!converters.isEmpty()) {
      services.add(0, serviceWith(converters));
    }
    return new Binder(
        ConfigurationPropertySources.get(environment),
        new PropertySourcesPlaceholdersResolver(environment),
        services,
        factory::copyRegisteredEditorsTo,
        null,
        null);
  }

  private static ConversionService serviceWith(List<Object> converters) {
    ApplicationConversionService service = new ApplicationConversionService();
    for (Object converter : converters) {
      if (converter instanceof Converter) {
        service.addConverter((Converter<?, ?>) converter);
      } else if (converter instanceof GenericConverter) {
        service.addConverter((GenericConverter) converter);
      } else {
        service.addFormatter((Formatter<?>) converter);
      }
    }
    return service;
  }
}
