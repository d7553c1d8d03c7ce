package io.github.configcenter.spring;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.cloud.autoconfigure.RefreshAutoConfiguration.RefreshProperties;
import org.springframework.cloud.context.refresh.ConfigDataContextRefresher;
import org.springframework.cloud.context.refresh.ContextRefresher;
import org.springframework.cloud.context.refresh.LegacyContextRefresher;
import org.springframework.cloud.context.scope.refresh.RefreshScope;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.MutablePropertySources;
import org.springframework.core.env.PropertySource;

/**
 * Guards Spring Cloud's refresh, which the clients of Nacos, Consul and Spring Cloud Config use.
 * The configs are loaded into a copy of the Environment, and the refresh goes on with those very
 * sources if they pass. A refusal throws nothing, so the client neither retries nor loses track of
 * the content that its listener has seen.
 */
final class RefreshGuard implements BeanPostProcessor {
  private final Guard guard;
  private final ConfigurableApplicationContext context;
  private final List<RefreshingClient> clients;
  private final Reports reports;
  private final Set<String> sourcesAtStart;
  private volatile ContextRefresher refresher;
  private volatile boolean hasStarted;

  // Guarded by the refresher.
  private ConfigurableApplicationContext contextOfRefresher;
  private Runnable update;
  private Map<String, String> heldBack = Collections.emptyMap();

  /** Must be created before the context is refreshed. */
  RefreshGuard(Guard guard, List<RefreshingClient> clients, Reports reports) {
    this.guard = guard;
    this.clients = clients;
    this.reports = reports;
    context = guard.context;
    contextOfRefresher = context;
    sourcesAtStart =
        guard.runningSources().stream().map(PropertySource::getName).collect(Collectors.toSet());
    context.getBeanFactory().addBeanPostProcessor(this);
  }

  /** Replaces Spring Cloud's refresher, but not a subclass of the application. */
  @Override
  public Object postProcessBeforeInitialization(Object bean, String name) {
    if (!bean.getClass().getName().startsWith("org.springframework.cloud.context.refresh.")
        || !(bean instanceof ContextRefresher)
        || refresher != null) {
      return bean;
    }
    refresher = Guard.attempt("Changes are not checked", () -> replace(bean));
    return refresher != null ? refresher : bean;
  }

  /** Begins to check. Returns false if the application has no refresher, or its own. */
  boolean started() {
    hasStarted = true;
    return refresher != null;
  }

  private ContextRefresher replace(Object original) {
    RefreshScope scope = context.getBean(RefreshScope.class);
    RefreshProperties properties = context.getBean(RefreshProperties.class);
    if (original.getClass() == ConfigDataContextRefresher.class) {
      return new OfConfigData(scope, properties);
    }
    return original.getClass() == LegacyContextRefresher.class
        ? new OfBootstrap(scope, properties)
        : null;
  }

  /**
   * @param load Spring Cloud's way to load the configs into the Environment of its context
   * @param original its refresh, which calls {@link #update} in place of that
   */
  private Set<String> refresh(Runnable load, Supplier<Set<String>> original) {
    if (update != null) {
      return original.get();
    }
    MutablePropertySources running = guard.runningSources();
    MutablePropertySources loaded;
    clients.forEach(each -> Guard.attempt("A version is unknown", () -> each.beforeLoad()));
    try {
      loaded = loadIntoCopy(running, load);
    } catch (RuntimeException e) {
      String refusal = Failures.asUnreadable(e);
      if (refusal == null) {
        // The client may try again, as after an outage of its server.
        throw e;
      }
      OwnErrors.log("The change is held back: " + refusal, null);
      reports.settle(versions(RefreshingClient::versionsAfterFailure), config -> refusal);
      return Collections.emptySet();
    }
    MutablePropertySources fresh = new MutablePropertySources();
    loaded.stream().filter(each -> each != running.get(each.getName())).forEach(fresh::addLast);
    Map<RemoteConfig, String> versions = versions(client -> client.versionsAfterLoad(fresh));
    reports.received(versions);

    // Spring Cloud keeps a source that is gone, such as that of a config which a stop has deleted.
    for (PropertySource<?> source : running) {
      String name = source.getName();
      if (!sourcesAtStart.contains(name) && !fresh.contains(name) && isOwned(name, versions)) {
        loaded.remove(name);
      }
    }
    SourceChange change =
        Guard.attempt(
            "The change is not checked", () -> new SourceChange(context, running, loaded));
    if (change != null) {
      return checkAndApply(change, versions, original);
    }
    Set<String> keys = run(original, load);
    reports.applied(versions);
    return keys;
  }

