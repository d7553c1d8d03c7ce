package io.github.configcenter.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.micrometer.core.instrument.MeterRegistry;
import java.io.IOException;
import java.net.BindException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.commons.logging.LogFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.BeansException;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.beans.factory.support.AbstractBeanFactory;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.cloud.context.config.annotation.RefreshScope;
import org.springframework.cloud.context.refresh.ContextRefresher;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.util.Assert;
import org.springframework.util.StringUtils;

class ImportTest {
  public static class Pool {
    private int size = 4;

    public int getSize() {
      return size;
    }

    public void setSize(int size) {
      this.size = size;
    }
  }

  public static class Shop {
    static String region = "eu";
    private String banner;
    private int retries;
    private List<String> hosts = new ArrayList<>();
    private final Map<String, Integer> limits = new TreeMap<>();
    private final Pool pool = new Pool();

    public String getBanner() {
      return banner;
    }

    public void setBanner(String banner) {
      // The check cannot foresee this, because it depends on static state.
      Assert.isTrue(!"explosive".equals(banner) || region == null, banner);
      this.banner = banner;
    }

    public void setRegion(String region) {
      Shop.region = region;
    }

    public void setRetries(int retries) {
      this.retries = retries;
    }

    public List<String> getHosts() {
      return hosts;
    }

    public void setHosts(List<String> hosts) {
      this.hosts = hosts;
    }

    public Map<String, Integer> getLimits() {
      return limits;
    }

    public Pool getPool() {
      return pool;
    }

    @Override
    public String toString() {
      return Arrays.asList(banner, retries, region, hosts, limits, pool.size).toString();
    }
  }

  public static class Pricing {
    @Value("${discount:0}")
    private int discount;

    public int discount() {
      return discount;
    }
  }

  @EnableAutoConfiguration
  static class Application {
    @Bean
    @ConfigurationProperties("shop")
    Shop shop() {
      Shop shop = new Shop();
      shop.setRetries(3);
      return shop;
    }

    @Bean
    @RefreshScope
    Pricing pricing() {
      return new Pricing();
    }

    @Bean
    String senders(@Value("${threads:1}") int threads) {
      return "senders";
    }

    @Bean
    String listener(@Value("${port-is-busy:false}") boolean isBusy) throws BindException {
      if (isBusy) {
        throw new BindException("Address already in use");
      }
      return "listener";
    }
  }

  private static final String FIRST = "{'shop':{'banner':'hello','limits':{'gold':9}}}";

  private String copies = "none";
  private FakeServer server;
  private ConfigurableApplicationContext context;

