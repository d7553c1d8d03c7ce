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
import org.springframework.context.ApplicationEvent;
import org.springframework.context.ApplicationListener;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.core.Ordered;
import org.springframework.core.env.PropertySource;

/**
 * Ties the imports of one SpringApplication to its start and its end. Spring Boot creates it. In an
 * application that imports nothing from config-center, it does nothing.
 */
public final class ConfigCenterLifecycle implements ApplicationListener<ApplicationEvent>, Ordered {
  // The bootstrap context would be the place for this, but its class has moved in Spring Boot 4.
  private static final ThreadLocal<ConfigCenterLifecycle> STARTING = new ThreadLocal<>();
  private static final List<ImportedConfig> RUNNING = new CopyOnWriteArrayList<>();

  private final List<ImportedConfig> imports = new CopyOnWriteArrayList<>();
  private volatile ConfigurableApplicationContext context;
  private BoundBeans bound;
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

  /** Comes before the listeners that load config data. */
  @Override
  public int getOrder() {
    return HIGHEST_PRECEDENCE;
  }

  @Override
  public void onApplicationEvent(ApplicationEvent event) {
    if (event instanceof ApplicationEnvironmentPreparedEvent) {
      // The imports of a bootstrap context belong to the application that it is started for.
      if (STARTING.get() == null) {
        STARTING.set(this);
      }
    } else if (event instanceof ApplicationPreparedEvent) {
      leaveThread();
      if (context == null && !imports.isEmpty()) {
        context = ((ApplicationPreparedEvent) event).getApplicationContext();
        bound = BoundBeans.install(context.getBeanFactory());
      }
    } else if (event instanceof ApplicationStartedEvent) {
      // The events of child contexts arrive here too.
      if (((ApplicationStartedEvent) event).getApplicationContext() == context) {
        imports.forEach(each -> each.follow(context, bound));
      }
    } else if (event instanceof ApplicationFailedEvent) {
      leaveThread();
      ApplicationFailedEvent failed = (ApplicationFailedEvent) event;
      if (context == null || failed.getApplicationContext() == context) {
        String reason = "the start failed with " + ImportedConfig.describe(failed.getException());
        end(client -> client.failStart(reason));
      }
    } else if (event instanceof ExitCodeEvent) {
      if (event.getSource() == context && ((ExitCodeEvent) event).getExitCode() != 0) {
        exitsWithError = true;
      }
    } else if (event instanceof ContextClosedEvent && event.getSource() == context) {
      end(exitsWithError ? ConfigClient::abort : ConfigClient::close);
    }
  }

  private void leaveThread() {
    if (STARTING.get() == this) {
      STARTING.remove();
    }
  }

  private void end(Consumer<ConfigClient<?>> ending) {
    imports.forEach(each -> ending.accept(each.client));
    RUNNING.removeAll(imports);
    imports.clear();
  }
}
