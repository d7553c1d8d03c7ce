package io.github.configcenter;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Arrays;
import java.util.List;

/**
 * Stores the last snapshot that has worked, so that a program can start while no server is
 * reachable. It is thread-safe.
 */
final class DiskCopy {
  private static final long PUBLISHED_TRIAL_MILLIS = 10_000;
  private static final long IN_PROGRESS_TRIAL_MILLIS = 60_000;

  private final Settings settings;
  private final Path path; // null if copies are off

  // Guarded by this.
  private RawSnapshot loaded;
  private boolean isUndecryptable;
  private boolean lacksSecrets;
  private boolean hasStarted;
  private RawSnapshot onTrial;
  private RawSnapshot refused;
  private long dueAt = Threads.NEVER;

  DiskCopy(Settings settings) {
    this.settings = settings;
    List<String> identity =
        Arrays.asList(
            settings.servers.toString(),
            settings.path,
            settings.selection.toString(),
            settings.instance,
            settings.labels);
    path =
        settings.copies == null
            ? null
            : settings.copies.resolve(hash(Json.array(identity).toString()) + ".json");
  }

  /** Returns null if no copy can be opened. One that is not protected yet is replaced. */
  synchronized RawSnapshot load() {
    byte[] content = read();
    if (content == null) {
      return null;
    }
    String key = settings.copyKey();
    if (Encryption.isEncrypted(content)) {
      byte[] body = key == null ? null : Encryption.decrypt(content, key);
      isUndecryptable = body == null;
      loaded = isUndecryptable ? null : RawSnapshot.parse(body);
      return loaded;
    }
    loaded = RawSnapshot.parse(content);
    if (loaded == null) {
      RawSnapshot partial = RawSnapshot.parseCopyWithoutSecrets(content);
      lacksSecrets = partial != null;
      loaded = key == null ? partial : null; // With a key, the start saves a complete copy at once.
    } else if (key != null || loaded.secret) {
      save(loaded);
    }
    return loaded;
  }

  /** Adds to the failure of a start what has kept the program from using the loaded copy. */
  synchronized UnavailableException explain(UnavailableException failure) {
    if (!isUndecryptable && !lacksSecrets) {
      return failure;
    }
    String problem =
        lacksSecrets
            ? "was saved without its secrets, which could not be encrypted. "
                + "Set CONFIG_CENTER_COPY_KEY, and start once while a server responds."
            : "cannot be decrypted: "
                + "it is damaged, or was saved with another access key or CONFIG_CENTER_COPY_KEY.";
    return new UnavailableException(
        failure.getMessage() + " The copy on disk " + problem, lacksSecrets);
  }

  /** Returns null unless it is a regular file of this user, because the directory may be shared. */
  private byte[] read() {
    try {
      if (path == null || !PrivateFiles.isOwn(path)) {
        return null;
      }
      try (InputStream file = Files.newInputStream(path, LinkOption.NOFOLLOW_LINKS)) {
        return Connection.readAll(file);
      }
    } catch (IOException unreadable) {
      return null;
    }
  }

  /** Takes each applied snapshot. Only that of a start without a copy is saved at once. */
  synchronized void beginTrial(RawSnapshot snapshot) {
    onTrial = snapshot;
    if (snapshot == loaded) {
      endTrial(false);
    } else if (loaded == null && !hasStarted) {
      endTrial(true);
    } else {
      dueAt =
          Threads.now() + (snapshot.inProgress ? IN_PROGRESS_TRIAL_MILLIS : PUBLISHED_TRIAL_MILLIS);
    }
    hasStarted = true;
  }

  /** Keeps a snapshot from being saved. Its trial may not have begun yet. */
  synchronized void refuse(RawSnapshot snapshot) {
    refused = snapshot;
  }

  /** Returns when to call {@link #saveIfDue}. */
  synchronized long dueAt() {
    return dueAt;
  }

  synchronized void saveIfDue() {
    if (Threads.now() >= dueAt) {
      endTrial(true);
    }
  }

  synchronized void saveAtPlannedEnd() {
    endTrial(onTrial != null && !onTrial.inProgress);
  }

  private void endTrial(boolean hasWorked) {
    if (hasWorked && onTrial != refused) {
      save(onTrial);
    }
    onTrial = null;
    dueAt = Threads.NEVER;
  }

  /** Replaces the copy atomically. An I/O error is logged, not thrown. */
  private void save(RawSnapshot snapshot) {
    if (path == null) {
      return;
    }
    try {
      PrivateFiles.replace(path, encode(snapshot));
    } catch (IOException error) {
      ConfigClient.LOG.warning(
          "Cannot write the copy on disk: " + error + ". Set CONFIG_CENTER_COPIES to a directory.");
    } catch (GeneralSecurityException | SettingsException error) {
      ConfigClient.LOG.warning("Cannot encrypt the copy on disk: " + error.getMessage());
    }
  }

  /** Returns the content of the file, which has no secret in clear text. */
  private byte[] encode(RawSnapshot snapshot) throws GeneralSecurityException {
    String key = settings.copyKey();
    if (key != null) {
      return Encryption.encrypt(snapshot.body, key);
    }
    byte[] content = new Secrets(snapshot).omit();
    if (content == null) {
      return snapshot.body;
    }
    ConfigClient.LOG.warning(
        "The copy on disk is saved without its secrets, so a start that needs them also needs a"
            + " server. Set CONFIG_CENTER_COPY_KEY.");
    return content;
  }

  private static String hash(String text) {
    try {
      return String.format(
          "%064x",
          new BigInteger(1, MessageDigest.getInstance("SHA-256").digest(text.getBytes(UTF_8))));
    } catch (NoSuchAlgorithmException impossible) {
      throw new AssertionError(impossible);
    }
  }
}
