"""An operator who pastes the commands of the runbooks into a shell, in the directory of a full installation."""

import contextlib
import pathlib
import re
import subprocess
import time
import uuid

import yaml

from harness import ROOT
from harness.deployment.installation import BINARY, VIRTUAL_IP
from harness.monitoring import runbooks

CONFIG = "dev/runbooks/default/a.txt"
ON_NODE = "runuser -u config-center -- /opt/config-center/current/bin/config-center"
SETTINGS = "--config /etc/config-center/config.yaml"
# Output that helps no one.
USELESS = re.compile(r"no series match|-- No entries --|command not found|Permission denied|could not change directory")
# These succeed without a useful output here, and why.
QUIET = {
    "journalctl -k": "containers have no kernel log",
    "ip address add": "it prints nothing",
}


def wait_until(condition, description):
    deadline = time.monotonic() + 300
    while not (result := condition()):
        assert time.monotonic() < deadline, description
        time.sleep(2)
    return result


class Operator:
    def __init__(self, shop, package, spare):
        """`package`: the installed one. `spare`: two hosts without a node."""
        self.shop, self.spare = shop, spare
        self.values = {"PACKAGE": package, "CONFIG": CONFIG, "RELEASE": 1, "USER": "lilei", "SUBSCRIPTION": "team"}
        self.values |= {"RECEIVER": "operators", "SLOT": "other", "NUMBER": 1}

    def shell(self, command, expect=0):
        environment = self.shop.testbed.environment()
        environment |= {
            "PATH": f"{BINARY.parent}:{environment['PATH']}",
            "XDG_CONFIG_HOME": str(self.shop.directory / "home"),
        }
        result = subprocess.run(
            ["bash", "-o", "pipefail", "-c", command],
            cwd=self.shop.directory,
            env=environment,
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            timeout=900,
        )
        output = result.stdout + result.stderr
        self.shop.assert_no_secret_leak(output)
        assert result.returncode == expect, f"{command}: exit status {result.returncode}\n{output[-2000:]}"
        return output

    def json(self, args):
        return yaml.safe_load(self.shell(f"config-center {args} -o json 2>/dev/null"))

    def query(self, expression):
        return self.shop.json("deploy", "monitoring", "query", expression)["series"]

    def leader(self):
        """Nodes are scraped at different moments, so Prometheus can show two leaders after a handover."""
        leaders = 'config_center_raft_role{role="leader"} == 1'
        [series] = wait_until(lambda: self.query(f"{leaders} and on() count({leaders}) == 1"), "there is one leader")
        return series["labels"]["host"]

    def substitute(self, command):
        """With the hosts, addresses and names of this installation instead of the examples."""
        database, testbed = self.shop.component("database"), self.shop.testbed
        hosts = dict(zip(("app1", "app2", "app3"), self.nodes)) | dict(zip(("app4", "app5"), self.spare))
        hosts |= {"db1": database["primary"], "db2": database["replicas"][0]}
        addresses = {f"10.0.0.2{number}": testbed.address(hosts[f"app{number}"]) for number in (1, 2, 3)}
        values = self.values | hosts | addresses | {"10.0.0.10": VIRTUAL_IP, "10.0.0.31": testbed.address(hosts["db1"])}
        return re.sub(r"\b(?:\d+(?:\.\d+){3}|\w+)\b", lambda word: str(values.get(word[0], word[0])), command)

    def run(self, command, extra="", expect=0):
        output = self.shell(f"{self.substitute(command)} {extra}", expect)
        print(f"$ {command} {extra}\n{output[:400]}", flush=True)
        if not any(pattern in command for pattern in QUIET):
            without_hosts = re.sub(r"\b(app|db|lb|cache|monitor)\d\b", "", output)
            assert re.search(r"\w", without_hosts) and not USELESS.search(output), f"{command}:\n{output[-2000:]}"

    @contextlib.contextmanager
    def busy_installation(self):
        """With a receiver of alerts, and with all that the commands look for: backups, maintenance, refused requests."""
        shop, before = self.shop, self.shop.file.read_text()
        topology = yaml.safe_load(before)
        alive = f"https://{shop.testbed.address('lb1')}:8404/alive"
        topology["components"]["app"]["settings"] = {"maintenance.schedule.cron": "* * * * *"}
        topology["backup"] = {"schedule": {"cron": "* * * * *"}, "archive": "included"}
        webhook = {"url": alive, "http_config.tls_config.ca_file": "/etc/ssl/config-center/ca.pem"}
        topology["monitoring"] = {
            "alerts": {"receivers": [{"name": "operators", "type": "webhook", "config": webhook}]}
        }
        shop.file.write_text(yaml.safe_dump(topology, sort_keys=False))
        shop("deploy", "apply", "--overwrite")
        self.nodes = shop.nodes()
        [login] = runbooks.extract_commands(
            re.search(r"```sh\n.*?```", (ROOT / "docs/operators/monitoring.md").read_text(), re.S)[0]
        )
        self.run(login)
        (shop.directory / "password").write_text("a-long-password-for-lilei")
        self.shell(f"""set -e
            config-center app add runbooks
            echo one | config-center publish {CONFIG} --file -
            config-center delete {CONFIG} --yes
            config-center notify add team --address https://receiver.invalid/
            config-center user add lilei --password-file password
            export XDG_CONFIG_HOME=$PWD/lilei CONFIG_CENTER_SERVER=https://{VIRTUAL_IP} CONFIG_CENTER_CA_FILE={shop.ca_file}
            if echo wrong | config-center login --username lilei --password-stdin; then false; fi
            config-center login --username lilei --password-file password
            if config-center user list; then false; fi""")
        self.values["ID"] = self.json("key add runbooks --all-environments")["id"]
        wait_until(lambda: self.query("config_center_backup_success_total > 0"), "a backup was made")
        wait_until(lambda: self.query("config_center_maintenance_success_total > 0"), "a node was maintained")
        wait_until(lambda: self.query("job:config_center_http_slow:ratio_rate1h"), "there are rates")
        leader = self.leader()
        self.nodes = [leader] + [host for host in shop.nodes() if host != leader]  # app1 has the backups
        yield
        shop.file.write_text(before)
        shop("deploy", "apply", "--overwrite")

    def run_all(self):
        """Returns the errors. A command that changes something runs in a state where it is right, and is undone."""
        errors = []
        special = {
            "damaged-state/reason": self._with_corrupt_state,
            " BACKUP ": self._with_backup,
            "change (show|resume|stop) NUMBER|instances --change": self._with_paused_change,
            "rollback --change": self._with_published_change,
            "notify test": lambda command: self.run(command, expect=1),  # it shows why the receiver fails
            "ldap check": lambda command: self.run(command, expect=1),  # it shows that there is no directory
            "user password": lambda command: self.run(command, "--password-file password"),
            "pg_drop_replication_slot": self._with_slot,
            "config-center deploy maintenance run$": lambda command: self.run(command, "--dry-run"),  # needs a mirror
            "cluster remove": lambda command: self._for_follower(command, "--dry-run"),
            "key delete|notify delete": lambda command: self.run(command, "--yes"),
            "cluster transfer": self._for_follower,
            "config-center deploy stop": self._run_then_start,
            "ip address add": self._without_keepalived,
            "scale out": self._run_then_scale_in,
            "scale in": self._run_then_scale_out,
            "failover cache": lambda command: self.run(command, "--yes"),
            "failover database$": self._run_then_switch_back,
            "failover database --lost": self._with_lost_primary,
        }

        def position(command):
            return next((at for at, pattern in enumerate(special) if re.search(pattern, command)), -1)

        for command in sorted(runbooks.commands(), key=position):
            try:
                [*special.values(), self.run][position(command)](command)
            except AssertionError as error:
                errors.append(str(error))
        return errors

    def _with_corrupt_state(self, command):
        directory = "/var/lib/config-center/damaged-state"
        with self.shop.testbed.temporary_change(
            self.nodes[0], f"mkdir {directory}; echo a test >{directory}/reason", f"rm -r {directory}"
        ):
            self.run(command)

    def _with_backup(self, command):
        listed = self.shop.testbed.run(self.nodes[0], f"{ON_NODE} backup list {SETTINGS} -o json")
        self.values["BACKUP"] = pathlib.PurePath(max(re.findall(r'"([^"]+\.ccbackup)"', listed))).name
        self.run(command)

    def _open_change(self, options):
        """Returns the number of a new change to a config of its own."""
        config = f"dev/runbooks/default/{uuid.uuid4().hex}.txt"
        self.shell(f"echo one | config-center publish {config} --file -")
        (self.shop.directory / "content").write_text("two\n")
        return self.json(f"change open {config} --file content {options}")["number"]

    def _with_paused_change(self, command):
        number = self._open_change("--steps 50%,100% --every 1h")
        self.shell(f"config-center change pause {number}")
        self.run(command.replace("NUMBER", str(number)))
        if "change stop" not in command:
            self.shell(f"config-center change stop {number}")

    def _with_published_change(self, command):
        number = self._open_change("--title runbooks")
        self.shell(f"config-center change publish {number} --yes")
        self.run(command.replace("NUMBER", str(number)), "--yes")

    def _with_slot(self, command):
        primary = self.shop.component("database")["primary"]
        self.shop.testbed.run(
            primary, "runuser -u postgres -- psql -c \"select pg_create_physical_replication_slot('other')\""
        )
        self.run(command)

    def _for_follower(self, command, extra=""):
        [series] = self.query(f'config_center_info{{host="{self.nodes[1]}"}}')
        self.values["NODE"] = series["labels"]["node_id"]
        self.run(command, extra)

    def _run_then_start(self, command):
        self.run(command, "--yes")
        self.shop("deploy", "start")

    def _without_keepalived(self, command):
        testbed = self.shop.testbed
        stop, start = "systemctl stop keepalived", "systemctl start keepalived"
        with (
            testbed.temporary_change("lb2", stop, start),
            testbed.temporary_change("lb1", stop, f"ip address del {VIRTUAL_IP}/24 dev eth0; {start}"),
        ):
            self.run(command)
        self.shop.wait_for_virtual_ip()

    def _run_then_scale_in(self, command):
        self.run(command)
        self.shop("deploy", "scale", "in", "--host", ",".join(self.spare), "--yes")

    def _run_then_scale_out(self, command):
        replica = self.substitute("db2")
        self.run(command, "--yes")
        self.shop("deploy", "scale", "out", "--component", "database", "--host", replica)

    def _run_then_switch_back(self, command):
        primary = self.substitute("db1")
        self.run(command, "--yes")
        self.shop("deploy", "failover", "database", "--to", primary, "--yes")

    def _with_lost_primary(self, command):
        primary = self.substitute("db1")
        self.shop.testbed("crash", primary)
        try:
            self.run(command, "--yes")
        finally:
            self.shop.testbed("start", primary)
        self.shop("deploy", "apply")
        self.shop("deploy", "failover", "database", "--to", primary, "--yes")
