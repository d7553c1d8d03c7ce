package io.github.configcenter.spring;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.configcenter.spring.ImportTest.Application;
import io.github.configcenter.spring.ImportTest.Pricing;
import io.github.configcenter.spring.ImportTest.Shop;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Set;
import java.util.function.Function;
import org.apache.commons.logging.LogFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.config.BeanExpressionContext;
import org.springframework.beans.factory.config.ConfigurableBeanFactory;
import org.springframework.boot.SpringApplication;
import org.springframework.cloud.context.environment.EnvironmentChangeEvent;
import org.springframework.cloud.context.refresh.ContextRefresher;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.event.ContextRefreshedEvent;
import org.springframework.util.Assert;
import org.springframework.util.DigestUtils;

class RefreshGuardTest {
  private static final String IMPORT = "--spring.config.import=fake-nacos:all";
  private static final String BOOTSTRAP =
      "--spring.cloud.bootstrap.enabled=true --fake-nacos.bootstrap=true";
  private static final String FIRST = "shop: {banner: hello, limits: {gold: 9}}";
  private static final String EARLIER = "[hello, 3, eu, [], {gold=9}, 4]";
  private static final String BAD = "{discount: 10%, logging.level.held: debug}";
  private static final String ORDINARY = "discount: '${y:15}'";
  private static final String PASSWORD = "k9${x:y}T2";
  private static final String WITH_PASSWORD = "shop.banner: '" + PASSWORD + "'";
  private static final String NO_VERDICT = ", and no node has said whether it has a password";

  @TempDir Path copies;
  private FakeServer server;
  private ConfigurableApplicationContext context;

  @BeforeEach
  void connect() throws IOException {
    server = new FakeServer("{}");
    FakeNacos.connect(server.url());
    FakeNacos.CONTENTS.put("a", FIRST);
  }

  @AfterEach
  void stop() {
    if (context != null) {
      context.close();
    }
    server.close();
  }

  @ParameterizedTest
  @ValueSource(strings = {IMPORT, BOOTSTRAP})
  void holdsABadChangeBackAndReportsItsKey(String options) throws Exception {
    start(options);
    assertThat(publish("a", BAD)).isEmpty();
    assertThat(context.getEnvironment().getProperty("discount")).isNull();
    assertThat(LogFactory.getLog("held").isDebugEnabled()).isFalse();
    assertThat(awaitReport(state("a", BAD, FIRST), "'refusal':'discount is not a valid int'"))
        .contains("POST /nacos/v1/cs/reports?tenant=prod the key", state("b", null, null))
        .doesNotContain("10%");

    String next = "{discount: 15, threads: 2}";
    assertThat(publish("a", next)).contains("discount", "shop.banner");
    assertThat(context.getBean(Pricing.class).discount()).isEqualTo(15);
    assertThat(awaitReport(state("a", next, next), "'restart_keys':['threads']", "'healthy':true"))
        .doesNotContain("refusal");

    context.close();
    awaitReport("'goodbye':true");
  }

  @ParameterizedTest
  @ValueSource(strings = {IMPORT, BOOTSTRAP})
  void beansHoldTheEarlierValuesAfterARollbackOrAFailedRefresh(String options) throws Exception {
    start(options);
    Shop shop = context.getBean(Shop.class);
    publish("b", "shop: {retries: 5, hosts: [a], limits: {trial: 1}}");
    assertThat(shop).hasToString("[hello, 5, eu, [a], {gold=9, trial=1}, 4]");
    FakeNacos.CONTENTS.remove("b");
    refresh();
    assertThat(shop).hasToString(EARLIER);

    publish("a", "shop: {banner: explosive, retries: 7}");
    assertThat(shop).hasToString(EARLIER);
    assertThat(awaitReport("the refresh failed with IllegalArgumentException at shop.banner"))
        .doesNotContain("explosive");
  }

  @Test
  void saysThatAReasonHasNoValueAndKeepsItsKeysReadable() throws Exception {
    FakeNacos.CONTENTS.put("a", "{name: shop, shop: {banner: Correct4Horse}}");
    start(IMPORT);
    publish("a", "{name: shop, shop: {banner: Correct4Horse, retries: many}}");
    awaitReport("'refusal':'shop.retries is not a valid int','redacted':true");

    publish("a", "{name: shop, shop: {Correct4Horse: ''}}");
    awaitReport("shop.banner is gone, and no field takes the new key shop.***','redacted':true");
  }

