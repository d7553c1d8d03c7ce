package io.github.configcenter.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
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
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.core.SpringVersion;
import org.springframework.core.env.Environment;

/** A decrypted value arrives as it was encrypted, although Spring reads ${…} and #{…} in values. */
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
    serve(PASSWORD, URL);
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
      assertThat(server.publish(values(password, URL))).as(password).doesNotContain("refusal");
      assertArrives(password);
    }
  }

  @Test
  void aPasswordArrivesUnchangedInABeanDefinitionAsXmlHasThem() throws Exception {
    serve(PASSWORD, URL);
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

  @Test
  void aSecretYamlConfigKeepsItsPlaceholders() throws Exception {
    serve("${host}", URL);
    server.secretFormat = "yaml";
    run(WithConfigurer.class);
    assertArrives("h");
  }

  @Test
  void aPasswordInADefaultArrivesUnchangedOrIsRefusedByItsKey() throws Exception {
    String inDefault = "${missing:" + URL + "}";
    serve(PASSWORD, URL);
    run(WithConfigurer.class);
    String report = server.publish(values(PASSWORD, inDefault));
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
    serve(PASSWORD, URL);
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

  private static String values(String password, String url) {
    return "{'host':'h','db':{'password':'"
        + password.replace("\\", "\\\\")
        + "','url':'"
        + url
        + "'}}";
  }

  private void serve(String password, String url) throws IOException {
    server = new FakeServer(values(password, url));
    server.secret = "/db/password";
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
