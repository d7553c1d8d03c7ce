package io.github.configcenter.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.configcenter.RequestCounts;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.binder.logging.LogbackMetrics;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.function.Supplier;
import java.util.logging.Logger;
import org.apache.commons.logging.LogFactory;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.springframework.boot.SpringApplication;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.web.context.support.ServletRequestHandledEvent;

class ServiceSignalsTest {
  private final GenericApplicationContext context = new GenericApplicationContext();
  private final MeterRegistry registry = new SimpleMeterRegistry();

  @BeforeEach
  void start() {
    context.getBeanFactory().registerSingleton("registry", registry);
    context.refresh();
  }

  @Test
  void countsSlowRequestsExceptThoseOfMonitoring() {
    Supplier<RequestCounts> counts = ServiceSignals.requests(context).get();
    request("/order", 200, 1000);
    request("/order", 200, 1001);
    request("/actuator/heapdump", 200, 5000);
    assertThat(counts.get())
        .usingRecursiveComparison()
        .isEqualTo(new RequestCounts(2, 0, 1, 0, 2001));
  }

  @Test
  void redirectsAndClientErrorsAreDeclined() {
    for (int status : new int[] {200, 302, 304, 401, 499, 500}) {
      request("/order", status, 10);
    }
    assertThat(ServiceSignals.requests(context).get().get())
        .usingRecursiveComparison()
        .isEqualTo(new RequestCounts(6, 1, 0, 3, 60));
  }

  @Test
  void probesAreNoTraffic() {
    String settings =
        "server.servlet.context-path=/shop & management.endpoints.web.base-path=/manage"
            + " & CONFIG_CENTER_HEALTH_URL=http://127.0.0.1:8080/shop/ping";
    context
        .getEnvironment()
        .getPropertySources()
        .addFirst(ConfigCheckTest.source(new LinkedHashMap<>(), settings));
    Supplier<RequestCounts> counts = ServiceSignals.requests(context).get();
    for (String uri : new String[] {"/ping", "/manage/info", "/api/health/**", "/healthz/ready"}) {
      request(uri, 503, 2000);
    }
    request("/managers", 200, 1);
    request("/streams/live", 200, 2);
    assertThat(counts.get()).usingRecursiveComparison().isEqualTo(new RequestCounts(2, 0, 0, 0, 3));
  }

  @Test
  void countsLoggedErrorsExceptThoseOfTheStarterAndTheClient() {
    // An application sends the records of java.util.logging to Logback.
    try (ConfigurableApplicationContext application = SpringApplication.run(Object.class);
        LogbackMetrics metrics = new LogbackMetrics()) {
      Supplier<Long> errors = ServiceSignals.loggedErrors(context).get();
      assertThat(errors.get()).isNull();
      metrics.bindTo(registry);
      assertThat(errors.get()).isZero();
      OwnErrors.log("The change is held back", null);
      Logger.getLogger("io.github.configcenter").severe("refused revision 2");
      LogFactory.getLog("shop").warn("a job is late");
      LogFactory.getLog("shop").error("a job has failed");
      assertThat(errors.get()).isEqualTo(1);
    }
  }

  @Test
  void countsTheErrorsOfLog4j() {
    registry.counter("log4j2.events", "level", "warn").increment(5);
    registry.counter("log4j2.events", "level", "error").increment(2);
    assertThat(ServiceSignals.loggedErrors(context).get().get()).isEqualTo(2);
  }

  private void request(String uri, int status, long millis) {
    registry
        .timer("http.server.requests", "uri", uri, "status", String.valueOf(status))
        .record(Duration.ofMillis(millis));
    context.publishEvent(
        new ServletRequestHandledEvent(this, "/shop" + uri, "", "GET", "", null, null, millis));
  }
}
