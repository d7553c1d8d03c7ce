"""Programs and privileges that tests need of the machine."""

import contextlib
import errno
import functools
import os
import shutil
import socket
import subprocess
import sys

import pytest

# Without iproute2: SIOCSIFFLAGS on lo.
LOOPBACK_UP = "import fcntl, socket, struct; fcntl.ioctl(socket.socket(), 0x8914, struct.pack('16sh', b'lo', 1))"


def require_program(*names):
    """The path of the first of these programs that is installed. The test fails without one."""
    for name in names:
        if found := shutil.which(name, path=f"{os.environ['PATH']}:/usr/sbin:/sbin"):
            return found
    pytest.fail(f"{names[0]} is not installed: run script/bootstrap")


@functools.cache
def _unshare_network():
    # As root, or as any user if the kernel permits it. That user must not look like root, who can become other users.
    for unshare in (["unshare", "--net"], ["unshare", "--net", "--map-current-user", "--keep-caps"]):
        if subprocess.run([*unshare, "true"], capture_output=True).returncode == 0:
            return unshare
    return None


needs_namespaces = pytest.mark.needs("root, or user namespaces", _unshare_network)


def _has_ipv6():
    try:
        socket.create_server(("::1", 0), family=socket.AF_INET6).close()
    except OSError:
        return False
    return True


needs_ipv6 = pytest.mark.needs("the address ::1", _has_ipv6)


def with_private_network(*command):
    """Runs the command in a separate network, in which every port is free. For tests with `needs_namespaces`."""
    assert _unshare_network(), "the test lacks the marker needs_namespaces"
    return [*_unshare_network(), "sh", "-c", f'{sys.executable} -c "{LOOPBACK_UP}" && exec "$@"', "sh", *command]


@contextlib.contextmanager
def mounted_disk(directory, size):
    """Mounts a file system in memory at a new directory. For tests with the marker `root`."""
    directory.mkdir(parents=True)
    subprocess.run(["mount", "-t", "tmpfs", "-o", f"size={size}", "none", str(directory)], check=True)
    try:
        yield directory
    finally:
        subprocess.run(["umount", "-l", str(directory)], check=True)


def fill_disk(directory, leave=0):
    """Fills the disk except for `leave` bytes, and returns the file. A second call takes what has become free."""
    filler = directory / "filler"
    with open(filler, "ab", buffering=0) as file:
        while (free := os.statvfs(directory).f_bavail * os.statvfs(directory).f_frsize) > leave + 4096:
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
