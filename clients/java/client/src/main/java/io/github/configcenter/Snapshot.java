package io.github.configcenter;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/** The merged configs of an application at one revision. */
public final class Snapshot<T> {
  private final T value;
  final RawSnapshot raw;
  final KeyUsage keys;

  Snapshot(T value, RawSnapshot raw, KeyUsage keys) {
    this.value = value;
    this.raw = raw;
    this.keys = keys;
  }

  /** Returns the decoded value. All threads share it, so do not modify it. */
  public T value() {
    return value;
  }

  /** Returns the revision that all of its configs come from. */
  public long revision() {
    return raw.revision;
  }

  /** Returns the names of the merged configs, highest precedence first. */
  public List<String> sources() {
    return raw.sources;
  }

  /** Returns whether the value may contain secrets, and should not be logged. */
  public boolean isSecret() {
    return raw.secret;
  }

  /**
   * Returns the keys, as {@link Values#toProperties} names them, whose values can contain a
   * decrypted one. These are the untyped secrets, so all keys of a secret properties or env config
   * are among them.
   */
  public Set<String> decryptedKeys() {
    Secrets secrets = new Secrets(raw);
    Set<String> decrypted = new LinkedHashSet<>();
    new Values(raw.values)
        .leaves()
        .forEach((key, leaf) -> {
          if (leaf.isUntyped() && secrets.contains(leaf.pointer)) {
            decrypted.add(key);
          }
        });
    return decrypted;
  }

  /**
   * Returns whether a rollback or a stop has come since the snapshot that the program ran before.
   */
  public boolean isRollback() {
    return raw.rollback;
  }
}
