package io.github.configcenter;

import com.google.gson.JsonPrimitive;
import java.lang.reflect.Array;
import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.lang.reflect.WildcardType;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.net.URI;
import java.nio.file.Path;
import java.nio.file.Paths;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.OffsetDateTime;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Makes the decoder of a type by reflection. */
final class Decoders {
  private final Map<Type, Decoder> known = new HashMap<>();

  private Decoders() {
    scalar("a text", node -> node.text, String.class);
    scalar("true or false", Node::asBoolean, boolean.class, Boolean.class);
    scalar(
        "an integer of 8 bits", node -> node.asDecimal().byteValueExact(), byte.class, Byte.class);
    scalar(
        "an integer of 16 bits",
        node -> node.asDecimal().shortValueExact(),
        short.class,
        Short.class);
    scalar(
        "an integer of 32 bits",
        node -> node.asDecimal().intValueExact(),
        int.class,
        Integer.class);
    scalar(
        "an integer of 64 bits", node -> node.asDecimal().longValueExact(), long.class, Long.class);
    scalar("an integer", node -> node.asDecimal().toBigIntegerExact(), BigInteger.class);
    scalar("a number", Node::asDouble, double.class, Double.class);
    scalar("a number of 32 bits", Decoders::readFloat, float.class, Float.class);
    // It also takes a string, because JSON has no other way to keep an amount exact.
    scalar(
        "a number",
        node -> node.asDecimal() != null ? node.asDecimal() : new BigDecimal(node.text),
        BigDecimal.class);
    scalar("a duration such as 30s or PT30S", node -> parseDuration(node.text), Duration.class);
    scalar("a date such as 2030-12-31", node -> LocalDate.parse(node.text), LocalDate.class);
    scalar(
        "a time such as 2030-12-31T23:59:00Z",
        node -> OffsetDateTime.parse(node.text).toInstant(),
        Instant.class);
    scalar("a URI", node -> URI.create(node.text), URI.class);
    scalar("a path", node -> Paths.get(node.text), Path.class);
    known.put(Object.class, (node, keys) -> node.toPlain());
    known.put(
        Values.class,
        (node, keys) -> {
          read(node, "a map", map -> map.members);
          return new Values(node);
        });
  }

  /**
   * Inspects the whole type now, so that an unsupported field fails the start instead of a later
   * change.
   */
  static Decoder of(Class<?> type) {
    return new Decoders().compile(type);
  }

  /** Tells whether a decoder is that of a class or a record, and so can leave keys unused. */
  static boolean hasFields(Decoder decoder) {
    return decoder instanceof Struct;
  }

  private void scalar(String expected, Function<Node, Object> convert, Class<?>... types) {
    for (Class<?> type : types) {
      known.put(type, (node, keys) -> read(node, expected, convert));
    }
  }

  /**
   * The conversion fails by returning null or by throwing, with a message that can quote the value.
   */
  private static <V> V read(Node node, String expected, Function<Node, V> convert) {
    V value;
    try {
      value = convert.apply(node);
    } catch (RuntimeException invalid) {
      value = null;
    }
    if (value == null) {
      throw new RefusedException(describe(node) + " must be " + expected);
    }
    return value;
  }

  private static String describe(Node node) {
    return node.key.isEmpty() ? "the config" : node.key;
  }

  private static Float readFloat(Node node) {
    Double number = node.asDouble();
    return Float.isInfinite(number.floatValue()) && !number.isInfinite()
        ? null
        : number.floatValue();
  }

  private static Duration parseDuration(String text) {
    Matcher simple = Pattern.compile("(-?\\d+)(ms|s|m|h|d)").matcher(text);
    if (!simple.matches()) {
      return Duration.parse(text);
    }
    String unit = simple.group(2);
    return unit.equals("ms")
        ? Duration.ofMillis(Long.parseLong(simple.group(1)))
        : Duration.parse((unit.equals("d") ? "P" : "PT") + text);
  }

  private Decoder compile(Type type) {
    if (known.containsKey(type)) {
      return known.get(type);
    }
    if (type instanceof WildcardType) {
      return compile(((WildcardType) type).getUpperBounds()[0]);
    }
    Type raw = type instanceof ParameterizedType ? ((ParameterizedType) type).getRawType() : type;
    Type[] arguments =
        type instanceof ParameterizedType
            ? ((ParameterizedType) type).getActualTypeArguments()
            : new Type[] {Object.class, Object.class};
    if (raw == List.class || raw == Collection.class || raw == Set.class) {
      return collection(compile(arguments[0]), raw == Set.class);
    }
    if (raw == Map.class) {
      return map(compile(arguments[0]), compile(arguments[1]));
    }
    if (type instanceof Class && ((Class<?>) type).isEnum()) {
      return choice(((Class<?>) type).getEnumConstants());
    }
    if (!(type instanceof Class)
        || ((Class<?>) type).getClassLoader() == null
        || Modifier.isAbstract(((Class<?>) type).getModifiers())) {
      throw new SettingsException(
          "Cannot decode into " + type.getTypeName() + ". Use a type that the README lists.");
    }
    return new Struct((Class<?>) type);
  }

  private static Decoder collection(Decoder item, boolean isSet) {
    return (node, keys) -> {
      List<Object> items = new ArrayList<>();
      read(node, "a list", Node::asList).forEach(child -> items.add(item.decode(child, keys)));
      return isSet
          ? Collections.unmodifiableSet(new LinkedHashSet<>(items))
          : Collections.unmodifiableList(items);
    };
  }

