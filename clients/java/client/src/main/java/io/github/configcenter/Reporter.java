package io.github.configcenter;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import java.io.IOException;
import java.net.URI;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import javax.net.ssl.HttpsURLConnection;

/**
 * Reports for a program that reads its configs with another product's client, such as Apollo's. It
 * repeats the latest report in the background, as often as the server asks. It is thread-safe.
 */
public final class Reporter implements AutoCloseable {
  private static final long MIN_DELAY_MILLIS = 1000;
  private static final long MAX_FAILURE_DELAY_MILLIS = 10_000;
  private static final long MAX_REJECTION_DELAY_MILLIS = 600_000;

  /** Where the reports go. Both methods are called for each request, and may throw. */
  public interface Server {
    /** Returns the URL for reports at each node. */
    List<String> urls();

    /** Returns the credential and the identity of the client that reads the configs. */
    Map<String, String> headers(String url);
  }

  /** A config and two of its versions, all named as its client names them. */
  public static final class Config {
    private final JsonObject json = new JsonObject();

    /**
     * @param group null unless the protocol has groups
     * @param received the version that the client has read last
     * @param applied the version in use, or null until the program has started
     */
    public Config(String name, String group, String received, String applied) {
      json.addProperty("name", name);
      if (group != null) {
        json.addProperty("group", group);
      }
      json.addProperty("received", received);
      if (applied != null) {
        json.addProperty("applied", applied);
      }
    }
  }

  private final Server server;
  private final boolean saysGoodbye;
  private final Work work = new Work();
  private volatile boolean redacts;

  // Guarded by this, which is notified of their changes.
  private JsonObject latest;
  private boolean hasNews;
  private boolean closed;
  private boolean isRejected;
  private int failovers;
  private Connection connection;

  /** With {@code saysGoodbye}, the server counts an end without {@link #close} as a crash. */
  public Reporter(Server server, boolean saysGoodbye) {
    this.server = server;
    this.saysGoodbye = saysGoodbye;
  }

  /**
   * Promises that no reason has a secret, as after {@link Redactor#redact}. The server then shows
   * reasons to everyone who can read the change.
   */
  public void promiseRedactedReasons() {
    redacts = true;
  }

  /** See {@link ConfigClient#setHealthSupplier}. */
  public void setHealthSupplier(Supplier<Boolean> supplier) {
    work.useHealthSupplier(supplier);
  }

  /** See {@link ConfigClient#setRequestsSupplier}. */
  public void setRequestsSupplier(Supplier<RequestCounts> supplier) {
    work.useRequestsSupplier(supplier);
  }

  /** See {@link ConfigClient#setLoggedErrorsSupplier}. */
  public void setLoggedErrorsSupplier(Supplier<Long> supplier) {
    work.useLoggedErrorsSupplier(supplier);
  }

  /**
   * Replaces the report, and sends it at once without blocking. An equal one is sent too: the
   * response tells an instance that a rollout has begun elsewhere.
   *
   * @param refusal why the configs whose versions differ are refused, or null
   */
  public synchronized void report(
      List<Config> configs, String refusal, Collection<String> restartKeys) {
    JsonObject report = toJson(configs, refusal, restartKeys);
    if (latest == null) {
      Threads.start("report", this::repeat);
    }
    hasNews = true;
    latest = report;
    notifyAll();
  }

  /** Refuses the configs in a last report, and waits at most five seconds for the server. */
  public void failStart(List<Config> configs, String reason) {
    if (stop()) {
      JsonObject report = toJson(configs, reason, Collections.emptyList());
      sendLast(withProcess(report), ServerPool.REQUEST_TIMEOUT_MILLIS);
    }
  }

  /** Ends the reports without a goodbye, for a program that is about to exit with an error. */
  public void abort() {
    stop();
  }

  /** Tells the server that this end is planned, and waits at most one second for that. */
  @Override
  public void close() {
    if (stop() && latest() != null) {
      work.probeFinalCounts();
      JsonObject report = withProcess(latest());
      report.getAsJsonObject("process").addProperty("goodbye", true);
      sendLast(report, RemoteClient.GOODBYE_TIMEOUT_MILLIS);
    }
  }

  private JsonObject toJson(List<Config> configs, String refusal, Collection<String> restartKeys) {
    JsonArray array = new JsonArray();
    configs.forEach(config -> array.add(config.json));
    JsonObject report = new JsonObject();
    report.add("configs", array);
    if (refusal != null) {
      report.addProperty("refusal", new RefusedException(refusal).reason());
      if (redacts) {
        report.addProperty("redacted", true);
      }
    }
    RestartKeys.addTo(report, restartKeys);
    return report;
  }

