package io.github.configcenter;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import javax.crypto.Mac;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.PBEKeySpec;
import javax.crypto.spec.SecretKeySpec;

/**
 * A set of texts in the directory for copies, which the Spring Boot starter keeps between starts.
 * Without the credential, nobody can read a text or test a guess. It is thread-safe.
 *
 * <p>Each text is an empty file that is named by its HMAC, so processes share the set without a
 * lock. An I/O error is logged once, and never thrown.
 */
public final class Fingerprints {
  private static final String HMAC = "HmacSHA256";
  private static final String DIRECTORY = "fingerprints";

  /** The credential can be a person's password, which a known text must not make easy to guess. */
  private static final int KEY_ITERATIONS = 100_000;

  private static final int KEY_BITS = 256;

  private final Path directory; // null if copies are off
  private final String credential;

  // Guarded by this.
  private Mac mac;
  private boolean hasWarned;

  /**
   * @param copies as for {@link ClientBuilder#copies}. With {@code none}, the set stays empty.
   * @param credential may be empty if no text has a secret. Each credential has its own set.
   */
  public Fingerprints(String copies, String credential) {
    Path parent = Settings.copiesDirectory(copies, System.getenv());
    directory = parent == null ? null : parent.resolve(DIRECTORY);
    this.credential = credential;
  }

  /** Tells whether a process of this user has added the text. */
  public synchronized boolean contains(String text) {
    try {
      return directory != null && PrivateFiles.isOwn(fileOf(text));
    } catch (IOException | GeneralSecurityException error) {
      warn(error);
      return false;
    }
  }

  /** Adds the text, unless the directory cannot be written. */
  public synchronized void add(String text) {
    try {
      if (directory != null && !contains(text)) {
        PrivateFiles.replace(fileOf(text), new byte[0]);
      }
    } catch (IOException | GeneralSecurityException error) {
      warn(error);
    }
  }

  /** Removes the text, unless the directory cannot be written. */
  public synchronized void remove(String text) {
    try {
      if (contains(text)) {
        Files.deleteIfExists(fileOf(text));
      }
    } catch (IOException | GeneralSecurityException error) {
      warn(error);
    }
  }

  private Path fileOf(String text) throws GeneralSecurityException {
    if (mac == null) {
      // Some providers refuse an empty password.
      char[] password = ("config-center " + credential).toCharArray();
      byte[] key =
          SecretKeyFactory.getInstance("PBKDF2With" + HMAC)
              .generateSecret(
                  new PBEKeySpec(
                      password,
                      "config-center fingerprints".getBytes(UTF_8),
                      KEY_ITERATIONS,
                      KEY_BITS))
              .getEncoded();
      mac = Mac.getInstance(HMAC);
      mac.init(new SecretKeySpec(key, HMAC));
    }
    return directory.resolve(
        String.format("%064x", new BigInteger(1, mac.doFinal(text.getBytes(UTF_8)))));
  }

  private void warn(Exception error) {
    if (!hasWarned) {
      hasWarned = true;
      ConfigClient.LOG.warning(
          "A start without a server may fail, because of "
              + error
              + ". Set CONFIG_CENTER_COPIES to a directory that can be written.");
    }
  }
}
