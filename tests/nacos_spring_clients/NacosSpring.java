import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;

/** An application of Spring Cloud Alibaba. After "ready" it waits until its property `greeting` has changed. */
@EnableAutoConfiguration
public class NacosSpring {
  public static void main(String[] args) throws Exception {
    var application = new SpringApplicationBuilder(NacosSpring.class).web(WebApplicationType.NONE).run(args);
    String first = application.getEnvironment().getProperty("greeting");
    if (!"你好".equals(first)) throw new AssertionError(first);
    System.out.println("ready");
    System.in.read();
    while (!"bye".equals(application.getEnvironment().getProperty("greeting"))) Thread.sleep(50);
    System.out.println("done");
    System.exit(0);
  }
}
