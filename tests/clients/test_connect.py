"""docs/users/connect.md: its examples read a config, and have the new value after a publish. So do the programs in
apollo.md and consul.md. tests/conformance/test_pages.py runs those with our own libraries."""

import os
import pathlib
import re
import shutil
import subprocess

import pytest

from harness import ROOT, doc_examples
from harness.client import log_in
from harness.conformance.subjects import copy_sources
from harness.machine import needs_namespaces, require_program
from harness.node import BINARY, TIMEOUT_FACTOR, Node
from harness.ports import Ports
from harness.public_clients import go, java, python, run


@pytest.fixture(scope="module")
def node(tmp_path_factory):
    ports = Ports()
    node = Node(
        tmp_path_factory.mktemp("connect"), server_port=ports.take(paired_offset=1000), protocols_nacos="true"
    ).start()
    yield node
    node.stop()
    node.check_log()
    ports.close()


@pytest.fixture(scope="module")
def admin(node):
    return log_in(node)


def publish(admin, greeting):
    admin.publish("prod/shop/default/application.properties", f"greeting={greeting}\n".encode())


@pytest.fixture
def environment(tmp_path, node, admin):
    publish(admin, "hello")
    key = admin.post("/v1/keys", {"application": "shop", "environment": "prod"}, expect=201).json()["key"]
    return {
        **os.environ,
        "HOME": str(tmp_path),
        "LANG": "C.UTF-8",
        "CONFIG_CENTER_TOKEN": key,
        "PATH": f"{os.path.dirname(BINARY)}:{os.environ['PATH']}",
    }


def doc_example(node, language, section, page="connect"):
    """The block of that language in a section, for this node."""
    text = (ROOT / f"docs/users/{page}.md").read_text()
    block = re.search(rf"^##+ {re.escape(section)}\n(?:.*?)^```{language}\n(.*?)^```", text, re.S | re.M)
    return block[1].replace("127.0.0.1:8848", f"127.0.0.1:{node.port}").replace("port: 8848", f"port: {node.port}")


def assert_follows(admin, command, directory, environment):
    """Checks that the program, which prints the greeting repeatedly, first prints "hello" and then the published text."""
    with (
        open(directory / "errors", "w+") as errors,
        subprocess.Popen(
            list(map(str, command)), stdout=subprocess.PIPE, stderr=errors, text=True, cwd=directory, env=environment
        ) as program,
    ):
        seen = []
        try:
            for line in program.stdout:
                found = re.match(r"greeting[:=] ?(\w+)", line)
                if found and (word := found[1]) not in seen:
                    seen.append(word)
                    if word == "hello":
                        publish(admin, "bye")
                    if word == "bye":
                        break
        finally:
            program.kill()
        errors.seek(0)
        assert seen[-2:] == ["hello", "bye"], f"{seen}\n{errors.read()[-4000:]}"


def compile_main(directory, clients, source):
    (directory / "Main.java").write_text(source)
    return [
        *java(directory, clients, directory / "Main.java"),
        f"-Duser.home={directory}",
        f"-Dapollo.cache-dir={directory}",
        "Main",
    ]


@pytest.mark.parametrize("section, clients", [("Spring Cloud Config", "spring"), ("Nacos", "nacos_spring")])
def test_spring_boot(tmp_path, node, admin, environment, section, clients):
    (tmp_path / "application.yml").write_text(doc_example(node, "yaml", section))
    command = compile_main(
        tmp_path,
        clients,
        """
        import org.springframework.boot.WebApplicationType;
        import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
        import org.springframework.boot.builder.SpringApplicationBuilder;
        import org.springframework.cloud.context.refresh.ContextRefresher;

        @EnableAutoConfiguration
        public class Main {
          public static void main(String[] arguments) throws Exception {
            var application = new SpringApplicationBuilder(Main.class).web(WebApplicationType.NONE).run();
            for (;; Thread.sleep(100)) {
              System.out.println("greeting: " + application.getEnvironment().getProperty("greeting"));
              application.getBean(ContextRefresher.class).refresh();  // as /actuator/refresh does
            }
          }
        }""",
    )
    assert_follows(admin, command, tmp_path, environment)


START_SERVER = """DATA_DIR="$HOME/data" config-center serve > "$HOME/server.log" 2>&1 & server=$!
until curl -fs http://127.0.0.1:8848/readyz; do sleep 0.1; done
config-center login --username admin --password-stdin < "$HOME/data/admin-password"
"""


@needs_namespaces
def test_the_spring_boot_example_refuses_a_bad_value(tmp_path):
    """Runs its README, with the settings of the page in place of its own."""
    example = copy_sources(tmp_path / "clone", "clients/java", "examples/spring-boot") / "examples/spring-boot"
    settings = re.search(r"^```yaml\n(.*?)^```", (ROOT / "docs/users/connect.md").read_text(), re.S | re.M)[1]
    (example / "src/main/resources/application.yml").write_text(settings)
    build, *steps = re.findall(r"^```sh\n(.*?)^```", (example / "README.md").read_text(), re.S | re.M)
    run("bash", "-ec", build, cwd=example)
    status, output = doc_examples.run(tmp_path, "".join(steps), at=example, before=START_SERVER, own="$server")
    assert status == 0, output
    assert "shop.retries violates @Min(1)" in output
    assert re.findall(r"^retries: (\S+)", output, re.M) == ["3", "3", "5"]


