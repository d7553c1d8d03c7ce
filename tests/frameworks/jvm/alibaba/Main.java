package frameworks;

import com.alibaba.cloud.nacos.annotation.*;
import com.alibaba.cloud.nacos.endpoint.NacosConfigHealthIndicator;
import java.time.Duration;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.cloud.gateway.route.RouteLocator;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.*;

/** A Spring Boot application with Spring Cloud Alibaba and Spring Cloud Gateway, set up by system properties. */
public class Main extends Probe {
  public static class Annotated {
    @NacosConfig(dataId = "limits.properties", group = "shop", key = "most", defaultValue = "-1") volatile int most;
    volatile String notifiedValue;

    @NacosConfigListener(dataId = "limits.properties", group = "shop", key = "most")
    void changed(String value) {
      notifiedValue = value;
    }
  }

  @Configuration(proxyBeanMethods = false)
  @EnableAutoConfiguration
  static class Application {
    @Bean
    @ConditionalOnProperty("test.annotated")
    Annotated annotated() {
      return new Annotated();
    }
  }

  private ConfigurableApplicationContext context;

  protected void start(String[] args) {
    context = SpringApplication.run(Application.class, args);
  }

  protected Object handle(String[] request) {
    switch (request[0]) {
      case "@field":
        return context.getBean(Annotated.class).most;
      case "@listener":
        return context.getBean(Annotated.class).notifiedValue;
      case "health":
        return context.getBean(NacosConfigHealthIndicator.class).health().getStatus();
      case "routes":
        return context.getBean(RouteLocator.class)
            .getRoutes()
            .map(route -> route.getId())
            .sort()
            .collectList()
            .block(Duration.ofSeconds(10));
      default:
        return context.getEnvironment().getProperty(request[0]);
    }
  }

  public static void main(String[] args) throws Exception {
    new Main().serve(args);
  }
}
