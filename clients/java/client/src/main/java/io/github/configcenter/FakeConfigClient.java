package io.github.configcenter;

import com.google.gson.JsonElement;
import java.util.Collections;

/**
 * A client for unit tests, without a server, a thread or files. It decodes and checks as the real
 * one does.
 */
public final class FakeConfigClient<T> extends ConfigClient<T> {
  private long revision;

  /**
   * @param json the values as a server would send them, such as <code>{"greeting": "hello"}</code>
   * @param check can be null
   * @throws RefusedException if the values are refused
   */
  public FakeConfigClient(Class<T> type, String json, Check<? super T> check) {
    super(type, check);
    set(json);
  }

  /**
   * Replaces all values, and calls the listeners on this thread before it returns.
   *
   * @throws RefusedException if the values are refused. The old value then stays.
   */
  public synchronized void set(String json) {
    JsonElement values = Json.parse(json);
    if (!values.isJsonObject()) {
      throw new IllegalArgumentException("The values are not a JSON object.");
    }
    apply(
        new RawSnapshot(
            new byte[0],
            "",
            ++revision,
            Collections.emptyList(),
            false,
            false,
            false,
            new Node(values, "", "", "json")));
  }
}
