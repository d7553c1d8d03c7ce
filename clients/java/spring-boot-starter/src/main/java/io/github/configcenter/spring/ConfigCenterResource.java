package io.github.configcenter.spring;

import io.github.configcenter.ClientBuilder;
import io.github.configcenter.ConfigClient;
import io.github.configcenter.Values;
import java.nio.file.Path;
import java.nio.file.Paths;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.springframework.boot.context.config.ConfigDataResource;
import org.springframework.boot.context.properties.bind.Binder;

/** The configs that {@code spring.config.import=config-center:prod/shop} names. */
public final class ConfigCenterResource extends ConfigDataResource {
  static final String PREFIX = "config-center:";

  final String application;
  final boolean optional;
  final ClientBuilder<Values> client;
  private final String servers;

  ConfigCenterResource(String application, boolean optional, List<String> profiles, Binder binder) {
    super(optional);
    this.application = application;
    this.optional = optional;
    servers = text(binder, "server");
    client =
        ConfigClient.builder(application, Values.class)
            .servers(servers)
            .token(text(binder, "token"))
            .tokenFile(path(binder, "token-file"))
            .caFile(path(binder, "ca-file"))
            .clientCertificate(path(binder, "cert-file"), path(binder, "cert-key-file"))
            .instance(text(binder, "instance"))
            .labels(list(binder, "labels"))
            .copies(text(binder, "copies"))
            .copyKey(text(binder, "copy-key"))
            .configs(list(binder, "configs"))
            .startTimeout(binder.bind("config-center.start-timeout", Duration.class).orElse(null))
            .profiles(profiles.toArray(new String[0]))
            .saysGoodbye(ConfigCenterLifecycle.saysGoodbye(binder))
            .confirmsStart(true);
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof ConfigCenterResource
        && application.equals(((ConfigCenterResource) other).application)
        && servers.equals(((ConfigCenterResource) other).servers);
  }

  @Override
  public int hashCode() {
    return Objects.hash(application, servers);
  }

  @Override
  public String toString() {
    return PREFIX + application;
  }

  /** Returns a property below {@code config-center}, or an empty text. */
  static String text(Binder binder, String name) {
    return binder.bind("config-center." + name, String.class).orElse("");
  }

  private static String[] list(Binder binder, String name) {
    return binder.bind("config-center." + name, String[].class).orElse(new String[0]);
  }

  private static Path path(Binder binder, String name) {
    String text = text(binder, name);
    return text.isEmpty() ? null : Paths.get(text);
  }
}
