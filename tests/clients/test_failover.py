"""Public clients of Apollo, Spring Cloud Config and Consul behind the load balancer of examples/three-nodes get each
change while leaders fail, the older content after a restore of the cluster, and later changes."""

import contextlib
import os
import subprocess
import threading

from harness import TESTS
from harness.client import Client, config_path, log_in
from harness.cluster.restore import restore_command, restore_nodes, start
from harness.load_balancer import LoadBalancer
from harness.node import KILL_WITH_PARENT, wait_until
from harness.public_clients import go, java

ADDRESS = "dev/shop/default/application.properties"


class Application:
    """A program that prints "greeting=WORD" at its start and after each change."""

    def __init__(self, directory, *command, **variables):
        self.greetings, self._output, self._errors = [], [], directory / "errors"
        with open(self._errors, "w") as errors:
            self._process = subprocess.Popen(
                [*KILL_WITH_PARENT, *map(str, command)],
                stdout=subprocess.PIPE,
                stderr=errors,
                text=True,
                cwd=directory,
                env={**os.environ, "HOME": str(directory), "LANG": "C.UTF-8", **variables},
            )
        self._reader = threading.Thread(target=self._read, daemon=True)
        self._reader.start()

    def _read(self):
        for line in self._process.stdout:  # libraries write there, too
            self._output.append(line)
            if line.startswith("greeting="):
                self.greetings.append(line.strip().removeprefix("greeting="))

    def output(self):
        return "".join(self._output)[-4000:] + self._errors.read_text()[-4000:]

    def wait(self, greetings):
        """Waits until the client has printed exactly these lines in this order."""

        def has_printed():
            assert self._process.poll() is None, f"the program has ended by itself:\n{self.output()}"
            assert self.greetings == greetings[: len(self.greetings)], self.output()
            return len(self.greetings) == len(greetings)

        wait_until(has_printed, f"a program gets {greetings[-1]}", 180)

    def close(self):
        self._process.kill()
        self._process.wait()
        self._reader.join()
        self._process.stdout.close()


def apollo(directory, url, key):
    return Application(
        directory,
        *java(directory, "apollo", TESTS / "apollo_clients/Follower.java"),
        "-Dapp.id=shop",
        f"-Dapollo.meta={url}/apollo/dev",
        f"-Dapollo.cache-dir={directory}",
        f"-Dapollo.access-key.secret={key}",
        "Follower",
    )


def spring(directory, url, key):
    return Application(
        directory,
        *java(directory, "spring", TESTS / "spring_clients/Follower.java"),
        "Follower",
        "--spring.application.name=shop",
        f"--spring.config.import=configserver:{url}/spring/dev",
        "--spring.cloud.config.username=key",
        f"--spring.cloud.config.password={key}",
        "--spring.main.banner-mode=off",
        "--logging.level.root=off",
    )


def consul(directory, url, key):
    go(TESTS / "consul_clients", directory / "follower", "./follower")
    return Application(directory, directory / "follower", ADDRESS, CONSUL_HTTP_ADDR=url, CONSUL_HTTP_TOKEN=key)


def test_clients_miss_no_change_when_leaders_fail_and_the_cluster_is_restored(make_cluster, tmp_path):
    cluster = make_cluster()
    admin = log_in(cluster[1])
    admin.publish(ADDRESS, b"greeting=first\n")
    key = admin.post("/v1/keys", {"application": "shop", "environment": "dev"}, expect=201).json()["key"]
    with contextlib.ExitStack() as closing:
        balancer = LoadBalancer(tmp_path / "balancer", [node.port for node in cluster])
        closing.callback(balancer.close)
        balancer.start()
        applications = []
        for client in (apollo, spring, consul):
            (tmp_path / client.__name__).mkdir()
            applications.append(client(tmp_path / client.__name__, f"http://{balancer.address}", key))
            closing.callback(applications[-1].close)

        def publish(greeting):
            client = Client(balancer, cluster.token, validate=False)
            wait_until(
                lambda: client.put(config_path(ADDRESS), f"greeting={greeting}\n").status in (200, 201),
                f"{greeting} is published",
                60,
            )

        def wait_all_print(*greetings):
            for application in applications:
                application.wait(list(greetings))

        wait_all_print("first")
        command = restore_command(cluster, tmp_path)
        backup = command.json("backup", "create", tmp_path / "one.ccbackup", "--data-dir", cluster[1].data)["file"]

        for greetings in (("first", "second"), ("first", "second", "third")):
            killed = cluster.wait_leader()
            cluster[killed].kill()
            publish(greetings[-1])
            wait_all_print(*greetings)
            cluster[killed].start()
            cluster.wait_caught_up()
        assert "no refresh" not in applications[1].output(), "there was a node to read from at any time"

        restore_nodes(command, cluster, backup, cluster.nodes, tmp_path)
        start(cluster)
        wait_all_print("first", "second", "third", "first")
        publish("fourth")
        wait_all_print("first", "second", "third", "first", "fourth")
