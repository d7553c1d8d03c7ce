package io.github.configcenter.spring;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.LocalDate;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import org.hibernate.validator.constraints.Range;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.BeansException;
import org.springframework.beans.factory.FactoryBean;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.autoconfigure.condition.ConditionalOnExpression;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Lazy;
import org.springframework.context.support.PropertySourcesPlaceholderConfigurer;
import org.springframework.core.env.MapPropertySource;
import org.springframework.format.annotation.DateTimeFormat;
import org.springframework.util.Assert;
import org.springframework.validation.Errors;
import org.springframework.validation.Validator;
import org.springframework.validation.annotation.Validated;

/** Compares each verdict with a real start on the version of Spring Boot under test. */
class CheckAgreesWithStartTest {
  /** Its accessors are those of Lombok's @Accessors(chain = true). */
  public static class Store {
    @Range(min = 1, max = 9)
    private int tills = 1;

    private int staff;

    public int getTills() {
      return tills;
    }

    public Store setTills(int tills) {
      this.tills = tills;
      return this;
    }

    public Store setStaff(int staff) {
      Assert.isTrue(staff >= 0, "negative: " + staff);
      this.staff = staff;
      return this;
    }
  }

  /** The binder fills the one that its owner has made, and never calls this constructor. */
  public static class Retry {
    Retry(int attempts, int delay) {
      Assert.isTrue(attempts > 0 && delay > 0, "not positive");
    }

    public void setAttempts(int attempts) {}
  }

  @Validated
  @ConfigurationProperties("chain")
  public static class Chain {
    private final Store main = new Store();
    private final Retry retry = new Retry(1, 1);
    private final Map<String, Store> stores = new HashMap<>();

    public Store getMain() {
      return main;
    }

    public Retry getRetry() {
      return retry;
    }

    public Map<String, Store> getStores() {
      return stores;
    }
  }

  /** Like the classes of RuoYi, it must not be bound by the check. */
  @ConfigurationProperties("legacy")
  public static class Legacy extends Chain {
    static int min;
    private final List<Legacy> branches = new ArrayList<>();

    public List<Legacy> getBranches() {
      return branches;
    }

    public void setFloor(int floor) {
      min = floor;
    }

    public void setLimit(int limit) {
      Assert.isTrue(limit >= min, "too low");
    }

    public void setPort(int port) {
      Assert.isTrue(port < 65536, "too high: " + port);
    }

    public void setSale(Sale sale) {}
  }

  public static class Sale {
    static LocalDate last;

    Sale(@DateTimeFormat(pattern = "dd.MM.yyyy") LocalDate end) {
      last = end;
    }
  }

  @ConfigurationProperties("careless")
  public static class Careless implements Validator {
    private String token = "";

    public void setToken(String token) {
      this.token = token;
    }

    @Override
    public boolean supports(Class<?> type) {
      return type == Careless.class;
    }

    @Override
    public void validate(Object target, Errors errors) {
      if (token.contains("!")) {
        errors.reject("bad token: " + token);
      }
    }
  }

  @ConfigurationProperties("plugins")
  public static class Plugins {
    @Autowired @Lazy List<Thread> all;
  }

  @ConfigurationProperties(prefix = "strict", ignoreUnknownFields = false)
  public static class Strict {
    private final Store main = new Store();
    private final List<String> hosts = new ArrayList<>();
    private Store spare;

    public Store getMain() {
      return main;
    }

    public List<String> getHosts() {
      return hosts;
    }

    public void setSpareTills(int tills) {
      spare.setTills(tills);
    }
  }

  @ConfigurationProperties(prefix = "strict-legacy", ignoreUnknownFields = false)
  public static class StrictLegacy extends Legacy {}

  @ConfigurationProperties(
      prefix = "lenient",
      ignoreUnknownFields = false,
      ignoreInvalidFields = true)
  public static class Lenient extends Store {}

  /** Its setter only works with a bean, which the fresh object of a check lacks. */
  @ConfigurationProperties(prefix = "wired", ignoreUnknownFields = false)
  public static class Wired {
    @Autowired private Strict strict;
    private int tills;

    public void setExtraTills(int extra) {
      tills = strict.getMain().getTills() + extra;
    }
  }

  public static class Sender implements Runnable {
    @Value("${sender.pageSize:20}")
    int pageSize;

    @Value("#{${sender.limits}}")
    Map<String, Integer> limits;

    @Autowired
    @Value("${sender.threads}")
    void setThreads(int threads) {}

    @Override
    public void run() {}
  }