  private Set<String> checkAndApply(
      SourceChange change, Map<RemoteConfig, String> versions, Supplier<Set<String>> original) {
    BooleanSupplier isRollback = reports.isRollback(versions);
    String refusal = hasStarted ? guard.check(change, isRollback) : null;
    SourceChange passed = refusal == null ? change : partThatPasses(change, isRollback);
    Map<String, String> refused = new HashMap<>(change.newContents);
    Set<String> keys = new HashSet<>();
    if (refusal != null && refresher instanceof LegacyContextRefresher) {
      // Its bootstrap context has already set the log levels of what it has loaded.
      Guard.attempt(
          "Log levels may be wrong", () -> guard.refresher.setLogLevels(change.reversed().keys()));
    }
    if (passed != null && !hasStarted) {
      // The beans are not all there, so it is too early to inspect them.
      keys.addAll(run(original, change::install));
      refused.clear();
    } else if (passed != null) {
      String failure = guard.apply(passed, step -> keys.addAll(run(original, () -> install(step))));
      if (failure == null) {
        refused.keySet().removeAll(passed.newContents.keySet());
      } else {
        refusal = failure;
        keys.clear();
      }
    }
    heldBack = refused;
    String reason = refusal == null ? null : Reasons.withoutValues(refusal, change);
    if (reason != null) {
      OwnErrors.log("The change of " + refused.keySet() + " is held back: " + reason, null);
    }
    reports.settle(
        versions,
        config ->
            refused.keySet().stream()
                    .anyMatch(name -> config.owns(name) || !isOwned(name, versions))
                ? reason
                : null);
    return keys;
  }

  /** A config that stays bad must not block the changes of others. Returns null if none pass. */
  private SourceChange partThatPasses(SourceChange change, BooleanSupplier isRollback) {
    Map<String, String> stillBad = new HashMap<>(heldBack);
    stillBad.entrySet().retainAll(change.newContents.entrySet());
    if (stillBad.isEmpty() || stillBad.size() == change.newContents.size()) {
      return null;
    }
    SourceChange rest = change.without(stillBad.keySet());
    return guard.check(rest, isRollback) == null ? rest : null;
  }

  private void install(SourceChange change) {
    change.install();
    Guard.attempt("Beans may keep removed values", () -> guard.refresher.prepare(change.keys()));
  }

  private Set<String> run(Supplier<Set<String>> original, Runnable update) {
    this.update = update;
    try {
      return original.get();
    } finally {
      this.update = null;
    }
  }

  private Map<RemoteConfig, String> versions(
      Function<RefreshingClient, Map<RemoteConfig, String>> ofClient) {
    Map<RemoteConfig, String> all = new LinkedHashMap<>();
    for (RefreshingClient client : clients) {
      Guard.attempt("A version is unknown", () -> all.putAll(ofClient.apply(client)));
    }
    return all;
  }

  private static boolean isOwned(String sourceName, Map<RemoteConfig, String> versions) {
    return versions.keySet().stream().anyMatch(config -> config.owns(sourceName));
  }

  private MutablePropertySources loadIntoCopy(MutablePropertySources running, Runnable load) {
    ConfigurableEnvironment environment = context.getEnvironment();
    ConfigurableEnvironment copy = Sources.environment(environment, Collections.emptyList());
    running.forEach(copy.getPropertySources()::addLast);
    copy.setActiveProfiles(environment.getActiveProfiles());
    copy.setDefaultProfiles(environment.getDefaultProfiles());
    contextOfRefresher = contextWith(copy);
    try {
      load.run();
    } finally {
      contextOfRefresher = context;
    }
    return copy.getPropertySources();
  }

  private ConfigurableApplicationContext contextWith(ConfigurableEnvironment environment) {
    return (ConfigurableApplicationContext)
        Proxy.newProxyInstance(
            ConfigurableApplicationContext.class.getClassLoader(),
            new Class<?>[] {ConfigurableApplicationContext.class},
            (proxy, method, arguments) -> {
              try {
                return method.getName().equals("getEnvironment")
                    ? environment
                    : method.invoke(context, arguments);
              } catch (InvocationTargetException e) {
                throw e.getCause();
              }
            });
  }

  /** The refresher for spring.config.import. */
  final class OfConfigData extends ConfigDataContextRefresher {
    OfConfigData(RefreshScope scope, RefreshProperties properties) {
      super(RefreshGuard.this.context, scope, properties);
    }

    @Override
    public synchronized Set<String> refresh() {
      return RefreshGuard.this.refresh(super::updateEnvironment, super::refresh);
    }

    @Override
    public synchronized Set<String> refreshEnvironment() {
      return RefreshGuard.this.refresh(super::updateEnvironment, super::refreshEnvironment);
    }

    @Override
    protected void updateEnvironment() {
      update.run();
    }

    @Override
    protected ConfigurableApplicationContext getContext() {
      return contextOfRefresher;
    }
  }

  /** The refresher for bootstrap.yml. */
  final class OfBootstrap extends LegacyContextRefresher {
    OfBootstrap(RefreshScope scope, RefreshProperties properties) {
      super(RefreshGuard.this.context, scope, properties);
    }

    @Override
    public synchronized Set<String> refresh() {
      return RefreshGuard.this.refresh(super::updateEnvironment, super::refresh);
    }

    @Override
    public synchronized Set<String> refreshEnvironment() {
      return RefreshGuard.this.refresh(super::updateEnvironment, super::refreshEnvironment);
    }

    @Override
    protected void updateEnvironment() {
      update.run();
    }

    @Override
    protected ConfigurableApplicationContext getContext() {
      return contextOfRefresher;
    }
  }
}
