package io.github.configcenter.spring;

import io.github.configcenter.ConfigClient;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import org.springframework.boot.ExitCodeEvent;
import org.springframework.boot.context.event.ApplicationEnvironmentPreparedEvent;
import org.springframework.boot.context.event.ApplicationFailedEvent;
import org.springframework.boot.context.event.ApplicationPreparedEvent;
import org.springframework.boot.context.event.ApplicationStartedEvent;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.ApplicationListener;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.core.Ordered;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.PropertySource;

/**
 * Ties the imports and the guards of one SpringApplication to its start and its end. Spring Boot
 * creates it. In an application without an import or a known client, it does nothing.
 */
public final class ConfigCenterLifecycle implements ApplicationListener<ApplicationEvent>, Ordered {
  // The bootstrap context would be the place for this, but its class has moved in Spring Boot 4.
  private static final ThreadLocal<ConfigCenterLifecycle> STARTING = new ThreadLocal<>();
  private static final List<ImportedConfig> RUNNING = new CopyOnWriteArrayList<>();

  private final List<ImportedConfig> imports = new CopyOnWriteArrayList<>();
  private volatile ConfigurableApplicationContext context;
  private volatile ClientGuards clients;
  private Guard guard;
  private ConfigurableEnvironment environment;
  private volatile boolean exitsWithError;

  /**
   * Opens a client only for an application that is starting. Spring Cloud loads all imports again
   * for its bootstrap context and at each refresh, and then gets the source that is in use.
   */
  static PropertySource<?> load(ConfigCenterResource resource) {
    ConfigCenterLifecycle starting = STARTING.get();
    for (ImportedConfig open : starting != null ? starting.imports : RUNNING) {
      if (open.resource.equals(resource)) {
        return open.source();
      }
    }
    ImportedConfig opened = new ImportedConfig(resource);
    if (starting != null) {
      starting.imports.add(opened);
      RUNNING.add(opened);
    } else {
      opened.client.close();
    }
    return opened.source();
  }

  /** Tells whether SIGTERM closes the context, which Spring's shutdown hook does. */
  static boolean saysGoodbye(Binder binder) {
    return binder.bind("spring.main.register-shutdown-hook", Boolean.class).orElse(true);
  }

  /** Comes before the listeners that load config data. */
  @Override
  public int getOrder() {
    return HIGHEST_PRECEDENCE;
  }

  @Override
  public void onApplicationEvent(ApplicationEvent event) {
    if (event instanceof ApplicationEnvironmentPreparedEvent) {
      environment = ((ApplicationEnvironmentPreparedEvent) event).getEnvironment();
      // What a bootstrap context reads belongs to the application that it is started for.
      boolean isBootstrap = environment.getPropertySources().contains("bootstrap");
      if (!isBootstrap && STARTING.get() == null) {
        STARTING.set(this);
        clients = new ClientGuards();
      }
    } else if (event instanceof ApplicationPreparedEvent) {
      if (leaveThread()) {
        prepare(((ApplicationPreparedEvent) event).getApplicationContext());
      }
    } else if (event instanceof ApplicationStartedEvent) {
      // The events of child contexts arrive here too.
      if (((ApplicationStartedEvent) event).getApplicationContext() == context) {
        imports.forEach(each -> each.follow(guard));
        clients.started();
      }
    } else if (event instanceof ApplicationFailedEvent) {
      ApplicationFailedEvent failed = (ApplicationFailedEvent) event;
      if (leaveThread()) {
        clients.findBeforeContext(environment);
        failStart(failed.getException());
      } else if (context != null && failed.getApplicationContext() == context) {
        failStart(failed.getException());
      }
    } else if (event instanceof ExitCodeEvent) {
      if (event.getSource() == context && ((ExitCodeEvent) event).getExitCode() != 0) {
        exitsWithError = true;
      }
    } else if (event instanceof ContextClosedEvent && event.getSource() == context) {
      if (exitsWithError) {
        end(ConfigClient::abort, Reports::abort);
      } else {
        end(ConfigClient::close, Reports::close);
      }
    }
  }

  /** Returns whether this application was the one that is starting in this thread. */
  private boolean leaveThread() {
    boolean wasStarting = STARTING.get() == this;
    if (wasStarting) {
      STARTING.remove();
    }
    return wasStarting;
  }

  private void prepare(ConfigurableApplicationContext prepared) {
    boolean hasClients = clients.find(prepared);
    if (hasClients || !imports.isEmpty()) {
      context = prepared;
      guard = new Guard(context);
    }
    if (!imports.isEmpty()) {
      PasswordInjection.install(context);
    }
    if (hasClients) {
      clients.install(guard);
    }
  }

  private void failStart(Throwable failure) {
    if (Failures.canComeFromConfig(failure)) {
      String reason = "the start failed with " + Failures.describe(failure);
      end(client -> client.failStart(reason), reports -> reports.failStart(reason));
    } else {
      // A silent end would count as a crash, which can roll a change back as a refusal does.
      end(ConfigClient::close, Reports::close);
    }
  }

  private void end(Consumer<ConfigClient<?>> ofImports, Consumer<Reports> ofClients) {
    clients.end(ofClients);
    imports.forEach(each -> ofImports.accept(each.client));
    RUNNING.removeAll(imports);
    imports.clear();
  }
}
