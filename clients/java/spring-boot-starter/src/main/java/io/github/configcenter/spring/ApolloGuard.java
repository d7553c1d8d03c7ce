package io.github.configcenter.spring;

import com.ctrip.framework.apollo.build.ApolloInjector;
import com.ctrip.framework.apollo.core.dto.ApolloConfig;
import com.ctrip.framework.apollo.exceptions.ApolloConfigStatusCodeException;
import com.ctrip.framework.apollo.spring.config.ConfigPropertySource;
import com.ctrip.framework.apollo.util.ConfigUtil;
import com.ctrip.framework.apollo.util.http.HttpRequest;
import com.ctrip.framework.apollo.util.http.HttpResponse;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.stream.Stream;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.cloud.context.environment.EnvironmentChangeEvent;
import org.springframework.context.ApplicationListener;
import org.springframework.core.MethodParameter;
import org.springframework.core.Ordered;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.MutablePropertySources;
import org.springframework.core.env.PropertySource;
import org.springframework.core.env.PropertySources;
import org.springframework.scheduling.concurrent.CustomizableThreadFactory;

/**
 * Guards apollo-client. It turns the response with a bad release into "not modified", so the client
 * keeps its values, and only asks again at the next notification or after five minutes.
 */
final class ApolloGuard {
  private static final int OK = 200;
  private static final int NOT_MODIFIED = 304;
  private static final int NOT_FOUND = 404;
  private static final long REBIND_TIMEOUT_SECONDS = 2;

  /** A namespace that the client follows. */
  private static final class Followed {
    volatile ApolloNamespace namespace;
    volatile String version;
    boolean wasMissingAtFirst;
  }

  // The client is static, and reads before an application has a context.
  private static final Map<RemoteConfig, Followed> FOLLOWED = new ConcurrentHashMap<>();
  private static volatile ApolloGuard active;

  private final Reports reports;

  /** Reports the outcomes in order, because the client applies a release after the read. */
  private final ExecutorService outcomes;

  private volatile Guard guard;
  private volatile boolean rebinds;
  private volatile CountDownLatch rebound = new CountDownLatch(0);

  ApolloGuard(Reports reports) {
    this.reports = reports;
    CustomizableThreadFactory threads = new CustomizableThreadFactory("config-center-apollo-");
    threads.setDaemon(true);
    outcomes = Executors.newSingleThreadExecutor(threads);
    synchronized (FOLLOWED) {
      FOLLOWED.forEach((config, followed) -> reports.applied(one(config, followed.version)));
      active = this;
    }
  }

  void started(Guard guard) {
    if (FOLLOWED.isEmpty()
        && guard.runningSources().stream()
            .anyMatch(each -> !Sources.namespacesIn(each).isEmpty())) {
      Guard.log.warn("Changes may not be checked, because no read of apollo-client has been seen");
    }
    this.guard = guard;
    if (BeanRefresher.hasRebinder(guard.context)) {
      guard.context.addApplicationListener(new Rebinding());
    }
  }

  void stop() {
    active = null;
    outcomes.shutdownNow();
  }

  /**
   * Returns the client's secret, which can be empty, if the source of this name is a namespace.
   * Otherwise it returns null. So it does for the local files of a client without a secret, because
   * they are the developer's own.
   */
  static String credentialOf(PropertySources running, String sourceName) {
    boolean isNamespace =
        running.stream()
            .flatMap(
                source -> Stream.concat(Stream.of(source), Sources.namespacesIn(source).stream()))
            .anyMatch(source ->
                source.getName().equals(sourceName)
                    && Sources.unwrap(source) instanceof ConfigPropertySource);
    if (!isNamespace) {
      return null;
    }
    String appId =
        sourceName.contains("+")
            ? sourceName.substring(0, sourceName.indexOf('+'))
            : ApolloInjector.getInstance(ConfigUtil.class).getAppId();
    String secret = Objects.toString(ApolloNamespace.secretOf(appId), "");
    return secret.isEmpty() && !ApolloCustomizer.isInUse() ? null : secret;
  }

