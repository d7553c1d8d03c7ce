import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;

/** An application with Spring Cloud Consul Config, which watches by itself. Prints each value that it gets. */
public class SpringConsul {
  @EnableAutoConfiguration
  static class Application {}

  public static void main(String[] args) throws Exception {
    var context = new SpringApplicationBuilder(Application.class).web(WebApplicationType.NONE).run(args);
    for (String last = ""; ; Thread.sleep(50)) {
      String value = context.getEnvironment().getProperty("value", "none");
      if (!last.equals(value)) System.out.println("value=" + value);
      last = value;
    }
  }
}
