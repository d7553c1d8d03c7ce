package io.github.configcenter.spring;

import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariConfig;
import java.io.File;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.hibernate.validator.constraints.Range;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.ConfigurationPropertiesBinding;
import org.springframework.cloud.context.config.annotation.RefreshScope;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.convert.converter.Converter;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.MutablePropertySources;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.util.Assert;
import org.springframework.validation.annotation.Validated;

class ConfigCheckTest {
  @Validated
  @ConfigurationProperties("shop")
  public static class Shop {
    @Range(min = 1, max = 9)
    private int retries = 1;

    private int maxItems = Runtime.getRuntime().availableProcessors();
    private File folder = new File(System.getProperty("java.io.tmpdir"));
    private String banner;
    private Duration timeout;
    private Money price;
    private Tax tax;
    private final Map<String, Integer> limits = new TreeMap<>();

    public int getRetries() {
      return retries;
    }

    public void setRetries(int retries) {
      this.retries = retries;
    }

    public void setMaxItems(int maxItems) {
      Assert.isTrue(maxItems < 1000, "too many: " + maxItems);
      this.maxItems = maxItems;
    }

    public void setBanner(String banner) {
      this.banner = banner;
    }

    public void setTimeout(Duration timeout) {
      this.timeout = timeout;
    }

    public void setTax(Tax tax) {
      this.tax = tax;
    }

    public void setPrice(Money price) {
      this.price = price;
    }

    public Map<String, Integer> getLimits() {
      return limits;
    }
  }

  public static class Money {}

  static class MoneyConverter implements Converter<String, Money> {
    @Override
    public Money convert(String text) {
      Assert.isTrue(text.endsWith(" EUR"), text);
      return new Money();
    }
  }

  @Validated
  @ConfigurationProperties("legacy")
  public static class Legacy {
    static int port;

    @Range(min = 1, max = 9)
    private int level = 1;

    public static int getPort() {
      return port;
    }

    public void setPort(int port) {
      Legacy.port = port;
    }

    public void setLevel(int level) {
      this.level = level;
    }
  }

  @ConfigurationProperties("indirect")
  public static class Indirect {
    static final Map<String, String> SHARED = new HashMap<>();
    private final List<Legacy> items = new ArrayList<>();

    public List<Legacy> getItems() {
      return items;
    }

    public void setName(String name) {
      remember(name);
    }

    private static void remember(String name) {
      SHARED.put("name", name);
    }
  }

  @ConfigurationProperties("singleton")
  public static class Singleton {
    static Singleton instance;

    Singleton() {
      instance = this;
    }

    public void setSize(int size) {}
  }

  enum Registry {
    INSTANCE;
    int size;
  }

  @ConfigurationProperties("registry")
  public static class RegistrySettings {
    public void setSize(int size) {
      Registry.INSTANCE.size = size;
    }
  }

  /** The declared type of its property does not show the static setter. */
  @ConfigurationProperties("hidden")
  public static class Hidden {
    private final Queue queue = new LegacyQueue();

    public Queue getQueue() {
      return queue;
    }
  }

  public static class LegacyQueue extends Legacy implements Queue {}

  @ConfigurationProperties("overridden")
  public static class Overridden {
    private final Map<String, String> names =
        new HashMap<String, String>() {
          @Override
          public String put(String key, String value) {
            return Indirect.SHARED.put(key, value);
          }
        };

    public void setName(String name) {
      names.put("name", name);
    }
  }

  public static class Tax {
    Tax(int percent) {
      Assert.isTrue(percent <= 100, "too high: " + percent);
    }
  }

  public interface Queue {}

  public static class QueueSettings implements Queue {
    @Range(min = 1, max = 9)
    private int size;

    public void setSize(int size) {
      this.size = size;
    }
  }

  @ConfigurationProperties("injected")
  public static class Injected {
    Injected(Shop shop) {}

    public void setSize(int size) {}
  }

  @ConfigurationProperties("lazy")
  public static class LazySettings {
    public void setSize(int size) {}
  }

  public static class Mail {
    @Value("${mail.attempts}")
    int attempts;

    @Value("#{${mail.factor} * 2}")
    int doubled;

    @Scheduled(cron = "${mail.cron}")
    void send() {}
  }

  public static class Pricing {
    @Value("${pricing.discount}")
    int discount;

    @Value("${pricing.url}")
    String url;
  }

  @EnableAutoConfiguration
  static class Application {
    @Bean
    Shop shop() {
      return new Shop();
    }

    @Bean
    Legacy legacy() {
      return new Legacy();
    }

    @Bean
    Indirect indirect() {
      return new Indirect();
    }

    @Bean
    Singleton singleton() {
      return new Singleton();
    }

    @Bean
    Injected injected(Shop shop) {
      return new Injected(shop);
    }

    @Bean
    @Lazy
    LazySettings lazy() {
      return new LazySettings();
    }

