package io.github.configcenter;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * A value of a config, and how the type of a field reads it. The methods {@code as*} return null if
 * it cannot be read as that type. docs/reference/client-protocol.md has the rules.
 */
final class Node {
  private static final Pattern DECIMAL =
      Pattern.compile("[+-]?(\\d+\\.?\\d*|\\.\\d+)([eE][+-]?\\d{1,4})?");

  /** Names the value in messages, such as {@code pool.hosts[0]}. */
  final String key;

  /** Its JSON Pointer. Unlike the key, it tells the name {@code a.b} from a nested one. */
  final String pointer;

  final String format;

  // At most one of these three is set. `text` is a scalar as it is written.
  final Map<String, Node> members;
  final List<Node> items;
  final String text;

  private final JsonElement json;

  /** Joins the members {@code values}, {@code literals} and {@code formats} of a snapshot. */
  Node(
      JsonElement json,
      String key,
      String parentFormat,
      String pointer,
      JsonObject literals,
      JsonObject formats) {
    String ownFormat = Json.string(formats, pointer);
    String literal = Json.string(literals, pointer);
    this.json = json;
    this.key = key;
    this.pointer = pointer;
    format = ownFormat != null ? ownFormat : parentFormat;
    text = !json.isJsonPrimitive() ? null : literal != null ? literal : json.getAsString();
    members = json.isJsonObject() ? new LinkedHashMap<>() : null;
    items = json.isJsonArray() ? new ArrayList<>() : null;
    if (members != null) {
      for (Map.Entry<String, JsonElement> member : json.getAsJsonObject().entrySet()) {
        String name = member.getKey();
        String path = pointer + "/" + name.replace("~", "~0").replace("/", "~1");
        members.put(
            name, new Node(member.getValue(), join(key, name), format, path, literals, formats));
      }
    } else if (items != null) {
      for (JsonElement item : json.getAsJsonArray()) {
        int index = items.size();
        items.add(
            new Node(
                item, key + "[" + index + "]", format, pointer + "/" + index, literals, formats));
      }
    }
  }

  Node(JsonElement json, String key, String pointer, String format) {
    this(json, key, format, pointer, new JsonObject(), new JsonObject());
  }

  static String join(String key, String name) {
    return key.isEmpty() ? name : key + "." + name;
  }

  boolean isNull() {
    return json.isJsonNull();
  }

  boolean isUntyped() {
    return format.equals("env") || format.equals("properties");
  }

  Object toPlain() {
    if (members != null) {
      Map<String, Object> map = new LinkedHashMap<>();
      members.forEach((name, member) -> map.put(name, member.toPlain()));
      return map;
    }
    if (items != null) {
      return items.stream().map(Node::toPlain).collect(Collectors.toList());
    }
    if (isNumber()) {
      try {
        return Long.valueOf(json.getAsString());
      } catch (NumberFormatException notAnInteger) {
        return json.getAsDouble();
      }
    }
    return isBoolean() ? (Object) json.getAsBoolean() : text;
  }

  Boolean asBoolean() {
    if (isBoolean()) {
      return json.getAsBoolean();
    }
    if (text == null || !(isUntyped() || format.equals("yaml"))) {
      return null;
    }
    if (text.matches(isUntyped() ? "(?i)y|yes|on|true|t|1" : "(?i)y|yes|on")) {
      return true;
    }
    return text.matches(isUntyped() ? "(?i)n|no|off|false|f|0" : "(?i)n|no|off") ? false : null;
  }

  BigDecimal asDecimal() {
    boolean isDecimal = text != null && DECIMAL.matcher(text.trim()).matches();
    if (isNumber()) {
      // The text has all digits of a float, but YAML's integer 0644 only looks decimal.
      boolean isInteger = json.getAsString().matches("-?\\d+") && !text.contains(".");
      return new BigDecimal(isDecimal && !isInteger ? text.trim() : json.getAsString());
    }
    return isUntyped() && isDecimal ? new BigDecimal(text.trim()) : null;
  }

  Double asDouble() {
    String notFinite =
        format.equals("yaml") ? "[+-]?\\.(inf|Inf|INF)|\\.(nan|NaN|NAN)" : "[+-]?(inf|nan)";
    if (text != null
        && (format.equals("yaml") || format.equals("toml"))
        && text.matches(notFinite)) {
      double infinity = text.startsWith("-") ? Double.NEGATIVE_INFINITY : Double.POSITIVE_INFINITY;
      return text.matches("(?i).*nan") ? Double.NaN : infinity;
    }
    BigDecimal number = asDecimal();
    return number == null || Double.isInfinite(number.doubleValue()) ? null : number.doubleValue();
  }

  List<Node> asList() {
    if (!isUntyped() || text == null) {
      return items;
    }
    if (text.trim().startsWith("[")) {
      return new Node(Json.parse(text), key, pointer, format).items;
    }
    JsonArray parts = new JsonArray();
    if (!text.trim().isEmpty()) {
      for (String part : text.split(",", -1)) {
        parts.add(part.trim());
      }
    }
    return new Node(parts, key, pointer, format).items;
  }

  Map<String, Node> asMap() {
    return isUntyped() && text != null
        ? new Node(Json.parse(text), key, pointer, format).members
        : members;
  }

  private boolean isNumber() {
    return json.isJsonPrimitive() && json.getAsJsonPrimitive().isNumber();
  }

  private boolean isBoolean() {
    return json.isJsonPrimitive() && json.getAsJsonPrimitive().isBoolean();
  }
}