def test_java(tmp_path, node, admin, environment):
    command = compile_main(tmp_path, "apollo", doc_example(node, "java", "Apollo"))
    assert_follows(admin, command, tmp_path, environment)


def test_agollo(tmp_path, node, admin, environment):
    for name in ("go.mod", "go.sum"):
        shutil.copy(ROOT / "tests/apollo_clients" / name, tmp_path)
    (tmp_path / "main.go").write_text(doc_example(node, "go", "Go", "apollo"))
    go(tmp_path, tmp_path / "client")
    assert_follows(admin, [tmp_path / "client"], tmp_path, environment)


def test_apollo_client_python(tmp_path, node, admin, environment):
    interpreter = python(tmp_path, "apollo-client-python==0.2.5")
    (tmp_path / "main.py").write_text(doc_example(node, "python", "Python", "apollo"))
    assert_follows(admin, [interpreter, "main.py"], tmp_path, environment)


def test_consul_for_node_js(tmp_path, node, admin, environment):
    require_program("npm")
    run("npm", "install", "--prefix", tmp_path, "--silent", "--no-audit", "--no-fund", "consul@2.0.1")
    (tmp_path / "main.js").write_text(doc_example(node, "js", "Node.js", "consul"))
    assert_follows(admin, ["node", "main.js"], tmp_path, environment)


@pytest.fixture
def dotnet(tmp_path):
    if shutil.which("dotnet"):
        return "dotnet"
    assert shutil.which("micromamba"), "install the SDK of .NET, or micromamba, with which this test gets it"
    run(
        "micromamba",
        "create",
        "-y",
        "-q",
        "-p",
        tmp_path / "dotnet",
        "-c",
        "conda-forge",
        "dotnet-sdk=10.0.100",
        "dotnet-aspnetcore=10.0.0",
    )
    return tmp_path / "dotnet/lib/dotnet/dotnet"


def test_dot_net(tmp_path, node, admin, environment, dotnet):
    environment |= {
        "DOTNET_CLI_TELEMETRY_OPTOUT": "1",
        "DOTNET_NOLOGO": "1",
        "DOTNET_ROOT": str(pathlib.Path(dotnet).parent),
    }
    (
        tmp_path / "main.csproj"
    ).write_text("""<Project Sdk="Microsoft.NET.Sdk"><PropertyGroup><OutputType>Exe</OutputType>
        <TargetFramework>net10.0</TargetFramework><ImplicitUsings>enable</ImplicitUsings><UseAppHost>false</UseAppHost>
        <NuGetAudit>false</NuGetAudit><EnableDefaultCompileItems>false</EnableDefaultCompileItems></PropertyGroup>
        <ItemGroup><Compile Include="main.cs"/><FrameworkReference Include="Microsoft.AspNetCore.App"/></ItemGroup></Project>""")
    (tmp_path / "main.cs").write_text(doc_example(node, "csharp", ".NET"))
    run(dotnet, "build", "--nologo", "-o", "out", cwd=tmp_path, env=environment)
    with subprocess.Popen(
        [
            "bash",
            "-c",
            "set -e; " + doc_example(node, "sh", ".NET").replace("config-center agent", "exec config-center agent"),
        ],
        cwd=tmp_path,
        env=environment,
    ) as agent:
        try:
            assert_follows(
                admin,
                ["bash", "-c", f"until [ -e appsettings.json ]; do sleep 0.1; done; exec {dotnet} out/main.dll"],
                tmp_path,
                environment,
            )
        finally:
            agent.terminate()
            agent.wait(60 * TIMEOUT_FACTOR)


def test_shell(tmp_path, node, environment):
    result = subprocess.run(
        ["bash", "-c", doc_example(node, "sh", "Shell")], capture_output=True, text=True, cwd=tmp_path, env=environment
    )
    assert (result.stdout, result.returncode) == ("hello\n", 0), result.stderr


def test_files(tmp_path, node, admin, environment):
    with subprocess.Popen(
        ["bash", "-c", doc_example(node, "sh", "Files").replace("config-center agent", "exec config-center agent")],
        cwd=tmp_path,
        env=environment,
    ) as agent:
        try:
            assert_follows(
                admin,
                ["bash", "-c", "while sleep 0.1; do sed -s 's/=/: /' application.properties; done"],
                tmp_path,
                environment,
            )
        finally:
            agent.terminate()
            agent.wait(60 * TIMEOUT_FACTOR)


def test_curl(tmp_path, node, environment):
    result = subprocess.run(
        ["bash", "-c", doc_example(node, "sh", "curl")], capture_output=True, text=True, cwd=tmp_path, env=environment
    )
    assert (result.stdout, result.returncode) == ("greeting=hello\n", 0), result.stderr
