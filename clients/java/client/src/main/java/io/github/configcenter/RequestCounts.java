package io.github.configcenter;

import com.google.gson.JsonObject;

/** The requests that a process has finished since its start. It is immutable. */
public final class RequestCounts {
  final long completed;
  final long failed;
  final long slow;
  final long declined;
  final long durationMillis;

  /** For a program that knows neither its declined requests nor the durations. */
  public RequestCounts(long completed, long failed, long slow) {
    this(completed, failed, slow, 0, 0);
  }

  /**
   * @param completed all requests, including the failed, the slow and the declined ones
   * @param failed those with a status of 500 or more, or an exception
   * @param slow those that took more than one second
   * @param declined those with a status from 300 to 499, except 304
   * @param durationMillis the sum of the durations of all requests, or 0 if it is unknown
   */
  public RequestCounts(long completed, long failed, long slow, long declined, long durationMillis) {
    // Counters that are read one after the other can disagree, which must not spoil a report.
    this.completed = Math.max(0, completed);
    this.failed = Math.max(0, Math.min(failed, completed));
    this.slow = Math.max(0, Math.min(slow, completed));
    this.declined = Math.max(0, Math.min(declined, this.completed - this.failed));
    this.durationMillis = Math.max(0, durationMillis);
  }

  JsonObject toJson() {
    JsonObject json = new JsonObject();
    json.addProperty("completed", completed);
    json.addProperty("failed", failed);
    json.addProperty("slow", slow);
    if (declined > 0) {
      json.addProperty("declined", declined);
    }
    if (durationMillis > 0) {
      json.addProperty("duration_ms", durationMillis);
    }
    return json;
  }
}
