import static java.nio.charset.StandardCharsets.UTF_8;

import io.github.configcenter.ClientBuilder;
import io.github.configcenter.ConfigClient;
import io.github.configcenter.ConfigException;
import io.github.configcenter.RefusedException;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.lang.reflect.Field;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.stream.Collectors;

/** The program of tests/conformance/README.md. */
public final class Program {
  private static final BufferedReader INPUT =
      new BufferedReader(new InputStreamReader(System.in, UTF_8));
  private static final Semaphore RELEASES = new Semaphore(0);

  static class Pool {
    int size = 1;
  }

  static class Shop {
    String greeting = "";
    Pool pool = new Pool();
    List<String> hosts = Collections.emptyList();
  }

  static class Item {
    String name = "default";
    long maxItems = -1;
  }

  // Each type of vectors.toml, with its default.
  static class OfString {
    String value = "default";
  }

  static class OfBool {
    boolean value;
  }

  static class OfInt {
    long value = -1;
  }

  static class OfFloat {
    double value = -1;
  }

  static class OfStringList {
    List<String> value = Collections.emptyList();
  }

  static class OfIntList {
    List<Long> value = Collections.emptyList();
  }

  static class OfBoolList {
    List<Boolean> value = Collections.emptyList();
  }

  static class OfStringMap {
    Map<String, String> value = Collections.emptyMap();
  }

  static class OfIntMap {
    Map<String, Long> value = Collections.emptyMap();
  }

  static class OfStruct {
    Item value = new Item();
  }

  static class OfStructList {
    List<Item> value = Collections.emptyList();
  }

  static class OfAny {
    Object value;
  }

  public static void main(String[] arguments) throws Exception {
    List<String> flags = Arrays.asList(arguments);
    if (flags.contains("--vectors")) {
      readVectors(arguments[0]);
      return;
    }
    ClientBuilder<Shop> builder =
        ConfigClient.builder(arguments[0], Shop.class)
            .check(Program::check)
            .profiles(valuesOf("--profile", flags))
            .configs(valuesOf("--config", flags))
            .restartKeys(valuesOf("--restart-key", flags))
            .resolve(flags.contains("--resolve"));
    for (String seconds : valuesOf("--start-timeout", flags)) {
      builder.startTimeout(duration(seconds));
    }
    ExecutorService threads = Executors.newFixedThreadPool(4);
    try (ConfigClient<Shop> config = builder.open()) {
      config.onChange(Program::listen);
      for (String command; (command = INPUT.readLine()) != null; ) {
        obey(config, command.split(" "));
        print(
            threads.invokeAll(Collections.<Callable<Shop>>nCopies(4, config::value)).get(3).get());
      }
    } catch (ConfigException error) {
      System.err.println(error.getMessage());
      System.exit(1);
    } finally {
      threads.shutdown();
    }
  }

  private static String[] valuesOf(String flag, List<String> flags) {
    List<String> values = new ArrayList<>();
    for (int index = 1; index < flags.size(); index++) {
      if (flags.get(index - 1).equals(flag)) {
        values.add(flags.get(index));
      }
    }
    return values.toArray(new String[0]);
  }

  private static Duration duration(String seconds) {
    return Duration.parse("PT" + seconds + "S");
  }

  private static void check(Shop shop) {
    if (shop.greeting.equals("throw in check")) {
      throw new IllegalStateException("the check failed");
    }
    if (shop.greeting.startsWith("refuse: ")) {
      throw new RefusedException(shop.greeting.substring("refuse: ".length()));
    }
    if (shop.pool.size < 1) {
      throw new RefusedException("pool.size must be positive");
    }
  }

  private static void listen(Shop shop) throws InterruptedException {
    print(shop);
    if (shop.greeting.matches("wait in listener|wait and throw")) {
      RELEASES.acquire();
    }
    if (shop.greeting.matches("throw in listener|wait and throw")) {
      throw new IllegalStateException("the listener failed");
    }
  }

  private static void obey(ConfigClient<Shop> config, String[] words) {
    if (words[0].equals("request")) {
      config.recordRequest(duration(words[1]), words[2].equals("failed"));
    } else if (words[0].equals("healthy")) {
      config.setHealthy(words[1].equals("true"));
    } else if (words[0].equals("release")) {
      RELEASES.release();
    } else if (words[0].equals("exit")) {
      System.exit(Integer.parseInt(words[1]));
    }
  }

  private static void readVectors(String application) throws Exception {
    Map<String, Class<?>> types = new HashMap<>();
    types.put("string", OfString.class);
    types.put("bool", OfBool.class);
    types.put("int", OfInt.class);
    types.put("float", OfFloat.class);
    types.put("list<string>", OfStringList.class);
    types.put("list<int>", OfIntList.class);
    types.put("list<bool>", OfBoolList.class);
    types.put("map<string>", OfStringMap.class);
    types.put("map<int>", OfIntMap.class);
    types.put("struct", OfStruct.class);
    types.put("list<struct>", OfStructList.class);
    types.put("any", OfAny.class);
    for (String line; (line = INPUT.readLine()) != null; ) {
      String[] words = line.split(" ");
      String[] configs = Arrays.copyOfRange(words, 1, words.length);
      try (ConfigClient<?> config =
          ConfigClient.builder(application, types.get(words[0])).configs(configs).open()) {
        Object holder = config.value();
        print(
            holder instanceof OfFloat
                ? Collections.singletonMap("value", String.valueOf(((OfFloat) holder).value))
                : holder);
      } catch (RefusedException error) {
        print(Collections.singletonMap("refused", error.getMessage()));
      }
    }
  }

  private static void print(Object value) {
    System.out.println(toJson(value));
  }

  /** The JDK cannot write JSON, and a second jar would hide what the library lacks. */
  private static String toJson(Object value) {
    if (value == null || value instanceof Number || value instanceof Boolean) {
      return String.valueOf(value);
    }
    if (value instanceof String) {
      return ((String) value)
          .chars()
          .mapToObj(
              unit ->
                  unit < ' ' || unit > '~' || unit == '"' || unit == '\\'
                      ? String.format("\\u%04x", unit)
                      : String.valueOf((char) unit))
          .collect(Collectors.joining("", "\"", "\""));
    }
    if (value instanceof List) {
      return ((List<?>) value)
          .stream().map(Program::toJson).collect(Collectors.joining(",", "[", "]"));
    }
    Map<?, ?> members = value instanceof Map ? (Map<?, ?>) value : fieldsOf(value);
    return members.entrySet().stream()
        .map(member -> toJson(member.getKey()) + ":" + toJson(member.getValue()))
        .collect(Collectors.joining(",", "{", "}"));
  }

  private static Map<String, Object> fieldsOf(Object struct) {
    Map<String, Object> members = new LinkedHashMap<>();
    for (Field field : struct.getClass().getDeclaredFields()) {
      try {
        members.put(field.getName(), field.get(struct));
      } catch (IllegalAccessException impossible) {
        throw new AssertionError(impossible);
      }
    }
    return members;
  }
}
