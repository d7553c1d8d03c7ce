"""A server started by a test, such as PostgreSQL or Redis: in the foreground, with its own directory and reserved ports."""

import contextlib
import os
import signal
import subprocess

from harness.node import KILL_WITH_PARENT, TIMEOUT_FACTOR, environment, wait_until
from harness.ports import Ports
from harness.proxy import Proxy


class Daemon:
    """Subclasses define _command(), the command line, and _is_ready(), whether it accepts requests. With `proxied`, all
    clients connect through a proxy, so its network can be interrupted."""

    running = []  # all of them, so that a failing test can show their logs
    as_user = ()  # prefix of its command to run it as another user

    def __init__(self, name, directory, proxied=False, host="127.0.0.1"):
        self.name, self.directory, self.host = name, directory, host
        self.log_file = directory / "log"
        self._ports = Ports()
        self.listen_port = self._ports.take()
        self.port = self._ports.take() if proxied else self.listen_port  # where it is reached
        self.process = None
        directory.mkdir()
        self.proxy = Proxy(f"{self.host}:{self.port}", f"{self.host}:{self.listen_port}") if proxied else None

    @property
    def address(self):
        return f"{self.host}:{self.port}"

    # --- start and stop ---

    def start(self, wait=True):
        if self.process is not None:
            assert self.process.poll() is not None, f"{self.name} runs already"
            self._reap()
        with open(self.log_file, "ab") as log:
            self.process = subprocess.Popen(
                [*self.as_user, *KILL_WITH_PARENT, *self._command()],
                cwd=self.directory,
                env=environment(self.directory),
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
            )
        Daemon.running.append(self)
        if wait:
            self.wait_ready()
        return self

    def wait_ready(self):
        wait_until(lambda: self._is_ready() or self._check_running(), f"{self.name} serves", 60)
        return self

    @property
    def alive(self):
        return self.process is not None and self.process.poll() is None

    def _check_running(self):
        assert self.alive, f"{self.name} has ended by itself:\n{self.log()[-4000:]}"

    def stop(self, signal_number=signal.SIGTERM):
        """Stops it. It must exit with status 0."""
        self._check_running()
        self.process.send_signal(signal_number)
        try:
            self.process.wait(60 * TIMEOUT_FACTOR)
        except subprocess.TimeoutExpired:
            raise AssertionError(f"{self.name} runs on after it was told to stop:\n{self.log()[-4000:]}") from None
        status = self._reap()
        assert status == 0, f"{self.name} stopped with status {status}:\n{self.log()[-4000:]}"

    def kill(self):
        """SIGKILL, at once for all its processes; none is left when this returns."""
        self._check_running()
        self._kill()

    def _kill(self):
        processes = self.pause()
        for process in processes:
            _send(process, signal.SIGKILL)
        self._reap()
        wait_until(lambda: not any(map(is_alive, processes)), f"nothing is left of {self.name}")

    def wait_for_exit(self):
        """Waits until it has exited, and returns its status."""
        self.process.wait(60 * TIMEOUT_FACTOR)
        return self._reap()

    def _reap(self):
        status = self.process.wait()
        self.process = None
        Daemon.running.remove(self)
        return status

    def pause(self):
        """SIGSTOP for all its processes. Returns them."""
        _send(self.process.pid, signal.SIGSTOP)  # first: it starts no more of them then
        wait_until(lambda: _state(self.process.pid) in ("T", "Z"), f"{self.name} is stopped")
        processes = self.processes()
        for process in processes:
            _send(process, signal.SIGSTOP)
        return processes

    def resume(self):
        for process in reversed(self.processes()):
            _send(process, signal.SIGCONT)

    def close(self):
        """Cleans up at the end of a test, in any state."""
        if self.alive:
            self._kill()
        elif self.process is not None:
            self._reap()
        if self.proxy:
            self.proxy.close()
        self._ports.close()

    # --- the network to it ---

    def cut(self):
        """Interrupts the network without an error: data and new connections wait."""
        self.proxy.cut()

    def refuse(self):
        """Connections are reset, and new ones refused."""
        self.proxy.refuse()

    def heal(self):
        """Restores the network, and delivers what has waited."""
        self.proxy.heal()

    # --- output and process information ---

    def log(self):
        return self.log_file.read_text(errors="replace") if self.log_file.exists() else ""

    def processes(self):
        """The process and all its descendants."""
        parents = {}
        for entry in os.scandir("/proc"):
            if entry.name.isdigit() and (stat := _stat(int(entry.name))):
                parents.setdefault(int(stat[1]), []).append(int(entry.name))
        found = [self.process.pid]
        for process in found:
            found += parents.get(process, [])
        return found

    def _command(self):
        raise NotImplementedError

    def _is_ready(self):
        raise NotImplementedError


def _send(process, number):
    with contextlib.suppress(ProcessLookupError):
        os.kill(process, number)


def _stat(process):
    """The fields of /proc/PID/stat; none if the process does not exist."""
    with contextlib.suppress(OSError), open(f"/proc/{process}/stat") as file:
        return file.read().rpartition(")")[2].split()
    return None


def _state(process):
    stat = _stat(process)
    return stat[0] if stat else None


def is_alive(process):
    return _state(process) not in (None, "Z")
