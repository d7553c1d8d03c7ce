package io.github.configcenter;

import com.google.gson.JsonObject;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * Finds the keys that have changed since the start, among those that the program only reads then.
 */
final class RestartKeys {
  private static final int MAX_REPORTED = 20;

  private final Settings settings;
  private Map<String, Object> first;
  private Set<String> changed = Collections.emptySet();

  RestartKeys(Settings settings) {
    this.settings = settings;
  }

  /** Adds the first of the keys to a report, unless there are none. */
  static void addTo(JsonObject report, Collection<String> keys) {
    if (!keys.isEmpty()) {
      report.add(
          "restart_keys",
          Json.array(keys.stream().sorted().limit(MAX_REPORTED).collect(Collectors.toList())));
    }
  }

  /**
   * Takes each applied snapshot. Returns the keys that differ, and logs those that are new among
   * them.
   */
  Set<String> update(Node values) {
    Map<String, Object> leaves = new HashMap<>();
    findLeaves(values, leaves);
    if (first == null) {
      first = leaves;
    }
    Set<String> added = new TreeSet<>(first.keySet());
    added.addAll(leaves.keySet());
    added.removeIf(key -> Objects.equals(first.get(key), leaves.get(key)));
    Set<String> earlier = changed;
    changed = new TreeSet<>(added);
    added.removeAll(earlier);
    if (!added.isEmpty()) {
      ConfigClient.LOG.warning(
          settings.application
              + ": these keys have changed, and need a restart: "
              + String.join(", ", added));
    }
    return changed;
  }

  private void findLeaves(Node node, Map<String, Object> leaves) {
    if (node.members != null) {
      node.members.values().forEach(member -> findLeaves(member, leaves));
    } else if (!node.isNull()
        && settings.restartKeys.stream().anyMatch(key -> (node.key + ".").startsWith(key + "."))) {
      leaves.put(node.key, node.toPlain());
    }
  }
}