    @Bean
    RegistrySettings registry() {
      return new RegistrySettings();
    }

    @Bean
    @ConfigurationProperties("reports")
    HikariConfig reports() {
      return new HikariConfig();
    }

    @Bean
    Hidden hidden() {
      return new Hidden();
    }

    @Bean
    Overridden overridden() {
      return new Overridden();
    }

    @Bean
    Mail mail() {
      return new Mail();
    }

    @Bean
    @RefreshScope
    Pricing pricing() {
      return new Pricing();
    }

    @Bean
    String senders(@Value("${mail.threads}") int threads) {
      return "senders";
    }

    @Bean
    @ConfigurationPropertiesBinding
    static MoneyConverter money() {
      return new MoneyConverter();
    }

    @Bean
    @Validated
    @ConfigurationProperties("queue")
    Queue queue() {
      QueueSettings settings = new QueueSettings();
      settings.setSize(5);
      return settings;
    }
  }

  private static final MapPropertySource RUNNING =
      source(
          new LinkedHashMap<>(),
          "shop.retries=3 & shop.max-items=50 & shop.banner=${greeting} & greeting=hello"
              + " & shop.limits.gold=9 & legacy.port=80 & indirect.name=old & queue.size=2"
              + " & mail.attempts=2 & mail.factor=1 & mail.threads=2 & mail.cron=0 0 3 * * *"
              + " & pricing.discount=10 & pricing.host=prices & pricing.url=http://${pricing.host}"
              + " & reports.jdbc-url=jdbc:h2:mem:check & reports.username=shop"
              + " & reports.password=right & archive.url=jdbc:h2:mem:check"
              + " & archive.username=shop & archive.password=right"
              + " & spring.datasource.url=jdbc:h2:mem:check;IFEXISTS=TRUE"
              + " & spring.datasource.username=shop & spring.datasource.password=right");

  private static ConfigurableApplicationContext context;
  private static BoundBeans bound;
  private static Readers readers;

  @BeforeAll
  static void start() throws SQLException {
    DriverManager.getConnection("jdbc:h2:mem:check;DB_CLOSE_DELAY=-1", "shop", "right").close();
    SpringApplication application = new SpringApplication(Application.class);
    application.addInitializers(starting -> {
      starting.getEnvironment().getPropertySources().addLast(RUNNING);
      bound = BoundBeans.install(starting.getBeanFactory());
    });
    context = application.run("--shop.timeout=5s");
    readers = new Readers(context.getBeanFactory(), bound);
  }

