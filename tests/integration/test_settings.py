"""Settings: file, environment, flags; checking and showing them; secrets in production."""

import pathlib
import re
import subprocess
import tempfile

import pytest
import yaml

from harness import ROOT
from harness.certificates import CertificateAuthority
from harness.client import log_in
from harness.command import Command
from harness.errors import format_message, has_reason
from harness.node import BINARY, StartError, environment, free_port, wait_until

DOCS = ROOT / "docs"
SECRET = "a long enough secret, made by nobody else 1"


@pytest.fixture
def command(tmp_path):
    """A command line without a server, which these tests do not need."""
    return Command(tmp_path / "home")


@pytest.fixture
def file(tmp_path):
    def write(text):
        path = tmp_path / "settings.yaml"
        path.write_text(text)
        return path

    return write


def show_settings(command, path=None, **variables):
    command.variables = variables
    return yaml.safe_load(command("node", "settings", "show", *([path] if path else [])).stdout)


def test_accepts_a_valid_file(command, file):
    result = command(
        "node",
        "settings",
        "check",
        file("server:\n  port: 9000\n  tls:\n    certificate_file: ''\nlog:\n  level: debug\n"),
    )
    assert "valid" in result.stdout


@pytest.mark.parametrize(
    "text,line,reported",
    [
        ("server:\n  prot: 9000\n", 2, "port"),
        ("sever:\n  port: 9000\n", 1, "sever"),
        ("server:\n  port: 9000\n  port: 9001\n", 3, format_message("syntax_duplicate_key", key="port", first_line=2)),
        ("server:\n  host: x\n  port: many\n", 3, "many"),
        ("server:\n  port: 70000\n", 2, "70000"),
        ("server:\n  timeout: 30\n", 2, "timeout"),
        ("raft:\n  peers: [1@a:1]\n\nsecurity:\n  jwt_expirations: 1h\n", 5, "jwt_expiration"),
        ("log:\n  level: loud\n", 2, "loud"),
        ("server:\n  host:\n", 2, "0.0.0.0"),
        ("server:\n  port: {a: 1}\n", 2, format_message("setting_takes_no_mapping", name="server.port")),
        ("server.port: 1\nserver: {port: 2}\n", 2, format_message("setting_given_twice", name="server.port")),
        ("server: {port: 1}\n---\nserver: {port: 2}\n", 2, format_message("yaml_file_second_document")),
        ("backup:\n  schedule:\n    cron: nonsense\n", 3, "cron"),
        ("server: [1\n", None, "line"),
        ("- server\n", 1, format_message("settings_file_has_no_sections")),
    ],
)
def test_reports_errors_in_a_file_with_the_line(command, file, text, line, reported):
    path = file(text)
    result = command("node", "settings", "check", path, expect=2)
    assert reported in result.stderr and str(path) in result.stderr
    if line:
        assert f"line {line}" in result.stderr
    serve = command("serve", "--config", path, expect=2)  # the node refuses the same file with the same words
    assert reported in serve.stderr.replace('\\"', '"')  # the log escapes quotation marks


@pytest.mark.parametrize(
    "text,reported",
    [
        ("raft: {peers: junk}", "raft.peers"),
        ("server: {host: no-such-host.invalid}", "no-such-host.invalid"),
        ("server: {tls: {certificate_file: /nowhere, key_file: /nowhere}}", "/nowhere"),
        ("security: {jwt_secret: short}", "32"),
        ("raft: {peers: [1@a:1, 2@b:1]}", "raft.secret"),
        ("raft: {join: true}", "openssl rand -hex 32"),
        (f"raft: {{address: 'a:2', peers: [1@a:1, 2@b:1], secret: '{SECRET}'}}", "a:2"),
        ("monitoring: {alert_rules: /nowhere}", "/nowhere"),
    ],
)
def test_check_rejects_what_serve_rejects_in_a_file(command, file, text, reported):
    path = file(text)
    for arguments in (("node", "settings", "check", path), ("serve", "--config", path)):
        rejected = command(*arguments, expect=2)
        assert reported in rejected.stderr
    assert not (command.home / "config-center-data").exists()


