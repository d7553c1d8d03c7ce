package io.github.configcenter.spring;

import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.springframework.core.env.PropertySources;

/**
 * The versions of the configs that Spring Cloud Alibaba loads. {@link NacosFilter} sees every
 * content in the JVM, and those in the loading thread count. It also loads without nacos-client.
 */
final class NacosClient implements RefreshingClient {
  private static final ThreadLocal<Map<RemoteConfig, String>> READS = new ThreadLocal<>();
  private static final ThreadLocal<Map<RemoteConfig, String>> NOTIFICATION = new ThreadLocal<>();

  private final Set<RemoteConfig> followed = ConcurrentHashMap.newKeySet();
  private Map<RemoteConfig, String> atStart;

  static void onRead(RemoteConfig config, String md5) {
    if (READS.get() != null) {
      READS.get().put(config, md5);
    }
  }

  static void onNotification(RemoteConfig config, String md5) {
    NOTIFICATION.set(Collections.singletonMap(config, md5));
  }

  /** Returns whether the start has read a config. */
  boolean endStart() {
    atStart = takeReads();
    return !atStart.isEmpty();
  }

  /** Returns the client's password, which can be empty, or null if the source is not its own. */
  String credentialOf(String sourceName) {
    return followed.stream()
        .filter(config -> config.owns(sourceName))
        .map(config -> config.server.headers(config.address).getOrDefault("password", ""))
        .findFirst()
        .orElse(null);
  }

  @Override
  public Map<RemoteConfig, String> versionsAtStart() {
    return atStart;
  }

  @Override
  public void beforeLoad() {
    // With bootstrap.yml, later versions load the content of the notification without a read.
    Map<RemoteConfig, String> reads = new LinkedHashMap<>();
    if (NOTIFICATION.get() != null) {
      reads.putAll(NOTIFICATION.get());
      reads.keySet().retainAll(followed);
      NOTIFICATION.remove();
    }
    READS.set(reads);
  }

  @Override
  public Map<RemoteConfig, String> versionsAfterLoad(PropertySources fresh) {
    return takeReads();
  }

  @Override
  public Map<RemoteConfig, String> versionsAfterFailure() {
    return takeReads();
  }

  private Map<RemoteConfig, String> takeReads() {
    Map<RemoteConfig, String> reads = READS.get() != null ? READS.get() : Collections.emptyMap();
    READS.remove();
    followed.addAll(reads.keySet());
    return reads;
  }
}
