"""Temporary hosts with systemd, SSH and their own addresses, on this machine. The script testhosts creates them."""

import contextlib
import fcntl
import os
import pathlib
import re
import shutil
import subprocess
import tempfile

from harness import TESTS

TESTHOSTS = TESTS / "deployment/testhosts"
BASE_DIRECTORY = pathlib.Path("/var/tmp/config-center-hosts")  # as in testhosts, like DIRECTORY and NETWORK
RELEASE = os.environ.get("CONFIG_CENTER_TEST_RELEASE", "12")  # of Debian, for hosts that name none
DEBS = BASE_DIRECTORY / f"debian-{RELEASE}" / "packages"  # the files of the servers that are installed on the hosts


def _claim_testbed():
    """The number of a bed that belongs to this process until it ends. Bed 0 is for hosts that are started by hand."""
    BASE_DIRECTORY.mkdir(exist_ok=True)
    for number in range(1, 10):
        lock = os.open(BASE_DIRECTORY / f"bed-{number}.lock", os.O_CREAT | os.O_WRONLY)
        try:
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
            return number
        except BlockingIOError:
            os.close(lock)
    raise AssertionError("all beds are in use")


NUMBER = _claim_testbed()
DIRECTORY = BASE_DIRECTORY / f"bed-{NUMBER}"
NETWORK = f"10.78.{NUMBER}"


