import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.cloud.context.config.annotation.RefreshScope;
import org.springframework.cloud.context.scope.refresh.RefreshScopeRefreshedEvent;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.ApplicationListener;
import org.springframework.context.annotation.Bean;
import org.springframework.security.config.Customizer;
import org.springframework.security.config.annotation.web.builders.HttpSecurity;
import org.springframework.security.web.SecurityFilterChain;

/** An application with a web server that never refreshes itself. After "ready", POST /actuator/refresh is to change the greeting. */
public class RefreshedClient {
  @EnableAutoConfiguration
  static class Application {
    @Bean
    @RefreshScope
    Greeting greeting(@Value("${greeting}") String text) {
      return new Greeting(text);
    }

    // docs/users/notifications.md
    @Bean
    SecurityFilterChain security(HttpSecurity http) throws Exception {
      return http.authorizeHttpRequests(requests -> requests.anyRequest().authenticated())
          .httpBasic(Customizer.withDefaults())
          .csrf(csrf -> csrf.ignoringRequestMatchers("/actuator/**"))
          .build();
    }
  }

  static class Greeting {
    private final String text;

    Greeting(String text) {
      this.text = text;
    }

    String text() {
      return text;
    }
  }

  static void assertEqual(String actual, String expected) {
    if (!expected.equals(actual)) throw new AssertionError(actual + ", not " + expected);
  }

  public static void main(String[] args) throws Exception {
    var refreshed = new CountDownLatch(1);
    ApplicationListener<ApplicationEvent> listener = event -> {
      if (event instanceof RefreshScopeRefreshedEvent) refreshed.countDown();
    };
    try (var context = new SpringApplicationBuilder(Application.class).listeners(listener).run(args)) {
      Greeting greeting = context.getBean(Greeting.class);
      assertEqual(greeting.text(), "hello");
      System.out.println("ready");
      if (!refreshed.await(60, TimeUnit.SECONDS)) throw new AssertionError("no refresh");
      System.in.read(); // the node has its response
      assertEqual(greeting.text(), "bye");
    }
    System.out.println("done");
  }
}
