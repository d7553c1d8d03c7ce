"""The Java artifacts of a release, and script/publish-java against a stand-in for Maven Central."""

import base64
import hashlib
import http.server
import io
import json
import os
import re
import subprocess
import threading
import zipfile
from xml.etree import ElementTree

import pytest

from harness import ROOT
from harness.conformance.subjects import VERSION, copy_sources
from harness.public_clients import java_with_pom, run

pytestmark = pytest.mark.long

REPOSITORY = "https://git.example.org/owner/config-center"
JAVA_LIBRARIES = "config-center-client", "config-center-spring-boot-starter"
JAVA_FILES = {f"config-center-parent-{VERSION}.pom": "config-center-parent"} | {
    f"{artifact}-{VERSION}{suffix}": artifact
    for artifact in JAVA_LIBRARIES
    for suffix in (".pom", ".jar", "-sources.jar", "-javadoc.jar")
}


@pytest.fixture(autouse=True, params=["java"])
def language(request):
    """With this parameter, the tests run only if Java is among the subjects."""
    return request.param


@pytest.fixture(scope="module")
def clone(tmp_path_factory):
    """A repository in which the Java artifacts have been built, as the release workflow does it."""
    scripts = "script/package-libraries", "script/publish-java"
    clone = copy_sources(tmp_path_factory.mktemp("packages") / "clone", "clients", *scripts, "VERSION")
    pom = clone / "clients/java/pom.xml"
    pom.write_text(pom.read_text().replace("https://config-center.example", REPOSITORY))
    run("git", "init", "--quiet", clone)
    run("git", "add", ".", cwd=clone)
    run(clone / "script/package-libraries", "java")
    return clone


def test_jars_are_built_with_license_sources_and_javadoc(clone):
    out = clone / "build/libraries"
    assert {str(file.relative_to(out)) for file in out.glob("*/*")} == {f"java/{name}" for name in JAVA_FILES}
    for artifact in JAVA_LIBRARIES:
        for suffix, required in {"": "META-INF/LICENSE", "-sources": ".java", "-javadoc": "index.html"}.items():
            with zipfile.ZipFile(out / f"java/{artifact}-{VERSION}{suffix}.jar") as jar:
                assert any(name.endswith(required) for name in jar.namelist()), jar.filename


def test_poms_have_what_maven_central_requires(clone):
    poms = {file.name: ElementTree.parse(file) for file in clone.glob("build/libraries/java/*.pom")}
    for name, pom in poms.items():
        assert pom.findtext("{*}name") and pom.findtext("{*}description"), name
    parent = poms[f"config-center-parent-{VERSION}.pom"]
    assert parent.findtext("{*}licenses/{*}license/{*}url") and parent.findtext("{*}developers/{*}developer/{*}name")
    assert parent.findtext("{*}url") == parent.findtext("{*}scm/{*}url") == REPOSITORY


class Portal(http.server.BaseHTTPRequestHandler):
    """Stands in for the publisher API of Maven Central. It keeps the bundle, and reports `server.states` in order."""

    def do_POST(self):
        body = self.rfile.read(int(self.headers["Content-Length"]))
        if self.headers["Authorization"] != f"Bearer {base64.b64encode(b'user:token').decode()}":
            status, answer = 401, "Invalid token"
        elif self.path == "/api/v1/publisher/status?id=42":
            status, answer = 200, json.dumps({"deploymentState": self.server.states.pop(0)})
        else:
            assert re.fullmatch(r"/api/v1/publisher/upload\?.*publishingType=AUTOMATIC", self.path)
            headers, _, rest = body.partition(b"\r\n\r\n")
            assert b'name="bundle"' in headers
            self.server.bundle = rest.rpartition(b"\r\n--")[0]
            status, answer = 201, "42"
        self.send_response(status)
        self.end_headers()
        self.wfile.write(answer.encode())


