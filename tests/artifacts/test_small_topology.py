"""Deploys a small topology to this machine and removes it again: one node and a load balancer. Needs root, and leaves
nothing behind. tests/deployment uses separate hosts with systemd; here a replacement for systemctl runs the services."""

import http.client
import json
import os
import pathlib
import ssl
import subprocess
import sys

import pytest

from harness import ROOT, TESTS
from harness.errors import has_reason
from harness.machine import LOOPBACK_UP
from harness.node import BINARY, wait_until
from harness.packages import build_variants, repack_deb

HERE = pathlib.Path(__file__).parent
TOPOLOGY = """name: small
hosts: {here: {address: 127.0.0.1, local: true}}
components:
  load_balancer: {hosts: [here], tls_port: 8443, port: 8080}
  app: {hosts: [here]}
"""

pytestmark = [pytest.mark.long, pytest.mark.unsanitized]  # a program with sanitizers is not what is packed

# A private view of the file system in which a deployment can write: a copy of /etc, and empty directories.
PRIVATE = """set -e
mount --make-rprivate /
new=$1; shift
mount -t tmpfs -o mode=755 none "$new"
mkdir "$new/lib" "$new/lib/apt" "$new/lib/apt/lists" "$new/lib/haproxy" "$new/etc" "$new/opt" "$new/run" "$new/run/haproxy"
cp -a /etc/. "$new/etc"
cp -a /var/lib/dpkg "$new/lib/dpkg"
mkdir "$new/checkout"; mount --rbind "$CHECKOUT" "$new/checkout"
for each in /opt/*/; do  # Python and the runtime of GCC may be there.
  [ ! -d "$each" ] || [ "$each" = /opt/config-center/ ] || { mkdir "$new$each"; mount --rbind "$each" "$new$each"; }
done
for each in etc opt run; do mount --rbind "$new/$each" "/$each"; done
mount --bind "$new/lib" /var/lib
mount -t tmpfs none /var/tmp
mkdir -p "$CHECKOUT"; mount --rbind "$new/checkout" "$CHECKOUT"  # it may be in one of these directories
mkdir -p /run/stand-in /run/bin /run/systemd/system
cp "$STAND_IN_PROGRAM" /run/bin/systemctl; chmod 755 /run/bin/systemctl
printf '#!/bin/sh\\nexit 0\\n' >/run/bin/journalctl; chmod 755 /run/bin/journalctl
/usr/bin/python3 -c "$LOOPBACK_UP"
export PATH=/run/bin:$PATH STAND_IN=/run/stand-in
exec "$@"
"""


@pytest.mark.root
def test_small_topology(package_directory, tmp_path):
    """Runs the following code in separate namespaces: files, network, processes."""
    namespaces = ["unshare", "--mount", "--net", "--pid", "--fork", "--mount-proc", "--kill-child"]
    [package] = package_directory.glob("*.deb")
    private = tmp_path / "private"
    private.mkdir()
    result = subprocess.run(
        [*namespaces, "sh", "-c", PRIVATE, "sh", private, sys.executable, __file__, tmp_path, package],
        env={
            **os.environ,
            "CHECKOUT": str(ROOT),
            "STAND_IN_PROGRAM": str(HERE / "fake_systemctl.py"),
            "CONFIG_CENTER_BINARY": BINARY,
            "LOOPBACK_UP": LOOPBACK_UP,
            "PYTHONPATH": str(TESTS),
        },
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
        timeout=1800,
    )  # only ends a hang
    assert result.returncode == 0, f"{result.stdout[-6000:]}\n{result.stderr[-6000:]}"


class SmallInstallation:
    def __init__(self, directory):
        self.directory = directory
        self.file = directory / "topology.yaml"
        self.file.write_text(TOPOLOGY)

    def __call__(self, *args, expect=0):
        result = subprocess.run(
            [BINARY, *map(str, args), "-t", self.file],
            cwd=self.directory,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            timeout=200,
        )
        assert result.returncode == expect, f"{' '.join(map(str, args))}: {result.returncode}\n{result.stdout}"
        return result.stdout

    def json(self, *args):
        output = self(*args, "-o", "json")  # there is other output before and after it
        reported, _ = json.JSONDecoder().raw_decode(output[output.index("{") :])
        return reported

    def pending_steps(self):
        return self.json("deploy", "plan")["changes"]

    def request(self, method, path, body=None):
        """Through the load balancer, once that sees that the node is back; (status, body)."""
        wait_until(lambda: self.once("GET", "/readyz")[0] == 200, "the load balancer has a node")
        login = {"username": "admin", "password": (self.directory / "secrets" / "admin").read_text().strip()}
        _, response = self.once("POST", "/v1/login", json.dumps(login), {"Content-Type": "application/json"})
        return self.once(method, path, body, {"Authorization": f"Bearer {json.loads(response)['token']}"})

    @staticmethod
    def once(method, path, body=None, headers=None):
        context = ssl.create_default_context(cafile="/etc/ssl/config-center/ca.pem")
        connection = http.client.HTTPSConnection("127.0.0.1", 8443, timeout=30, context=context)
        connection.request(method, path, body, headers or {})
        response = connection.getresponse()
        return response.status, response.read()


