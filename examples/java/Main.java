import io.github.configcenter.ConfigClient;

public class Main {
  static class Shop {
    String greeting = "";
  }

  public static void main(String[] arguments) throws InterruptedException {
    try (ConfigClient<Shop> config = ConfigClient.builder("prod/shop", Shop.class).open()) {
      config.onChange(shop -> System.out.println("greeting: " + shop.greeting));
      Thread.currentThread().join(); // your program runs here, and reads config.value()
    }
  }
}
