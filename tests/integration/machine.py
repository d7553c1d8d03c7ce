"""Privileges that tests need, and how they are skipped without them."""

import contextlib
import errno
import os
import subprocess

import pytest

# Without iproute2: SIOCSIFFLAGS on lo.
LOOPBACK_UP = "import fcntl, socket, struct; fcntl.ioctl(socket.socket(), 0x8914, struct.pack('16sh', b'lo', 1))"


def cannot(reason):
    """Skips the test. In CI it fails instead, because a skipped test would remain unnoticed there."""
    if os.environ.get("CI"):
        pytest.fail(f"a test that must run in CI cannot run here: {reason}")
    pytest.skip(reason)


def in_own_network(*command):
    """Runs the command in a separate network, in which every port is free."""
    # As root, or as any user if the kernel permits it. That user must not look like root, who can become other users.
    for unshare in (["unshare", "--net"], ["unshare", "--net", "--map-current-user", "--keep-caps"]):
        if subprocess.run([*unshare, "true"], capture_output=True).returncode == 0:
            return [*unshare, "sh", "-c", f'/usr/bin/python3 -c "{LOOPBACK_UP}" && exec "$@"', "sh", *command]
    cannot(
        "this machine does not permit a network of its own (unshare --user --net), and the ports of the test may be taken"
    )


@contextlib.contextmanager
def mounted_disk(folder, size):
    """Mounts a file system in memory at a new folder."""
    if os.geteuid() != 0:
        cannot("mounting a small disk needs root")
    folder.mkdir(parents=True)
    mounted = subprocess.run(
        ["mount", "-t", "tmpfs", "-o", f"size={size}", "none", str(folder)], capture_output=True, text=True
    )
    if mounted.returncode != 0:
        cannot(f"mounting a small disk is not permitted here: {mounted.stderr.strip()}")
    try:
        yield folder
    finally:
        subprocess.run(["umount", "-l", str(folder)], check=True)


def fill(folder, leave=0):
    """Fills the disk except for `leave` bytes, and returns the file. A second call takes what has become free."""
    filler = folder / "filler"
    with open(filler, "ab", buffering=0) as file:
        while (free := os.statvfs(folder).f_bavail * os.statvfs(folder).f_frsize) > leave + 4096:
            try:
                os.posix_fallocate(file.fileno(), file.seek(0, os.SEEK_END), free - leave)
            except OSError as error:  # the node writes too, so the free space is read again
                if error.errno != errno.ENOSPC:
                    raise
        if leave == 0:
            try:
                while True:
                    file.seek(0, os.SEEK_END)
                    file.write(b"x" * 4096)
            except OSError:
                pass
    return filler