  /** Reads a namespace with {@code http}, and throws only what that throws. */
  static HttpResponse<ApolloConfig> read(
      HttpRequest request, Function<HttpRequest, HttpResponse<ApolloConfig>> http) {
    ApolloNamespace namespace =
        Guard.attempt("The change is not checked", () -> new ApolloNamespace(request.getUrl()));
    if (namespace == null) {
      return http.apply(request);
    }
    HttpResponse<ApolloConfig> response;
    try {
      response = http.apply(request);
    } catch (ApolloConfigStatusCodeException e) {
      if (e.getStatusCode() != NOT_FOUND) {
        throw e;
      }
      Followed followed = FOLLOWED.get(namespace.config);
      if (followed == null || !followed.wasMissingAtFirst || namespace.releaseKey.isEmpty()) {
        pass(namespace, "", null);
        throw e;
      }
      // The client keeps the values of a deleted namespace, also if a stop has undone its creation.
      ApolloConfig empty = new ApolloConfig(null, null, namespace.config.name, "");
      empty.setConfigurations(new HashMap<>());
      response = new HttpResponse<>(OK, empty);
    }
    ApolloConfig release = response.getBody();
    String version =
        release == null ? namespace.releaseKey : String.valueOf(release.getReleaseKey());
    ApolloGuard self = active;
    if (release == null || self == null || self.guard == null) {
      pass(namespace, version, null);
      return response;
    }
    Boolean passes =
        Guard.attempt("The change is not checked", () -> self.admit(namespace, release, http));
    if (passes == null) {
      pass(namespace, version, null);
    }
    return Boolean.FALSE.equals(passes) ? new HttpResponse<>(NOT_MODIFIED, null) : response;
  }

  /** Notes that the client has or gets a version. The change is null unless it was checked. */
  private static void pass(ApolloNamespace namespace, String version, SourceChange change) {
    Guard.attempt(
        "A version is not reported",
        () -> {
          ApolloGuard self;
          synchronized (FOLLOWED) {
            Followed followed = FOLLOWED.get(namespace.config);
            if (followed == null) {
              followed = new Followed();
              followed.wasMissingAtFirst = version.isEmpty();
            }
            followed.namespace = namespace;
            followed.version = version;
            FOLLOWED.put(namespace.config, followed);
            self = active;
          }
          if (self != null) {
            self.reportApplied(one(namespace.config, version), change);
          }
        });
  }

  private boolean admit(
      ApolloNamespace namespace,
      ApolloConfig release,
      Function<HttpRequest, HttpResponse<ApolloConfig>> http) {
    Map<RemoteConfig, String> version = one(namespace.config, release.getReleaseKey());
    MutablePropertySources running = snapshot();
    if (sourcesOf(namespace.config).isEmpty()) {
      Guard.log.info(
          "Passing, but not checked: " + namespace.config.name + " (it is no property source)");
      pass(namespace, release.getReleaseKey(), null);
      return true;
    }
    // The check asks about the namespace, of which the client may only have had its cache so far.
    reports.receivedFirst(namespace.config, release.getReleaseKey());
    outcomes.execute(() -> reports.received(version));
    String refusal;
    try {
      MutablePropertySources wanted = new MutablePropertySources(running);
      replace(wanted, namespace, release);
      SourceChange change = new SourceChange(guard.context, running, wanted);
      BooleanSupplier isRollback = reports.isRollback(version);
      refusal = guard.check(change, isRollback);
      if (refusal == null || passesWithOthers(namespace, change, isRollback, http)) {
        guard.remember(change);
        pass(namespace, release.getReleaseKey(), change);
        return true;
      }
      refusal = Reasons.withoutValues(refusal, change);
    } catch (RuntimeException e) {
      refusal = Failures.asUnreadable(e);
      if (refusal == null) {
        throw e;
      }
    }
    String reason = refusal;
    OwnErrors.log("The change of " + namespace.config.name + " is held back: " + reason, null);
    outcomes.execute(() -> reports.settle(version, config -> reason));
    return false;
  }

