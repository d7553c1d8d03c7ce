package io.github.configcenter;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** The secrets in the body of a snapshot. If it does not list them, all of its values are. */
final class Secrets {
  private final Set<String> listed = new HashSet<>();
  private final Map<String, String> byPointer = new LinkedHashMap<>();

  /** The snapshot, with *** for each secret. */
  private final JsonObject masked;

  Secrets(RawSnapshot snapshot) {
    if (!snapshot.secret) {
      masked = new JsonObject();
      return;
    }
    masked = Json.parse(new String(snapshot.body, UTF_8)).getAsJsonObject();
    if (masked.get("secrets") instanceof JsonArray) {
      masked.getAsJsonArray("secrets").forEach(pointer -> listed.add(pointer.getAsString()));
    } else {
      listed.add("");
    }
    mask(masked.get("values"), "", false);
  }

  /** Tells whether one of the values at these JSON Pointers is no unused key, and below none. */
  static boolean takesAny(List<String> pointers, Collection<String> unusedPointers) {
    return pointers.stream()
        .anyMatch(pointer ->
            unusedPointers.stream().noneMatch(unused -> (pointer + "/").startsWith(unused + "/")));
  }

  /** Returns each secret as the program gets it, and as it was written. */
  List<String> texts() {
    List<String> texts = new ArrayList<>(byPointer.values());
    JsonObject literals = Json.object(masked, "literals");
    for (String pointer : byPointer.keySet()) {
      if (literals.has(pointer)) {
        texts.add(literals.get(pointer).getAsString());
      }
    }
    return texts;
  }

  /** Returns the content of a copy that lacks the secrets, or null if there are none. */
  byte[] omit() {
    if (byPointer.isEmpty()) {
      return null;
    }
    JsonObject snapshot = masked.deepCopy();
    byPointer.keySet().forEach(Json.object(snapshot, "literals")::remove);
    JsonObject content = new JsonObject();
    content.add("omitted", Json.array(byPointer.keySet()));
    content.add("snapshot", snapshot);
    return content.toString().getBytes(UTF_8);
  }

  private JsonElement mask(JsonElement value, String pointer, boolean isBelowSecret) {
    boolean isSecret = isBelowSecret || listed.contains(pointer);
    if (value.isJsonObject()) {
      for (Map.Entry<String, JsonElement> member : value.getAsJsonObject().entrySet()) {
        String name = member.getKey().replace("~", "~0").replace("/", "~1");
        member.setValue(mask(member.getValue(), pointer + "/" + name, isSecret));
      }
    } else if (value.isJsonArray()) {
      JsonArray items = value.getAsJsonArray();
      for (int i = 0; i < items.size(); i++) {
        items.set(i, mask(items.get(i), pointer + "/" + i, isSecret));
      }
    } else if (isSecret && value.isJsonPrimitive()) {
      byPointer.put(pointer, value.getAsString());
      return new JsonPrimitive("***");
    }
    return value;
  }
}