  @Test
  void appliesWhatItHasChecked() {
    start(IMPORT);
    FakeNacos.afterLoad = () -> FakeNacos.CONTENTS.put("a", BAD);
    publish("a", "discount: 15");
    assertThat(context.getBean(Pricing.class).discount()).isEqualTo(15);
  }

  @Test
  void aRefreshThatAlwaysFailsIsNoRefusal() throws Exception {
    start(IMPORT);
    context.addApplicationListener(
        event -> Assert.state(!(event instanceof EnvironmentChangeEvent), "cannot refresh"));
    publish("a", "discount: 15");
    assertThat(context.getEnvironment().getProperty("discount")).isEqualTo("15");
    awaitReport(state("a", "discount: 15", "discount: 15"));
  }

  @Test
  void aConfigThatStaysBadDoesNotBlockAnother() throws Exception {
    start(IMPORT);
    publish("a", BAD);
    String other = "shop.retries: 5";
    assertThat(publish("b", other)).containsExactly("shop.retries");
    awaitReport(state("a", BAD, FIRST), state("b", other, other), "refusal");
  }

  @Test
  void neverHoldsBackContentThatRanBefore() {
    FakeNacos.CONTENTS.put("a", "shop.retrise: 7");
    start(IMPORT);
    publish("a", "shop.retries: 7");
    publish("a", "shop.retries: 8");
    // Any other content with this misspelling would be refused.
    assertThat(publish("a", "shop.retrise: 8")).isEmpty();
    assertThat(publish("a", "shop.retrise: 7")).contains("shop.retries");
  }

  @ParameterizedTest
  @CsvSource({"200, true, true", "200, false, false", "404, false, false", "503, false, true"})
  void asksTheServerWhetherAMisspelledKeyComesWithARollback(
      int status, boolean isRollback, boolean passes) throws Exception {
    String corrected = "shop.retries: 7";
    String misspelled = "shop.retrise: 7";
    server.queryStatus = status;
    server.isRollback = isRollback;
    FakeNacos.CONTENTS.put("a", corrected);
    start(IMPORT);
    assertThat(publish("a", corrected + "\ndiscount: 5")).contains("discount");
    assertThat(publish("a", corrected)).contains("discount");

    assertThat(publish("a", misspelled).contains("shop.retries")).isEqualTo(passes);
    assertThat(server.reports())
        .filteredOn(report -> report.contains("'query'"))
        .containsExactly(
            "POST /nacos/v1/cs/reports?tenant=prod the key {'query':true,'configs':["
                + state("a", misspelled, corrected)
                + "]}");
    awaitReport(passes ? state("a", misspelled, misspelled) : "looks like a misspelling");
  }

  @ParameterizedTest
  @ValueSource(strings = {IMPORT, BOOTSTRAP})
  void refusesAPasswordWhosePlaceholderSpringWouldReplace(String options) throws Exception {
    start(options);
    server.password = "k9${x:y}T2";
    assertThat(publish("a", "shop.banner: 'u:k9${x:y}T2@h'")).isEmpty();
    assertThat(awaitReport("placeholder in the password of shop.banner")).doesNotContain("k9");
    context.close();

    assertThatThrownBy(() -> start(options)).hasMessageContaining("password of shop.banner");
    awaitReport("the start failed with RefusedException");
  }

  @Test
  void acceptsAPasswordThatIsOverridden() {
    server.password = "k9${x:y}T2";
    FakeNacos.CONTENTS.put("a", "shop.banner: 'k9${x:y}T2'");
    start(IMPORT + " --shop.banner=local");
    assertThat(context.getEnvironment().getProperty("shop.banner")).isEqualTo("local");
  }

  @Test
  void leavesOrdinaryPlaceholdersAndUnchangedPasswordsAlone() {
    server.password = "k9${x}T2";
    FakeNacos.CONTENTS.put("a", "{shop.banner: 'k9${x}T2', discount: '${y:15}'}");
    start(IMPORT);
    assertThat(context.getBean(Shop.class).toString()).contains("k9${x}T2");
    assertThat(context.getBean(Pricing.class).discount()).isEqualTo(15);
  }

  @Test
  void evaluatesNoExpressionInAPassword() {
    server.password = "a#{1+1}b";
    FakeNacos.CONTENTS.put("a", "shop.banner: 'a#{1+1}b'");
    start(IMPORT);
    ConfigurableBeanFactory factory = context.getBeanFactory();
    Function<String, Object> inject =
        text ->
            factory
                .getBeanExpressionResolver()
                .evaluate(
                    factory.resolveEmbeddedValue(text), new BeanExpressionContext(factory, null));
    assertThat(inject.apply("u:${shop.banner}@h")).isEqualTo("u:a#{1+1}b@h");
    assertThat(inject.apply("#{1+1}")).isEqualTo(2);
    assertThatThrownBy(() -> inject.apply("#{'${shop.banner}'}")).hasMessageContaining("SpEL");
  }

