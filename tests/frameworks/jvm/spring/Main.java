package frameworks;

import java.util.*;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.context.properties.bind.*;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.env.Environment;

/**
 * A Spring Boot application. A request is a prefix, which it binds to a Map of objects; the response has the type of
 * each value.
 */
public class Main extends Probe {
  @Configuration(proxyBeanMethods = false)
  @EnableAutoConfiguration
  static class Application {}

  private Environment environment;

  protected void start(String[] args) {
    environment = SpringApplication.run(Application.class, args).getEnvironment();
  }

  protected Object handle(String[] request) {
    Map<String, String> types = new TreeMap<>();
    Binder.get(environment)
        .bind(request[0], Bindable.mapOf(String.class, Object.class))
        .get()
        .forEach((key, value) -> types.put(key, value.getClass().getSimpleName()));
    return types;
  }

  public static void main(String[] args) throws Exception {
    new Main().serve(args);
  }
}
