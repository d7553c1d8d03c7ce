package io.github.configcenter.spring;

import io.github.configcenter.ProbeRoutes;
import io.github.configcenter.RequestCounts;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import io.micrometer.core.instrument.composite.CompositeMeterRegistry;
import io.micrometer.core.instrument.push.PushMeterRegistry;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.Collection;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.springframework.context.ApplicationListener;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.Environment;
import org.springframework.util.ClassUtils;
import org.springframework.web.context.support.ServletRequestHandledEvent;

/**
 * Reads Actuator's health and Micrometer's counts of requests and errors, if the application has
 * them.
 */
final class ServiceSignals {
  private static final Log log = LogFactory.getLog(ServiceSignals.class);
  private static final long SLOW_MILLIS = 1000;

  private ServiceSignals() {}

  /** Uses reflection, because the classes have moved in Spring Boot 4. */
  static Optional<Supplier<Boolean>> health(ConfigurableApplicationContext context) {
    if (!context.containsBean("healthEndpoint")) {
      return Optional.empty();
    }
    return Optional.of(() -> {
      Object health = Reflection.call(context.getBean("healthEndpoint"), "health");
      String status = String.valueOf(Reflection.call(health, "getStatus"));
      // OUT_OF_SERVICE is what a start, a shutdown and a drained instance show.
      return status.equals("UP") ? Boolean.TRUE : status.equals("DOWN") ? Boolean.FALSE : null;
    });
  }

  static Optional<Supplier<RequestCounts>> requests(ConfigurableApplicationContext context) {
    return fromMicrometer(context, "Requests", each -> Micrometer.requests(each));
  }

  static Optional<Supplier<Long>> loggedErrors(ConfigurableApplicationContext context) {
    return fromMicrometer(context, "Logged errors", each -> Micrometer.loggedErrors(each));
  }

  /** A method reference as {@code find} would load its class, which needs Micrometer. */
  private static <S> Optional<S> fromMicrometer(
      ConfigurableApplicationContext context,
      String subject,
      Function<ConfigurableApplicationContext, Optional<S>> find) {
    if (!ClassUtils.isPresent(
        "io.micrometer.core.instrument.MeterRegistry", context.getClassLoader())) {
      return Optional.empty();
    }
    try {
      return find.apply(context);
    } catch (RuntimeException | LinkageError e) {
      log.warn(subject + " are not reported to config-center: " + e.getClass().getName());
      return Optional.empty();
    }
  }

  /** The probes of all libraries, and all of Actuator's endpoints wherever they are. */
  private static final class Probes {
    private final ProbeRoutes routes;
    private final String contextPath;
    private final String basePath;

    Probes(Environment environment) {
      routes =
          new ProbeRoutes(
              url(environment, "CONFIG_CENTER_HEALTH_URL"),
              url(environment, "CONFIG_CENTER_METRICS_URL"));
      contextPath = path(environment, "server.servlet.context-path", "");
      basePath = path(environment, "management.endpoints.web.base-path", "/actuator");
    }

    /** A timer's route lacks the context path, while a URL and the path of an event have it. */
    boolean contains(String route) {
      return routes.contains(route)
          || routes.contains(contextPath + route)
          || !basePath.isEmpty() && (route + "/").startsWith(basePath + "/");
    }

    /** A servlet container can add a context path that no property shows. */
    boolean containsPath(String path) {
      return routes.contains(path) || !basePath.isEmpty() && (path + "/").contains(basePath + "/");
    }

    private static String path(Environment environment, String key, String otherwise) {
      return environment.getProperty(key, otherwise).replaceFirst("/$", "");
    }

    private static URI url(Environment environment, String variable) {
      try {
        String text = environment.getProperty(variable, "");
        return text.isEmpty() ? null : new URI(text);
      } catch (URISyntaxException invalid) {
        return null;
      }
    }
  }

