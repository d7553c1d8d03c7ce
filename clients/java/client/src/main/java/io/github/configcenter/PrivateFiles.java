package io.github.configcenter;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.nio.file.attribute.UserPrincipal;

/** Files in the directory for copies, which other processes and other users may share. */
final class PrivateFiles {
  private PrivateFiles() {}

  /** Writes a file atomically, so that only this user can read it. It creates the directory. */
  static void replace(Path path, byte[] content) throws IOException {
    if (isPosix(path)) {
      Files.createDirectories(
          path.getParent(),
          PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
    } else {
      Files.createDirectories(path.getParent());
    }
    Path temporary = Files.createTempFile(path.getParent(), null, null); // mode 0600
    try {
      Files.write(temporary, content, StandardOpenOption.WRITE, StandardOpenOption.SYNC);
      Files.move(temporary, path, StandardCopyOption.ATOMIC_MOVE);
    } finally {
      Files.deleteIfExists(temporary);
    }
  }

  /** Tells whether the path is a regular file of this user. */
  static boolean isOwn(Path path) throws IOException {
    if (!Files.isRegularFile(path, LinkOption.NOFOLLOW_LINKS)) {
      return false;
    }
    UserPrincipal owner = Files.getOwner(path, LinkOption.NOFOLLOW_LINKS);
    if (!isPosix(path) || owner.getName().equals(System.getProperty("user.name"))) {
      return true;
    }
    // The user of a container often has no name, and Java cannot tell its ID. A new file can.
    Path probe = Files.createTempFile(path.getParent(), null, null);
    try {
      return owner.equals(Files.getOwner(probe, LinkOption.NOFOLLOW_LINKS));
    } finally {
      Files.delete(probe);
    }
  }

  private static boolean isPosix(Path path) {
    return path.getFileSystem().supportedFileAttributeViews().contains("posix");
  }
}
