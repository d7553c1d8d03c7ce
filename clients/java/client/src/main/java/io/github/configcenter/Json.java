package io.github.configcenter;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonNull;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.google.gson.Strictness;
import com.google.gson.stream.JsonReader;
import com.google.gson.stream.JsonToken;
import java.io.IOException;
import java.io.StringReader;
import java.util.Collection;

/** Reads JSON strictly. Gson by default also takes HTML for a string, and ignores what follows. */
final class Json {
  private Json() {}

  /** Returns JSON's null if the text is invalid. Numbers keep their text. */
  static JsonElement parse(String text) {
    try (JsonReader reader = new JsonReader(new StringReader(text))) {
      reader.setStrictness(Strictness.STRICT);
      JsonElement json = JsonParser.parseReader(reader);
      return reader.peek() == JsonToken.END_DOCUMENT ? json : JsonNull.INSTANCE;
    } catch (IOException | RuntimeException invalid) {
      return JsonNull.INSTANCE;
    }
  }

  /** Returns an empty object unless the parent has an object of this name. */
  static JsonObject object(JsonElement parent, String name) {
    JsonElement member = parent.isJsonObject() ? parent.getAsJsonObject().get(name) : null;
    return member != null && member.isJsonObject() ? member.getAsJsonObject() : new JsonObject();
  }

  /** Returns null unless the parent has a string of this name. */
  static String string(JsonObject parent, String name) {
    JsonElement member = parent.get(name);
    return member != null && member.isJsonPrimitive() && member.getAsJsonPrimitive().isString()
        ? member.getAsString()
        : null;
  }

  static JsonArray array(Collection<String> items) {
    JsonArray array = new JsonArray();
    items.forEach(array::add);
    return array;
  }
}