def test_show_prints_every_setting_as_a_valid_file(command, file, tmp_path):
    text = command("node", "settings", "show").stdout
    again = tmp_path / "again.yaml"
    again.write_text(text)
    assert command("node", "settings", "show", again).stdout.split("\n")[0]
    sections = yaml.safe_load(text)
    assert sections["server"]["port"] == 8848
    assert set(sections) >= {"server", "database", "cache", "raft", "security", "monitoring", "backup", "log"}
    expected = {
        "server": {"host", "port", "workers", "max_connections", "timeout", "tls"},
        "database": {"host", "port", "username", "password", "database", "pool_size", "max_lifetime"},
        "cache": {
            "host",
            "port",
            "password",
            "pool_size",
            "key_prefix",
            "sentinels",
            "sentinel_primary",
            "sentinel_password",
        },
        "raft": {"node_id", "address", "peers", "election_timeout", "heartbeat_interval"},
        "security": {"jwt_secret", "jwt_expiration", "encryption_key"},
        "monitoring": {"prometheus_port", "metrics_path", "alert_rules"},
        "backup": {"schedule", "retention", "storage"},
    }
    for section, keys in expected.items():
        assert set(sections[section]) >= keys


def test_reference_matches_the_end_of_the_documentation(command):
    assert (DOCS / "reference/settings.md").read_text().endswith(command("node", "settings", "reference").stdout)


def test_reference_names_advanced_settings_and_help_describes_them(command):
    tables, _, advanced = command("node", "settings", "reference").stdout.partition("## advanced settings")
    assert "`raft.copied_state`" in advanced and "raft.copied_state" not in tables
    for setting in command.json("node", "settings", "reference"):
        assert (f"| `{setting['name']}`" in tables) != (f"`{setting['name']}`" in advanced), setting["name"]
    assert "--raft-copied-state" in command("serve", "--help").stdout


def test_prints_settings_as_json(command, file):
    path = file(f'server: {{port: 9000}}\nsecurity: {{jwt_secret: "{SECRET}"}}\n')
    settings = command.json("node", "settings", "show", path)
    assert settings["server.port"] == {"value": "9000", "origin": f"{path} line 1"}
    assert settings["security.jwt_secret"]["value"] == "***" and settings["log.level"]["origin"] == "default"
    reference = {item["name"]: item for item in command.json("node", "settings", "reference")}
    assert reference.keys() == settings.keys()
    assert reference["data_dir"]["variables"] == ["DATA_DIR", "CONFIG_CENTER_DATA_DIR"]
    assert reference["server.workers"]["default"] == "cores" and "[cores]" in command("serve", "--help").stdout
    assert "[config-center:]" in command("serve", "--help").stdout
    assert command("node", "settings", "check", path, "-o", "json").stdout


def test_chinese_page_has_the_same_settings_and_defaults():
    rows = {
        name: re.findall(r"^\| (`[a-z._]+`(?: \(`\w+`\))?) \| (.*?) \| .+ \|$", (DOCS / name).read_text(), re.M)
        for name in ("reference/settings.md", "zh/reference/settings.md")
    }
    assert len(rows["reference/settings.md"]) > 50
    assert rows["zh/reference/settings.md"] == [
        (name, default.replace("cores", "核数")) for name, default in rows["reference/settings.md"]
    ]


def test_later_source_overrides_earlier_ones(command, file):
    path = file("server:\n  port: 1001\n  host: from-file\n  timeout: 11s\n")
    sections = show_settings(command, path, CONFIG_CENTER_SERVER_PORT="1002", CONFIG_CENTER_SERVER_TIMEOUT="12s")
    assert (sections["server"]["port"], sections["server"]["host"], sections["server"]["timeout"]) == (
        1002,
        "from-file",
        "12s",
    )
    assert show_settings(command, None, CONFIG_PATH=str(path))["server"]["port"] == 1001