  /** One change can move a key between namespaces, which the client reads one after the other. */
  private boolean passesWithOthers(
      ApolloNamespace changed,
      SourceChange change,
      BooleanSupplier isRollback,
      Function<HttpRequest, HttpResponse<ApolloConfig>> http) {
    MutablePropertySources all = new MutablePropertySources(change.to);
    for (Followed other : FOLLOWED.values()) {
      ApolloNamespace namespace = other.namespace;
      if (!namespace.config.equals(changed.config) && !sourcesOf(namespace.config).isEmpty()) {
        try {
          replace(all, namespace, http.apply(namespace.newRead()).getBody());
        } catch (RuntimeException e) {
          Guard.log.debug(namespace.config.name + " counts as unchanged: " + Failures.describe(e));
        }
      }
    }
    SourceChange together = new SourceChange(guard.context, change.from, all);
    return together.newContents.size() > change.newContents.size()
        && guard.check(together, isRollback) == null;
  }

  private void reportApplied(Map<RemoteConfig, String> version, SourceChange change) {
    if (guard == null) {
      reports.applied(version);
      return;
    }
    boolean mayRebind =
        change != null && !change.newContents.isEmpty() && BeanRefresher.hasRebinder(guard.context);
    CountDownLatch latch = new CountDownLatch(mayRebind ? 1 : 0);
    if (mayRebind) {
      rebound = latch;
    }
    outcomes.execute(() -> {
      try {
        // Only the application's own listener shows whether properties beans follow a change.
        latch.await(REBIND_TIMEOUT_SECONDS, TimeUnit.SECONDS);
      } catch (InterruptedException stopped) {
        return;
      }
      if (change != null) {
        guard.findRestartKeys(change, ApolloGuard::isUpdatedByClient, rebinds);
      }
      reports.applied(version);
    });
  }

  /** The client injects {@code @Value} again into fields and setters, but not into parameters. */
  private static boolean isUpdatedByClient(Readers.Expression expression) {
    Object place = expression.type.getSource();
    Method method = place instanceof MethodParameter ? ((MethodParameter) place).getMethod() : null;
    return (place instanceof Field || method != null && method.isAnnotationPresent(Value.class))
        && ApolloInjector.getInstance(ConfigUtil.class)
            .isAutoUpdateInjectedSpringPropertiesEnabled();
  }

  private MutablePropertySources snapshot() {
    return Sources.withCopiedNamespaces(guard.runningSources());
  }

  private void replace(
      MutablePropertySources sources, ApolloNamespace namespace, ApolloConfig release) {
    for (String name : sourcesOf(namespace.config)) {
      sources.replace(name, new MapPropertySource(name, namespace.properties(release)));
    }
  }

  private List<String> sourcesOf(RemoteConfig config) {
    List<String> names = new ArrayList<>();
    for (PropertySource<?> source : guard.runningSources()) {
      Sources.namespacesIn(source).stream()
          .map(PropertySource::getName)
          .filter(config::owns)
          .forEach(names::add);
    }
    return names;
  }

  private static Map<RemoteConfig, String> one(RemoteConfig config, String version) {
    return Collections.singletonMap(config, version);
  }

  /** Resets removed keys before Spring Cloud binds the beans again, if the application asks it. */
  private final class Rebinding implements ApplicationListener<EnvironmentChangeEvent>, Ordered {
    private MutablePropertySources bound = snapshot();

    @Override
    public synchronized void onApplicationEvent(EnvironmentChangeEvent event) {
      rebinds = true;
      Guard.attempt(
          "Beans may keep removed values",
          () -> {
            MutablePropertySources before = bound;
            bound = snapshot();
            guard.refresher.prepare(new SourceChange(guard.context, before, bound).keys());
          });
      rebound.countDown();
    }

    @Override
    public int getOrder() {
      return HIGHEST_PRECEDENCE;
    }
  }
}
