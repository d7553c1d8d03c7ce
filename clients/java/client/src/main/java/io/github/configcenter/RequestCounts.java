package io.github.configcenter;

import com.google.gson.JsonObject;

/** The requests that a process has finished since its start. It is immutable. */
public final class RequestCounts {
  final long completed;
  final long failed;
  final long slow;

  /**
   * @param completed all requests, including the failed and the slow ones
   * @param failed those with a status of 500 or more, or an exception
   * @param slow those that took more than one second
   */
  public RequestCounts(long completed, long failed, long slow) {
    // Counters that are read one after the other can disagree, which must not spoil a report.
    this.completed = Math.max(0, completed);
    this.failed = Math.max(0, Math.min(failed, completed));
    this.slow = Math.max(0, Math.min(slow, completed));
  }

  JsonObject toJson() {
    JsonObject json = new JsonObject();
    json.addProperty("completed", completed);
    json.addProperty("failed", failed);
    json.addProperty("slow", slow);
    return json;
  }
}
