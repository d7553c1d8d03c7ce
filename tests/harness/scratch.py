"""The temporary directory of a test, and the processes in it."""

import atexit
import os
import pathlib
import shutil
import subprocess
import tempfile

# Waits for the end of its input, which is the end of the test. Then it ends all processes with their working directory
# in the directory.
CLEANUP_SCRIPT = """
read -r _
left=yes
while [ "$left" ] || [ -e "$1" ]; do
  left=
  for process in $(find /proc/[0-9]*/cwd -maxdepth 0 -lname "$1/*" -printf '%h '); do
    kill -KILL "${process#/proc/}"
    left=yes
  done
  cd "$1" && eval "$2"
  cd /
  rm -rf "$1"
done
"""


class ScratchDirectory:
    """Everybody may pass through it, unlike pytest's own directories. When it is closed or the test ends, be it by a SIGKILL,
    all processes that work in it are killed, `last`, a shell command, runs there, and it is removed."""

    def __init__(self, name, owner=None, last=":"):
        self.path = pathlib.Path(tempfile.mkdtemp(prefix=f"config-center-test-{name}-", dir=scratch_root()))
        self._keeper = subprocess.Popen(
            ["sh", "-c", CLEANUP_SCRIPT, "keeper", str(self.path), last],
            cwd="/",
            start_new_session=True,
            stdin=subprocess.PIPE,
            stdout=subprocess.DEVNULL,
            stderr=subprocess.DEVNULL,
        )
        self.path.chmod(0o711)
        if owner:
            os.chown(self.path, owner.pw_uid, owner.pw_gid)
        atexit.register(self.close)

    def close(self):
        atexit.unregister(self.close)
        self._keeper.communicate()


def scratch_root():
    """In memory if there is enough: a database consists of a thousand files, and other tests use the disk. Benchmarks
    that measure the disk choose the directory with CONFIG_CENTER_TEST_SCRATCH."""
    if chosen := os.environ.get("CONFIG_CENTER_TEST_SCRATCH"):
        return chosen
    memory = "/dev/shm"
    return memory if os.path.isdir(memory) and shutil.disk_usage(memory).free > 2 << 30 else "/tmp"
