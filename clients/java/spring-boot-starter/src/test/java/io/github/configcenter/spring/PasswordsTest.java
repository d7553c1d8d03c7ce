package io.github.configcenter.spring;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.StringJoiner;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.beans.factory.support.BeanDefinitionBuilder;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.autoconfigure.context.PropertyPlaceholderAutoConfiguration;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.cloud.autoconfigure.ConfigurationPropertiesRebinderAutoConfiguration;
import org.springframework.cloud.autoconfigure.RefreshAutoConfiguration;
import org.springframework.cloud.context.config.annotation.RefreshScope;
import org.springframework.cloud.context.named.NamedContextFactory;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Scope;
import org.springframework.core.SpringVersion;
import org.springframework.core.env.Environment;

/**
 * A decrypted part arrives as it was encrypted, although Spring reads ${…} and #{…} in values. The
 * tests write such a part as «part».
 */
class PasswordsTest {
  private static final String PASSWORD = "k9${x:y}T2#{1+1}";
  private static final String URL = "db://u:${db.password}@${host}";

  public static class Database {
    private String password;
    private String url;

    public void setPassword(String password) {
      this.password = password;
    }

    public void setUrl(String url) {
      this.url = url;
    }
  }

  public static class Injected {
    @Value("${db.password}")
    private String password;

    @Value("${db.url}")
    private String url;

    @Value("${missing:${db.password}}")
    private String fallback;

    @Value("#{'${host}'.toUpperCase()}")
    private String host;

    public List<String> values() {
      return Arrays.asList(password, url, fallback, host);
    }
  }

  @EnableConfigurationProperties
  @ImportAutoConfiguration({
    RefreshAutoConfiguration.class,
    ConfigurationPropertiesRebinderAutoConfiguration.class
  })
  static class Application {
    @Bean
    @ConfigurationProperties("db")
    Database bound() {
      return new Database();
    }

    @Bean
    @RefreshScope
    Injected injected() {
      return new Injected();
    }
  }

  @ImportAutoConfiguration(PropertyPlaceholderAutoConfiguration.class)
  static class WithConfigurer {}

  static class WithExpression {
    @Bean
    String trimmed(@Value("#{'${db.password}'.trim()}") String password) {
      return password;
    }
  }

  /** Has what the specifications of Feign and of the load balancer have in common. */
  public static class ClientSpecification implements NamedContextFactory.Specification {
    private Class<?>[] configuration = {};

    @Override
    public String getName() {
      return "default.clients";
    }

    @Override
    public Class<?>[] getConfiguration() {
      return configuration;
    }

    public void setConfiguration(Class<?>[] configuration) {
      this.configuration = configuration;
    }
  }

  static class OfClient {
    @Bean
    @Scope("prototype")
    Injected ofClient() {
      return new Injected();
    }
  }

  static class WithClients {
    @Bean
    ClientSpecification specification() {
      return new ClientSpecification();
    }

    @Bean
    NamedContextFactory<ClientSpecification> clients(List<ClientSpecification> specifications) {
      NamedContextFactory<ClientSpecification> clients =
          new NamedContextFactory<ClientSpecification>(OfClient.class, "client", "client.name") {};
      clients.setConfigurations(specifications);
      return clients;
    }
  }

  private FakeServer server;
  private ConfigurableApplicationContext context;

  @AfterEach
  void stop() {
    if (context != null) {
      context.close();
    }
    server.close();
  }

  /** Spring resolves the placeholders of @Value differently without a configurer. */
  @ParameterizedTest
  @ValueSource(classes = {WithConfigurer.class, Object.class})
  void anyPasswordArrivesUnchangedAtTheStartAndAfterAChange(Class<?> configuration)
      throws Exception {
    serve(sealed(PASSWORD), URL);
    run(configuration);
    assertArrives(PASSWORD);

    List<String> passwords =
        new ArrayList<>(
            Arrays.asList(
                "plain",
                "${host}",
                "${db.password}",
                "a${b",
                "\\${a}",
                "\\\\${a:b}",
                "$${a}}",
                "a#{b",
                "#{",
                "${${a}:${b:c}}",
                "end\\",
                "end$",
                " ${a:b} "));
    String[] parts = {"${", "#{", "}", "{", "$", "\\", ":", "host", "é"};
    Random random = new Random(1);
    for (int i = 0; i < 25; i++) {
      StringBuilder password = new StringBuilder("p" + i);
      random.ints(8, 0, parts.length).forEach(part -> password.append(parts[part]));
      passwords.add(password.toString());
    }
    for (String password : passwords) {
      assertThat(publish(sealed(password), URL)).as(password).doesNotContain("refusal");
      assertArrives(password);
    }
  }