  @AfterEach
  void stop() {
    if (context != null) {
      context.close();
    }
    server.close();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "--spring.cloud.refresh.enabled=true",
        "--spring.cloud.bootstrap.enabled=true",
        "--spring.autoconfigure.exclude=org.springframework.cloud.autoconfigure.ConfigurationPropertiesRebinderAutoConfiguration"
            + ",org.springframework.cloud.autoconfigure.RefreshEndpointAutoConfiguration"
      })
  void beansHoldTheEarlierValuesAfterARollback(String option) throws Exception {
    start(FIRST, option);
    Shop shop = context.getBean(Shop.class);
    String earlier = "[hello, 3, eu, [], {gold=9}, 4]";
    assertThat(shop).hasToString(earlier);

    server.publish(
        "{'shop':{'banner':'sale','retries':5,'region':'us','hosts':['a'],"
            + "'limits':{'trial':1},'pool':{'size':8}}}");
    assertThat(shop).hasToString("[sale, 5, us, [a], {trial=1}, 8]");
    assertThat(server.publish(FIRST)).contains("'applied':'c3'");
    assertThat(shop).hasToString(earlier);

    assertThat(server.publish("{'shop':{'banner':'explosive','retries':7,'hosts':['a']}}"))
        .contains(
            "'applied':'c3'", "the refresh failed with IllegalArgumentException at shop.banner")
        .doesNotContain("explosive");
    assertThat(shop).hasToString(earlier);
  }

  @Test
  void checksAppliesAndReportsFromStartToShutdown() throws Exception {
    start("{'discount':10,'big':10000}", "--spring.profiles.active=eu");
    Pricing pricing = context.getBean(Pricing.class);
    assertThat(server.reports().get(0)).contains("'profiles':['eu']", "'says_goodbye':true");
    assertThat(context.getEnvironment().getProperty("big", Integer.class)).isEqualTo(10000);

    assertThat(server.publish("{'discount':'10%'}"))
        .contains("'refusal':'discount is not a valid int'");
    assertThat(pricing.discount()).isEqualTo(10);

    assertThat(server.publish("{'discount':15,'threads':2,'logging':{'level':{'shop':'debug'}}}"))
        .contains("'restart_keys':['threads']");
    assertThat(pricing.discount()).isEqualTo(15);
    assertThat(LogFactory.getLog("shop").isDebugEnabled()).isTrue();
    assertThat(server.publish("{'discount':10}")).doesNotContain("restart_keys");
    assertThat(LogFactory.getLog("shop").isDebugEnabled()).isFalse();

    request("/order", "200");
    request("/order", "500");
    request("/actuator/health", "200");
    server.await(report -> report.contains("'healthy':true,'requests':{'completed':2,'failed':1"));

    context.close();
    server.await(report -> report.contains("'goodbye':true"));
  }

  @Test
  void onlyARollbackBringsBackAMisspelledKeyAndItMustPassTheOtherChecks() throws Exception {
    start("{'shop':{'retries':7}}");
    assertThat(server.publish("{'shop':{'retrise':7}}"))
        .contains("'applied':'c1'", "shop.retrise looks like a misspelling of shop.retries");

    server.isRollback = true;
    assertThat(server.publish("{'shop':{'retrise':7},'discount':'10%'}"))
        .contains("'applied':'c1'", "'refusal':'discount is not a valid int'");
    assertThat(server.publish("{'shop':{'retrise':7}}")).contains("'applied':'c4'");
    assertThat(context.getBean(Shop.class).retries).isEqualTo(3);
  }

  @Test
  void springCloudsRefreshDoesNotLetARefusedChangeIn() throws Exception {
    start("{'discount':10}");
    server.publish("{'discount':'10%'}");
    assertThat(context.getBean(ContextRefresher.class).refresh()).isEmpty();
    assertThat(context.getBean(Pricing.class).discount()).isEqualTo(10);
    server.publish("{'discount':15}");
    assertThat(context.getBean(Pricing.class).discount()).isEqualTo(15);
  }

  @Test
  void reportsAFailedStartWithoutTheValue() {
    assertThatThrownBy(() -> start("{'shop':{'retries':'many'}}"))
        .isInstanceOf(BeansException.class);
    assertThat(server.reports())
        .anyMatch(report ->
            report.contains("the start failed with NumberFormatException at shop.retries"))
        .noneMatch(report -> report.matches(".*(many|'goodbye'|'applied').*"));
  }

  @Test
  void aBusyPortIsNoRefusal() {
    assertThatThrownBy(() -> start(FIRST, "--port-is-busy=true"))
        .isInstanceOf(BeansException.class);
    assertThat(server.reports())
        .anyMatch(report -> report.contains("'goodbye':true"))
        .noneMatch(report -> report.contains("'refusal':'"));
  }

  @Test
  void startsWithoutAnOptionalImport() throws Exception {
    server = new FakeServer(FIRST);
    run(
        "--spring.config.import=optional:config-center:prod/other",
        "--config-center.start-timeout=1s");
    assertThat(context.getBean(Shop.class).getBanner()).isNull();
  }

  @Test
  void aSecretThatHasBecomeAKeyIsRemovedFromTheReason() throws Exception {
    server = new FakeServer("{'shop':{'banner':'Correct4Horse'}}");
    server.secret = "/shop/banner";
    run("--spring.config.import=config-center:prod/shop");
    assertThat(server.publish("{'shop':{'Correct4Horse':''}}"))
        .contains("no field takes the new key shop.***'", "'redacted':true");
  }

  @Test
  void startsWithoutAServerOnlyIfTheCopyHasItsSecrets(@TempDir Path directory) throws Exception {
    String optional = "--spring.config.import=optional:config-center:prod/shop";
    String key = "--config-center.copy-key=a long random text";
    String timeout = "--config-center.start-timeout=1s";
    server = new FakeServer(FIRST);
    server.secret = "/shop/banner";
    copies = directory.resolve("with-key").toString();
    run(optional, key);
    context.close();
    copies = directory.resolve("without-key").toString();
    run(optional);
    context.close();
    server.isDown = true;

    assertThatThrownBy(() -> run(optional, timeout)).hasMessageContaining("CONFIG_CENTER_COPY_KEY");
    copies = directory.resolve("with-key").toString();
    run(optional, timeout, key);
    assertThat(context.getBean(Shop.class).getBanner()).isEqualTo("hello");
  }

  @Test
  void doesNothingWithoutAnImport() throws Exception {
    server = new FakeServer(FIRST);
    run();
    assertThat(server.reports()).isEmpty();
    assertThat(((AbstractBeanFactory) context.getBeanFactory()).getBeanPostProcessors())
        .noneMatch(BoundBeans.class::isInstance);
  }

  private void request(String uri, String status) {
    context
        .getBean(MeterRegistry.class)
        .timer("http.server.requests", "uri", uri, "status", status)
        .record(Duration.ZERO);
  }

  private void start(String values, String... options) throws IOException {
    server = new FakeServer(values);
    run(StringUtils.addStringToArray(options, "--spring.config.import=config-center:prod/shop"));
  }

  private void run(String... options) {
    String[] common = {
      "--config-center.server=" + server.url(),
      "--config-center.copies=" + copies,
      "--management.endpoints.web.exposure.include=health"
    };
    context =
        SpringApplication.run(
            Application.class, StringUtils.concatenateStringArrays(common, options));
  }
}
