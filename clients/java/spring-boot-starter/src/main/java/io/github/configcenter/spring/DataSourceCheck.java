package io.github.configcenter.spring;

import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.regex.Pattern;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.core.env.ConfigurableEnvironment;

/** Opens one connection with changed {@code spring.datasource} settings, and closes it. */
final class DataSourceCheck {
  private static final int TIMEOUT_SECONDS = 5;
  private static final String SUBJECT = "spring.datasource";

  /** Connecting to these can create a database, or run a script in it. */
  private static final Pattern EMBEDDED =
      Pattern.compile("(?i)jdbc:(h2|hsqldb|derby|sqlite|duckdb|tc):.*");

  private final String url;
  private final String username;
  private final String password;
  private final String driver;

  private DataSourceCheck(ConfigurableEnvironment environment) {
    url = setting(environment, "jdbc-url", "url");
    username = setting(environment, "username", "username");
    password = setting(environment, "password", "password");
    driver = setting(environment, "driver-class-name", "driver-class-name");
  }

  static void check(ConfigChange change, ClassLoader loader, Verdict verdict) {
    DataSourceCheck before = new DataSourceCheck(change.before);
    DataSourceCheck after = new DataSourceCheck(change.after);
    if (before.settings().equals(after.settings())) {
      return;
    }
    if (before.url == null || after.url == null) {
      verdict.unchecked(SUBJECT, "it has no URL");
    } else if (after.settings().stream().anyMatch(ConfigChange::isEncrypted)) {
      verdict.unchecked(SUBJECT, "it is encrypted");
    } else if (EMBEDDED.matcher(after.url).matches()
        && (!after.url.equals(before.url) || after.url.matches("(?i).*;INIT=.*"))) {
      verdict.unchecked(SUBJECT, "connecting to an embedded database may change it");
    } else {
      try {
        String failure = after.connect(loader);
        if (failure == null) {
          return;
        }
        // The database may be down, or the pool may connect in a way that is not known here.
        if (before.connect(loader) == null) {
          verdict.problem(SUBJECT, "does not connect: " + failure);
        } else {
          verdict.unchecked(SUBJECT, "neither the new nor the running settings connect");
        }
      } catch (TimeoutException | ExecutionException e) {
        verdict.unchecked(SUBJECT, "the attempt to connect ended with " + e.getClass().getName());
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }
  }

  private List<String> settings() {
    return Arrays.asList(url, username, password, driver);
  }

  /** Returns why it failed, or null. DriverManager's own timeout is global, so it is not used. */
  private String connect(ClassLoader loader)
      throws InterruptedException, ExecutionException, TimeoutException {
    FutureTask<String> attempt =
        new FutureTask<>(
            () -> {
              try {
                if (driver != null) {
                  Class.forName(driver, true, loader);
                }
                DriverManager.getConnection(url, username, password).close();
                return null;
              } catch (ClassNotFoundException e) {
                return "the class of the driver is missing";
              } catch (SQLException e) {
                return "SQLState " + e.getSQLState();
              }
            });
    Thread thread = new Thread(attempt, "config-center-datasource");
    thread.setDaemon(true);
    thread.start();
    return attempt.get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
  }

  private static String setting(ConfigurableEnvironment environment, String ofPool, String common) {
    Binder binder = Binder.get(environment);
    return binder
        .bind(SUBJECT + ".hikari." + ofPool, String.class)
        .orElseGet(() -> binder.bind(SUBJECT + "." + common, String.class).orElse(null));
  }
}
