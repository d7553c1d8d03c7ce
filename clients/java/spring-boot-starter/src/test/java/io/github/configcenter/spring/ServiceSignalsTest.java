package io.github.configcenter.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.configcenter.RequestCounts;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.web.context.support.ServletRequestHandledEvent;

class ServiceSignalsTest {
  private final GenericApplicationContext context = new GenericApplicationContext();
  private final MeterRegistry registry = new SimpleMeterRegistry();

  @Test
  void countsSlowRequestsExceptThoseOfMonitoring() {
    context.getBeanFactory().registerSingleton("registry", registry);
    context.refresh();
    Supplier<RequestCounts> counts = ServiceSignals.requests(context).get();
    request("/order", 1000);
    request("/order", 1001);
    request("/actuator/heapdump", 5000);
    assertThat(counts.get()).usingRecursiveComparison().isEqualTo(new RequestCounts(2, 0, 1));
  }

  private void request(String uri, long millis) {
    registry.timer("http.server.requests", "uri", uri).record(Duration.ofMillis(millis));
    context.publishEvent(
        new ServletRequestHandledEvent(this, "/shop" + uri, "", "GET", "", null, null, millis));
  }
}
