package io.github.configcenter;

import java.util.LinkedHashMap;
import java.util.Map;

/** The type for a program that declares none: it takes every key. It is immutable. */
public final class Values {
  private final Node node;

  Values(Node node) {
    this.node = node;
  }

  /**
   * Returns a new flat map from keys such as {@code pool.size} and {@code hosts[0]} to their texts
   * as written, such as {@code 1.10}. As in Spring, a null and an empty list are empty texts, and
   * an empty map has no entry.
   */
  public Map<String, String> toProperties() {
    Map<String, String> properties = new LinkedHashMap<>();
    leaves().forEach((key, leaf) -> properties.put(key, leaf.text == null ? "" : leaf.text));
    return properties;
  }

  /** Returns the value behind each key of {@link #toProperties}. */
  Map<String, Node> leaves() {
    Map<String, Node> leaves = new LinkedHashMap<>();
    flatten(node, "", leaves);
    return leaves;
  }

  /** Returns a new tree of maps, lists, strings, booleans, longs, doubles and nulls. */
  @SuppressWarnings("unchecked")
  public Map<String, Object> toMap() {
    return (Map<String, Object>) node.toPlain();
  }

  private static void flatten(Node node, String key, Map<String, Node> leaves) {
    if (node.members != null) {
      // Spring writes a key with special characters in brackets, which need no dot.
      node.members.forEach((name, member) ->
          flatten(member, name.startsWith("[") ? key + name : Node.join(key, name), leaves));
    } else if (node.items != null && !node.items.isEmpty()) {
      for (int index = 0; index < node.items.size(); index++) {
        flatten(node.items.get(index), key + "[" + index + "]", leaves);
      }
    } else {
      leaves.put(key, node);
    }
  }
}