  public static class Tokens implements FactoryBean<String> {
    public void setLength(int length) {}

    @Override
    public String getObject() {
      return "token";
    }

    @Override
    public Class<?> getObjectType() {
      return String.class;
    }
  }

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnProperty(prefix = "xss", name = "enabled", havingValue = "true")
  static class Filters {
    @Value("${xss.patterns}")
    String patterns;
  }

  @EnableConfigurationProperties({
    Chain.class,
    Legacy.class,
    Careless.class,
    Plugins.class,
    Strict.class,
    StrictLegacy.class,
    Lenient.class,
    Wired.class
  })
  static class Application {
    @Bean
    static PropertySourcesPlaceholderConfigurer placeholders() {
      return new PropertySourcesPlaceholderConfigurer();
    }

    @Bean
    @Lazy
    Thread plugin() {
      return new Thread();
    }

    @Bean
    Runnable sender() {
      return new Sender();
    }

    @Bean
    @ConfigurationProperties("tokens")
    Tokens tokens() {
      return new Tokens();
    }

    @Bean
    @ConditionalOnExpression("${features.sms:true}")
    Object sms(@Value("${sms.account}") String account) {
      return account;
    }

    @Bean
    @ConditionalOnProperty(
        prefix = "fax",
        name = {"host", "port"})
    Object fax() {
      return "fax";
    }
  }

  static class WithLocalFile extends Application {
    @Bean
    static PropertySourcesPlaceholderConfigurer placeholders() {
      Properties file = new Properties();
      file.put("sender.threads", "1");
      PropertySourcesPlaceholderConfigurer configurer = new PropertySourcesPlaceholderConfigurer();
      configurer.setProperties(file);
      return configurer;
    }
  }

  private static final MapPropertySource RUNNING =
      ConfigCheckTest.source(
          new LinkedHashMap<>(),
          "chain.stores.eu.tills=2 & legacy.floor=5 & legacy.limit=6 & sender.pageSize=5"
              + " & sender.limits={a:1} & sender.threads=2 & sms.account=shop"
              + " & xss.enabled=true & xss.patterns=/*");

  private Class<?> application = Application.class;
  private BoundBeans bound;

