package io.github.configcenter;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.JsonObject;
import java.io.IOException;
import java.net.URI;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import javax.net.ssl.SSLSocketFactory;

/**
 * The program's health and its counts of requests and errors, from its calls, its suppliers or its
 * URLs. It is thread-safe.
 */
final class Work {
  private static final long PROBE_TIMEOUT_MILLIS = 1000;
  private static final long FINAL_PROBE_TIMEOUT_MILLIS = 100;
  private static final Duration SLOW = Duration.ofSeconds(1);

  /** Asks the program in another thread, so that one that hangs does not stop the reports. */
  private static final class Probe<V> {
    private final Callable<V> source;
    private Future<V> running;

    Probe(Callable<V> source) {
      this.source = source;
    }

    /** A call that has yet to return is not repeated. */
    synchronized Future<V> start() {
      if (running == null || running.isDone()) {
        running = Threads.call("probe", source);
      }
      return running;
    }
  }

  private final String processId = String.format("%016x", new SecureRandom().nextLong());
  private volatile Probe<Boolean> healthProbe;
  private volatile Probe<RequestCounts> requestsProbe;
  private volatile Probe<Long> errorsProbe;
  private volatile boolean hasRequestsSupplier;
  private volatile MetricsPage page;

  // Guarded by this. Each is null while it is unknown.
  private Boolean toldHealth;
  private Boolean probedHealth;
  private RequestCounts recorded;
  private Duration recordedTime = Duration.ZERO;
  private RequestCounts probedRequests;
  private Long loggedErrors;

  /** Either URL can be null. */
  void useUrls(URI health, URI metrics) {
    if (health != null) {
      healthProbe =
          new Probe<>(() -> {
            int status = get(health).status;
            return status >= 200 && status < 400;
          });
    }
    if (metrics != null) {
      page = new MetricsPage(new ProbeRoutes(health, metrics));
      requestsProbe = new Probe<>(() -> readMetrics(metrics));
    }
  }

  void useHealthSupplier(Supplier<Boolean> supplier) {
    healthProbe = new Probe<>(supplier::get);
  }

  void useRequestsSupplier(Supplier<RequestCounts> supplier) {
    requestsProbe = new Probe<>(supplier::get);
    hasRequestsSupplier = true;
  }

  void useLoggedErrorsSupplier(Supplier<Long> supplier) {
    errorsProbe = new Probe<>(supplier::get);
  }

  /** Returns whether this is the first call. */
  synchronized boolean setHealthy(boolean healthy) {
    boolean isFirst = toldHealth == null;
    toldHealth = healthy;
    return isFirst;
  }

  /** Returns whether this is the first call. */
  synchronized boolean record(Duration duration, boolean failed) {
    boolean isFirst = recorded == null;
    RequestCounts old = isFirst ? new RequestCounts(0, 0, 0) : recorded;
    recordedTime = duration.isNegative() ? recordedTime : recordedTime.plus(duration);
    recorded =
        new RequestCounts(
            old.completed + 1,
            old.failed + (failed ? 1 : 0),
            old.slow + (duration.compareTo(SLOW) > 0 ? 1 : 0),
            0,
            recordedTime.toMillis());
    return isFirst;
  }

  /** Asks the suppliers or the URLs, within one second in total. */
  void probe() {
    long deadline = Threads.now() + PROBE_TIMEOUT_MILLIS;
    Future<Boolean> health = healthProbe == null ? null : healthProbe.start();
    probeErrors(deadline);
    RequestCounts requests =
        requestsProbe == null ? null : resultOf(requestsProbe.start(), deadline, null);
    Boolean healthy = health == null ? null : resultOf(health, deadline, false);
    synchronized (this) {
      probedRequests = requests;
      // A program that is starting is not unhealthy.
      if (healthy != null && (healthy || probedHealth != null)) {
        probedHealth = healthy;
      }
    }
  }

  /** Asks only the suppliers of counts, because the program may have closed its port already. */
  void probeFinalCounts() {
    long deadline = Threads.now() + FINAL_PROBE_TIMEOUT_MILLIS;
    probeErrors(deadline);
    RequestCounts requests =
        hasRequestsSupplier ? resultOf(requestsProbe.start(), deadline, null) : null;
    synchronized (this) {
      probedRequests = requests != null ? requests : probedRequests;
    }
  }

  private void probeErrors(long deadline) {
    Long errors = errorsProbe == null ? null : resultOf(errorsProbe.start(), deadline, null);
    synchronized (this) {
      loggedErrors = errors != null && errors >= 0 ? errors : loggedErrors;
    }
  }

  /** Returns the member {@code process} of a request, with what is known. */
  synchronized JsonObject describe(boolean saysGoodbye) {
    JsonObject process = new JsonObject();
    process.addProperty("id", processId);
    if (saysGoodbye) {
      process.addProperty("says_goodbye", true);
    }
    if (toldHealth != null || probedHealth != null) {
      process.addProperty(
          "healthy", !Boolean.FALSE.equals(toldHealth) && !Boolean.FALSE.equals(probedHealth));
    }
    if (recorded != null || probedRequests != null) {
      process.add("requests", (recorded != null ? recorded : probedRequests).toJson());
    } else if (!hasRequestsSupplier && page != null && page.problem() != null) {
      process.addProperty("metrics_problem", page.problem());
    }
    if (loggedErrors != null) {
      process.addProperty("logged_errors", loggedErrors);
    }
    return process;
  }

  private static <V> V resultOf(Future<V> future, long deadline, V afterFailure) {
    try {
      return future.get(deadline - Threads.now(), TimeUnit.MILLISECONDS);
    } catch (ExecutionException | TimeoutException failure) {
      return afterFailure;
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      return null;
    }
  }

  private RequestCounts readMetrics(URI url) throws IOException {
    Connection.Response response = get(url);
    return response.status == 200 ? page.read(new String(response.body, UTF_8)) : null;
  }

  private static Connection.Response get(URI url) throws IOException {
    try (Connection connection =
        new Connection(url, () -> (SSLSocketFactory) SSLSocketFactory.getDefault())) {
      return connection.get(Threads.now() + PROBE_TIMEOUT_MILLIS);
    }
  }
}
