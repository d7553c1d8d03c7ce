package shop;

import jakarta.validation.constraints.Min;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.validation.annotation.Validated;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;

/** An ordinary service: none of its code knows about config-center. */
@SpringBootApplication
@EnableConfigurationProperties(Shop.Settings.class)
@RestController
public class Shop {
  @ConfigurationProperties("shop")
  @Validated
  public static class Settings {
    @Min(1)
    private int retries = 1;

    public int getRetries() {
      return retries;
    }

    public void setRetries(int retries) {
      this.retries = retries;
    }
  }

  private final Settings settings;

  Shop(Settings settings) {
    this.settings = settings;
  }

  @GetMapping("/")
  String describe() {
    return "retries: " + settings.getRetries() + "\n";
  }

  public static void main(String[] arguments) {
    SpringApplication.run(Shop.class, arguments);
  }
}
