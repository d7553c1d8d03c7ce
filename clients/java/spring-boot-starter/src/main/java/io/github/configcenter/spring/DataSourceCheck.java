package io.github.configcenter.spring;

import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.Arrays;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.regex.Pattern;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName.Form;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.util.StringUtils;

/**
 * Opens one connection with the changed settings of a database, and closes it. These are the keys
 * beside any JDBC URL that a bean reads, so they include further data sources.
 */
final class DataSourceCheck {
  private static final int TIMEOUT_SECONDS = 5;
  private static final ConfigurationPropertyName MAIN =
      ConfigurationPropertyName.of("spring.datasource");

  /** The settings of the main data source. Those of its pool take precedence. */
  private static final List<ConfigurationPropertyName> OF_MAIN =
      Arrays.asList(MAIN.append("hikari"), MAIN.append("druid"), MAIN);

  private static final Pattern SETTING =
      Pattern.compile("(jdbc)?url|user(name)?|password|driverclassname");

  /** Connecting to these can create a database. */
  private static final Pattern CREATING =
      Pattern.compile(
          "(?i)jdbc:(h2|hsqldb|derby|sqlite|duckdb|tc):.*|.*createDatabaseIfNotExist=true.*");

  /** With these, a pool sets up TLS or decrypts the password. */
  private static final Pattern POOL_OPTION = Pattern.compile(".*(properties|public-?key).*");

  private final String url;
  private final String username;
  private final String password;
  private final String driver;

  private DataSourceCheck(ConfigurableEnvironment environment, ConfigurationPropertyName prefix) {
    url = setting(environment, prefix, "jdbc-url", "url");
    username = setting(environment, prefix, "username", "user");
    password = setting(environment, prefix, "password");
    driver = setting(environment, prefix, "driver-class-name");
  }

  static void check(ConfigChange change, Readers readers, ClassLoader loader, Verdict verdict) {
    Set<ConfigurationPropertyName> prefixes = new LinkedHashSet<>();
    for (ConfigurationPropertyName key : change.keys.keySet()) {
      if (SETTING.matcher(key.getLastElement(Form.UNIFORM)).matches() && readers.read(key)) {
        prefixes.add(OF_MAIN.contains(key.getParent()) ? MAIN : key.getParent());
      }
    }
    for (ConfigurationPropertyName prefix : prefixes) {
      verdict.attempt(prefix, () -> check(change, prefix, readers.conditions, loader, verdict));
    }
  }

  private static void check(
      ConfigChange change,
      ConfigurationPropertyName prefix,
      Conditions conditions,
      ClassLoader loader,
      Verdict verdict) {
    DataSourceCheck before = new DataSourceCheck(change.before, prefix);
    DataSourceCheck after = new DataSourceCheck(change.after, prefix);
    boolean isDatabase =
        prefix.equals(MAIN) || MAIN.isAncestorOf(prefix) || before.isJdbc() && after.isJdbc();
    if (!isDatabase || before.settings().equals(after.settings())) {
      return;
    }
    if (!before.isJdbc() || !StringUtils.hasText(after.url)) {
      verdict.unchecked(prefix, "it has no URL");
    } else if (conditions.maySwitchOff(change, prefix)) {
      verdict.unchecked(prefix, Conditions.MAY_SWITCH_OFF);
    } else if (after.settings().stream().anyMatch(ConfigChange::isEncrypted)) {
      verdict.unchecked(prefix, "it is encrypted");
    } else if (change.keys.keySet().stream()
        .anyMatch(
            key -> prefix.isAncestorOf(key) && POOL_OPTION.matcher(key.toString()).matches())) {
      verdict.unchecked(prefix, "the connection properties change too");
    } else if (CREATING.matcher(after.url).matches() && !after.url.equals(before.url)
        || after.url.matches("(?i).*;INIT=.*")) {
      verdict.unchecked(prefix, "connecting may create or change a database");
    } else {
      try {
        String failure = after.connect(loader);
        if (failure == null) {
          return;
        }
        // The database may be down, or the pool may connect in a way that is not known here.
        if (before.connect(loader) == null) {
          verdict.problem(prefix, "does not connect: " + failure);
        } else {
          verdict.unchecked(prefix, "neither the new nor the running settings connect");
        }
      } catch (TimeoutException | ExecutionException e) {
        verdict.unchecked(prefix, "the attempt to connect ended with " + e.getClass().getName());
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }
  }

  private boolean isJdbc() {
    return url != null && url.startsWith("jdbc:");
  }

  private List<String> settings() {
    return Arrays.asList(url, username, password, driver);
  }

  /** Returns why it failed, or null. DriverManager's own timeout is global, so it is not used. */
  private String connect(ClassLoader loader)
      throws InterruptedException, ExecutionException, TimeoutException {
    FutureTask<String> attempt =
        new FutureTask<>(() -> {
          try {
            if (StringUtils.hasText(driver)) {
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

  private static String setting(
      ConfigurableEnvironment environment, ConfigurationPropertyName prefix, String... names) {
    for (ConfigurationPropertyName parent :
        prefix.equals(MAIN) ? OF_MAIN : Collections.singletonList(prefix)) {
      for (String name : names) {
        String text = ConfigChange.text(environment, parent.append(name));
        if (text != null) {
          return environment.resolvePlaceholders(text);
        }
      }
    }
    return null;
  }
}