class HostTestbed:
    """Starts new `hosts`: names, or NAME:RELEASE. `ssh` in environment() reaches them, and knows no other host keys."""

    def __init__(self, hosts, tmp_path):
        self.names = [host.partition(":")[0] for host in hosts]
        self.processes = []  # that work on the hosts in the background; close() ends them
        self._bin = tmp_path / "bin"
        self._bin.mkdir()
        self._sockets = pathlib.Path(tempfile.mkdtemp())  # short: the path of a socket has at most 107 bytes
        ssh = self._bin / "ssh"
        ssh.write_text(
            f"#!/bin/sh\nexec /usr/bin/ssh -F {DIRECTORY}/ssh_config -o UserKnownHostsFile={DIRECTORY}/known_hosts "
            f'-i {BASE_DIRECTORY}/id_ed25519 -o "ControlPath={self._sockets}/%C" "$@"\n'
        )
        ssh.chmod(0o755)
        try:
            self("up", *hosts, timeout=1800)  # the first run creates the base tree
        except BaseException:
            self.close()
            raise

    def __call__(self, *args, timeout=300):
        variables = dict(os.environ, CONFIG_CENTER_TEST_BED=str(NUMBER))
        result = subprocess.run([TESTHOSTS, *args], env=variables, capture_output=True, text=True, timeout=timeout)
        assert result.returncode == 0, f"testhosts {' '.join(args)}: {result.stdout}{result.stderr}"
        return result.stdout

    def close(self):
        for process in self.processes:
            process.kill()
            process.wait()
        for socket in self._sockets.iterdir():  # of the connections that ssh keeps open
            subprocess.run(["ssh", "-S", socket, "-O", "exit", "any"], capture_output=True, timeout=60)
        self("down")
        shutil.rmtree(self._sockets)

    def reinstall(self, name, release):
        """Replaces the host with an empty one."""
        # The shared connection would notice the loss only with the next command, which would fail.
        subprocess.run([self._bin / "ssh", "-O", "exit", f"deploy@{self.address(name)}"], capture_output=True)
        self("reinstall", f"{name}:{release}", timeout=1800)

    def environment(self):
        return dict(os.environ, PATH=f"{self._bin}:{os.environ['PATH']}")

    def address(self, name):
        return (DIRECTORY / "hosts" / name / "address").read_text().strip()

    def run(self, name, script, expect=0):
        """As root, on the host."""
        result = subprocess.run(
            [self._bin / "ssh", f"deploy@{self.address(name)}", "sudo bash -s"],
            input=script,
            capture_output=True,
            text=True,
            timeout=60,
        )
        assert expect is None or result.returncode == expect, f"{name}: {result.stdout}{result.stderr}"
        return result.stdout

    @contextlib.contextmanager
    def offer_security_updates(self, offers, work):
        """Temporarily, the hosts see only a newer version of these packages, {host: package}, with the same content, in
        a security archive."""
        settings = "/etc/apt/apt.conf.d/99z-newer"
        for name in self.names:
            self.run(
                name,
                f"""mkdir -p /srv/newer/apt/lists/partial /srv/newer/apt/archives/partial; touch /srv/newer/sources.list
                echo 'Dir::Etc::sourcelist "/srv/newer/sources.list"; Dir::State::lists "/srv/newer/apt/lists";
                  Dir::Cache "/srv/newer/apt";' >{settings}""",
            )
        try:
            for name, package in offers.items():
                self._offer(name, package, work / name)
            yield
        finally:
            for name in self.names:
                self.run(name, f"rm -rf /srv/newer {settings}")

    def _offer(self, name, package, work):
        [existing] = DEBS.glob(f"{package}_*.deb")
        subprocess.run(["dpkg-deb", "-R", existing, work], check=True)
        control = work / "DEBIAN" / "control"
        control.write_text(re.sub(r"(?m)^(Version: .*)$", r"\1+newer", control.read_text()))
        subprocess.run(
            ["dpkg-deb", "--root-owner-group", "-Znone", "-b", work, f"{work}.deb"], check=True, capture_output=True
        )
        with open(f"{work}.deb", "rb") as deb:
            subprocess.run(
                [self._bin / "ssh", f"deploy@{self.address(name)}", "cat >/tmp/newer.deb"],
                stdin=deb,
                check=True,
                timeout=60,
            )
        self.run(
            name,
            f"""cd /srv/newer && mv /tmp/newer.deb {package}.deb
            {{ dpkg-deb -f {package}.deb; echo "Filename: ./{package}.deb"; echo "Size: $(stat -c %s {package}.deb)"
              echo "SHA256: $(sha256sum {package}.deb | cut -d' ' -f1)"; }} >Packages
            {{ echo 'Label: Debian-Security'; echo 'Suite: stable-security'; echo 'Origin: Debian'; echo 'SHA256:'
              echo " $(sha256sum Packages | cut -d' ' -f1) $(stat -c %s Packages) Packages"; }} >Release
            echo 'deb [trusted=yes] file:/srv/newer ./' >sources.list
            apt-get update -q >/dev/null""",
        )

    def without_package(self, name, package):
        """Removes the package from the host, and for a while all sources of packages."""
        settings = "/etc/apt/apt.conf.d/99z-nothing"
        return self.temporary_change(
            name,
            f"""set -e; apt-get purge -y -q --autoremove {package}; rm -f /var/cache/apt/archives/*.deb; mkdir -p /srv/lists/partial /srv/lists/cache/archives/partial
            echo 'Dir::Etc::sourcelist "/dev/null"; Dir::State::lists "/srv/lists"; Dir::Cache "/srv/lists/cache";' >{settings}""",
            f"rm -r /srv/lists {settings}",
        )

    @contextlib.contextmanager
    def unknown_key(self, name):
        """Removes the host's key from the known ones for a while."""
        file = DIRECTORY / "known_hosts"
        before = file.read_text()
        file.write_text("".join(line + "\n" for line in before.splitlines() if not re.match(rf"{name},", line)))
        try:
            yield
        finally:
            file.write_text(before)

    @contextlib.contextmanager
    def cut(self, name):
        self("cut", name)
        try:
            yield
        finally:
            self("heal", name)

    @contextlib.contextmanager
    def temporary_change(self, name, script, cleanup):
        """Runs a script as root on the host, and another one to revert it."""
        try:
            self.run(name, script)
            yield
        finally:
            self.run(name, cleanup)
