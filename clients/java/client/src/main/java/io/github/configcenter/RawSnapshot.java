package io.github.configcenter;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.JsonObject;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/** A snapshot as the server sends it. */
final class RawSnapshot {
  final byte[] body;
  final String cursor;
  final long revision;
  final List<String> sources;
  final boolean secret;

  /** Tells whether some of its content comes from a rollout or a gray release. */
  final boolean inProgress;

  /** Tells whether its latest change takes something back, as a rollback or a stop does. */
  final boolean rollback;

  final Node values;

  /**
   * Has the JSON Pointers of the secrets that a copy on disk lacks. It is filled before any use.
   */
  final List<String> omitted = new ArrayList<>();

  RawSnapshot(
      byte[] body,
      String cursor,
      long revision,
      List<String> sources,
      boolean secret,
      boolean inProgress,
      boolean rollback,
      Node values) {
    this.body = body;
    this.cursor = cursor;
    this.revision = revision;
    this.sources = Collections.unmodifiableList(sources);
    this.secret = secret;
    this.inProgress = inProgress;
    this.rollback = rollback;
    this.values = values;
  }

  /** Returns null if the content is not a result of {@link Secrets#omit}. */
  static RawSnapshot parseCopyWithoutSecrets(byte[] content) {
    try {
      JsonObject json = Json.parse(new String(content, UTF_8)).getAsJsonObject();
      RawSnapshot snapshot = parse(Json.object(json, "snapshot").toString().getBytes(UTF_8));
      if (snapshot != null) {
        json.getAsJsonArray("omitted").forEach(item -> snapshot.omitted.add(item.getAsString()));
      }
      return snapshot;
    } catch (RuntimeException wrongType) {
      return null;
    }
  }

  /** Returns null if the body is not a snapshot. */
  static RawSnapshot parse(byte[] body) {
    try {
      JsonObject json = Json.parse(new String(body, UTF_8)).getAsJsonObject();
      String cursor = Json.string(json, "cursor");
      JsonObject values = json.getAsJsonObject("values");
      if (cursor == null || cursor.isEmpty() || values == null) {
        return null;
      }
      List<String> sources = new ArrayList<>();
      if (json.has("sources")) {
        json.getAsJsonArray("sources").forEach(source -> sources.add(source.getAsString()));
      }
      long revision = json.has("revision") ? json.get("revision").getAsLong() : 0;
      boolean secret = json.has("secret") && json.get("secret").getAsBoolean();
      boolean inProgress = json.has("in_progress") && json.get("in_progress").getAsBoolean();
      boolean rollback = json.has("rollback") && json.get("rollback").getAsBoolean();
      Node root =
          new Node(
              values, "", "json", "", Json.object(json, "literals"), Json.object(json, "formats"));
      return new RawSnapshot(body, cursor, revision, sources, secret, inProgress, rollback, root);
    } catch (RuntimeException wrongType) {
      return null;
    }
  }
}
