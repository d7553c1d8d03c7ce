package io.github.configcenter.spring;

import java.util.Collections;
import java.util.List;
import org.springframework.boot.context.config.ConfigDataLocation;
import org.springframework.boot.context.config.ConfigDataLocationResolver;
import org.springframework.boot.context.config.ConfigDataLocationResolverContext;
import org.springframework.boot.context.config.Profiles;

/** Makes {@code config-center:} a prefix of {@code spring.config.import}. Spring Boot calls it. */
public final class ConfigCenterLocationResolver
    implements ConfigDataLocationResolver<ConfigCenterResource> {
  @Override
  public boolean isResolvable(
      ConfigDataLocationResolverContext context, ConfigDataLocation location) {
    return location.hasPrefix(ConfigCenterResource.PREFIX);
  }

  /** Returns nothing, because one request reads all configs once the profiles are known. */
  @Override
  public List<ConfigCenterResource> resolve(
      ConfigDataLocationResolverContext context, ConfigDataLocation location) {
    return Collections.emptyList();
  }

  @Override
  public List<ConfigCenterResource> resolveProfileSpecific(
      ConfigDataLocationResolverContext context, ConfigDataLocation location, Profiles profiles) {
    return Collections.singletonList(
        new ConfigCenterResource(
            location.getNonPrefixedValue(ConfigCenterResource.PREFIX),
            location.isOptional(),
            profiles.getActive(),
            context.getBinder()));
  }
}
