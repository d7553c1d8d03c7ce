package io.github.configcenter.spring;

import io.github.configcenter.Reporter;
import java.util.Objects;
import java.util.function.Predicate;

/** A config that another product's client follows, named as that client names it. */
final class RemoteConfig {
  /** Configs with the same address are in the same report. */
  final String address;

  final Reporter.Server server;
  final String name;

  /** Only Nacos has groups. */
  final String group;

  private final Predicate<String> sourceNames;

  RemoteConfig(
      String address,
      Reporter.Server server,
      String name,
      String group,
      Predicate<String> sourceNames) {
    this.address = address;
    this.server = server;
    this.name = name;
    this.group = group;
    this.sourceNames = sourceNames;
  }

  /** Tells whether the property source of this name comes from the config. */
  boolean owns(String sourceName) {
    return sourceNames.test(sourceName);
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof RemoteConfig
        && address.equals(((RemoteConfig) other).address)
        && name.equals(((RemoteConfig) other).name)
        && Objects.equals(group, ((RemoteConfig) other).group);
  }

  @Override
  public int hashCode() {
    return Objects.hash(address, name, group);
  }
}
