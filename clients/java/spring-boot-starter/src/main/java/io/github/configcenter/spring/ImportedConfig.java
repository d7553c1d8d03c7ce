package io.github.configcenter.spring;

import io.github.configcenter.ConfigClient;
import io.github.configcenter.RefusedException;
import io.github.configcenter.Snapshot;
import io.github.configcenter.Values;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.springframework.boot.env.OriginTrackedMapPropertySource;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.MutablePropertySources;

/**
 * One import of a running application: its client, and the property source that it keeps current.
 */
final class ImportedConfig {
  final ConfigCenterResource resource;
  final ConfigClient<Values> client;

  private volatile MapPropertySource current;
  private Guard guard;

  ImportedConfig(ConfigCenterResource resource) {
    this.resource = resource;
    client = resource.client.open();
    current = sourceOf(client.snapshot());
  }

  MapPropertySource source() {
    return current;
  }

  /** Reports that the application has started, and from then on checks and applies changes. */
  void follow(Guard guard) {
    this.guard = guard;
    client.onChange(values -> apply(client.snapshot()));
    client.setRestartKeysSupplier(guard::restartKeys);
    ServiceSignals.health(guard.context).ifPresent(client::setHealthSupplier);
    ServiceSignals.requests(guard.context).ifPresent(client::setRequestsSupplier);
    ServiceSignals.loggedErrors(guard.context).ifPresent(client::setLoggedErrorsSupplier);
    client.started();
  }

  /** It also checks the change, because only a listener can see the snapshot of its values. */
  private void apply(Snapshot<Values> snapshot) {
    MapPropertySource next = sourceOf(snapshot);
    if (next.getSource().equals(current.getSource())
        && Passwords.of(next).equals(Passwords.of(current))) {
      return;
    }
    Passwords.checkReferences(guard.context.getEnvironment(), changeTo(next).to);
    refuseWith(guard.check(changeTo(next), snapshot::isRollback));
    synchronized (guard.refreshLock()) {
      MapPropertySource earlier = current;
      SourceChange change = changeTo(next);
      String refusal =
          guard.apply(
              change,
              step -> {
                current = step == change ? next : earlier;
                step.install();
                guard.refresher.refresh(step.keys());
              });
      refuseWith(refusal);
    }
  }

  private static void refuseWith(String refusal) {
    if (refusal != null) {
      throw new RefusedException(refusal);
    }
  }

  private SourceChange changeTo(MapPropertySource next) {
    MutablePropertySources running = guard.runningSources();
    MutablePropertySources wanted = new MutablePropertySources(running);
    wanted.replace(next.getName(), next);
    return new SourceChange(guard.context, running, wanted);
  }

  private MapPropertySource sourceOf(Snapshot<Values> snapshot) {
    Values values = snapshot.value();
    Map<String, Object> properties = new LinkedHashMap<>(values.toProperties());
    putIntegers("", values.toMap(), properties);
    // Spring Boot rejects these in a source that depends on profiles.
    properties.keySet().removeIf(key -> key.matches("spring\\.(profiles|config\\.activate)\\b.*"));
    return new OriginTrackedMapPropertySource(
        resource.toString(),
        new Passwords.Escaped(properties, snapshot.decryptedCharacters()),
        true);
  }

  /** Spring reads 10_000 and 0644 in YAML as integers, but would not convert those texts alike. */
  private static void putIntegers(String key, Object value, Map<String, Object> properties) {
    if (value instanceof Long) {
      properties.replace(key, value.toString());
    } else if (value instanceof Map) {
      ((Map<?, ?>) value)
          .forEach((name, member) ->
              putIntegers(key.isEmpty() ? name.toString() : key + "." + name, member, properties));
    } else if (value instanceof List) {
      List<?> items = (List<?>) value;
      for (int i = 0; i < items.size(); i++) {
        putIntegers(key + "[" + i + "]", items.get(i), properties);
      }
    }
  }
}
