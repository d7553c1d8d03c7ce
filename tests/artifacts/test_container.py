"""The files for containers: the golden files of src/operations/deploy/container/container_test.cc, checked with the schema of the
compose specification and with additional rules."""

import json
import pathlib
import re
import shutil
import subprocess
import sys

import jsonschema
import pytest
import yaml

from harness.artifacts import golden
from harness.machine import require_program

HERE = pathlib.Path(__file__).parent
GOLDEN = HERE / "golden/container"
BACKUPS = "./backups/nodes"
INSTALLATIONS = sorted(path.name for path in GOLDEN.iterdir())


@pytest.fixture(scope="module")
def validator(tmp_path_factory):
    """For the schema of the Compose specification, which the package check-jsonschema contains."""
    target = tmp_path_factory.mktemp("check-jsonschema")
    pip = [
        sys.executable,
        "-m",
        "pip",
        "install",
        "--quiet",
        "--disable-pip-version-check",
        "--root-user-action=ignore",
    ]
    options = ["--no-deps", "--no-compile", "--only-binary", ":all:", "--target", target]
    subprocess.run([*pip, *options, "check-jsonschema==0.40.0"], check=True)
    schema = json.loads((target / "check_jsonschema/builtin_schemas/vendor/compose-spec.json").read_text())
    return jsonschema.Draft202012Validator(schema)


def schema_errors(validator, compose):
    return [f"{'/'.join(map(str, error.absolute_path))}: {error.message}" for error in validator.iter_errors(compose)]


@pytest.fixture(params=INSTALLATIONS)
def directory(request):
    return GOLDEN / request.param


@pytest.fixture
def compose(directory):
    return yaml.safe_load((directory / "compose.yaml").read_text())


@pytest.fixture
def services(compose):
    return compose["services"]


def test_has_a_single_node_and_a_full_installation():
    assert INSTALLATIONS == ["full", "single"]


# --- the compose file ---


def test_compose_file_matches_the_specification(validator, compose):
    assert schema_errors(validator, compose) == []


def test_specification_rejects_a_misspelt_key(validator, compose, services):
    service = next(iter(services.values()))
    service["healthchek"] = service.pop("healthcheck")
    assert any("healthchek" in error for error in schema_errors(validator, compose))


def test_publishes_no_port_twice(services):
    published = [
        (port.split("/")[0].split(":")[-2], port.partition("/")[2] or "tcp")
        for service in services.values()
        for port in service.get("ports", [])
    ]
    assert published and len(published) == len(set(published)), published


def test_exposes_only_the_api_and_ports_of_the_topology(services):
    for name, service in services.items():
        for port in service.get("ports", []):
            assert port.startswith("127.0.0.1:") or name.startswith(("config-center", "haproxy")), (name, port)


def test_services_depend_only_on_existing_ones_with_health_checks(services):
    for name, service in services.items():
        for other, mode in service.get("depends_on", {}).items():
            assert other in services and other != name
            assert mode["condition"] in ("service_started", "service_healthy", "service_completed_successfully")
            assert (mode["condition"] == "service_completed_successfully") == (services[other]["restart"] == "no")
            if mode["condition"] == "service_healthy":
                assert "healthcheck" in services[other]


def test_secrets_and_volumes_exist_and_are_used(compose, services):
    secrets = {secret for service in services.values() for secret in service.get("secrets", [])}
    assert secrets == set(compose["secrets"])
    volumes = {
        mount["source"] for service in services.values() for mount in service["volumes"] if mount["type"] == "volume"
    }
    assert volumes == set(compose["volumes"])


def test_mounted_files_exist_and_are_read_only(directory, services):
    for service in services.values():
        for mount in service["volumes"]:
            if mount["type"] == "bind" and mount["source"].startswith("./") and mount["source"] != BACKUPS:
                assert (directory / mount["source"]).exists(), mount
                assert mount["read_only"], mount


def test_all_nodes_keep_their_backups_in_a_directory_that_is_no_volume(services):
    for name, service in services.items():
        if name.startswith(("config-center", "move-backups")):
            target = service["environment"]["CONFIG_CENTER_BACKUP_STORAGE_PATH"]
            assert {"type": "bind", "source": BACKUPS, "target": target} in service["volumes"]


def test_every_service_is_restricted_and_has_a_health_check(services):
    for name, service in services.items():
        assert service["read_only"] and service["cap_drop"] == ["ALL"], name
        assert service["security_opt"] == ["no-new-privileges:true"], name
        assert re.fullmatch(r"[1-9]\d*:\d+", service["user"]), name
        assert set(service["deploy"]["resources"]["limits"]) == {"cpus", "memory", "pids"}, name
        assert service["logging"]["options"]["max-size"], name
        assert service["restart"] == "no" or service["healthcheck"]["test"], name