def test_flags_override_everything(make_node, tmp_path):
    port = free_port()
    path = tmp_path / "settings.yaml"
    path.write_text("server:\n  port: 1\n")
    node = make_node(
        start=False, server_port=2, flags=["--config", str(path), "--server-port", str(port), "--log-level", "debug"]
    )
    node.settings["server_port"] = 2
    node.start(wait=False)
    wait_until(lambda: any(r["message"] == "serving" for r in node.records()), "it serves")
    node.port = port
    assert node.probe("/livez") == 200


def test_masks_secrets(command, file, tmp_path):
    secret_file = tmp_path / "secret"
    secret_file.write_text("password-from-a-file\n")
    path = file(
        f"security:\n  jwt_secret: {SECRET}\n  encryption_key_file: {secret_file}\ndatabase:\n  password: hunter2-hunter2\n"
    )
    command.variables = {"CONFIG_CENTER_CACHE_PASSWORD": "redis-password"}
    text = command("node", "settings", "show", path).stdout
    for secret in (SECRET, "password-from-a-file", "hunter2-hunter2", "redis-password"):
        assert secret not in text
    assert text.count("***") == 4
    rejected = subprocess.run(
        [BINARY, "node", "settings", "check", str(file("security:\n  jwt_secrett: " + SECRET + "\n"))],
        env=command.environment(),
        capture_output=True,
        text=True,
    )
    assert rejected.returncode != 0 and SECRET not in rejected.stderr


@pytest.mark.parametrize(
    "provided,reported",
    [
        ({}, "jwt_secret"),
        ({"security_jwt_secret": "short"}, "jwt_secret"),
        ({"security_jwt_secret": "x" * 64}, "jwt_secret"),
        ({"security_jwt_secret": "please-changeme-please-changeme-please"}, "jwt_secret"),
        ({"security_jwt_secret": SECRET}, "encryption_key"),
        ({"security_jwt_secret": SECRET, "security_encryption_key": "short"}, "encryption_key"),
    ],
)
def test_production_rejects_missing_short_and_well_known_secrets(make_node, provided, reported):
    node = make_node(start=False, variables={"APP_ENV": "production"}, **provided)
    with pytest.raises(StartError) as failed:
        node.start()
    assert reported in failed.value.output
    assert failed.value.status == 2
    assert not (node.data / "secrets").exists(), "it must not make its own"


def test_production_starts_with_good_secrets_from_files(make_node, tmp_path):
    (tmp_path / "jwt").write_text(SECRET + "\n")
    (tmp_path / "key").write_text(SECRET[::-1] + "\n")
    for name in ("jwt", "key"):
        (tmp_path / name).chmod(0o600)
    node = make_node(
        variables={"APP_ENV": "production"},
        security_jwt_secret_file=tmp_path / "jwt",
        security_encryption_key_file=tmp_path / "key",
    )
    log_in(node)
    assert not (node.data / "secrets").exists()


def test_production_refuses_plain_http_to_other_machines(command, tmp_path):
    path = tmp_path / "config.yaml"
    secrets = f"jwt_secret: '{SECRET}', encryption_key: '{SECRET[::-1]}'"
    path.touch(0o600)
    path.write_text(f"{{app_env: production, server: {{host: 0.0.0.0}}, security: {{{secrets}}}}}")
    assert has_reason(command("node", "settings", "check", path, expect=2).stderr, "plain_http_in_production")
    path.write_text(path.read_text().replace("jwt_secret", "trusted_network: true, jwt_secret"))
    assert command.json("node", "settings", "check", path)["warnings"] == []


@pytest.fixture
def public_directory():
    """Others get there: those of pytest are closed."""
    with tempfile.TemporaryDirectory(prefix="config-center-") as directory:
        pathlib.Path(directory).chmod(0o755)
        yield pathlib.Path(directory)


def test_production_rejects_a_settings_file_with_secrets_that_others_can_read(command, public_directory):
    path = public_directory / "config.yaml"
    path.write_text(
        f"app_env: production\nsecurity: {{jwt_secret: '{SECRET}', encryption_key: '{SECRET[::-1]}'}}\ndata_dir: {public_directory}/data\n"
    )
    path.chmod(0o644)
    rejected = command("node", "settings", "check", path, expect=2).stderr
    assert str(path) in rejected and "chmod" in rejected
    path.chmod(0o640)
    command("node", "settings", "check", path)
    path.chmod(0o644)
    public_directory.chmod(0o750)
    command("node", "settings", "check", path)


