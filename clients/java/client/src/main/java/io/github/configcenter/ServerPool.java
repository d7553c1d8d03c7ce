package io.github.configcenter;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.JsonObject;
import java.io.IOException;
import java.net.URI;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.Collectors;

/**
 * Decides which server is asked and when, and what its response means. Only one thread may poll at
 * a time.
 */
final class ServerPool {
  /** The time for a request in addition to its wait. */
  static final long REQUEST_TIMEOUT_MILLIS = 5000;

  /** The outcome of one request. If it has neither a snapshot nor an error, nothing has changed. */
  static final class Result {
    RawSnapshot snapshot;
    String error;
    int status;
    boolean rejected;
    boolean stale;
    long retryAfterMillis;
  }

  private static final class Server {
    final URI url;
    long notBefore = -1;
    long backoffMillis;
    boolean tried;
    boolean failed;

    Server(URI url) {
      this.url = url;
    }
  }

  private final Settings settings;
  private final List<Server> servers;

  // These and the servers are guarded by this.
  private Server current;
  private Connection connection;
  private boolean closed;
  private boolean interrupted;

  ServerPool(Settings settings) {
    this.settings = settings;
    servers = settings.servers.stream().map(Server::new).collect(Collectors.toList());
    Collections.shuffle(servers);
    current = servers.get(0);
  }

  synchronized boolean allTried() {
    return servers.stream().allMatch(server -> server.tried);
  }

  /**
   * Waits out the current server's backoff. Returns false after {@link #close}, or if the deadline
   * passes first.
   */
  synchronized boolean pause(long deadline) {
    Threads.await(this, () -> closed, Math.min(current.notBefore, deadline));
    return !closed && !Thread.currentThread().isInterrupted() && Threads.now() < deadline;
  }

  /**
   * Sends one request that the server may hold for some seconds. Returns null if {@link #close} or
   * {@link #interrupt} has ended it.
   */
  Result poll(JsonObject report, int waitSeconds, long deadline) {
    Server server;
    Connection used;
    synchronized (this) {
      if (closed || interrupted) {
        return null;
      }
      server = current;
      if (connection == null || connection.isClosed()) {
        connection = connectTo(server);
      }
      used = connection;
    }
    long started = Threads.now();
    Result result =
        request(
            used,
            server,
            report,
            waitSeconds,
            Math.min(deadline, started + REQUEST_TIMEOUT_MILLIS + waitSeconds * 1000L));
    synchronized (this) {
      if (closed || (interrupted && result.status == 0)) {
        return null;
      }
      server.tried = true;
      server.failed = result.error != null;
      server.backoffMillis =
          server.failed && !result.rejected
              ? Math.max(100, Math.min(1000, server.backoffMillis * 2))
              : 0;
      server.notBefore =
          Threads.now()
              + Math.max(
                  jitter(result.rejected ? 5000 : server.backoffMillis, 0.5, 1),
                  jitter(result.retryAfterMillis, 1, 1.2));
      boolean isUnchanged =
          result.snapshot == null || result.snapshot.cursor.equals(Json.string(report, "after"));
      if (waitSeconds > 0 && !server.failed && isUnchanged) {
        // A proxy that ends each wait at once must not cause a busy loop.
        server.notBefore = Math.max(server.notBefore, started + 100);
      }
      if (server.failed || result.stale) {
        used.close();
        current = Collections.min(servers, Comparator.comparingLong(other -> other.notBefore));
      }
      return result;
    }
  }

  /**
   * Sends a report on a new connection, unless it is backing off after an error. Any thread may
   * call it.
   */
  void sendLast(JsonObject report, long deadline) {
    Server server;
    synchronized (this) {
      server = current;
      if (server.failed && Threads.now() < server.notBefore) {
        return;
      }
    }
    try (Connection last = connectTo(server)) {
      request(last, server, report, 0, deadline);
    }
  }

  /**
   * Ends the current poll, and later ones until {@link #resume}, because their report is out of
   * date.
   */
  synchronized void interrupt() {
    interrupted = true;
    if (connection != null) {
      connection.close();
    }
  }

  synchronized void resume() {
    interrupted = false;
  }

  /** Ends the current poll or pause, and all later ones. */
  synchronized void close() {
    closed = true;
    interrupt();
    notifyAll();
  }

  private Connection connectTo(Server server) {
    return new Connection(server.url, () -> Tls.socketFactory(settings));
  }

  private static long jitter(long millis, double from, double to) {
    return (long) (millis * ThreadLocalRandom.current().nextDouble(from, to));
  }

  private Result request(
      Connection used, Server server, JsonObject report, int waitSeconds, long deadline) {
    JsonObject body = settings.selection.deepCopy();
    report.entrySet().stream()
        .filter(member -> !member.getValue().isJsonNull())
        .forEach(member -> body.add(member.getKey(), member.getValue()));
    if (waitSeconds > 0) {
      body.addProperty("wait", waitSeconds + "s");
    }
    Result result = new Result();
    Connection.Response response;
    try {
      response =
          used.post(settings.path, settings.headers(), body.toString().getBytes(UTF_8), deadline);
    } catch (IOException | SettingsException error) {
      result.error = server.url + ": " + withoutPeriod(error.getMessage());
      return result;
    }
    result.status = response.status;
    result.stale = response.header("X-Config-Stale").equals("true");
    if (response.header("Retry-After").matches("\\d+")) {
      result.retryAfterMillis =
          (long) Math.min(60, Double.parseDouble(response.header("Retry-After"))) * 1000;
    }
    result.snapshot = response.status == 200 ? RawSnapshot.parse(response.body) : null;
    if (result.snapshot == null && !(response.status == 204 && waitSeconds > 0)) {
      String message =
          Json.string(
              Json.object(Json.parse(new String(response.body, UTF_8)), "error"), "message");
      result.rejected =
          Arrays.asList(400, 401, 403, 404).contains(response.status)
              && message != null
              && !result.stale;
      result.error =
          server.url
              + ": status "
              + response.status
              + ": "
              + (message == null ? "not a snapshot" : withoutPeriod(message));
    }
    return result;
  }

  private static String withoutPeriod(String message) {
    return message.replaceFirst("\\.$", "");
  }
}