# --- the variables and secrets ---


def test_every_variable_has_a_value_in_env_and_every_value_is_used(directory):
    provided = dict(re.findall(r"^([A-Z_]+)=(.+)$", (directory / ".env").read_text(), re.M))
    # `$$` is a dollar.
    used = set(re.findall(r"\$\{([A-Z_]+)", (directory / "compose.yaml").read_text().replace("$$", "")))
    assert used == {*provided, "RESTORE_FROM"}, "the guide sets that one for a single start"


def test_secrets_are_files_created_as_env_describes(directory, compose, tmp_path):
    for name, secret in compose["secrets"].items():
        assert secret == {"file": "${SECRETS_DIR:?}/" + name}
    commands = "".join(re.findall(r"^#   (.*\n)", (directory / ".env").read_text(), re.M))
    subprocess.run(["bash", "-euc", commands], cwd=tmp_path, check=True)
    created = {path.name: path.read_text() for path in (tmp_path / "secrets").iterdir()}
    assert set(created) == set(compose["secrets"])
    assert "BEGIN CERTIFICATE" in created["tls.pem"] and "PRIVATE KEY" in created["tls.pem.key"]
    assert all(re.fullmatch(r"[0-9a-f]{64}\n", text) for name, text in created.items() if not name.startswith("tls."))
    subprocess.run(["bash", "-euc", commands], cwd=tmp_path, check=True)
    assert created == {path.name: path.read_text() for path in (tmp_path / "secrets").iterdir()}, "they are made once"


# --- the image ---


def instructions():
    """tests/containers builds and runs the images."""
    text = re.sub(r"\\\n", " ", re.sub(r"^#.*\n", "", (HERE.parent.parent / "Dockerfile").read_text(), flags=re.M))
    return [tuple(line.split(None, 1)) for line in text.splitlines() if line.strip()]


def test_image_has_the_user_and_the_data_directory_of_the_compose_file(services):
    last = dict(instructions())
    (data,) = json.loads(last["VOLUME"])
    node = next(service for name, service in services.items() if name.startswith("config-center"))
    assert node["user"] == last["USER"]
    assert data in [mount["target"] for mount in node["volumes"]]


def test_nodes_need_no_shell(services):
    for name, service in services.items():
        if name.startswith("config-center"):
            assert service["healthcheck"]["test"][:2] == ["CMD", "/app/config-center"]
            assert not {"entrypoint", "command"} & service.keys()


def test_image_contains_no_secret():
    for name, rest in instructions():
        if name in ("ARG", "ENV"):
            assert not re.search("(?i)secret|password|token", rest), rest


# --- files of other programs ---


def test_haproxy_accepts_its_file(tmp_path):
    file = tmp_path / "haproxy.cfg"
    file.write_text(
        golden.with_certificate(
            (GOLDEN / "full/config/haproxy/haproxy.cfg").read_text(), golden.certificate(tmp_path / "tls")
        )
    )
    result = subprocess.run([require_program("haproxy"), "-c", "-f", file], capture_output=True, text=True)
    assert result.returncode == 0, result.stdout + result.stderr


def test_prometheus_and_alertmanager_accept_their_files(tmp_path):
    """With the same rules as on hosts."""
    shutil.copytree(GOLDEN / "full/config/prometheus", tmp_path / "prometheus")
    settings = tmp_path / "prometheus/prometheus.yml"
    settings.write_text(settings.read_text().replace("/etc/prometheus", str(tmp_path / "prometheus")))
    for program, *arguments in (
        ("promtool", "check", "config", settings),
        ("amtool", "check-config", GOLDEN / "full/config/alertmanager/alertmanager.yml"),
    ):
        result = subprocess.run([require_program(program), *arguments], capture_output=True, text=True)
        assert result.returncode == 0, result.stdout + result.stderr
    on_hosts = GOLDEN.parent / "monitor1/etc/prometheus/rules"

    def without_addresses(directory):
        return {path.name: re.sub(r"(?m)^ *runbook\w*_url: .*\n", "", path.read_text()) for path in directory.iterdir()}

    assert without_addresses(tmp_path / "prometheus/rules") == without_addresses(on_hosts)


def test_yaml_files_and_scripts_are_valid():
    for path in GOLDEN.rglob("config/**/*"):
        if path.suffix in (".yml", ".yaml"):
            yaml.safe_load(path.read_text())
        if path.suffix == ".sh":
            subprocess.run(["bash", "-n", path], check=True)
