package io.github.configcenter;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FingerprintsTest {
  @TempDir Path copies;

  @Test
  void processesWithOneCredentialShareTheSet() {
    Fingerprints first = new Fingerprints(copies.toString(), "key");
    Fingerprints second = new Fingerprints(copies.toString(), "key");
    first.add("a");
    second.add("b");
    assertTrue(first.contains("b") && second.contains("a"));
    assertFalse(first.contains("c"));

    second.remove("a");
    assertFalse(first.contains("a"));
    assertTrue(first.contains("b"));
  }

  @Test
  void aFileIsPrivateAndEmptyAndItsNameDependsOnTheCredential() throws IOException {
    new Fingerprints(copies.toString(), "key").add("a");
    new Fingerprints(copies.toString(), "").add("a");
    Path directory = copies.resolve("fingerprints");
    File[] files = directory.toFile().listFiles();
    assertEquals(2, files.length);
    assertEquals("rwx------", modeOf(directory));
    for (File file : files) {
      assertEquals("rw-------", modeOf(file.toPath()));
      assertEquals(0, file.length());
    }
  }

  @Test
  void staysEmptyWithoutADirectory() throws IOException {
    for (String setting :
        new String[] {"none", Files.createFile(copies.resolve("file")).toString()}) {
      Fingerprints fingerprints = new Fingerprints(setting, "key");
      fingerprints.add("a");
      assertFalse(fingerprints.contains("a"));
    }
  }

  private static String modeOf(Path path) throws IOException {
    return PosixFilePermissions.toString(Files.getPosixFilePermissions(path));
  }
}
