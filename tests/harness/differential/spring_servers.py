"""The real Spring Cloud Config Server beside a node, and the comparison of their responses."""

import http.client
import io
import itertools
import json
import os
import re
import shutil
import subprocess
import types
import zipfile

import pytest
import yaml

from harness import TESTS
from harness.client import Client, log_in
from harness.differential.spring_repositories import APPLICATIONS
from harness.machine import require_program
from harness.node import Node, free_port, wait_until
from harness.public_clients import FAST_START_JVM_OPTIONS, class_path

_numbers = itertools.count(1)


def file_to_config(file):
    """(application, config name) of a file of a repository. Other files than those of applications are shared."""
    for application in APPLICATIONS:
        if re.match(rf"{application}[-.]", file):
            return application, "application" + file.removeprefix(application)
    return "application", file


class Servers:
    def __init__(self, directory, original, node):
        self.directory, self.original, self.admin = directory, original, log_in(node, validate=False)

    def load(self, branches):
        """Gives both servers these files: {label: {name: content}}."""
        self.environment = f"e{next(_numbers)}"
        self.admin.put(f"/v1/environments/{self.environment}", {}, expect=201)
        shutil.rmtree(self.directory, ignore_errors=True)
        configs = {}
        for label, files in branches.items():
            cluster = "default" if label == "main" else label
            # A label exists for the applications that have its cluster.
            configs |= {f"{name}/{cluster}/branch.txt": label for name in ["application", "unknown", *APPLICATIONS]}
            for name, content in files.items():
                (self.directory / label / name).parent.mkdir(parents=True, exist_ok=True)
                (self.directory / label / name).write_text(content)
                application, config = file_to_config(name)
                configs[f"{application}/{cluster}/{config}"] = content
        packed = io.BytesIO()
        with zipfile.ZipFile(packed, "w") as archive:
            for name, content in configs.items():
                archive.writestr(name, content)
        # Spring's server takes any files, also those whose merge the node would ask to have declared.
        emergency = {"X-Config-Emergency": "a test"}
        self.admin.post(f"/v1/import/{self.environment}", packed.getvalue(), headers=emergency, expect=200)

    def fetch(self, path, accept="*/*"):
        """What the responses of Spring's server and of the node mean."""
        headers = {"Accept": accept}
        theirs = self.original.get(path, headers=headers)
        ours = self.admin.get(f"/spring/{self.environment}{path}", headers=headers)
        assert ours.status < 500, ours
        return normalize_response(path, theirs, is_ours=False), normalize_response(path, ours, is_ours=True)


@pytest.fixture(scope="module")
def servers(tmp_path_factory):
    require_program("java")
    require_program("mvn")
    directory = tmp_path_factory.mktemp("spring")
    port = free_port()
    settings = {
        "server.address": "127.0.0.1",
        "server.port": port,
        "logging.level.org.springframework.cloud.config.server": "off",
        "spring.profiles.active": "native",
        "spring.cloud.config.server.native.search-locations": f"file:{directory}/repository/{{label}}/",
        "spring.cloud.config.server.native.default-label": "main",
        "spring.cloud.config.server.native.add-label-locations": "false",
    }
    command = [shutil.which("java"), *FAST_START_JVM_OPTIONS, "-Xms256m", "-Xmx256m", "-Dfile.encoding=UTF-8"]
    command += ["-cp", class_path(TESTS / "differential/spring_server/pom.xml")]
    command += ["org.springframework.cloud.config.server.ConfigServerApplication"]
    command += [f"--{name}={value}" for name, value in settings.items()]
    original = Client(types.SimpleNamespace(host="127.0.0.1", port=port), validate=False)

    def is_ready():
        assert process.poll() is None, (directory / "log").read_text()
        try:
            return original.get("/shop/default").status == 200
        except OSError, http.client.HTTPException:
            return False

    node = Node(directory / "node", security_anonymous_read="true")  # as Spring's server is open
    with open(directory / "log", "w") as log:
        # The server looks for placeholders and profiles in its variables, too.
        process = subprocess.Popen(command, cwd=directory, env={}, stdout=log, stderr=log)
    try:
        wait_until(is_ready, "Spring's server responds", seconds=300)
        yield Servers(directory / "repository", original, node.start())
    finally:
        process.kill()
        process.wait()
        node.close()


def normalize_response(path, response, is_ours):
    """(kind of response, a value to compare)"""
    if response.status != 200:
        return ("not found" if response.status == 404 else "refused"), None
    name, _, query = path.partition("?")
    if name.count("/") > 3 or "useDefaultLabel" in query:
        return "file", response.text
    if name.endswith(".properties"):
        return "properties", sorted((unescape_properties(response.text) if is_ours else response.text).splitlines())
    if name.endswith(".json"):
        return "json", canonical_json(response.json())
    if name.endswith((".yml", ".yaml")):
        return "yaml", canonical_json(yaml.load(response.text, yaml.CSafeLoader))
    body = response.json()
    return "sources", [body["name"], body["profiles"], body["label"], *merge_sources(body["propertySources"], is_ours)]


def canonical_json(value):
    """In Python, 1, 1.0 and True are equal."""
    return json.dumps(value, sort_keys=True, ensure_ascii=False, default=repr)


def unescape_properties(properties):
    """The node's `key=value` as `key: value` without escapes, as Spring's server writes it."""
    lines = (line.replace("=", ": ", 1) for line in properties.splitlines())
    return re.sub(r"\\(.)", lambda escape: {"n": "\n"}.get(escape[1], escape[1]), "\n".join(lines))


def merge_sources(sources, is_ours):
    """[(config, its keys)], the first wins. Documents of a file that follow each other are merged as Spring Boot binds
    them: the node sends them as one source."""

    def config(source):
        if is_ours:
            _, application, _, name = source["name"].split(" (")[0].split("/", 3)
            return application, name
        return file_to_config(os.path.normpath(re.search(r"/repository/\w+/([^]]+)", source["name"])[1]))

    for name, documents in itertools.groupby((source for source in sources if source["source"]), config):
        keys = {}
        for document in documents:
            known = {key.split("[")[0] for key in keys}
            keys |= {key: value for key, value in document["source"].items() if key.split("[")[0] not in known}
        yield (
            name,
            canonical_json({key: value["value"] if isinstance(value, dict) else value for key, value in keys.items()}),
        )
