"""Instances of tests/starter/Shop.java: executable jars with our Spring Boot starter and one client each."""

import contextlib
import dataclasses
import http.client
import json
import pathlib
import shutil
import threading
import zipfile
from collections.abc import Callable

from harness import public_clients
from harness.changes import CHANGES, change_path
from harness.frameworks.center import SHOP, Center
from harness.frameworks.programs import Program, eventually
from harness.node import wait_until
from harness.ports import Ports
from harness.source_address_proxy import SourceAddressProxy

ROOT = pathlib.Path(__file__).resolve().parents[2]
SERVICE = ROOT / "tests/starter"
MAIN = SHOP + "application.properties"
SHARED = "prod/application/default/"


@dataclasses.dataclass
class Setup:
    """How an application is built and connected."""

    maven: list[str]
    second: str  # the address of a config that it reads besides MAIN
    properties: Callable[[str, str, str], dict]  # of the node's host and port, the access key and its own IP address


def build_starter(directory):
    """Returns the jars of the starter and its library."""
    shutil.copytree(ROOT / "clients/java", directory, ignore=shutil.ignore_patterns("target"), dirs_exist_ok=True)
    public_clients.run("mvn", "--batch-mode", "--quiet", "--file", directory, "package", "-Dmaven.test.skip")
    return list(directory.glob("*/target/config-center-*.jar"))


def build_service(directory, setup, starter):
    """Returns an executable jar, with the libraries nested in it as Spring Boot's Maven plugin does it."""
    classes, jar, pom = directory / "classes", directory / "shop.jar", SERVICE / "pom.xml"
    names = ["Shop", "ApolloListener", "OwnHttpClient"] if "-Papollo" in setup.maven else ["Shop"]
    public_clients.java_with_pom(classes, pom, [SERVICE / f"{name}.java" for name in names], *setup.maven)
    with zipfile.ZipFile(jar, "w") as archive:
        for folder in ("BOOT-INF", "BOOT-INF/classes", "BOOT-INF/classes/shop", "BOOT-INF/lib"):
            archive.writestr(folder + "/", "")
        for file in classes.glob("shop/*.class"):
            archive.write(file, f"BOOT-INF/classes/shop/{file.name}")
        customizers = "BOOT-INF/classes/META-INF/services/com.ctrip.framework.apollo.spi.ApolloInjectorCustomizer"
        archive.writestr(customizers, "shop.OwnHttpClient\n")
        for library in [*starter, *map(pathlib.Path, public_clients.class_path(pom, *setup.maven).split(":"))]:
            if not library.name.startswith("spring-boot-loader"):
                archive.write(library, f"BOOT-INF/lib/{library.name}")
                continue
            with zipfile.ZipFile(library) as loader:
                for name in loader.namelist():
                    if name.startswith(("org/", "META-INF/services/")):
                        archive.writestr(name, loader.read(name))
        launcher = next(name for name in archive.namelist() if name.endswith("/JarLauncher.class"))
        main = launcher.removesuffix(".class").replace("/", ".")
        archive.writestr("META-INF/MANIFEST.MF", f"Main-Class: {main}\nStart-Class: shop.Shop\n")
    return jar


