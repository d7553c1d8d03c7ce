package io.github.configcenter;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import java.util.logging.Level;
import java.util.logging.Logger;

/**
 * Holds the current config of an application as one typed value. It is thread-safe.
 *
 * <pre>{@code
 * ConfigClient<Shop> config = ConfigClient.builder("prod/shop", Shop.class).open();
 * System.out.println(config.value().greeting);
 * }</pre>
 */
public abstract class ConfigClient<T> implements AutoCloseable {
  static final Logger LOG = Logger.getLogger("io.github.configcenter");

  /** The link between a client and one of its listeners. */
  public interface Subscription extends AutoCloseable {
    /** Removes the listener. A call that has begun goes on. */
    @Override
    void close();
  }

  private final class Subscriber {
    final Listener<? super T> listener;
    Snapshot<T> seen; // guarded by this

    Subscriber(Listener<? super T> listener) {
      this.listener = Objects.requireNonNull(listener, "listener");
    }

    /** Calls the listener unless it has seen the current value. Returns its refusal, or null. */
    synchronized RefusedException update() {
      Snapshot<T> snapshot = current;
      if (seen == snapshot || (closed && seen != null) || !subscribers.contains(this)) {
        return null;
      }
      seen = snapshot;
      try {
        listener.onChange(snapshot.value());
        return null;
      } catch (RefusedException refusal) {
        return withoutSecrets(refusal, snapshot.raw);
      } catch (Throwable error) { // An Error must not end the client's thread either.
        LOG.log(Level.SEVERE, "A listener failed at revision " + snapshot.revision(), error);
        String name = listener.getClass().getName().replaceFirst("\\$\\$Lambda.*", "");
        return new RefusedException(
            "the listener in " + name + " threw " + error.getClass().getSimpleName());
      }
    }
  }

  final Work work = new Work();
  volatile Supplier<? extends Collection<String>> restartKeysSupplier = Collections::emptyList;
  volatile boolean closed;

  /** Differs from {@link #current} while listeners run. */
  volatile Snapshot<T> accepted;

  private final Class<T> type;
  private final Decoder decoder;
  private final List<Subscriber> subscribers = new CopyOnWriteArrayList<>();
  private final Set<String> loggedKeys = new HashSet<>();
  private volatile Check<? super T> check;
  private volatile Snapshot<T> current;

  ConfigClient(Class<T> type, Check<? super T> check) {
    this.type = type;
    this.decoder = Decoders.of(type);
    this.check = check;
  }

  /**
   * Returns the options of a new client.
   *
   * @param application {@code prod/shop}, {@code prod/shop/north}, or {@code shop} with
   *     CONFIG_CENTER_ENVIRONMENT
   * @param type a class with a constructor without parameters, a record, or {@link Values}
   */
  public static <T> ClientBuilder<T> builder(String application, Class<T> type) {
    return new ClientBuilder<>(application, type);
  }

  /**
   * Returns the last accepted value without blocking, also after {@link #close}. All threads share
   * it, so do not modify it. A change replaces it, so keep it in a variable to read several keys of
   * the same revision.
   */
  public final T value() {
    return current.value();
  }

  /** Returns the last accepted value together with its revision. */
  public final Snapshot<T> snapshot() {
    return current;
  }

  /**
   * Replaces the check for later changes, or removes it if it is null. The current value is not
   * checked again.
   */
  public final void setCheck(Check<? super T> check) {
    this.check = check;
  }

  /**
   * Calls the listener with the current value before it returns, and then with each new value.
   *
   * <p>Later calls come from the client's thread, in order and one at a time. A slow listener
   * delays the next change, but no read.
   *
   * <p>An exception refuses the change: the previous value returns, and the listeners that got the
   * new one are called with it. In the first call, an exception is reported as a refusal, too, but
   * the value stays.
   */
  public final Subscription onChange(Listener<? super T> listener) {
    Subscriber subscriber = new Subscriber(listener);
    synchronized (subscriber) { // The first call is this thread's.
      subscribers.add(subscriber);
      RefusedException refusal = subscriber.update();
      if (refusal != null) {
        refuseCurrent(subscriber.seen, refusal.reason());
      }
    }
    return () -> subscribers.remove(subscriber);
  }

  /**
   * Counts a finished unit of work. Rollouts compare these counts. They replace those of a supplier
   * or a URL.
   */
  public final void recordRequest(Duration duration, boolean failed) {
    if (work.record(duration, failed)) {
      reportNow();
    }
  }

  /**
   * Reports whether the process can do its work, until the next call. Do not call it for a
   * shutdown.
   */
  public final void setHealthy(boolean healthy) {
    if (work.setHealthy(healthy)) {
      reportNow();
    }
  }

  /**
   * Asks for the health before each poll, in place of the health URL. Null keeps the last known
   * health. An exception, or no result within one second, is unhealthy. Nothing is reported until
   * the process has been healthy once.
   */
  public final void setHealthSupplier(Supplier<Boolean> supplier) {
    work.useHealthSupplier(supplier);
    reportNow();
  }

