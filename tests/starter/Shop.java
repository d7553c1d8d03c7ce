package shop;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.TreeMap;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.context.annotation.Bean;
import org.springframework.stereotype.Component;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;

/** An ordinary service, which knows nothing of config-center. */
@SpringBootApplication
public class Shop {
  @Component
  @ConfigurationProperties("shop")
  public static class Settings {
    private int pageSize;
    private String banner = "none";
    private final Map<String, Integer> limits = new TreeMap<>();

    public void setPageSize(int pageSize) {
      this.pageSize = pageSize;
    }

    public void setBanner(String banner) {
      this.banner = banner;
    }

    public Map<String, Integer> getLimits() {
      return limits;
    }
  }

  @Component
  @ConfigurationProperties(prefix = "billing", ignoreUnknownFields = false)
  public static class Billing {}

  @RestController
  public static class Orders {
    private final Settings settings;

    Orders(Settings settings) {
      this.settings = settings;
    }

    @GetMapping("/order")
    Map<String, Object> order() {
      Map<String, Object> order = new LinkedHashMap<>();
      order.put("pages", 100 / settings.pageSize);
      order.put("banner", settings.banner);
      order.put("limits", settings.limits);
      return order;
    }
  }

  @Bean
  String senders(@Value("${mail.threads}") int threads) {
    return threads + " senders";
  }

  public static void main(String[] arguments) {
    SpringApplication.run(Shop.class, arguments);
  }
}