  @ParameterizedTest
  @ValueSource(strings = {IMPORT, BOOTSTRAP})
  void startsWithoutANodeWithThePlaceholdersThatANodeHasCalledOrdinary(String options) {
    FakeNacos.CONTENTS.put("a", "shop.banner: '${y:sale}'");
    start(options);
    publish("b", "discount: '#{7+8}'");
    context.close();
    server.close();

    start(options);
    assertThat(context.getBean(Pricing.class).discount()).isEqualTo(15);
    assertThat(context.getBean(Shop.class).toString()).startsWith("[sale,");
    context.close();

    FakeNacos.CONTENTS.put("a", "shop.banner: 'k9${y:sale}'");
    assertThatThrownBy(() -> start(options)).hasMessageContaining("shop.banner" + NO_VERDICT);
  }

  @ParameterizedTest
  @CsvSource({"k9${x:y}T2, 503", "k9#{1+1}T2, 429", "k9${x:y}T2, 401", "k9${x:y}T2, 403"})
  void aValueWithoutAVerdictEndsTheStartButIsNoRefusal(String value, int status) {
    server.queryStatus = status;
    server.sendsRequestId = true;
    FakeNacos.CONTENTS.put("a", "shop.banner: '" + value + "'");
    assertThatThrownBy(() -> start(IMPORT))
        .hasMessageContaining("shop.banner" + NO_VERDICT)
        .hasMessageNotContaining("k9");
    assertThat(server.reports()).noneMatch(report -> report.contains("refusal"));
  }

  @Test
  void aClientWithoutTheAddressOfANodeGetsNoVerdict() {
    FakeNacos.connect("");
    FakeNacos.CONTENTS.put("a", WITH_PASSWORD);
    assertThatThrownBy(() -> start(IMPORT)).hasMessageContaining("shop.banner" + NO_VERDICT);
  }

  @Test
  void needsNoVerdictForAValueThatStaysAsItIsOrIsNotUsed() {
    server.queryStatus = 503;
    FakeNacos.CONTENTS.put("a", "{shop.banner: 'k9${x}T2', discount: '${y:15}'}");
    start(IMPORT + " --discount=${z:5}");
    assertThat(context.getBean(Shop.class).toString()).contains("k9${x}T2");
    assertThat(publish("b", "x: y")).isEmpty();
  }

  @Test
  void holdsOnlyAValueWithoutAVerdictBackWhileTheQuestionFails() throws Exception {
    FakeNacos.CONTENTS.put("a", ORDINARY);
    start(IMPORT);
    server.queryStatus = 503;
    assertThat(publish("a", ORDINARY + "\nshop.retries: 5")).containsExactly("shop.retries");
    assertThat(publish("a", "discount: '${y:20}'")).isEmpty();
    awaitReport("discount" + NO_VERDICT);

    server.queryStatus = 200;
    assertThat(refresh()).contains("discount");
  }

  /** No node responds, a proxy does, or a node does that has gone back to the earlier release. */
  @ParameterizedTest
  @ValueSource(ints = {503, 404, 200})
  void doesNotStartFromACacheWithARefusedPassword(int status) {
    start(IMPORT);
    server.password = PASSWORD;
    assertThat(publish("a", WITH_PASSWORD)).isEmpty();
    context.close();

    server.password = "";
    server.nacosContents = dataId -> FIRST;
    server.queryStatus = status;
    assertThatThrownBy(() -> start(IMPORT)).hasMessageContaining("shop.banner" + NO_VERDICT);
  }

  @Test
  void aPublishDuringTheStartLeavesTheVerdictForAValueThatItKeeps() {
    FakeNacos.CONTENTS.put("a", ORDINARY);
    server.nacosContents = dataId -> ORDINARY + "\nshop.retries: 5";
    start(IMPORT);
    assertThat(context.getBean(Pricing.class).discount()).isEqualTo(15);
  }