  /**
   * Asks for the counts since the start before each poll and for the goodbye, in place of the
   * metrics URL. After null, an exception or one second, the report has no counts.
   */
  public final void setRequestsSupplier(Supplier<RequestCounts> supplier) {
    work.useRequestsSupplier(supplier);
    reportNow();
  }

  /**
   * Asks before each poll and for the goodbye how many errors the program has logged since its
   * start. Null, an exception or one second keeps the last known count.
   */
  public final void setLoggedErrorsSupplier(Supplier<Long> supplier) {
    work.useLoggedErrorsSupplier(supplier);
    reportNow();
  }

  /**
   * Asks before each poll for the keys that need a restart now, for a program that finds them
   * itself. They are reported as they are, beside the changed ones of {@link
   * ClientBuilder#restartKeys}. The supplier must not block.
   */
  public final void setRestartKeysSupplier(Supplier<? extends Collection<String>> supplier) {
    restartKeysSupplier = Objects.requireNonNull(supplier, "supplier");
    reportNow();
  }

  /**
   * Confirms that the program has started with the first value, which then counts as applied. It
   * has no effect without {@link ClientBuilder#confirmsStart}, or a second time.
   */
  public void started() {}

  /**
   * Reports that the program cannot start with the current value, and closes the client without a
   * goodbye. It waits at most five seconds for the server. Secrets are removed from the reason.
   */
  public void failStart(String reason) {
    closed = true;
  }

  /** Closes the client without a goodbye, for a program that is about to exit with an error. */
  public void abort() {
    closed = true;
  }

  /**
   * Stops following changes, and tells the server that this end is planned. It waits at most one
   * second for that and for a listener that runs. It can be called again, and from a listener.
   */
  @Override
  public void close() {
    closed = true;
  }

  /** Lets the real client tell the server of news before its wait ends. */
  void reportNow() {}

  /** Lets the real client report that the first call of a listener has failed. */
  void refuseCurrent(Snapshot<T> snapshot, String reason) {}

  /**
   * Makes the snapshot the current value and calls the listeners, or throws RefusedException.
   * Returns false if the client was closed before all had it. Only one thread may call it at a
   * time.
   */
  final boolean apply(RawSnapshot raw) {
    Snapshot<T> snapshot = decodeAndCheck(raw);
    if (closed) {
      return false;
    }
    current = snapshot;
    boolean isComplete = true;
    for (Subscriber subscriber : subscribers) {
      isComplete = !closed;
      RefusedException refusal = subscriber.update();
      if (refusal != null) {
        current = accepted;
        subscribers.forEach(Subscriber::update);
        throw refusal;
      }
    }
    accepted = snapshot;
    return isComplete;
  }

  /** Tells whether the program has declared a type, whose fields can leave keys unused. */
  final boolean isTyped() {
    return Decoders.hasFields(decoder);
  }

  /** Removes the secrets of the refused and of the applied snapshot from the reason. */
  final RefusedException withoutSecrets(RefusedException refusal, RawSnapshot refused) {
    List<String> secrets = new ArrayList<>(new Secrets(refused).texts());
    Snapshot<T> applied = accepted;
    if (applied != null) {
      secrets.addAll(new Secrets(applied.raw).texts());
    }
    return secrets.isEmpty()
        ? refusal
        : new RefusedException(Redactor.redact(refusal.fullReason, secrets));
  }

  private Snapshot<T> decodeAndCheck(RawSnapshot raw) {
    try {
      KeyUsage keys = new KeyUsage();
      T value = type.cast(decoder.decode(raw.values, keys));
      if (Secrets.takesAny(raw.omitted, keys.unusedPointers)) {
        throw new RefusedException("it lacks a secret that the program takes");
      }
      // A rollback may bring back a misspelled key, and must get through all the same.
      if (accepted != null && !raw.rollback) {
        keys.refuseMisspelling(accepted.keys);
      }
      Set<String> unused = new TreeSet<>(keys.unused);
      unused.removeAll(loggedKeys);
      if (loggedKeys.addAll(unused)) {
        LOG.warning(
            "No field takes these keys, so they have no effect: " + String.join(", ", unused));
      }
      Check<? super T> currentCheck = check;
      if (currentCheck != null) {
        currentCheck.check(value);
      }
      return new Snapshot<>(value, raw, keys);
    } catch (RefusedException refusal) {
      throw withoutSecrets(refusal, raw);
    } catch (Throwable error) { // An Error must not end the client's thread either.
      String name = error.getClass().getSimpleName();
      String message = error.getMessage();
      String reason =
          message == null
              ? name
              : error instanceof IllegalArgumentException ? message : name + ": " + message;
      throw withoutSecrets(new RefusedException(reason), raw);
    }
  }
}
