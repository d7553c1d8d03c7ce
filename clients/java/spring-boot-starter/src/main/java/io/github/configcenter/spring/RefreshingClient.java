package io.github.configcenter.spring;

import java.util.Map;
import org.springframework.core.env.PropertySources;

/**
 * A client whose changes arrive when Spring Cloud loads all configs again. The methods return the
 * version of each config, and one thread calls them for one load.
 */
interface RefreshingClient {
  Map<RemoteConfig, String> versionsAtStart();

  void beforeLoad();

  /** Takes the sources that the load has created, and leaves out the configs that it missed. */
  Map<RemoteConfig, String> versionsAfterLoad(PropertySources fresh);

  /** Is called in place of {@link #versionsAfterLoad} if a config could not be parsed. */
  Map<RemoteConfig, String> versionsAfterFailure();
}
