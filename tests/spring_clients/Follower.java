import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.cloud.context.refresh.ContextRefresher;

/** An application of Spring Boot that refreshes itself again and again, as POST /actuator/refresh does, and prints what the greeting becomes. */
public class Follower {
  @EnableAutoConfiguration
  static class Application {}

  public static void main(String[] args) throws Exception {
    var context = new SpringApplicationBuilder(Application.class).web(WebApplicationType.NONE).run(args);
    for (String last = ""; ; Thread.sleep(500)) {
      String greeting = context.getEnvironment().getProperty("greeting");
      if (!last.equals(greeting)) System.out.println("greeting=" + greeting);
      last = greeting;
      try {
        context.getBean(ContextRefresher.class).refresh();
      } catch (RuntimeException noServer) {
        System.out.println("no refresh: " + noServer);
      }
    }
  }
}
