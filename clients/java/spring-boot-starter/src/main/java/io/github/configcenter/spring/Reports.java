package io.github.configcenter.spring;

import io.github.configcenter.Reporter;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.springframework.util.StringUtils;
import org.springframework.util.function.SingletonSupplier;

/**
 * Keeps the versions that other products' clients have received and applied, and reports them to
 * their servers. It is thread-safe, and only a query and the methods that end it wait for a server.
 */
final class Reports {
  private static final class State {
    String received;
    String applied;
    String refusal;
  }

  /** The configs at one address. */
  private static final class Report {
    final Map<RemoteConfig, State> states = new LinkedHashMap<>();
    Reporter reporter;
  }

  private final boolean saysGoodbye;
  private final Map<String, Report> byAddress = new HashMap<>();
  private Guard guard;
  private boolean isSending;
  private boolean hasEnded;

  Reports(boolean saysGoodbye) {
    this.saysGoodbye = saysGoodbye;
  }

  /** Begins to report that the application is starting. */
  synchronized void starting() {
    isSending = true;
    send();
  }

  /** From now on, versions count as applied, and the reports have health and requests. */
  synchronized void started(Guard guard) {
    this.guard = guard;
    byAddress.values().forEach(report -> addSignals(report.reporter));
    send();
  }

  /** Notes versions that are being checked or applied. */
  synchronized void received(Map<RemoteConfig, String> versions) {
    versions.forEach((config, version) -> {
      State state = stateOf(config);
      if (!version.equals(state.received)) {
        state.received = version;
        state.refusal = null;
      }
    });
    send();
  }

  /** Like {@link #received}, but only if no content of the config has been received before. */
  synchronized void receivedFirst(RemoteConfig config, String version) {
    if (!StringUtils.hasLength(stateOf(config).received)) {
      received(Collections.singletonMap(config, version));
    }
  }

  synchronized void applied(Map<RemoteConfig, String> versions) {
    settle(versions, config -> null);
  }

  /** Notes that each version is applied, unless there is a refusal for its config. */
  synchronized void settle(
      Map<RemoteConfig, String> versions, Function<RemoteConfig, String> refusals) {
    versions.forEach((config, version) -> {
      State state = stateOf(config);
      state.received = version;
      state.refusal = version.equals(state.applied) ? null : refusals.apply(config);
      state.applied = state.refusal == null ? version : state.applied;
    });
    send();
  }

  /** Returns whether one of the versions takes something back. Its first use asks the servers. */
  BooleanSupplier isRollback(Map<RemoteConfig, String> versions) {
    return SingletonSupplier.of(() -> queries(versions).stream().anyMatch(ServerQuery::isRollback))
        ::get;
  }

  /** Returns the received version of each config that the property source of this name is from. */
  synchronized Map<RemoteConfig, String> versionsOf(String sourceName) {
    Map<RemoteConfig, String> versions = new HashMap<>();
    for (Report report : byAddress.values()) {
      report.states.forEach((config, state) -> {
        if (config.owns(sourceName) && state.received != null) {
          versions.put(config, state.received);
        }
      });
    }
    return versions;
  }

  private synchronized List<ServerQuery> queries(Map<RemoteConfig, String> versions) {
    Map<String, ServerQuery> queries = new HashMap<>();
    versions.forEach((config, version) -> {
      String applied = stateOf(config).applied;
      if (!version.equals(applied)) {
        queries
            .computeIfAbsent(config.address, address -> new ServerQuery(config.server))
            .add(config, version, applied);
      }
    });
    return new ArrayList<>(queries.values());
  }

  void failStart(String reason) {
    for (Report report : end()) {
      report.reporter.failStart(configs(report, state -> state.received, state -> null), reason);
    }
  }

  void abort() {
    end().forEach(report -> report.reporter.abort());
  }

  void close() {
    end().forEach(report -> report.reporter.close());
  }

  private synchronized List<Report> end() {
    hasEnded = true;
    return new ArrayList<>(byAddress.values());
  }

  private State stateOf(RemoteConfig config) {
    Report report = byAddress.computeIfAbsent(config.address, address -> new Report());
    if (report.reporter == null) {
      report.reporter = new Reporter(config.server, saysGoodbye);
      report.reporter.promiseRedactedReasons(); // See Reasons.
      if (guard != null) {
        addSignals(report.reporter);
      }
    }
    return report.states.computeIfAbsent(config, unused -> new State());
  }

  private void addSignals(Reporter reporter) {
    ServiceSignals.health(guard.context).ifPresent(reporter::setHealthSupplier);
    ServiceSignals.requests(guard.context).ifPresent(reporter::setRequestsSupplier);
    ServiceSignals.loggedErrors(guard.context).ifPresent(reporter::setLoggedErrorsSupplier);
  }

  private void send() {
    if (!isSending || hasEnded) {
      return;
    }
    for (Report report : byAddress.values()) {
      String refusal =
          report.states.values().stream()
              .map(state -> state.refusal)
              .filter(each -> each != null)
              .findFirst()
              .orElse(null);
      // A refusal counts against all versions that differ, so it hides one that is being applied.
      Function<State, String> received =
          state ->
              refusal != null && state.refusal == null && state.applied != null
                  ? state.applied
                  : state.received;
      report.reporter.report(
          configs(report, received, state -> guard == null ? null : state.applied),
          refusal,
          guard == null ? Collections.emptySet() : guard.restartKeys());
    }
  }

  private synchronized List<Reporter.Config> configs(
      Report report, Function<State, String> received, Function<State, String> applied) {
    return report.states.entrySet().stream()
        .map(each ->
            new Reporter.Config(
                each.getKey().name,
                each.getKey().group,
                received.apply(each.getValue()),
                applied.apply(each.getValue())))
        .collect(Collectors.toList());
  }
}
