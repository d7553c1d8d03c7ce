package io.github.configcenter;

import com.google.gson.JsonObject;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.logging.Level;

/**
 * The real client. docs/reference/client-protocol.md is its specification.
 *
 * <p>One thread polls, and another runs the check and the listeners, so that a slow one does not
 * look like a crash.
 */
final class RemoteClient<T> extends ConfigClient<T> {
  static final long GOODBYE_TIMEOUT_MILLIS = 1000;

  private static final int LONG_POLL_SECONDS = 10;
  private static final int APPLYING_POLL_SECONDS = 1;
  private static final int MAX_LOGGED_ERRORS = 4;

  /** Listeners that finish within this time cost no request of their own. */
  private static final long APPLYING_DELAY_MILLIS = 100;

  private final Settings settings;
  private final ServerPool pool;
  private final DiskCopy copy;
  private final RestartKeys restartKeys;

  /** Holds the errors by kind since the last good response. Only the thread that polls uses it. */
  private final Map<String, Set<String>> loggedErrors = new HashMap<>();

  /**
   * Guards the fields below, and is notified of their changes. No code of the program runs under
   * it.
   */
  private final Object lock = new Object();

  private RawSnapshot received;
  private RawSnapshot handled; // The program has applied or refused it.
  private String refusal; // of `handled`
  private Snapshot<T> applied;
  private Set<String> changedRestartKeys = Collections.emptySet();
  private boolean hasStarted;
  private Snapshot<T> refusedByNewListener;
  private String reasonOfNewListener;

  RemoteClient(Settings settings, Class<T> type, Check<? super T> check) {
    super(type, check);
    this.settings = settings;
    pool = new ServerPool(settings);
    copy = new DiskCopy(settings);
    restartKeys = new RestartKeys(settings);
    work.useUrls(settings.healthUrl, settings.metricsUrl);
  }

  /**
   * Runs the first check in the caller's thread, which may be initializing a class that the check
   * needs.
   */
  void start() {
    try {
      // Invalid files fail now, instead of after the start timeout.
      settings.headers();
      if (settings.servers.stream().anyMatch(url -> url.getScheme().equals("https"))) {
        Tls.socketFactory(settings);
      }
      initialize();
    } catch (RuntimeException error) {
      pool.close();
      throw error;
    }
    if (!settings.confirmsStart) {
      started();
    }
    Threads.start("poll", this::poll);
  }

  @Override
  public void started() {
    synchronized (lock) {
      if (hasStarted || closed) {
        return;
      }
      hasStarted = true;
    }
    noteApplied();
    Threads.start("apply", this::applyChanges);
    if (settings.confirmsStart) {
      reportNow();
    }
  }

  @Override
  public void failStart(String reason) {
    if (stop()) {
      RawSnapshot snapshot = snapshot().raw;
      sendRefusal(snapshot, withoutSecrets(new RefusedException(reason), snapshot));
    }
  }

  @Override
  public void abort() {
    stop();
  }

