package io.github.configcenter.spring;

import io.github.configcenter.RejectedException;
import io.github.configcenter.UnavailableException;
import java.util.Collections;
import org.apache.commons.logging.Log;
import org.springframework.boot.context.config.ConfigData;
import org.springframework.boot.context.config.ConfigDataLoader;
import org.springframework.boot.context.config.ConfigDataLoaderContext;
import org.springframework.boot.context.config.ConfigDataResourceNotFoundException;
import org.springframework.boot.logging.DeferredLogFactory;

/** Reads the configs of a {@link ConfigCenterResource}. Spring Boot calls it. */
public final class ConfigCenterLoader implements ConfigDataLoader<ConfigCenterResource> {
  private final Log log;

  /** Logs through the factory, because logging is configured only after the configs are read. */
  public ConfigCenterLoader(DeferredLogFactory logs) {
    log = logs.getLog(ConfigCenterLoader.class);
  }

  @Override
  public ConfigData load(ConfigDataLoaderContext context, ConfigCenterResource resource) {
    try {
      // The server has already followed the imports and the profiles that the configs name.
      return new ConfigData(
          Collections.singleton(ConfigCenterLifecycle.load(resource)),
          ConfigData.Option.IGNORE_IMPORTS,
          ConfigData.Option.IGNORE_PROFILES);
    } catch (UnavailableException | RejectedException e) {
      // Without its copy, the application would take its defaults for the passwords.
      boolean needsSecrets =
          e instanceof UnavailableException && ((UnavailableException) e).copyLacksSecrets();
      if (!resource.optional || needsSecrets) {
        throw e;
      }
      log.warn("Starting without " + resource + ", and not following it. " + e.getMessage());
      throw new ConfigDataResourceNotFoundException(resource, e);
    }
  }
}
