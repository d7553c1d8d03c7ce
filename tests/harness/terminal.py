"""The binary on a terminal."""

import fcntl
import os
import pty
import select
import subprocess
import termios

from harness.node import BINARY, TIMEOUT_FACTOR, wait_until


class Terminal:
    """Runs the command line on a pseudo-terminal."""

    def __init__(self, cli, *arguments, leader=()):
        self.master, self.slave = pty.openpty()
        self.process = subprocess.Popen(
            [*leader, BINARY, *arguments],
            stdin=self.slave,
            stdout=self.slave,
            stderr=self.slave,
            env=cli.environment(),
            cwd=cli.home,
            start_new_session=True,
            preexec_fn=lambda: fcntl.ioctl(0, termios.TIOCSCTTY, 0),
        )
        self.output = ""

    def read_until(self, predicate):
        def poll():
            if select.select([self.master], [], [], 0.05)[0]:
                self.output += os.read(self.master, 4096).decode(errors="replace")
            return predicate(self.output)

        wait_until(poll, "it is shown", 60)
        return self.output

    def type(self, text):
        os.write(self.master, text.encode())

    def echoes(self):
        return bool(termios.tcgetattr(self.slave)[3] & termios.ECHO)

    def end(self):
        status = self.process.wait(60 * TIMEOUT_FACTOR)
        while select.select([self.master], [], [], 0)[0]:
            self.output += os.read(self.master, 4096).decode(errors="replace")
        os.close(self.slave)
        os.close(self.master)
        return status


def run_on_terminal(cli, *arguments, prompt, reply):
    """Runs it on a terminal and types `reply` after `prompt`. Returns (exit status, output)."""
    master, slave = pty.openpty()
    process = subprocess.Popen(
        [BINARY, *arguments],
        stdin=slave,
        stdout=slave,
        stderr=slave,
        env=cli.environment(),
        cwd=cli.home,
        start_new_session=True,
        preexec_fn=lambda: fcntl.ioctl(0, termios.TIOCSCTTY, 0),
    )
    os.close(slave)
    displayed = b""
    try:
        while select.select([master], [], [], 60 * TIMEOUT_FACTOR)[0] and (data := os.read(master, 4096)):
            was_prompted = prompt in displayed.decode(errors="replace")
            displayed += data
            if not was_prompted and prompt in displayed.decode(errors="replace"):
                os.write(master, reply.encode())
    except OSError:
        pass  # the end of a terminal
    os.close(master)
    return process.wait(60 * TIMEOUT_FACTOR), displayed.decode()