  /** A class of its own, so that the rest also loads without Micrometer. */
  private static final class Micrometer {
    static Optional<Supplier<RequestCounts>> requests(ConfigurableApplicationContext context) {
      Optional<MeterRegistry> cumulative = cumulativeRegistry(context);
      if (!cumulative.isPresent()) {
        if (!registries(context).isEmpty()) {
          log.info("Requests are not reported to config-center: add a SimpleMeterRegistry bean");
        }
        return Optional.empty();
      }
      Environment environment = context.getEnvironment();
      String name =
          environment.getProperty(
              "management.observations.http.server.requests.name",
              environment.getProperty(
                  "management.metrics.web.server.request.metric-name", "http.server.requests"));
      Probes probes = new Probes(environment);
      LongSupplier slow =
          ClassUtils.isPresent(
                  "org.springframework.web.context.support.ServletRequestHandledEvent",
                  context.getClassLoader())
              ? SlowRequests.count(context, probes)
              : () -> 0;
      return Optional.of(
          () -> count(cumulative.get().find(name).timers(), probes, slow.getAsLong()));
    }

    static Optional<Supplier<Long>> loggedErrors(ConfigurableApplicationContext context) {
      long ownBefore = OwnErrors.count();
      // The two counts are not read at one instant, and their difference must never fall.
      AtomicLong highest = new AtomicLong();
      return cumulativeRegistry(context)
          .map(registry ->
              () -> {
                Meter errors = errorCounter(registry);
                if (errors == null) {
                  return null;
                }
                long count =
                    (long) errors.measure().iterator().next().getValue()
                        - (OwnErrors.count() - ownBefore);
                return highest.accumulateAndGet(count, Math::max);
              });
    }

    /** Depending on Micrometer's version, it is a Counter or a FunctionCounter. */
    private static Meter errorCounter(MeterRegistry registry) {
      return Stream.of("logback.events", "log4j2.events")
          .map(name -> registry.find(name).tag("level", "error").meter())
          .filter(Objects::nonNull)
          .findFirst()
          .orElse(null);
    }

    private static Collection<MeterRegistry> registries(ConfigurableApplicationContext context) {
      return context.getBeansOfType(MeterRegistry.class, false, false).values();
    }

    /** The meters of a registry that pushes can count only its last interval. */
    private static Optional<MeterRegistry> cumulativeRegistry(
        ConfigurableApplicationContext context) {
      return registries(context).stream()
          .filter(each ->
              !(each instanceof PushMeterRegistry || each instanceof CompositeMeterRegistry))
          .findFirst();
    }

    private static RequestCounts count(Collection<Timer> timers, Probes probes, long slow) {
      long completed = 0;
      long failed = 0;
      long declined = 0;
      double millis = 0;
      for (Timer timer : timers) {
        if (!probes.contains(String.valueOf(timer.getId().getTag("uri")))) {
          String status = String.valueOf(timer.getId().getTag("status"));
          long count = timer.count();
          completed += count;
          failed += status.startsWith("5") ? count : 0;
          declined += status.matches("(?!304)[34].*") ? count : 0;
          millis += timer.totalTime(TimeUnit.MILLISECONDS);
        }
      }
      return new RequestCounts(completed, failed, slow, declined, Math.round(millis));
    }
  }

  /**
   * Counts Spring MVC's events. A timer could only tell slow requests apart with a histogram, which
   * would change the application's own metrics.
   */
  private static final class SlowRequests
      implements ApplicationListener<ServletRequestHandledEvent> {
    private final LongAdder slow = new LongAdder();
    private final Probes probes;

    private SlowRequests(Probes probes) {
      this.probes = probes;
    }

    static LongSupplier count(ConfigurableApplicationContext context, Probes probes) {
      SlowRequests listener = new SlowRequests(probes);
      context.addApplicationListener(listener);
      return listener.slow::sum;
    }

    @Override
    public void onApplicationEvent(ServletRequestHandledEvent event) {
      if (event.getProcessingTimeMillis() > SLOW_MILLIS
          && !probes.containsPath(String.valueOf(event.getRequestUrl()))) {
        slow.increment();
      }
    }
  }
}
