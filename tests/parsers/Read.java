// How Java parsers read documents. Input and output: script/parsers. The argument is the name of the Spring Boot
// version.
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.dataformat.javaprop.JavaPropsMapper;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import com.google.gson.JsonElement;
import com.google.gson.JsonParser;
import com.typesafe.config.*;
import java.io.*;
import java.nio.charset.StandardCharsets;
import java.util.*;
import org.springframework.boot.env.*;
import org.springframework.core.env.*;
import org.springframework.core.io.ByteArrayResource;
import org.yaml.snakeyaml.*;
import org.yaml.snakeyaml.constructor.SafeConstructor;

class Read {
  interface Parser { Object parse(byte[] content) throws Exception; }

  static Object tagTypes(Object value) {
    if (value == null || value instanceof Boolean || value instanceof String) return value;
    if (value instanceof CharSequence) return value.toString();
    if (value instanceof Double || value instanceof Float) return Map.of("$float", value.toString());
    if (value instanceof Number) return Map.of("$int", value.toString());
    if (value instanceof Date date) return Map.of("$date", date.toInstant().toString());
    if (value instanceof byte[] bytes) return Map.of("$bytes", Base64.getEncoder().encodeToString(bytes));
    if (value instanceof Collection<?> values) return values.stream().map(Read::tagTypes).toList();
    if (value instanceof Map<?, ?> map) {
      Map<String, Object> out = new TreeMap<>();
      map.forEach((key, item) -> out.put(key instanceof String text ? text : "!" + key, tagTypes(item)));
      return out;
    }
    return Map.of("$" + value.getClass().getSimpleName(), value.toString());
  }

  static Object fromGson(JsonElement value) {
    if (value.isJsonNull()) return null;
    if (value.isJsonArray()) return value.getAsJsonArray().asList().stream().map(Read::fromGson).toList();
    if (value.isJsonObject()) {
      Map<String, Object> out = new TreeMap<>();
      value.getAsJsonObject().entrySet().forEach(item -> out.put(item.getKey(), fromGson(item.getValue())));
      return out;
    }
    var primitive = value.getAsJsonPrimitive();
    if (primitive.isNumber()) return Map.of("$numtext", primitive.getAsString());
    return primitive.isBoolean() ? (Object) primitive.getAsBoolean() : primitive.getAsString();
  }

  // The properties of each document.
  static Object parseWithSpringBoot(PropertySourceLoader loader, byte[] content) throws Exception {
    List<Object> documents = new ArrayList<>();
    for (PropertySource<?> source : loader.load("document", new ByteArrayResource(content))) {
      Map<String, Object> out = new TreeMap<>();
      for (String name : ((EnumerablePropertySource<?>) source).getPropertyNames()) out.put(name, tagTypes(source.getProperty(name)));
      documents.add(out);
    }
    return documents.size() == 1 ? documents.get(0) : Map.of("$docs", documents);
  }

  interface PropertiesLoader { void run(Properties values) throws Exception; }
  static Parser propertiesParser(java.util.function.Function<byte[], PropertiesLoader> load) {
    return content -> {
      Properties values = new Properties();
      load.apply(content).run(values);
      return tagTypes(values);
    };
  }

  public static void main(String[] args) throws Exception {
    System.setOut(System.err);  // for the log output of Spring
    Map<String, Map<String, Parser>> parsers = new HashMap<>();
    parsers.put("yaml", new TreeMap<>(Map.of(args[0], content -> parseWithSpringBoot(new YamlPropertySourceLoader(), content))));
    parsers.put("properties", new TreeMap<>(Map.of(args[0], content -> parseWithSpringBoot(new PropertiesPropertySourceLoader(), content))));
    if (args.length == 1) {
      parsers.get("yaml").put("SnakeYAML", content -> tagTypes(
          new Yaml(new SafeConstructor(new LoaderOptions())).load(new ByteArrayInputStream(content))));
      parsers.get("yaml").put("Jackson YAML", content -> tagTypes(new YAMLMapper().readValue(content, Object.class)));
      parsers.get("properties").put("java.util.Properties, stream", propertiesParser(content -> values -> values.load(new ByteArrayInputStream(content))));
      parsers.get("properties").put("java.util.Properties, UTF-8 reader", propertiesParser(content -> values -> values.load(
          new InputStreamReader(new ByteArrayInputStream(content), StandardCharsets.UTF_8))));
      parsers.get("properties").put("Typesafe Config", content -> tagTypes(ConfigFactory.parseReader(
          new InputStreamReader(new ByteArrayInputStream(content), StandardCharsets.UTF_8),
          ConfigParseOptions.defaults().setSyntax(ConfigSyntax.PROPERTIES)).root().unwrapped()));
      parsers.get("properties").put("Jackson properties", content -> tagTypes(new JavaPropsMapper().readValue(content, Object.class)));
      parsers.put("xml", Map.of("java.util.Properties", propertiesParser(content -> values -> values.loadFromXML(new ByteArrayInputStream(content)))));
      parsers.put("json", Map.of("Jackson", content -> tagTypes(new ObjectMapper().readValue(content, Object.class)),
          "Gson", content -> fromGson(JsonParser.parseString(new String(content, StandardCharsets.UTF_8)))));
    }
    ObjectMapper mapper = new ObjectMapper();
    PrintStream out = new PrintStream(new FileOutputStream(FileDescriptor.out), true, StandardCharsets.UTF_8);
    var lines = new BufferedReader(new InputStreamReader(System.in));
    for (String line; (line = lines.readLine()) != null;) {
      String[] fields = line.split("\t", -1);
      byte[] content = Base64.getDecoder().decode(fields[2]);
      for (var parser : parsers.getOrDefault(fields[1], Map.of()).entrySet()) {
        Object result;
        try {
          result = parser.getValue().parse(content);
        } catch (Exception | StackOverflowError error) {
          result = Map.of("refuses", String.valueOf(error));
        }
        out.println(mapper.writeValueAsString(Arrays.asList(parser.getKey(), fields[0], result)));
      }
    }
  }
}
