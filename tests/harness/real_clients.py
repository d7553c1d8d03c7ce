"""Real clients that follow prod/shop, each with an address of its own. They print a line for each value that they get."""

import functools
import os
import pathlib
import re
import subprocess
import sys
import tempfile
import threading
import time

from harness import TESTS
from harness.node import BINARY, KILL_WITH_PARENT, wait_until
from harness.public_clients import go, java, java_with_pom
from harness.source_address_proxy import SourceAddressProxy

ADDRESS = "prod/shop/default/application.properties"
HERE = pathlib.Path(__file__).parent
SMALL_JVM = ["-Xmx96m", "-Xss512k", "-XX:-UsePerfData"]
_built = tempfile.TemporaryDirectory()


def content(value):
    """The programs of other tests print one of these keys."""
    return f"greeting={value}\nvalue={value}\n"


@functools.cache
def jvm(clients, source, *properties):
    return [*java(tempfile.mkdtemp(dir=_built.name), clients, TESTS / source, *properties), *SMALL_JVM]


@functools.cache
def jvm_with_spring_consul():
    sources = HERE / "spring_consul"
    directory = tempfile.mkdtemp(dir=_built.name)
    return [*java_with_pom(directory, sources / "pom.xml", [sources / "SpringConsul.java"]), *SMALL_JVM]


@functools.cache
def go_program(clients, package):
    program = pathlib.Path(_built.name, package)
    go(TESTS / clients, program, f"./{package}")
    return program


def properties(values):
    return [f"-D{name}={value}" for name, value in values.items()]


def apollo_java(client):
    values = {"app.id": "shop", "host.ip": client.address, "apollo.meta": f"{client.url}/apollo/prod"}
    values |= {"apollo.cache-dir": client.directory, "apollo.access-key.secret": client.token}
    return [*jvm("apollo", "apollo_clients/Instance.java"), *properties(values), "Instance"]


def agollo(client):
    return [go_program("apollo_clients", "instance"), f"{client.url}/apollo/prod", "shop", client.token, client.address]


def nacos(client, version):
    values = dict.fromkeys(("user.home", "JM.LOG.PATH", "JM.SNAPSHOT.PATH"), client.directory)
    values |= {"com.alibaba.nacos.client.local.ip": client.address, "contextPath": f"{client.path}/nacos"}
    start = jvm("nacos", "nacos_clients/NacosInstance.java", f"-Dnacos.version={version}")
    return [*start, *properties(values), "NacosInstance", f"{client.address}:{client.port}", "shop", client.token]


def nacos_http(client):
    return nacos(client, "1.4.8")


def nacos_grpc(client):
    return nacos(client, "2.5.2")


def spring_options(values):
    defaults = {"application.name": "shop", "main.banner-mode": "off"}
    return [*(f"--spring.{name}={value}" for name, value in (defaults | values).items()), "--logging.level.root=off"]


def spring_config(client):
    """It refreshes itself twice a second."""
    values = {"config.import": f"configserver:{client.url}/spring/prod"}
    values |= {"cloud.config.username": "key", "cloud.config.password": client.token}
    return [*jvm("spring", "spring_clients/Follower.java"), "Follower", *spring_options(values)]


def spring_consul(client):
    consul_options = {"acl-token": client.token, "prefixes": "prod", "format": "properties"}
    consul_options["data-key"] = "default/application.properties"
    values = {f"cloud.consul.config.{name}": value for name, value in consul_options.items()}
    values["config.import"] = f"consul:{client.address}:{client.port}"
    return [*jvm_with_spring_consul(), "SpringConsul", *spring_options(values)]


def consul_go(client):
    return [go_program("consul_clients", "follower"), ADDRESS]


def agent(client, program=BINARY):
    """It captures the output of its command, so the command writes to that of the agent."""
    show = f"cat {client.directory}/file >/proc/$PPID/fd/1"
    return [program, "agent", "--file", f"{ADDRESS}={client.directory}/file", "--command", show]


def watch(client):
    return [BINARY, "watch", ADDRESS, "--initial", "--exec", "cat"]


def python_library(client, root=TESTS.parent):
    program = root / "examples/python"
    return ["env", f"PYTHONPATH={root}/clients/python/src", sys.executable, "-B", *program.glob("*.py")]


def event_stream(client):
    return [sys.executable, HERE / "event_stream.py", f"{client.url}/v1/configs/{ADDRESS}", client.token]


class RealClient:
    """`kind` is one of the functions above. `server` has a port and a path, at 127.0.0.1."""

    def __init__(self, kind, directory, address, server, token):
        self.kind, self.directory, self.address, self.token = kind, directory, address, token
        self.port, self.path = server.port, getattr(server, "path", "")
        self.url = f"http://{address}:{self.port}{self.path}"
        self.values = []  # (value, when it came)
        directory.mkdir()
        command = [*KILL_WITH_PARENT, *map(str, kind(self))]
        self._own_address = SourceAddressProxy(address, (self.port, self.port + 1000))
        variables = {name: value for name, value in os.environ.items() if not name.lower().endswith("_proxy")}
        variables |= {"HOME": str(directory), "CONFIG_CENTER_SERVER": self.url, "CONFIG_CENTER_TOKEN": token}
        variables |= {"CONSUL_HTTP_ADDR": self.url, "CONSUL_HTTP_TOKEN": token}
        self._process = subprocess.Popen(
            command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, cwd=directory, env=variables
        )
        self._output = []
        self._reader = threading.Thread(target=self._read, daemon=True)
        self._reader.start()

    def _read(self):
        for line in self._process.stdout:
            self._output.append(line)
            if (found := re.match(r"(?:value=|greeting[=:] ?)(\S+)", line)) and found[1] != self.value:
                self.values.append((found[1], time.monotonic()))

    @property
    def value(self):
        return self.values[-1][0] if self.values else None

    def wait_for_value(self, value, seconds=30):
        """Waits until it has the value, and returns when that came."""
        try:
            wait_until(lambda: self.value == value or self._process.poll() is not None, f"it gets {value}", seconds)
            assert self.value == value, "it has ended"
        except AssertionError as error:
            raise AssertionError(f"{self.kind.__name__}: {error}\n{''.join(self._output)[-3000:]}") from None
        return self.values[-1][1]

    def close(self):
        self._process.kill()
        self._process.wait()
        self._own_address.close()
