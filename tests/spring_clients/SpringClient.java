import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.cloud.context.refresh.ContextRefresher;
import org.springframework.context.ConfigurableApplicationContext;

/**
 * Applications of Spring Boot that read their configs from SERVER as APPLICATION. After "ready" greeting has changed, and the config with
 * temporary was deleted.
 */
public class SpringClient {
  @EnableAutoConfiguration
  static class Application {}

  static void assertEqual(Object actual, Object expected) {
    if (!expected.equals(actual)) throw new AssertionError(actual + ", not " + expected);
  }

  static ConfigurableApplicationContext start(String server, String application, String profiles) {
    return new SpringApplicationBuilder(Application.class).web(WebApplicationType.NONE).run(
        "--spring.application.name=" + application, "--spring.config.import=configserver:" + server,
        "--spring.profiles.active=" + profiles, "--spring.main.banner-mode=off", "--logging.level.root=off");
  }

  static String values(ConfigurableApplicationContext context, String... keys) {
    List<String> actual = new ArrayList<>();
    for (String key : keys) actual.add(context.getEnvironment().getProperty(key));
    return actual.toString();
  }

  public static void main(String[] args) throws Exception {
    String server = args[0], application = args[1];
    try (var dev = start(server, application, "dev"); var both = start(server, application, "b,dev")) {
      assertEqual(values(dev, "who", "from", "ref"), "[app-dev, all, app-dev none]");
      assertEqual(Binder.get(dev.getEnvironment()).bind("hosts", Bindable.listOf(String.class)).get(), List.of("z"));
      assertEqual(values(both, "who"), "[app-dev]");
    }
    try (var context = start(server, application, "")) {
      assertEqual(values(context, "who", "greeting", "temporary"), "[app, 你好, 1]");
      System.out.println("ready");
      System.in.read();
      Set<String> changed = context.getBean(ContextRefresher.class).refresh();
      changed.removeIf(key -> key.startsWith("config.client."));
      assertEqual(changed, Set.of("greeting", "temporary"));
      assertEqual(values(context, "greeting", "temporary"), "[bye, null]");
    }
    System.out.println("done");
    System.exit(0);
  }
}
