package io.github.configcenter.spring;

import io.github.configcenter.RequestCounts;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import io.micrometer.core.instrument.composite.CompositeMeterRegistry;
import io.micrometer.core.instrument.push.PushMeterRegistry;
import java.util.Collection;
import java.util.Optional;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.springframework.context.ApplicationListener;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.Environment;
import org.springframework.util.ClassUtils;
import org.springframework.web.context.support.ServletRequestHandledEvent;

/** Reads Actuator's health and Micrometer's request counts, if the application has them. */
final class ServiceSignals {
  private static final Log log = LogFactory.getLog(ServiceSignals.class);
  private static final Pattern MONITORING =
      Pattern.compile(
          ".*/actuator(/.*)?|.*/(metrics|prometheus|health(/\\*\\*)?|healthz|livez|readyz)");

  private static final long SLOW_MILLIS = 1000;

  private ServiceSignals() {}

  /** Uses reflection, because the classes have moved in Spring Boot 4. */
  static Optional<Supplier<Boolean>> health(ConfigurableApplicationContext context) {
    if (!context.containsBean("healthEndpoint")) {
      return Optional.empty();
    }
    return Optional.of(
        () -> {
          Object health = Reflection.call(context.getBean("healthEndpoint"), "health");
          String status = String.valueOf(Reflection.call(health, "getStatus"));
          // OUT_OF_SERVICE is what a start, a shutdown and a drained instance show.
          return status.equals("UP") ? Boolean.TRUE : status.equals("DOWN") ? Boolean.FALSE : null;
        });
  }

  static Optional<Supplier<RequestCounts>> requests(ConfigurableApplicationContext context) {
    if (!ClassUtils.isPresent(
        "io.micrometer.core.instrument.MeterRegistry", context.getClassLoader())) {
      return Optional.empty();
    }
    try {
      return Micrometer.requests(context);
    } catch (RuntimeException | LinkageError e) {
      log.warn("Requests are not reported to config-center: " + e.getClass().getName());
      return Optional.empty();
    }
  }

  /** A class of its own, so that the rest also loads without Micrometer. */
  private static final class Micrometer {
    static Optional<Supplier<RequestCounts>> requests(ConfigurableApplicationContext context) {
      Collection<MeterRegistry> all =
          context.getBeansOfType(MeterRegistry.class, false, false).values();
      // The timers of a registry that pushes can count only its last interval.
      Optional<MeterRegistry> cumulative =
          all.stream()
              .filter(
                  each ->
                      !(each instanceof PushMeterRegistry
                          || each instanceof CompositeMeterRegistry))
              .findFirst();
      if (!cumulative.isPresent() && !all.isEmpty()) {
        log.info("Requests are not reported to config-center: add a SimpleMeterRegistry bean");
      }
      Environment environment = context.getEnvironment();
      String name =
          environment.getProperty(
              "management.observations.http.server.requests.name",
              environment.getProperty(
                  "management.metrics.web.server.request.metric-name", "http.server.requests"));
      if (!cumulative.isPresent()) {
        return Optional.empty();
      }
      LongSupplier slow =
          ClassUtils.isPresent(
                  "org.springframework.web.context.support.ServletRequestHandledEvent",
                  context.getClassLoader())
              ? SlowRequests.count(context)
              : () -> 0;
      return Optional.of(() -> count(cumulative.get().find(name).timers(), slow.getAsLong()));
    }

    private static RequestCounts count(Collection<Timer> timers, long slow) {
      long completed = 0;
      long failed = 0;
      for (Timer timer : timers) {
        // Monitoring goes on when the real traffic has ceased.
        if (!MONITORING.matcher(String.valueOf(timer.getId().getTag("uri"))).matches()) {
          long count = timer.count();
          completed += count;
          failed += String.valueOf(timer.getId().getTag("status")).startsWith("5") ? count : 0;
        }
      }
      return new RequestCounts(completed, failed, slow);
    }
  }

  /**
   * Counts Spring MVC's events. A timer could only tell slow requests apart with a histogram, which
   * would change the application's own metrics.
   */
  private static final class SlowRequests
      implements ApplicationListener<ServletRequestHandledEvent> {
    private final LongAdder slow = new LongAdder();

    static LongSupplier count(ConfigurableApplicationContext context) {
      SlowRequests listener = new SlowRequests();
      context.addApplicationListener(listener);
      return listener.slow::sum;
    }

    @Override
    public void onApplicationEvent(ServletRequestHandledEvent event) {
      if (event.getProcessingTimeMillis() > SLOW_MILLIS
          && !MONITORING.matcher(String.valueOf(event.getRequestUrl())).matches()) {
        slow.increment();
      }
    }
  }
}
