package io.github.configcenter.spring;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.util.ClassUtils;

/**
 * Finds the clients of other products in a starting application, and guards them. Only the check of
 * passwords throws.
 */
final class ClientGuards {
  private static final String UNGUARDED = "Changes are not checked";

  /**
   * These clients keep static state, and the child contexts of an application, such as those of
   * Spring Cloud Stream, share their sources. So only the first application in a JVM guards them.
   */
  private static final AtomicReference<ClientGuards> OWNER = new AtomicReference<>();

  private final NacosClient nacos = new NacosClient();
  private final List<RefreshingClient> refreshing = new ArrayList<>();
  private Reports reports;
  private Guard guard;
  private ClientPasswords passwords;
  private RefreshGuard refreshGuard;
  private ApolloGuard apollo;

  /** Must be created in the thread that then loads the configs. */
  ClientGuards() {
    nacos.beforeLoad();
  }

  /** Returns whether there is a client to guard. */
  boolean find(ConfigurableApplicationContext context) {
    return find(context.getEnvironment(), context.getBeanFactory());
  }

  /** Finds the clients that have read something in a start that fails without a context. */
  void findBeforeContext(ConfigurableEnvironment environment) {
    find(environment, null);
  }

  /** Must be called before the context is refreshed, and only if a client was found. */
  void install(Guard guard) {
    this.guard = guard;
    ConfigurableEnvironment environment = guard.context.getEnvironment();
    String copies = ConfigCenterResource.text(Binder.get(environment), "copies");
    passwords =
        new ClientPasswords(
            environment, new PasswordVerdicts(reports, copies, this::cacheCredentialOf));
    guard.protect(passwords);
    if (!refreshing.isEmpty()) {
      refreshGuard = Guard.attempt(UNGUARDED, () -> new RefreshGuard(guard, refreshing, reports));
    }
    reports.starting();
  }

  void started() {
    if (guard == null) {
      return;
    }
    if (!refreshing.isEmpty() && (refreshGuard == null || !refreshGuard.started())) {
      Guard.log.warn(UNGUARDED + ", because Spring Cloud's own ContextRefresher is not in use");
      // The reported versions would not follow the changes.
      reports.close();
    }
    if (apollo != null) {
      Guard.attempt(UNGUARDED, () -> apollo.started(guard));
    }
    // Until now, the clients' changes have passed unchecked.
    passwords.checkStart();
    Guard.attempt("The start is not reported", () -> reports.started(guard));
  }

  void end(Consumer<Reports> ending) {
    if (OWNER.compareAndSet(this, null)) {
      if (apollo != null) {
        apollo.stop();
      }
      Guard.attempt("The end is not reported", () -> ending.accept(reports));
    }
  }

  /** Only the clients of Apollo and Nacos have a cache. */
  private String cacheCredentialOf(String sourceName) {
    String ofApollo =
        apollo == null ? null : ApolloGuard.credentialOf(guard.runningSources(), sourceName);
    return ofApollo != null ? ofApollo : nacos.credentialOf(sourceName);
  }

  private boolean find(ConfigurableEnvironment environment, ConfigurableListableBeanFactory beans) {
    Boolean found = Guard.attempt(UNGUARDED, () -> claim(environment, beans));
    return Boolean.TRUE.equals(found);
  }

  private boolean claim(
      ConfigurableEnvironment environment, ConfigurableListableBeanFactory beans) {
    reports = new Reports(ConfigCenterLifecycle.saysGoodbye(Binder.get(environment)));
    boolean hasNacos = nacos.endStart();
    if (!Guard.isEnabled(environment) || !OWNER.compareAndSet(null, this)) {
      return false;
    }
    add(() -> hasNacos ? nacos : null);
    if (beans != null) {
      add(() -> ConsulClient.find(beans, environment));
      add(() -> ConfigServerClient.find(beans, environment));
    }
    if (ClassUtils.isPresent("com.ctrip.framework.apollo.Config", getClass().getClassLoader())) {
      apollo = Guard.attempt(UNGUARDED, () -> new ApolloGuard(reports));
    }
    if (refreshing.isEmpty() && apollo == null) {
      OWNER.set(null);
      return false;
    }
    return true;
  }

  private void add(Supplier<RefreshingClient> finder) {
    Guard.attempt(
        UNGUARDED,
        () -> {
          RefreshingClient client = finder.get();
          if (client != null) {
            reports.applied(client.versionsAtStart());
            refreshing.add(client);
          }
        });
  }
}