@pytest.fixture(scope="module")
def gpg(tmp_path_factory):
    """The command line of a gpg that has a new key with a passphrase."""
    home = tmp_path_factory.mktemp("gpg")
    command = "gpg", "--homedir", home, "--batch", "--quiet", "--pinentry-mode", "loopback", "--passphrase", "secret"
    run(*command, "--quick-generate-key", "release@example.org", "ed25519", "sign")
    yield command
    run("gpgconf", "--homedir", home, "--kill", "gpg-agent")


def publish_java(clone, gpg, states, artifacts="build/libraries/java", password="token"):
    """Returns the result of script/publish-java, and the bundle that it has uploaded."""
    with http.server.HTTPServer(("127.0.0.1", 0), Portal) as server:
        server.states, server.bundle = states, None
        threading.Thread(target=server.serve_forever, daemon=True).start()
        variables = {
            "MAVEN_CENTRAL_URL": f"http://127.0.0.1:{server.server_port}",
            "MAVEN_CENTRAL_USERNAME": "user",
            "MAVEN_CENTRAL_PASSWORD": password,
            "MAVEN_SIGNING_KEY": run(*gpg, "--armor", "--export-secret-keys"),
            "MAVEN_SIGNING_PASSPHRASE": "secret",
        }
        command = ["script/publish-java", artifacts]
        result = subprocess.run(command, cwd=clone, env=os.environ | variables, capture_output=True, text=True)
        server.shutdown()
    return result, server.bundle


def test_java_bundle_is_signed_and_a_project_can_use_it(clone, gpg, tmp_path):
    result, bundle = publish_java(clone, gpg, ["VALIDATING", "PUBLISHING"])
    assert result.returncode == 0, result.stderr
    repository = tmp_path / "repository"
    zipfile.ZipFile(io.BytesIO(bundle)).extractall(repository)
    assert sum(file.is_file() for file in repository.rglob("*")) == 4 * len(JAVA_FILES)
    for name, artifact in JAVA_FILES.items():
        file = repository / "io/github/configcenter" / artifact / VERSION / name
        run(*gpg, "--verify", f"{file}.asc", file)
        for algorithm in "md5", "sha1":
            checksum = file.with_name(f"{name}.{algorithm}").read_text().strip()
            assert checksum == hashlib.new(algorithm, file.read_bytes()).hexdigest()

    # An empty local repository proves that the artifacts come from the bundle, and not from an earlier `mvn install`.
    pom = tmp_path / "pom.xml"
    pom.write_text(f"""<project>
      <modelVersion>4.0.0</modelVersion><groupId>example</groupId><artifactId>shop</artifactId><version>1</version>
      <repositories><repository><id>bundle</id><url>{repository.as_uri()}</url></repository></repositories>
      <dependencies><dependency>
        <groupId>io.github.configcenter</groupId><artifactId>config-center-spring-boot-starter</artifactId><version>{VERSION}</version>
      </dependency></dependencies>
    </project>""")
    java = java_with_pom(tmp_path, pom, [ROOT / "examples/java/Main.java"], f"-Dmaven.repo.local={tmp_path}/local")
    assert {os.path.basename(jar) for jar in java[-1].split(":")[1:]} == {f"{a}-{VERSION}.jar" for a in JAVA_LIBRARIES}


def test_java_publishing_fails_unless_it_is_accepted(clone, gpg):
    result, _ = publish_java(clone, gpg, ["FAILED"])
    assert result.returncode == 1 and "FAILED" in result.stderr
    result, _ = publish_java(clone, gpg, [], password="wrong")
    assert result.returncode == 1 and "Invalid token" in result.stderr


def test_java_poms_with_the_placeholder_are_not_published(clone, gpg, tmp_path):
    (tmp_path / f"config-center-parent-{VERSION}.pom").write_text((ROOT / "clients/java/pom.xml").read_text())
    result, bundle = publish_java(clone, gpg, [], artifacts=tmp_path)
    assert result.returncode == 2 and "placeholder" in result.stderr and bundle is None
