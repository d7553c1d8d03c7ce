package io.github.configcenter;

import java.util.BitSet;
import java.util.List;
import java.util.Map;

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
   * Returns the indexes of the characters that the server has decrypted, by the keys of {@link
   * Values#toProperties}. It has only the texts in which a framework could find a placeholder or an
   * expression, and is empty if the server is older than 2.1.
   */
  public Map<String, BitSet> decryptedCharacters() {
    return DecryptedParts.of(raw);
  }

  /**
   * Returns whether a rollback or a stop has come since the snapshot that the program ran before.
   */
  public boolean isRollback() {
    return raw.rollback;
  }
}