  private static Decoder map(Decoder key, Decoder value) {
    return (node, keys) -> {
      Map<Object, Object> map = new LinkedHashMap<>();
      for (Map.Entry<String, Node> entry : read(node, "a map", Node::asMap).entrySet()) {
        // A key is always sent as a text, so it is read as an untyped value is.
        Node name =
            new Node(
                new JsonPrimitive(entry.getKey()),
                entry.getValue().key,
                entry.getValue().pointer,
                "properties");
        if (!entry.getValue().isNull()) {
          map.put(key.decode(name, keys), value.decode(entry.getValue(), keys));
        }
      }
      return Collections.unmodifiableMap(map);
    };
  }

  private static Decoder choice(Object[] constants) {
    Map<String, Object> byName = new LinkedHashMap<>();
    for (Object constant : constants) {
      byName.put(((Enum<?>) constant).name(), constant);
    }
    String expected = "one of " + String.join(", ", byName.keySet());
    new HashMap<>(byName).forEach((name, constant) -> byName.putIfAbsent(relax(name), constant));
    return (node, keys) ->
        read(node, expected, name -> byName.getOrDefault(name.text, byName.get(relax(name.text))));
  }

  private static String relax(String name) {
    return name.toLowerCase(Locale.ROOT).replace("_", "").replace("-", "");
  }

  /** Decodes a record, or a class whose constructor without parameters sets the defaults. */
  private final class Struct implements Decoder {
    private final Map<String, Field> fields = new LinkedHashMap<>();
    private final Map<String, Decoder> decoders = new HashMap<>();
    private final Constructor<?> constructor;
    private final boolean isRecord;

    Struct(Class<?> type) {
      known.put(type, this); // A type can contain itself.
      isRecord = type.getSuperclass().getName().equals("java.lang.Record");
      try {
        for (Field field : isRecord ? componentsOf(type) : fieldsOf(type)) {
          Key key = field.getAnnotation(Key.class);
          field.setAccessible(true);
          fields.putIfAbsent(key != null ? key.value() : field.getName(), field);
        }
        constructor =
            isRecord
                ? type.getDeclaredConstructor(
                    fields.values().stream().map(Field::getType).toArray(Class<?>[]::new))
                : type.getDeclaredConstructor();
        constructor.setAccessible(true);
      } catch (ReflectiveOperationException missing) {
        throw new SettingsException(
            "Cannot decode into "
                + type.getName()
                + ". Use a record, or a static class with a constructor without parameters.");
      }
      fields.forEach((name, field) -> decoders.put(name, compile(field.getGenericType())));
    }

    /** Java 8 has no API for records. */
    private List<Field> componentsOf(Class<?> type) throws ReflectiveOperationException {
      List<Field> found = new ArrayList<>();
      for (Object component :
          (Object[]) Class.class.getMethod("getRecordComponents").invoke(type)) {
        found.add(
            type.getDeclaredField(
                (String) component.getClass().getMethod("getName").invoke(component)));
      }
      return found;
    }

    private List<Field> fieldsOf(Class<?> type) {
      List<Field> found = new ArrayList<>();
      for (Class<?> owner = type; owner.getClassLoader() != null; owner = owner.getSuperclass()) {
        for (Field field : owner.getDeclaredFields()) {
          if (!field.isSynthetic()
              && (field.getModifiers() & (Modifier.STATIC | Modifier.TRANSIENT)) == 0) {
            // The compiler copies a constant to where it is read, so a change would have no effect.
            if (Modifier.isFinal(field.getModifiers())
                && (field.getType().isPrimitive() || field.getType() == String.class)) {
              throw new SettingsException(
                  "Cannot set " + field + ". Remove final, or use a record.");
            }
            found.add(field);
          }
        }
      }
      return found;
    }

    @Override
    public Object decode(Node node, KeyUsage keys) {
      Map<String, Node> members = match(read(node, "a map", Node::asMap), keys);
      Map<String, Object> values = new HashMap<>();
      members.forEach((name, member) -> {
        if (!member.isNull()) {
          keys.taken.put(Node.join(node.key, name), member.key);
          values.put(name, decoders.get(name).decode(member, keys));
        }
      });
      fields.keySet().stream()
          .filter(name -> !values.containsKey(name))
          .forEach(name -> keys.missing.add(Node.join(node.key, name)));
      try {
        if (isRecord) {
          // A record has no defaults, so a missing key is null, zero or false.
          fields.forEach((name, field) ->
              values.putIfAbsent(name, Array.get(Array.newInstance(field.getType(), 1), 0)));
          return constructor.newInstance(fields.keySet().stream().map(values::get).toArray());
        }
        Object instance = constructor.newInstance();
        for (Map.Entry<String, Object> value : values.entrySet()) {
          fields.get(value.getKey()).set(instance, value.getValue());
        }
        return instance;
      } catch (ReflectiveOperationException failure) {
        Throwable cause = failure.getCause() != null ? failure.getCause() : failure;
        if (cause instanceof RefusedException) {
          throw (RefusedException) cause;
        }
        throw new RefusedException(
            "the constructor for " + describe(node) + " threw " + cause.getClass().getSimpleName());
      }
    }

    /**
     * Returns the members by the names of the fields that they fill. An exact match comes first.
     */
    private Map<String, Node> match(Map<String, Node> members, KeyUsage keys) {
      Map<String, String> free = new HashMap<>();
      fields.keySet().stream()
          .filter(name -> !members.containsKey(name))
          .forEach(name -> free.putIfAbsent(relax(name), name));
      Map<String, Node> matched = new LinkedHashMap<>();
      members.forEach((key, member) -> {
        String name =
            fields.containsKey(key) ? key : member.isUntyped() ? free.remove(relax(key)) : null;
        if (name == null) {
          keys.unused.add(member.key);
          keys.unusedPointers.add(member.pointer);
        } else {
          matched.put(name, member);
        }
      });
      return matched;
    }
  }
}