def test_names_secret_files_that_others_can_read_or_change(command, file, public_directory):
    secret = public_directory / "jwt"
    secret.write_text(SECRET + "\n")
    path = file(f"security: {{jwt_secret_file: {secret}}}\n")
    secret.chmod(0o644)
    [warning] = command.json("node", "settings", "check", path)["warnings"]
    assert str(secret) in warning
    secret.chmod(0o602)
    assert str(secret) in command("node", "settings", "check", path, expect=2).stderr
    assert str(secret) in command("serve", "--config", path, expect=2).stderr
    secret.chmod(0o600)
    assert command.json("node", "settings", "check", path)["warnings"] == []


def test_warns_of_a_certificate_that_clients_will_reject(command, file, tmp_path):
    """Before the node runs: the same is in its log."""
    authority = CertificateAuthority(tmp_path / "authority")
    certificate, key = authority.issue("server", names="DNS:elsewhere.invalid")
    [warning] = command.json(
        "node", "settings", "check", file(f"server: {{tls: {{certificate_file: {certificate}, key_file: {key}}}}}\n")
    )["warnings"][-1:]
    assert "elsewhere.invalid" in warning and str(certificate) in warning


def test_development_generates_secrets_once(make_node):
    node = make_node()
    client = log_in(node)
    secrets = {path.name: path.read_bytes() for path in (node.data / "secrets").iterdir()}
    assert "jwt_secret" in secrets
    node.restart()
    assert {path.name: path.read_bytes() for path in (node.data / "secrets").iterdir()} == secrets
    client.get("/v1/whoami", expect=200)  # the token is still valid


@pytest.mark.parametrize("name,reported", [("CONFIG_CENTER_SERVER_HOST", "0.0.0.0"), ("DATA_DIR", "data_dir")])
def test_rejects_empty_variables_that_would_open_the_node_or_move_its_data(make_node, name, reported):
    node = make_node(start=False, variables={name: ""})
    with pytest.raises(StartError) as failed:
        node.start()
    assert failed.value.status == 2
    assert name in failed.value.output and reported in failed.value.output
    assert sorted(path.name for path in node.directory.iterdir()) == ["log", "output"]


def test_check_rejects_what_serve_rejects_in_variables(make_node, tmp_path):
    """Typing errors in variables are reported, and an unusable data directory is found before the start."""
    file = tmp_path / "file"
    file.write_text("")
    for number, variables in enumerate(
        ({"CONFIG_CENTER_SERVER_PROT": "1"}, {"DATA_DIR": f"{file}/data"}, {"DATA_DIR": "/proc/none/data"})
    ):
        name, value = next(iter(variables.items()))
        with pytest.raises(StartError) as failed:
            make_node(name=f"wrong{number}", variables=variables)
        checked = subprocess.run(
            [BINARY, "node", "settings", "check"],
            env=environment(tmp_path, **variables),
            capture_output=True,
            text=True,
        )
        assert checked.returncode == 2
        # A directory may be mounted later: with 1 the service manager tries again.
        assert failed.value.status == (1 if name == "DATA_DIR" else 2)
        for output in (failed.value.output, checked.stderr):
            assert (name if name != "DATA_DIR" else value) in output


def test_names_a_variable_with_an_invalid_value(make_node):
    with pytest.raises(StartError) as failed:
        make_node(server_workers="none")
    assert "CONFIG_CENTER_SERVER_WORKERS" in failed.value.output and failed.value.status == 2


def test_rejects_an_unusable_backup_storage(make_node):
    node = make_node(start=False, backup_schedule_enabled="true", backup_storage_type="s3")
    with pytest.raises(StartError) as failed:
        node.start()
    assert has_reason(failed.value.output, "store_bucket_missing")