def make_foreign_data(small, directory, binary):
    """The data directory of a node that was started once, alone, with the same password and encryption key."""
    data = directory / "another"
    password = (small.directory / "secrets" / "admin").read_text().strip()
    environment = {
        **os.environ,
        "CONFIG_CENTER_ADMIN_PASSWORD": password,
        "CONFIG_CENTER_SECURITY_ENCRYPTION_KEY": (small.directory / "secrets" / "encryption").read_text().strip(),
        "CONFIG_CENTER_MONITORING_ENABLED": "false",
        "CONFIG_CENTER_RAFT_ADDRESS": "127.0.0.1:7999",
    }
    node = subprocess.Popen(
        [binary, "serve", "--data-dir", data, "--server-port", "8999"],
        env=environment,
        stdout=subprocess.DEVNULL,
        stderr=subprocess.DEVNULL,
    )
    wait_until(lambda: ready_at(8999), "the other node is ready")
    node.terminate()
    assert node.wait(30) == 0
    return data


def ready_at(port):
    try:
        connection = http.client.HTTPConnection("127.0.0.1", port, timeout=5)
        connection.request("GET", "/readyz")
        return connection.getresponse().status == 200
    except OSError:
        return False


def restore_backup(small, directory, key):
    """Restores a backup from a file of the operator: one of this installation, a corrupt one, and one of another
    installation."""
    binary = "/opt/config-center/current/bin/config-center"
    taken = small.json("deploy", "backup", directory)
    backup = pathlib.Path(taken["file"])
    assert backup.parent == directory and backup.stat().st_size == taken["bytes"]
    (directory / "more").mkdir()
    assert "created and verified on" in small("deploy", "backup", directory / "more")
    assert list(pathlib.Path("/var/lib/config-center/before-deployments").glob("taken-*")) == []
    assert "is not a directory" in small("deploy", "backup", directory / "nowhere", expect=1)
    assert small.request("PUT", key, b"a: 3\n")[0] == 200

    corrupt = directory / "damaged.ccbackup"
    corrupt.write_bytes(backup.read_bytes()[:-100])
    assert "damaged.ccbackup" in small("deploy", "restore", corrupt, "--yes", expect=1)
    assert small.request("GET", key) == (200, b"a: 3\n")

    output = small("deploy", "restore", backup, "--yes")
    assert "dev/shop/default/a.yaml" in output and has_reason(output, "step_make_backup")
    assert small.pending_steps() == [] and small.request("GET", key) == (200, b"a: 1\n")

    other = directory / "other.ccbackup"
    subprocess.run(
        [binary, "backup", "create", other, "--data-dir", make_foreign_data(small, directory, binary), "--unencrypted"],
        check=True,
        capture_output=True,
    )
    assert "--allow-foreign" in small("deploy", "restore", other, "--yes", expect=1)
    small("deploy", "restore", other, "--allow-foreign", "--yes")
    assert small.request("GET", key)[0] == 404


def discard_new_access(small, directory):
    backup = small.json("deploy", "backup", directory / "more")["file"]
    assert small.request("PUT", "/v1/users/intruder", b'{"password": "the words of an intruder"}')[0] == 201
    small("deploy", "restore", backup, "--discard-new-access", "--yes")
    assert small.request("GET", "/v1/users/intruder")[0] == 404


def refuse_settings(small, good):
    """A release that refuses the unchanged settings does not stop the node."""

    def refuse(tree):
        program = tree / "usr/bin/config-center"
        program.rename(program.with_name("real"))
        program.write_text('#!/bin/sh\n[ "$1" != node ] && exec "${0%/*}/real" "$@"\necho too strict >&2; exit 2\n')
        program.chmod(0o755)

    process = pathlib.Path(os.environ["STAND_IN"], "config-center.service")
    before = process.read_text()
    output = small("deploy", "apply", "--package", repack_deb(good, small.directory, "strict", refuse), expect=1)
    assert has_reason(output, "step_node_settings") and "too strict" in output, output
    assert process.read_text() == before


