package io.github.configcenter;

import java.net.URI;
import java.util.HashSet;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * The routes of health checks and metrics pages. Their requests go on when the real traffic has
 * ceased, so a supplier of {@link RequestCounts} should leave them out. It is immutable.
 */
public final class ProbeRoutes {
  private static final Pattern USUAL =
      Pattern.compile(
          "/*actuator(/.*)?|(.*/)?(metrics|prometheus|prometheus-django-metrics|healthcheck|livez"
              + "|readyz|liveness|readiness|healthz?(/(live|ready|started))?)/*\\*{0,2}/*");

  private final Set<String> paths = new HashSet<>();

  /** Takes the process's own health URL and metrics URL, each of which can be null. */
  public ProbeRoutes(URI... urls) {
    for (URI url : urls) {
      if (url != null && url.getPath() != null) {
        paths.add(url.getPath().isEmpty() ? "/" : url.getPath());
      }
    }
  }

  /** Takes a path, or a pattern such as {@code /health/**}. */
  public boolean contains(String route) {
    return paths.contains(route) || USUAL.matcher(route).matches();
  }
}
