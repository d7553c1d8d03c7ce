"""A Docker daemon for tests, in namespaces of its own. Its containers, mounts and firewall rules end with it."""

import json
import os
import pathlib
import subprocess

from harness.conda_packages import package_bin_directory
from harness.node import KILL_WITH_PARENT, wait_until

DOCKER = "/usr/bin/docker"  # Debian's, which fits the daemon


class Docker:
    def __init__(self, directory, private_network=True):
        """With its own network, every port is free, and nothing can be downloaded. Otherwise it has no bridge."""
        self.directory, self.cgroup = directory, f"config-center-test-{os.getpid()}-{directory.name}"
        self.variables = {
            "PATH": f"/usr/sbin:/usr/bin:/sbin:/bin:{os.environ['PATH']}",
            "HOME": str(directory),
            "DOCKER_HOST": f"unix://{directory}/socket",
            "DOCKER_BUILDKIT": "1",
        }
        settings = {
            "hosts": [self.variables["DOCKER_HOST"]],
            "data-root": f"{directory}/data",
            "cgroup-parent": f"/{self.cgroup}",
            "exec-opts": ["native.cgroupdriver=cgroupfs"],
            **({} if private_network else {"bridge": "none", "iptables": False, "ip-forward": False}),
        }
        (directory / "daemon.json").write_text(json.dumps(settings))
        # The shell is process 1, and collects the processes whose parents have ended.
        start = f"""cp /etc/resolv.conf {directory}; mount -t tmpfs none /run; mount --bind {directory}/resolv.conf /etc/resolv.conf
            ip link set lo up; dockerd --config-file {directory}/daemon.json; exit"""
        unshare = ["unshare", "--mount-proc", "--pid", "--kill-child", *(["--net"] if private_network else [])]
        with open(directory / "log", "w") as log:
            self.process = subprocess.Popen(
                [*KILL_WITH_PARENT, *unshare, "bash", "-c", start], env=self.variables, stdout=log, stderr=log
            )
        wait_until(self._is_ready, "Docker answers")

    def _is_ready(self):
        assert self.process.poll() is None, (self.directory / "log").read_text()
        return self.run(DOCKER, "info", check=False).returncode == 0

    def close(self):
        self.process.kill()
        self.process.wait()
        wait_until(self._remove_cgroups, "the containers have ended")
        subprocess.run(["rm", "-rf", self.directory / "data"], check=True)

    def _remove_cgroups(self):
        top = pathlib.Path("/sys/fs/cgroup")
        ours = {path.resolve() for path in (*top.glob(self.cgroup), *top.glob(f"*/{self.cgroup}"))}
        return not ours or subprocess.run(["find", *ours, "-type", "d", "-delete"], capture_output=True).returncode == 0

    def run(self, *command, check=True, variables=None, **kwargs):
        """Runs a program of this machine in the network of the daemon: published ports are on 127.0.0.1."""
        kwargs = {"capture_output": True, "text": True, "timeout": 600, **kwargs}
        enter = ["nsenter", f"--net=/proc/{self.process.pid}/ns/net"]
        result = subprocess.run([*enter, *command], env={**self.variables, **(variables or {})}, **kwargs)
        assert not check or result.returncode == 0, f"{command}: {result.returncode}\n{result.stdout}\n{result.stderr}"
        return result

    def __call__(self, *arguments, **kwargs):
        return self.run(DOCKER, *arguments, **kwargs).stdout

    def compose(self, directory, *arguments, **kwargs):
        program = package_bin_directory("docker-compose") / "docker-compose"
        return self.run(program, *arguments, cwd=directory, **kwargs).stdout

    def inspect(self, name):
        return json.loads(self("inspect", name))[0]