  @AfterAll
  static void stop() {
    context.close();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "mail.attempts=many | mail.attempts is not a valid int",
        "mail.threads=many | mail.threads is not a valid int",
        "mail.attempts | mail.attempts is required",
        "pricing.discount=10% | pricing.discount is not a valid int",
        "pricing.host | pricing.url needs pricing.host, which is removed",
        "pricing.url=a${secret} | pricing.url has a placeholder that cannot be resolved",
        "greeting | shop.banner needs greeting, which is removed",
        "shop.retries=many | shop.retries is not a valid int",
        "shop.retries=-1 | shop.retries violates @Range",
        "shop.retries=${n} & n=0 | shop.retries violates @Range",
        "shop.max-items=1234 | shop.max-items is refused by its setter with IllegalArgumentException",
        "shop.limits.gold=many | shop.limits.gold is not a valid Integer",
        "shop.price=5 USD | shop.price is not a valid Money",
        "shop.max-items & shop.max-itmes=8 | shop.max-itmes looks like a misspelling of shop.max-items",
        "shop.tax.percent=101 | shop.tax is refused by the constructor of Tax with IllegalArgumentException",
        "legacy.port=many | legacy.port is not a valid int",
        "legacy.level=10 | legacy.level violates @Range",
        "queue.size=10 | queue.size violates @Range",
        "injected.size=many | injected.size is not a valid int",
        "lazy.size=many | lazy.size is not a valid int",
        "mail.cron=0 3 * * * | mail.cron is not a valid cron of @Scheduled",
        "logging.level.shop=loud | logging.level.shop is not a valid LogLevel",
        "spring.main.lazy-initialization=maybe | spring.main.lazy-initialization is not a valid boolean",
        "spring.datasource.hikari.maximum-pool-size=many | spring.datasource.hikari.maximum-pool-size is not a valid int",
        "spring.datasource.hikari.maximum-pool-size=0 | spring.datasource.hikari.maximum-pool-size is refused by its setter with IllegalArgumentException",
        "reports.password=wrong | reports does not connect: SQLState 28000",
        "spring.datasource.password=wrong | spring.datasource does not connect: SQLState 28000",
      })
  void refusesWithKeyAndConstraint(String edits, String problem) {
    Verdict verdict = check(edits);
    assertThat(verdict.problems).as("unchecked: %s", verdict.unchecked).containsExactly(problem);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "shop.retries=4 & pricing.discount=15 & mail.cron=- & logging.level.shop=off",
        "shop.max-items & shop.maxItems=60",
        "shop.retries=${RETRIES:4}",
        "shop.limits.gold & shop.limits.golf=1",
        "shop.price=5 EUR",
        "shop.timeout=overridden by the command line",
        "shop.tax.percent=7",
        "queue.size",
        "spring.main.banner-mode=off",
      })
  void passesHarmlessChangesWithoutDoubt(String edits) {
    Verdict verdict = check(edits);
    assertThat(verdict.problems).isEmpty();
    assertThat(verdict.unchecked).isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "shop.gift-wrap=true | shop.gift-wrap (no bean",
        "mail.factor=many | mail.factor (it is part of a SpEL",
        "shop.retries=ENC(abc) | shop.retries (it is encrypted",
        "mail.attempts={cipher}abc | mail.attempts (it is encrypted",
        "spring.datasource.password=ENC(abc) | spring.datasource (it is encrypted",
        "spring.datasource.url=jdbc:h2:mem:other | spring.datasource (connecting may create",
        "spring.datasource.url=jdbc:mysql://db/a?createDatabaseIfNotExist=true | spring.datasource (connecting may create",
        "spring.datasource.password=x & spring.datasource.hikari.data-source-properties.ssl=true | spring.datasource (the connection properties",
        "archive.password=wrong | archive.password (no bean",
        "shop.banner=Hello ${name} | shop.banner (it has a placeholder",
        "legacy.port=81 | Legacy (it may have side effects",
      })
  void passesInDoubtAndSaysSo(String edits, String doubt) {
    Verdict verdict = check(edits);
    assertThat(verdict.problems).isEmpty();
    assertThat(verdict.unchecked).anyMatch(each -> each.contains(doubt));
  }

  @Test
  void hasNoSideEffects() {
    Verdict verdict =
        check(
            "shop.retries=7 & shop.limits.new=1 & legacy.port=81 & indirect.name=new"
                + " & indirect.items[0].port=82 & singleton.size=1 & lazy.size=1 & registry.size=1"
                + " & hidden.queue.port=83 & overridden.name=new");
    assertThat(verdict.problems).isEmpty();
    assertThat(context.getBean(Shop.class).getRetries()).isEqualTo(3);
    assertThat(context.getBean(Shop.class).getLimits()).containsOnlyKeys("gold");
    assertThat(context.getEnvironment().getProperty("shop.retries")).isEqualTo("3");
    assertThat(Registry.INSTANCE.size).isZero();
    assertThat(Legacy.port).isEqualTo(80);
    assertThat(Indirect.SHARED).containsEntry("name", "old");
    assertThat(Singleton.instance).isSameAs(context.getBean(Singleton.class));
    assertThat(context.getBeanFactory().containsSingleton("lazy")).isFalse();
  }

  @Test
  void passesIfTheCheckItselfFails() {
    Supplier<Readers> broken =
        () -> {
          throw new NoSuchMethodError();
        };
    Verdict verdict =
        new ConfigCheck(context, bound, broken).check(() -> change("shop.retries=0"), () -> false);
    assertThat(verdict.problems).isEmpty();
    assertThat(verdict.unchecked).hasSize(1);
  }

  @Test
  void namesTheKeysThatOnlyAStartReads() {
    ConfigChange change =
        change(
            "mail.attempts=${n} & n=3 & mail.threads=3 & mail.cron=- & server.port=1"
                + " & spring.datasource.hikari.maximum-pool-size=8 & shop.retries=4"
                + " & pricing.discount=1 & logging.level.shop=debug & unknown=1");
    assertThat(RestartKeys.of(change, readers, context.getBeanFactory(), updated -> false, true))
        .containsExactly(
            "mail.attempts",
            "mail.cron",
            "mail.threads",
            "server.port",
            "spring.datasource.hikari.maximum-pool-size");
  }

  private static Verdict check(String edits) {
    return new ConfigCheck(context, bound, () -> readers).check(() -> change(edits), () -> false);
  }

  private static ConfigChange change(String edits) {
    return change(context, source(new LinkedHashMap<>(RUNNING.getSource()), edits));
  }

  static ConfigChange change(ConfigurableApplicationContext context, MapPropertySource candidate) {
    MutablePropertySources running = context.getEnvironment().getPropertySources();
    MutablePropertySources wanted = new MutablePropertySources(running);
    wanted.replace(candidate.getName(), candidate);
    return new ConfigChange(context.getEnvironment(), running, wanted);
  }

  /** Edits are separated by an ampersand. One without a value removes its key. */
  static MapPropertySource source(Map<String, Object> values, String edits) {
    for (String edit : edits.split(" & ")) {
      String[] parts = edit.split("=", 2);
      values.compute(parts[0], (key, old) -> parts.length == 2 ? parts[1] : null);
    }
    return new MapPropertySource("remote", values);
  }
}