def destroy_and_restore(small, key):
    """The backups outlive the installation, also those that version 2.0 kept in the data directory."""
    old, kept = pathlib.Path("/var/lib/config-center/backups"), pathlib.Path("/var/lib/config-center-backups")

    def back_up_like_2_0(content):
        assert small.request("PUT", key, content)[0] in (200, 201)
        program = "runuser -u config-center -- /opt/config-center/current/bin/config-center"
        variables = {**os.environ, "CONFIG_CENTER_BACKUP_STORAGE_PATH": str(old)}
        create = f"{program} backup create --config /etc/config-center/config.yaml"
        subprocess.run(create.split(), env=variables, cwd="/", check=True)

    back_up_like_2_0(b"a: 4\n")
    small("deploy", "restart", "--component", "app")
    assert not [*old.iterdir()] and len([*kept.glob("*.ccbackup")]) == 1
    back_up_like_2_0(b"a: 5\n")
    small("deploy", "stop", "--yes")
    small("deploy", "destroy", "--name", "small")
    assert not pathlib.Path("/opt/config-center").exists() and not old.parent.exists()
    assert len([*kept.glob("*.ccbackup")]) == 2 and [*kept.glob("before-deployments/*.ccbackup")]

    assert has_reason(small("deploy", "apply", expect=1), "empty_nodes_beside_backups")
    assert has_reason(small("deploy", "restore", "yesterday", "--yes", expect=1), "stored_backup_not_found")
    (corrupt := small.directory / "corrupt.ccbackup").write_bytes(b"no backup")
    assert "all steps were undone" in small("deploy", "restore", corrupt, "--yes", expect=1)
    small("deploy", "restore", "latest", "--yes")
    assert small.pending_steps() == [] and small.request("GET", key) == (200, b"a: 5\n")

    small("deploy", "destroy", "--name", "small")
    small.file.write_text(TOPOLOGY + "backup: {restore_from: none}\n")
    small("deploy", "apply")
    assert small.request("GET", key)[0] == 404
    small("deploy", "destroy", "--name", "small")


def maintain(small):
    """Due maintenance is reported and done; afterwards no maintenance is needed."""
    releases = pathlib.Path("/opt/config-center/releases")
    for number in range(3):
        (releases / f"0.0.{number}-old").mkdir()
        os.utime(releases / f"0.0.{number}-old", (number, number))
    left = pathlib.Path("/var/lib/config-center/tmp/config-center-backup-1")  # of a backup that was cut off
    left.mkdir(parents=True)
    owner = left.parents[1].stat()
    for created in (left, left.parent):
        os.chown(created, owner.st_uid, owner.st_gid)
    os.utime(left, (1, 1))
    output = small("deploy", "maintenance", "run", "--dry-run")
    assert "0.0.0-old" in output and str(left) in output and left.exists()
    small("deploy", "maintenance", "run", "--yes")
    assert not left.exists() and not (releases / "0.0.0-old").exists() and len(list(releases.iterdir())) == 3
    output = small("deploy", "maintenance", "status")
    assert "no maintenance is needed" in output and "good" in output
    assert small.pending_steps() == []


def undo_failures(small, broken, first_release, key):
    """After a failed operation all services are ready with their previous settings and data, also if they start slowly."""
    content = small.request("GET", key)
    slow = pathlib.Path(os.environ["STAND_IN"], "slow")
    slow.touch()

    def assert_undone(*args, topology=TOPOLOGY):
        small.file.write_text(topology)
        output = small(*args, expect=1)
        small.file.write_text(TOPOLOGY)
        assert "all steps were undone" in output, output
        changes = small.pending_steps()
        assert changes == [], f"{output}\n{changes}"
        assert small.request("GET", key) == content

    upgrade, rollback = ("deploy", "apply", "--package", broken), ("deploy", "rollback", "--restore-data", "--yes")
    # The node is ready on its previous port.
    assert_undone(*upgrade, topology=TOPOLOGY.replace("app: {", "app: {port: 8850, "))
    # The removed load balancer is started again.
    assert_undone(*upgrade, topology="".join(line for line in TOPOLOGY.splitlines(True) if "load_balancer" not in line))

    # The data cannot be restored: the file is too large for the node.
    program = first_release / "bin/config-center"
    real = program.rename(program.with_name("real"))
    program.write_text(f'#!/bin/sh\n[ "$2" != restore ] || ulimit -f 100\nexec {real} "$@"\n')
    program.chmod(0o755)
    assert_undone(*rollback)

    # The data is restored, but the node does not start with it.
    program.write_text(f'#!/bin/sh\n[ "$1" != serve ] && exec {real} "$@"\n')
    assert_undone(*rollback)
    real.replace(program)
    slow.unlink()


def deploy_and_roll_back(directory, good):
    (directory / "packages").mkdir()
    other, broken = build_variants(good, directory / "packages")
    small = SmallInstallation(directory)
    key = "/v1/configs/dev/shop/default/a.yaml"

    small("deploy", "apply", "--package", good, "--no-check")
    assert small.pending_steps() == []
    assert "nothing to do" in small("deploy", "apply")
    first_release = pathlib.Path("/opt/config-center/current").resolve()
    assert small.request("PUT", key, b"a: 1\n")[0] == 201

    assert has_reason(small("deploy", "apply", "--package", other), "step_make_backup")
    assert small.request("GET", key) == (200, b"a: 1\n")
    assert small.request("PUT", key, b"a: 2\n")[0] == 200
    undo_failures(small, broken, first_release, key)

    output = small("deploy", "rollback", "--restore-data", "--yes")
    assert "dev/shop/default/a.yaml" in output
    assert small.pending_steps() == [] and small.request("GET", key) == (200, b"a: 1\n")

    restore_backup(small, directory, key)
    discard_new_access(small, directory)
    maintain(small)
    refuse_settings(small, good)
    destroy_and_restore(small, key)


if __name__ == "__main__":
    deploy_and_roll_back(*map(pathlib.Path, sys.argv[1:]))
