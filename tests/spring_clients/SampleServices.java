import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.EnumerablePropertySource;

/** SERVER DIRECTORY SERVICE…: each service starts from the server with the values that it has from the files in the directory. */
public class SampleServices {
  @EnableAutoConfiguration
  static class Service {}

  static ConfigurableApplicationContext start(String name, String profile, String... settings) {
    return new SpringApplicationBuilder(Service.class).web(WebApplicationType.NONE).profiles(profile)
        .properties("spring.main.banner-mode=off", "logging.level.root=off", "spring.application.name=" + name)
        .run(settings);
  }

  static Set<String> keysFrom(String directory, ConfigurableEnvironment environment) {
    Set<String> keys = new TreeSet<>();
    for (var source : environment.getPropertySources()) {
      if (source.getName().contains(directory) && source instanceof EnumerablePropertySource<?> files) {
        for (String key : files.getPropertyNames())
          if (!String.valueOf(files.getProperty(key)).contains("${")) keys.add(key);
      }
    }
    return keys;
  }

  public static void main(String[] args) {
    String server = args[0], directory = args[1];
    for (int i = 2; i < args.length; ++i) {
      String name = args[i], files = "file:" + directory + "/application.yml,optional:file:" + directory + "/" + name + ".yml";
      for (String profile : new String[] {"default", "docker"}) {
        try (var served = start(name, profile, "--spring.config.import=configserver:" + server);
             var local = start(name, profile, "--spring.config.location=" + files, "--spring.cloud.config.enabled=false")) {
          Set<String> keys = keysFrom(directory, local.getEnvironment());
          for (String key : keys) {
            String expected = local.getEnvironment().getProperty(key), actual = served.getEnvironment().getProperty(key);
            if (!Objects.equals(expected, actual)) throw new AssertionError(name + ", " + profile + ": " + key + " is " + actual + ", not " + expected);
          }
          System.out.println(name + " " + profile + " " + keys.size());
        }
      }
    }
    System.exit(0);
  }
}