  @Test
  void aPasswordArrivesUnchangedInABeanDefinitionAsXmlHasThem() throws Exception {
    serve(sealed(PASSWORD), URL);
    SpringApplication application = new SpringApplication(WithConfigurer.class);
    application.addInitializers(starting ->
        ((BeanDefinitionRegistry) starting)
            .registerBeanDefinition(
                "defined",
                BeanDefinitionBuilder.genericBeanDefinition(Database.class)
                    .addPropertyValue("url", "${db.url}")
                    .getBeanDefinition()));
    context = application.run(options());
    assertThat(context.getBean(Database.class).url).isEqualTo("db://u:" + PASSWORD + "@h");
  }

  /** The snapshot of an older server looks the same, whatever it has decrypted. */
  @Test
  void aSecretConfigKeepsItsPlaceholders() throws Exception {
    serve("${host}", URL);
    run(WithConfigurer.class);
    assertArrives("h");
  }

  @ParameterizedTest
  @ValueSource(classes = {WithConfigurer.class, Object.class})
  void theTextAroundAPasswordIsResolved(Class<?> configuration) throws Exception {
    serve("é😀${host}«é${host}»${host}«#{1}»", URL);
    run(configuration);
    assertArrives("é😀hé${host}h#{1}");

    String[][] cases = {
      {"«a\\»${host}", "a\\h"},
      {"${host}«a}{\\}$»${host}", "ha}{\\}$h"},
      {"\\«${host}»", "\\${host}"},
      {"$«{host}»", "${host}"},
      {"«$»{host}", "${host}"},
      {"#«{1}»", "#{1}"},
      {"«#»{1}", "#{1}"},
      {"«#»«{1}»", "#{1}"},
      {"«»${host}", "h"},
      // Only what is decrypted changes between these two.
      {"«${host}»", "${host}"},
      {"${host}", "h"}
    };
    for (String[] each : cases) {
      assertThat(publish(each[0], URL)).as(each[0]).doesNotContain("refusal");
      assertArrives(each[1]);
    }
  }

  @Test
  void anExpressionBesideAPasswordIsEvaluated() throws Exception {
    serve("#{1+1}«${x:y}»", URL);
    run(WithConfigurer.class);
    assertThat(context.getBean(Injected.class).values()).startsWith("2${x:y}");
  }

  @ParameterizedTest
  @ValueSource(classes = {WithConfigurer.class, Object.class})
  void aPasswordCanBeTheDefaultOfAPlaceholder(Class<?> configuration) throws Exception {
    serve("${missing:«a}b:c»}", URL);
    run(configuration);
    assertArrives("a}b:c");
    for (String password :
        Arrays.asList("plain", ":a", "a\\:b", "{", "}{", "\\}", "$}", "end\\", "end$", "#{1+1}")) {
      for (String form : Arrays.asList("${missing:«%s»}", "${missing:${absent:«%s»}}")) {
        String value = String.format(form, password);
        assertThat(publish(value, URL)).as(value).doesNotContain("refusal");
        assertArrives(password);
      }
    }
    assertThat(publish("${host:«}{" + PASSWORD + "»}", URL)).doesNotContain("refusal");
    assertArrives("h");
  }

  @Test
  void aDefaultThatLooksLikeAPlaceholderArrivesUnchangedOrIsRefusedByItsKey() throws Exception {
    serve("«earlier»", URL);
    run(WithConfigurer.class);
    String report = publish("${missing:" + sealed(PASSWORD) + "}", "none");
    if (SpringVersion.getVersion().startsWith("5.")) {
      String reason = "db.password would get another value for its encrypted part";
      assertThat(report).contains("'refusal':'" + reason).doesNotContain("k9");
      assertArrives("earlier");
      context.close();
      assertThatThrownBy(() -> run(WithConfigurer.class))
          .hasMessageContaining(reason)
          .hasMessageNotContaining("k9");
    } else {
      assertThat(report).doesNotContain("refusal");
      assertThat(publish("${missing:" + sealed(PASSWORD) + "}", URL)).doesNotContain("refusal");
      assertArrives(PASSWORD);
    }
  }

  @Test
  void rangesThatDoNotFitAreIgnored() throws Exception {
    server =
        new FakeServer(
            values("é${host}", URL),
            "{'/db/password':[[0,10],[1,9],[-1,9],[9,2],[2.5,9],['2','9'],[2],null],"
                + "'/db':[[0,1]],'/db/url':7,'/gone':[[0,1]]}");
    run(WithConfigurer.class);
    assertArrives("éh");
  }