  @Test
  void checksAChangeThatArrivesDuringTheStart() {
    server.password = PASSWORD;
    SpringApplication application = new SpringApplication(Application.class);
    application.addListeners(event -> {
      if (event instanceof ContextRefreshedEvent) {
        context = (ConfigurableApplicationContext) event.getSource();
        publish("a", WITH_PASSWORD);
      }
    });
    assertThatThrownBy(() -> application.run(IMPORT, "--config-center.copies=none"))
        .hasMessageContaining("password of shop.banner");
  }

  @Test
  void forgetsThatAValueWasOrdinaryOnceItIsEncrypted() {
    FakeNacos.CONTENTS.put("a", WITH_PASSWORD);
    start(IMPORT);
    context.close();
    server.password = PASSWORD;
    assertThatThrownBy(() -> start(IMPORT)).hasMessageContaining("password of shop.banner");
    server.queryStatus = 503;
    assertThatThrownBy(() -> start(IMPORT)).hasMessageContaining(NO_VERDICT);
  }

  @ParameterizedTest
  @ValueSource(ints = {400, 403, 404, 501})
  void allValuesOfAServerThatDoesNotKnowTheQuestionAreOrdinary(int status) {
    server.queryStatus = status;
    server.nacosContents = dataId -> null;
    FakeNacos.CONTENTS.put("a", ORDINARY);
    start(IMPORT);
    context.close();
    server.close();
    start(IMPORT);
    assertThat(context.getBean(Pricing.class).discount()).isEqualTo(15);
  }

  @Test
  void needsANodeForEachStartIfNothingCanBeWritten() throws IOException {
    copies = Files.createFile(copies.resolve("no-directory"));
    FakeNacos.CONTENTS.put("a", ORDINARY);
    start(IMPORT);
    server.queryStatus = 503;
    assertThat(publish("a", ORDINARY + "\nshop.retries: 5")).containsExactly("shop.retries");
    context.close();
    assertThatThrownBy(() -> start(IMPORT)).hasMessageContaining("config-center.copies");
  }

  @Test
  void refusesWhatCannotBeParsedButLetsTheClientRetryOtherFailures() throws Exception {
    start(IMPORT);
    assertThat(publish("a", "shop: {")).isEmpty();
    awaitReport(state("a", "shop: {", FIRST), "it cannot be read");

    FakeNacos.afterLoad =
        () -> {
          throw new IllegalStateException("the server is down");
        };
    assertThatThrownBy(() -> publish("a", FIRST)).hasMessage("the server is down");
  }

  @Test
  void holdsBackWhileTheServerIsAnotherProduct() throws Exception {
    server.takesReports = false;
    start(IMPORT);
    awaitReport(state("a", FIRST, FIRST));
    assertThat(publish("a", BAD)).isEmpty();
  }

  @Test
  void reportsAFailedStartWithoutTheValue() {
    FakeNacos.CONTENTS.put("a", "shop.retries: many");
    assertThatThrownBy(() -> start(IMPORT));
    assertThat(server.reports())
        .anyMatch(each -> each.contains("the start failed with NumberFormatException at shop."))
        .noneMatch(each -> each.matches(".*(many|'goodbye'|'applied').*"));
  }

  @Test
  void aBusyPortIsNoRefusal() {
    assertThatThrownBy(() -> start(IMPORT + " --port-is-busy=true"));
    assertThat(server.reports())
        .anyMatch(report -> report.contains("'goodbye':true"))
        .noneMatch(report -> report.contains("refusal"));
  }

  @Test
  void onePropertyTurnsItOff() {
    start(IMPORT + " --config-center.guard.enabled=false");
    assertThat(publish("a", "discount: 10%")).contains("discount");
    context.close();
    assertThat(server.reports()).isEmpty();
  }

  private void start(String options) {
    String all =
        options
            + " --management.endpoints.web.exposure.include=health --config-center.copies="
            + copies;
    context = SpringApplication.run(Application.class, all.split(" "));
  }

  /** Returns the keys that have changed in the Environment. */
  private Set<String> publish(String dataId, String content) {
    FakeNacos.CONTENTS.put(dataId, content);
    return refresh();
  }

  private Set<String> refresh() {
    return context.getBean(ContextRefresher.class).refresh();
  }

  private String awaitReport(String... parts) throws InterruptedException {
    return server.await(report -> Arrays.stream(parts).allMatch(report::contains));
  }

  private static String state(String dataId, String received, String applied) {
    return String.format(
        "{'name':'%s','group':'shop','received':'%s','applied':'%s'}",
        dataId, md5(received), md5(applied));
  }

  private static String md5(String content) {
    return content == null ? "" : DigestUtils.md5DigestAsHex(content.getBytes(UTF_8));
  }
}