  @Override
  public void close() {
    long deadline = Threads.now() + GOODBYE_TIMEOUT_MILLIS;
    if (stop()) {
      // An interrupt is the usual way to ask for a planned end, so it must not cancel the goodbye.
      boolean wasInterrupted = Thread.interrupted();
      awaitOutcome(Threads.now() + APPLYING_DELAY_MILLIS);
      work.probeFinalCounts();
      JsonObject report = buildReport();
      report.getAsJsonObject("process").addProperty("goodbye", true);
      pool.sendLast(report, deadline);
      awaitOutcome(deadline);
      // A shutdown hook also runs after System.exit(1), which the content may have caused.
      if (!Threads.isJvmExiting()) {
        copy.saveAtPlannedEnd();
      }
      if (wasInterrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  @Override
  void reportNow() {
    pool.interrupt();
  }

  @Override
  void refuseCurrent(Snapshot<T> snapshot, String reason) {
    copy.refuse(snapshot.raw);
    synchronized (lock) {
      refusedByNewListener = snapshot;
      reasonOfNewListener = reason;
    }
    reportNow();
  }

  /** Returns false if the client was closed before. */
  private boolean stop() {
    synchronized (lock) {
      if (closed) {
        return false;
      }
      closed = true;
      lock.notifyAll();
    }
    pool.close();
    return true;
  }

  private void initialize() {
    RawSnapshot saved = copy.load();
    try {
      received = fetchFirstSnapshot(saved == null ? null : saved.cursor);
    } catch (UnavailableException unavailable) {
      if (Thread.currentThread().isInterrupted() || !startFromCopy(saved)) {
        throw copy.explain(unavailable);
      }
      received = saved;
      return;
    }
    try {
      apply(received);
    } catch (RefusedException refused) {
      if (!startFromCopy(saved)) {
        sendRefusal(received, refused);
        throw refused;
      }
      noteRefused(received, refused);
    }
  }

  private RawSnapshot fetchFirstSnapshot(String savedCursor) {
    long deadline = Threads.now() + settings.startTimeoutMillis;
    RawSnapshot snapshot = null;
    String error = null;
    while (pool.pause(deadline)) {
      ServerPool.Result result =
          pool.poll(newReport(snapshot != null ? snapshot.cursor : savedCursor), 0, deadline);
      if (result.rejected) {
        throw new RejectedException(
            "Cannot read "
                + settings.application
                + ": "
                + result.error
                + ". Check CONFIG_CENTER_TOKEN and the name of the application.",
            result.status);
      }
      if (error != null && result.error != null && Threads.now() >= deadline) {
        break; // A request that the deadline cut short explains nothing.
      }
      logResult(result);
      error = result.error;
      snapshot = result.snapshot != null ? result.snapshot : snapshot;
      if ((result.snapshot != null && !result.stale) || (snapshot != null && pool.allTried())) {
        break;
      }
    }
    if (snapshot == null) {
      throw new UnavailableException(
          "Cannot read "
              + settings.application
              + " within "
              + settings.startTimeoutMillis / 1000.0
              + " s: "
              + (error != null ? error : "timed out")
              + ". Check CONFIG_CENTER_SERVER and the servers.");
    }
    return snapshot;
  }

  private boolean startFromCopy(RawSnapshot saved) {
    if (saved == null) {
      return false;
    }
    try {
      apply(saved);
    } catch (RefusedException refused) {
      log(Level.WARNING, "refused the copy on disk: " + refused.reason());
      return false;
    }
    log(Level.WARNING, "starting with the copy on disk, of revision " + saved.revision);
    return true;
  }

  private void sendRefusal(RawSnapshot snapshot, RefusedException refused) {
    JsonObject report = newReport(snapshot.cursor);
    addRefusal(report, refused.reason());
    pool.sendLast(report, Threads.now() + ServerPool.REQUEST_TIMEOUT_MILLIS);
  }

  private void poll() {
    while (pool.pause(Threads.NEVER)) {
      try {
        pollOnce();
      } catch (RuntimeException | Error error) {
        // A JVM can survive a lack of memory or threads, and must then go on to follow changes.
        LOG.log(Level.SEVERE, settings.application + ": a poll failed. Trying again.", error);
        synchronized (lock) {
          Threads.await(lock, () -> closed, Threads.now() + 1000);
        }
      }
    }
  }

  private void pollOnce() {
    pool.resume();
    work.probe();
    JsonObject report = buildReport();
    ServerPool.Result result =
        pool.poll(
            report,
            report.has("applying") ? APPLYING_POLL_SECONDS : LONG_POLL_SECONDS,
            Threads.NEVER);
    if (result == null) {
      return;
    }
    logResult(result);
    synchronized (lock) {
      if (result.snapshot != null && !result.snapshot.cursor.equals(received.cursor) && !closed) {
        received = result.snapshot;
        lock.notifyAll();
        awaitOutcome(Threads.now() + APPLYING_DELAY_MILLIS);
      }
    }
  }

  private void awaitOutcome(long deadline) {
    synchronized (lock) {
      Threads.await(lock, () -> received == handled || !hasStarted, deadline);
    }
  }

  private void applyChanges() {
    while (true) {
      // A listener that interrupts this thread must neither end it nor fail the write of the copy.
      Thread.interrupted();
      if (!closed) {
        copy.saveIfDue();
      }
      long dueAt = copy.dueAt();
      RawSnapshot snapshot;
      synchronized (lock) {
        if (!Threads.await(lock, () -> closed || received != handled, dueAt)) {
          continue;
        }
        if (closed) {
          return;
        }
        snapshot = received;
      }
      try {
        if (apply(snapshot)) {
          noteApplied();
        }
      } catch (RefusedException refused) {
        noteRefused(snapshot, refused);
      }
    }
  }

  private void noteApplied() {
    RawSnapshot snapshot = accepted.raw;
    copy.beginTrial(snapshot);
    Set<String> keys = restartKeys.update(snapshot.values);
    synchronized (lock) {
      // The start with the copy does not settle the snapshot that was refused before it.
      if (applied != null || handled == null) {
        handled = snapshot;
        refusal = null;
      }
      applied = accepted;
      changedRestartKeys = keys;
      lock.notifyAll();
    }
  }

  private void noteRefused(RawSnapshot snapshot, RefusedException refused) {
    log(
        Level.SEVERE,
        "refused revision "
            + snapshot.revision
            + ": "
            + refused.reason()
            + ". Keeping revision "
            + accepted.revision()
            + ".");
    synchronized (lock) {
      handled = snapshot;
      refusal = refused.reason();
      lock.notifyAll();
    }
  }

  private JsonObject newReport(String after) {
    JsonObject report = new JsonObject();
    report.addProperty("after", after);
    report.add("process", work.describe(settings.saysGoodbye));
    return report;
  }

  private static void addRefusal(JsonObject report, String reason) {
    if (reason != null) {
      report.addProperty("refusal", reason);
      report.addProperty("redacted", true);
    }
  }

  private JsonObject buildReport() {
    JsonObject report;
    Set<String> keys;
    synchronized (lock) {
      boolean isInUse = refusedByNewListener != accepted;
      report = newReport(received.cursor);
      if (isInUse && applied != null) {
        report.addProperty("applied", applied.raw.cursor);
        if (isTyped()) {
          applied.keys.addTo(report);
        }
      }
      if (received != handled) {
        report.addProperty("applying", true);
      } else {
        addRefusal(report, refusal != null || isInUse ? refusal : reasonOfNewListener);
      }
      keys = new TreeSet<>(changedRestartKeys);
    }
    try {
      keys.addAll(restartKeysSupplier.get());
    } catch (RuntimeException | LinkageError error) {
      log(Level.FINE, "the supplier of restart keys threw " + error.getClass().getSimpleName());
    }
    RestartKeys.addTo(report, keys);
    return report;
  }

  private void logResult(ServerPool.Result result) {
    if (result.error != null || result.stale) {
      String kind =
          result.rejected
              ? "request rejected"
              : result.error != null ? "request failed" : "stale response";
      String error = result.error != null ? result.error : "may lack changes";
      // The first error is often only a closed connection, and the next one names the cause.
      Set<String> errors = loggedErrors.computeIfAbsent(kind, unused -> new HashSet<>());
      if (errors.size() < MAX_LOGGED_ERRORS && errors.add(error)) {
        log(Level.WARNING, kind + ": " + error + ". Trying again.");
      }
    } else if (!loggedErrors.isEmpty()) {
      loggedErrors.clear();
      log(Level.INFO, "recovered, following changes again");
    }
  }

  private void log(Level level, String message) {
    LOG.log(level, settings.application + ": " + message);
  }
}