class Instance:
    """One process with its own IP address, and customers that send ten requests a second."""

    def __init__(self, fleet, directory, ip):
        self.ip, self.port, self._is_closed = ip, fleet.ports.take(), threading.Event()
        center = fleet.center.port
        self._directory, self._node_ports, self._starts = directory, [center, center + 1000], 1
        self.connect()
        properties = {
            "spring.application.name": "shop",
            "server.address": ip,
            "server.port": self.port,
            "management.endpoints.web.exposure.include": "health,refresh",
            "jasypt.encryptor.password": "only for the tests",
            **dict.fromkeys(["user.home", "java.io.tmpdir", "apollo.cache-dir"], directory),
            **fleet.setup.properties(f"{ip}:{center}", fleet.key, ip),
        }
        options = [*public_clients.FAST_START_JVM_OPTIONS, *(f"-D{key}={value}" for key, value in properties.items())]
        # Spring Boot logs to standard output, and a failed test shows standard error.
        self._command = ["sh", "-c", 'exec "$@" >&2', "sh", "java", "-Xmx256m", *options, "-jar", fleet.jar]
        self.program = Program(directory, self._command, {})
        threading.Thread(target=self._send_requests, daemon=True).start()

    def connect(self) -> None:
        """Lets the process reach the node."""
        self._proxy = SourceAddressProxy(self.ip, self._node_ports)

    def restart(self, *, is_offline: bool, option: str = "") -> Program:
        """Kills the process, and returns a new one that has the same files, and this option of the JVM."""
        self.program.close()
        self._proxy.close()
        if not is_offline:
            self.connect()
        self._starts += 1
        directory = self._directory / f"start-{self._starts}"
        self.program = Program(directory, self._command, {"HOME": str(self._directory), "JDK_JAVA_OPTIONS": option})
        return self.program

    def order(self):
        """The response to a request, its status if it fails, or None without one."""
        try:
            with contextlib.closing(http.client.HTTPConnection(self.ip, self.port, timeout=30)) as connection:
                connection.request("GET", "/order")
                response = connection.getresponse()
                return json.load(response) if response.status == 200 else response.status
        except OSError, http.client.HTTPException:
            return None

    def close(self):
        self._is_closed.set()
        self.program.close()
        self._proxy.close()

    def _send_requests(self):
        while not self._is_closed.wait(0.1):
            self.order()


class Fleet:
    """A node, and two instances. Once it has started, each change goes to one instance first."""

    def __init__(self, directory, setup, jar):
        self.setup, self.jar, self.instances, self.ports = setup, jar, [], Ports()
        self._directory = directory
        self.center = Center(directory / "node", notifications_receivers="any")

    def start(self, contents):
        self.admin = self.center.start().admin
        for address, content in contents.items():
            self.center.publish(address, content)
        self.key = self.center.key(None)
        for number in (1, 2):
            self.instances.append(Instance(self, self._directory / f"shop-{number}", f"127.0.8.{number}"))
        for instance in self.instances:
            instance.program.wait_for_log("Started Shop", 120)
            if "-Pspring" in self.setup.maven:
                address = f"http://{instance.ip}:{instance.port}"
                subscription = {"environment": "prod", "form": "spring-refresh", "address": address}
                self.admin.put(f"/v1/notifications/subscriptions/at-{instance.ip}", subscription, expect=201)
        wait_until(self._is_running, "all instances report that they run the config")
        return self

    def start_rollout(self, contents, interval):
        """Begins to change configs in two steps, and returns the change."""
        steps = {"instances": 1, "percents": [100], "interval": interval, "then_publish": True}
        body = {
            "edits": [{"address": address, "content": content} for address, content in contents.items()],
            "targeting": {"name": "canary", "steps": steps},
        }
        return self.admin.post(CHANGES, body, expect=201).json()

    def roll_out(self, contents, interval):
        """Returns the change once it has ended or paused."""
        path = change_path(self.start_rollout(contents, interval))

        def ended():
            change = self.admin.get(path, expect=200).json()
            return change["state"] != "rolling_out" and change

        return wait_until(ended, "the rollout ends", 60)

    def roll_out_until_stopped(self, contents):
        """Returns why the change has failed."""
        change = self.roll_out(contents, "30s")
        # One application can only pause the change of a shared config.
        is_shared = any(address.startswith(SHARED) for address in contents)
        assert change["state"] == ("paused" if is_shared else "stopped")
        if is_shared:
            self.stop(change)
        return change["stop"]

    def stop(self, change):
        self.admin.post(change_path(change, "stop"), {}, expect=200)

    def orders(self):
        return [instance.order() for instance in self.instances]

    def wait_for_orders(self, expected):
        eventually(self.orders, [expected] * len(self.instances))

    def close(self):
        for instance in self.instances:
            instance.close()
        self.center.close()
        self.ports.close()

    def _is_running(self):
        states = [instance["state"] for instance in self.admin.items("/v1/instances", address=MAIN)]
        return states == ["applied"] * len(self.instances)
