package io.github.configcenter;

import com.google.gson.JsonObject;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Collectors;

/** What a decoder has found out about the keys of one snapshot and the fields of the type. */
final class KeyUsage {
  private static final int MAX_REPORTED = 200;

  /** The keys that no field takes. */
  final SortedSet<String> unused = new TreeSet<>();

  /** The JSON Pointers of the same keys, because different keys can have one name. */
  final Set<String> unusedPointers = new HashSet<>();

  /** The key of each field that has one, by the dotted name of the field. */
  final Map<String, String> taken = new HashMap<>();

  /** The dotted names of the fields without a key, in the objects that exist. */
  final Set<String> missing = new HashSet<>();

  /** Throws RefusedException if a field has lost its key while a new unused key has appeared. */
  void refuseMisspelling(KeyUsage applied) {
    Set<String> known =
        applied.unused.stream().map(KeyUsage::withoutIndexes).collect(Collectors.toSet());
    String lost =
        missing.stream()
            .filter(applied.taken::containsKey)
            .map(applied.taken::get)
            .sorted()
            .findFirst()
            .orElse(null);
    for (String key : unused) {
      if (lost != null && !known.contains(withoutIndexes(key))) {
        throw new RefusedException(lost + " is gone, and no field takes the new key " + key);
      }
    }
  }

  void addTo(JsonObject report) {
    report.add(
        "unused_keys",
        Json.array(unused.stream().limit(MAX_REPORTED).collect(Collectors.toList())));
  }

  /** An unused key is not new just because its item has moved within a list. */
  private static String withoutIndexes(String key) {
    return key.replaceAll("\\[\\d+]", "[]");
  }
}