  @Test
  void aPasswordArrivesUnchangedInTheChildContextOfAClient() throws Exception {
    serve(sealed(PASSWORD), URL);
    run(WithClients.class);
    NamedContextFactory<?> clients = context.getBean(NamedContextFactory.class);
    for (String password : Arrays.asList(PASSWORD, "next${host}#{2}", "plain")) {
      assertThat(publish(sealed(password), URL)).doesNotContain("refusal");
      assertThat(clients.getInstance("billing", Injected.class).values())
          .containsExactly(password, "db://u:" + password + "@h", password, "H");
    }
  }

  @Test
  void aPasswordArrivesUnchangedInTheContextOfTheManagementPort() throws Exception {
    serve(sealed(PASSWORD), URL);
    run(WithConfigurer.class);
    try (AnnotationConfigApplicationContext child = new AnnotationConfigApplicationContext()) {
      child.setParent(context);
      child.register(
          Class.forName(
              "org.springframework.boot.actuate.autoconfigure.web.server"
                  + ".EnableChildManagementContextConfiguration"),
          PropertyPlaceholderAutoConfiguration.class,
          OfClient.class);
      child.refresh();
      assertThat(child.getBean("ofClient", Injected.class).values())
          .containsExactly(PASSWORD, "db://u:" + PASSWORD + "@h", PASSWORD, "H");
    }
  }

  @Test
  void aPasswordInADefaultArrivesUnchangedOrIsRefusedByItsKey() throws Exception {
    String inDefault = "${missing:" + URL + "}";
    serve(sealed(PASSWORD), URL);
    run(WithConfigurer.class);
    String report = publish(sealed(PASSWORD), inDefault);
    assertArrives(PASSWORD);
    context.close();
    if (SpringVersion.getVersion().startsWith("5.")) {
      String reason = "db.url would get another value for the secret db.password";
      assertThat(report).contains("'refusal':'" + reason);
      assertThatThrownBy(() -> run(WithConfigurer.class))
          .hasMessageContaining(reason)
          .hasMessageNotContaining("k9");
    } else {
      assertThat(report).doesNotContain("refusal");
      run(WithConfigurer.class);
      assertArrives(PASSWORD);
    }
  }

  @Test
  void aPasswordThatWouldBecomePartOfAnExpressionFailsByItsKey() throws Exception {
    serve(sealed(PASSWORD), URL);
    assertThatThrownBy(() -> run(WithExpression.class))
        .hasStackTraceContaining("the secret db.password")
        .satisfies(failure -> assertThat(failure).hasMessageNotContaining("k9"));
  }

  private void assertArrives(String password) {
    String url = "db://u:" + password + "@h";
    Environment environment = context.getEnvironment();
    Database bound = context.getBean(Database.class);
    assertThat(environment.getProperty("db.password")).isEqualTo(password);
    assertThat(environment.getProperty("db.url")).isEqualTo(url);
    assertThat(Arrays.asList(bound.password, bound.url)).containsExactly(password, url);
    assertThat(context.getBean(Injected.class).values())
        .containsExactly(password, url, password, "H");
  }

  private static String sealed(String password) {
    return "«" + password + "»";
  }

  private static String values(String password, String url) {
    return "{'host':'h','db':{'password':'"
        + password.replaceAll("[«»]", "").replace("\\", "\\\\")
        + "','url':'"
        + url
        + "'}}";
  }

  /** Returns the member {@code decrypted} as the server sends it, or null. */
  private static String decrypted(String password) {
    String[] parts = password.split("[«»]", -1);
    String text = String.join("", parts);
    if (parts.length == 1 || !(text.contains("${") || text.contains("#{"))) {
      return null;
    }
    StringJoiner ranges = new StringJoiner(",", "{'/db/password':[", "]}");
    for (int i = 1, end = 0; i < parts.length; i += 2) {
      int start = end + parts[i - 1].getBytes(UTF_8).length;
      end = start + parts[i].getBytes(UTF_8).length;
      ranges.add("[" + start + "," + end + "]");
    }
    return ranges.toString();
  }

  private void serve(String password, String url) throws IOException {
    server = new FakeServer(values(password, url), decrypted(password));
    server.secret = "/db/password";
  }

  private String publish(String password, String url) throws InterruptedException {
    server.decrypted = decrypted(password);
    return server.publish(values(password, url));
  }

  private void run(Class<?> configuration) {
    context = new SpringApplication(Application.class, configuration).run(options());
  }

  private String[] options() {
    return new String[] {
      "--spring.config.import=config-center:prod/shop",
      "--config-center.server=" + server.url(),
      "--config-center.copies=none"
    };
  }
}