  private JsonObject withProcess(JsonObject report) {
    JsonObject complete = report.deepCopy();
    complete.add("process", work.describe(saysGoodbye));
    return complete;
  }

  private synchronized JsonObject latest() {
    return latest;
  }

  /** Returns false if there is no point in a last report. */
  private synchronized boolean stop() {
    boolean wasOpen = !closed;
    closed = true;
    notifyAll();
    if (wasOpen && connection != null) {
      connection.close();
    }
    return wasOpen && !isRejected;
  }

  private void sendLast(JsonObject report, long timeoutMillis) {
    // An interrupt is the usual way to ask for an end, so it must not cancel the last report.
    boolean wasInterrupted = Thread.interrupted();
    try {
      send(report, Threads.now() + timeoutMillis, true);
    } catch (IOException | RuntimeException | LinkageError error) {
      ConfigClient.LOG.fine("The last report failed with " + error.getClass().getName());
    }
    if (wasInterrupted) {
      Thread.currentThread().interrupt();
    }
  }

  private void repeat() {
    long backoff = 0;
    boolean hasLogged = false;
    for (long delay = 0; awaitTurn(delay); ) {
      String problem;
      boolean rejected = false;
      try {
        work.probe();
        Connection.Response response =
            send(withProcess(latest()), Threads.now() + ServerPool.REQUEST_TIMEOUT_MILLIS, false);
        long interval = intervalMillis(response);
        int status = response.status;
        rejected = interval == 0 && (status < 500 && status != 429 || status == 501);
        problem = interval == 0 ? "status " + status : null;
        delay = interval;
      } catch (IOException error) {
        problem = error.getMessage();
      } catch (RuntimeException | Error error) { // An Error must not end the reports either.
        problem = error.getClass().getName();
      }
      synchronized (this) {
        if (closed) {
          return;
        }
        isRejected = rejected;
        failovers += problem == null ? 0 : 1;
      }
      if (problem == null) {
        backoff = 0;
        hasLogged = false;
        continue;
      }
      long limit = rejected ? MAX_REJECTION_DELAY_MILLIS : MAX_FAILURE_DELAY_MILLIS;
      backoff = Math.min(limit, Math.max(MIN_DELAY_MILLIS, backoff * (rejected ? 5 : 2)));
      delay = backoff;
      if (!hasLogged) {
        hasLogged = true;
        ConfigClient.LOG.warning(
            rejected
                ? "The server takes no reports ("
                    + problem
                    + "), and may not be config-center. Bad changes are still held back here."
                : "A report failed: " + problem + ". Trying again.");
      }
    }
  }

  /** Returns false after the end. */
  private synchronized boolean awaitTurn(long delayMillis) {
    Threads.await(this, () -> closed || hasNews, Threads.now() + delayMillis);
    hasNews = false;
    return !closed && !Thread.currentThread().isInterrupted();
  }

  /** Returns 0 unless the server has taken the report. */
  private static long intervalMillis(Connection.Response response) {
    JsonElement body = Json.parse(new String(response.body, UTF_8));
    JsonElement seconds = body.isJsonObject() ? body.getAsJsonObject().get("interval") : null;
    return response.status == 200 && seconds != null
        ? Math.max(MIN_DELAY_MILLIS, seconds.getAsLong() * 1000)
        : 0;
  }

  private Connection.Response send(JsonObject report, long deadline, boolean isLast)
      throws IOException {
    List<String> urls = server.urls();
    if (urls.isEmpty()) {
      throw new IOException("the client's settings name no server");
    }
    URI url;
    Connection opened;
    synchronized (this) {
      if (closed && !isLast) {
        throw new IOException("the reports have ended");
      }
      url = URI.create(urls.get(failovers % urls.size()));
      opened = connection = new Connection(url, HttpsURLConnection::getDefaultSSLSocketFactory);
    }
    try {
      Map<String, String> headers = new LinkedHashMap<>(server.headers(url.toString()));
      headers.put("Content-Type", "application/json");
      String query = url.getRawQuery() == null ? "" : "?" + url.getRawQuery();
      return opened.post(query, headers, report.toString().getBytes(UTF_8), deadline);
    } finally {
      opened.close();
    }
  }
}