  @ParameterizedTest
  @ValueSource(
      strings = {
        "chain.stores.eu.tills & chain=",
        "chain.retry.attempts=3",
        "legacy.retry.attempts=3",
        "legacy.floor=1 & legacy.limit=2",
        "legacy.stores.eu.tills=3 & legacy.branches[0].port=80",
        "strict.main.tills=2 & strict.hosts[0]=a",
        "strict-legacy.port=80 & strict-legacy.stores.eu.tills=3",
        "wired.extra-tills=1",
        "sender.limits={a:1,b:2}",
        "sender.pageSize",
        "xss.enabled & xss.patterns",
        "features.sms=false & sms.account",
      })
  void passesWhatStarts(String edits) {
    assertThat(check(edits).problems).isEmpty();
    assertThat(starts(edits)).isTrue();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "legacy.port=70000 | legacy.port is refused by its setter with IllegalArgumentException",
        "legacy.main.staff=-1 | legacy.main.staff is refused by its setter with IllegalArgumentException",
        "legacy.stores.eu.tills=many | legacy.stores.eu.tills is not a valid int",
        "legacy.branches[0].floor=many | legacy.branches[0].floor is not a valid int",
        "careless.token=secret! | careless is refused by a validator",
        "strict.other=1 | strict.other is not a known property",
        "strict.main.other=1 | strict.main.other is not a known property",
        "strict.main.staff=-1 & strict.main.tills=2 | strict.main.staff is refused by its setter with IllegalArgumentException",
        "strict.hosts[1]=a | strict.hosts[1] is not a known property",
        "strict.spare-tills=1 | strict.spare-tills is refused by its setter with NullPointerException",
        "strict-legacy.other=1 | strict-legacy.other is not a known property",
        "strict-legacy.main.other=1 | strict-legacy.main.other is not a known property",
        "wired.extra-tills=1 & wired.other=1 | wired.other is not a known property",
        "tokens.length=many | tokens.length is not a valid int",
        "sender.pageSize=many | sender.pageSize is not a valid int",
        "sender.threads=many | sender.threads is not a valid int",
        "sender.limits={a:1 | sender.limits breaks the syntax of a SpEL expression",
        "xss.patterns | xss.patterns is required",
        "xss.enabled=false & sms.account | sms.account is required",
      })
  void refusesWhatDoesNotStart(String edits, String problem) {
    Verdict verdict = check(edits);
    assertThat(verdict.problems).as("unchecked: %s", verdict.unchecked).containsExactly(problem);
    assertThat(starts(edits)).isFalse();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "sender.pageSize & sender.page-size=5 | sender.pageSize must keep this spelling",
        "chain.stores.eu.tills & chain.stores.eu.tils=2 | chain.stores.eu.tils looks like a misspelling",
        "chain.stores.eu.tills & chain.stores.eu.counters=2 | chain.stores.eu.tills is gone, and no field takes the new key chain.stores.eu.counters",
        "xss.enabled & xss.enabeld=true | xss.enabeld looks like a misspelling",
      })
  void refusesWhatStartsButLosesAValueUnlessItIsARollback(String edits, String problem) {
    try (AnnotationConfigApplicationContext context = start(RUNNING)) {
      assertThat(check(context, edits).problems).singleElement().asString().startsWith(problem);
      assertThat(check(context, edits, true).problems).isEmpty();
    }
    assertThat(starts(edits)).isTrue();
  }

  /** Spring Boot 3.4 has stopped validating nested objects without @Valid. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "chain.main.tills=0",
        "chain.stores.eu.tills=0",
        "legacy.main.tills=0",
        "legacy.stores.eu.tills=0",
        "legacy.sale.end=31.12.2030",
        "lenient.tills=many",
      })
  void followsTheRulesOfThisVersion(String edits) {
    assertThat(check(edits).problems.isEmpty()).isEqualTo(starts(edits));
  }

  @Test
  void passesARemovalThatThePlaceholderConfigurerMakesUpFor() {
    application = WithLocalFile.class;
    passesWhatStarts("sender.threads");
  }

  @ParameterizedTest
  @ValueSource(strings = {"2", "3"})
  void refusesAMisspellingWhileTheOwnFileKeepsTheOldKey(String ownValue) {
    try (AnnotationConfigApplicationContext context = start(RUNNING)) {
      context
          .getEnvironment()
          .getPropertySources()
          .addLast(
              new MapPropertySource(
                  "own file", Collections.singletonMap("chain.stores.eu.tills", ownValue)));
      assertThat(check(context, "chain.stores.eu.tills & chain.stores.eu.tils=4").problems)
          .containsExactly(
              "chain.stores.eu.tils looks like a misspelling of chain.stores.eu.tills");
    }
  }

  @Test
  void createsNoLazyBean() {
    try (AnnotationConfigApplicationContext context = start(RUNNING)) {
      check(context, "plugins.unknown=1");
      assertThat(context.getBeanFactory().containsSingleton("plugin")).isFalse();
    }
  }

  @Test
  void theKeysOfConditionsNeedARestart() {
    try (AnnotationConfigApplicationContext context = start(RUNNING)) {
      ConfigChange change = change(context, "xss.enabled=false & features.sms=false & fax.port=1");
      Readers readers = new Readers(context.getBeanFactory(), bound);
      assertThat(RestartKeys.of(change, readers, context.getBeanFactory(), updated -> false, true))
          .containsExactly("fax.port", "features.sms", "xss.enabled");
    }
  }

  private Verdict check(String edits) {
    try (AnnotationConfigApplicationContext context = start(RUNNING)) {
      return check(context, edits);
    }
  }

  private Verdict check(AnnotationConfigApplicationContext context, String edits) {
    return check(context, edits, false);
  }

  private Verdict check(
      AnnotationConfigApplicationContext context, String edits, boolean isRollback) {
    Readers readers = new Readers(context.getBeanFactory(), bound);
    Verdict verdict =
        new ConfigCheck(context, bound, () -> readers)
            .check(() -> change(context, edits), () -> isRollback);
    assertThat(verdict.unchecked).noneMatch(each -> each.contains("the check failed"));
    return verdict;
  }

  private boolean starts(String edits) {
    try {
      start(edited(edits)).close();
      return true;
    } catch (BeansException e) {
      return false;
    }
  }

  private AnnotationConfigApplicationContext start(MapPropertySource source) {
    AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext();
    context.getEnvironment().getPropertySources().addLast(source);
    ConfigurationPropertySources.attach(context.getEnvironment());
    bound = BoundBeans.install(context.getBeanFactory());
    context.register(application, Filters.class);
    context.refresh();
    return context;
  }

  private static ConfigChange change(AnnotationConfigApplicationContext context, String edits) {
    return ConfigCheckTest.change(context, edited(edits));
  }

  private static MapPropertySource edited(String edits) {
    return ConfigCheckTest.source(new LinkedHashMap<>(RUNNING.getSource()), edits);
  }
}
