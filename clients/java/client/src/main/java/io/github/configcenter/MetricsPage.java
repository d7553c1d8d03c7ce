package io.github.configcenter;

import java.util.HashSet;
import java.util.Set;

/** Follows the reads of a metrics page, and finds out when it is unusable. It is thread-safe. */
final class MetricsPage {
  /** One fall can be the restart of a worker. Two within this many reads are not. */
  private static final int READS_FOR_TWO_FALLS = 20;

  private final ProbeRoutes probes;
  private final Set<String> warnings = new HashSet<>();
  private long lastCompleted;
  private long readsSinceFall = READS_FOR_TWO_FALLS;
  private boolean countersJump;
  private boolean lacksStatus;

  MetricsPage(ProbeRoutes probes) {
    this.probes = probes;
  }

  /** Returns null if the page has no known metric, or is unusable. */
  RequestCounts read(String text) {
    return judge(new Metrics(text, probes));
  }

  /** Returns the member {@code metrics_problem} of a process, or null. */
  synchronized String problem() {
    return countersJump ? "counters_jump" : lacksStatus ? "no_status" : null;
  }

  private synchronized RequestCounts judge(Metrics metrics) {
    RequestCounts counts = metrics.counts();
    lacksStatus = metrics.lacksStatus();
    readsSinceFall++;
    if (counts == null) {
      warnOnce("The metrics URL has no known metric of HTTP or gRPC requests, or none yet.");
      return null;
    }
    if (lacksStatus) {
      warnOnce(
          "The requests on the metrics page have no status label, so failures cannot be seen."
              + " Add a label such as status or code, or call recordRequest.");
      return null;
    }
    if (counts.completed < lastCompleted) {
      countersJump |= readsSinceFall < READS_FOR_TWO_FALLS;
      readsSinceFall = 0;
    }
    lastCompleted = counts.completed;
    if (countersJump) {
      warnOnce(
          "The counts on the metrics page keep falling, so they are no longer reported. If it"
              + " shows one of several workers, turn on its multiprocess mode, or call"
              + " recordRequest.");
      return null;
    }
    return counts;
  }

  private void warnOnce(String message) {
    if (warnings.add(message)) {
      ConfigClient.LOG.warning(message);
    }
  }
}
