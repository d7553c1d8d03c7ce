"""The commands for installations, without hosts: playground, containers, topologies and errors. tests/deployment tests the
rest."""

import io
import json
import pathlib
import stat
import subprocess
import tarfile

import pytest
import yaml

from harness.errors import format_message, has_reason
from harness.node import free_port

# --- playground; more in tests/artifacts ---


def test_playground_rejects_an_even_number_of_nodes(command):
    assert "odd number" in command("deploy", "playground", "--nodes", "2", expect=2).stderr


# --- containers ---


def test_containers_of_one_node_need_no_topology(command, tmp_path):
    dockerfile = command("deploy", "container", "dockerfile").stdout
    assert (
        dockerfile.startswith("# Made by: config-center deploy container dockerfile\n")
        and "\nHEALTHCHECK " in dockerfile
    )
    command("deploy", "container", "write", tmp_path / "shop")
    compose = yaml.safe_load((tmp_path / "shop/compose.yaml").read_text())
    assert list(compose["services"]) == ["config-center", "move-backups"]
    assert "CONFIG_CENTER_IMAGE=config-center:" in (tmp_path / "shop/.env").read_text()
    assert "nowhere.yaml" in command("deploy", "container", "dockerfile", "-t", "nowhere.yaml", expect=2).stderr


def test_containers_match_the_topology(command, tmp_path):
    file = tmp_path / "topology.yaml"
    command("deploy", "topology", "init", "--template", "full", "-t", file)
    body = command.json("deploy", "container", "write", tmp_path / "shop", "-t", file)
    compose = yaml.safe_load((tmp_path / "shop/compose.yaml").read_text())
    assert set(compose["services"]) == {
        "grafana",
        "move-backups",
        "haproxy-lb1",
        "haproxy-lb2",
        "config-center-app1",
        "config-center-app2",
        "config-center-app3",
        "postgresql-db1",
        "postgresql-db2",
        "postgresql-db3",
        "redis-cache1",
        "redis-cache2",
        "sentinel-cache1",
        "sentinel-cache2",
        "sentinel-monitor1",
        "prometheus",
        "alertmanager",
    }
    assert str(tmp_path / "shop/config/haproxy/haproxy.cfg") in body["written"]
    file.write_text("name: shop\ncontaner: {}\n")
    assert "contaner" in command("deploy", "container", "write", tmp_path / "shop", "-t", file, expect=2).stderr


def test_containers_keep_manually_added_values(command, tmp_path):
    directory = tmp_path / "shop"
    assert (
        "would write" in command("deploy", "container", "write", directory, "--dry-run").stdout
        and not directory.exists()
    )
    body = command.json("deploy", "container", "write", directory)
    assert {pathlib.Path(path).name for path in body["written"]} == {"Dockerfile", "compose.yaml", ".env"}
    (directory / ".env").write_text("CONFIG_CENTER_IMAGE=mine\n")
    compose = (directory / "compose.yaml").read_text()
    (directory / "compose.yaml").write_text("spoiled")
    assert command.json("deploy", "container", "write", directory)["kept"] == [str(directory / ".env")]
    assert (directory / ".env").read_text() == "CONFIG_CENTER_IMAGE=mine\n"
    assert (directory / "compose.yaml").read_text() == compose


def test_only_the_operator_and_the_containers_reach_the_backups(command, tmp_path):
    command("deploy", "container", "write", tmp_path / "shop")
    modes = [stat.S_IMODE((tmp_path / "shop" / name).stat().st_mode) for name in ("backups", "backups/nodes")]
    assert modes == [0o700, 0o777]


@pytest.mark.parametrize(
    ("settings", "more", "reason"),
    [
        ("", "", "plain_http_in_production"),
        ("server.tls.ends_at_proxy: true", "", None),
        ("server.tls.ends_at_proxy: true", ", database: {primary: a}", "database_in_clear_text"),
        ("security.trusted_network: true", ", database: {primary: a}", None),
    ],
)
def test_containers_that_would_refuse_clear_text_are_not_written(command, tmp_path, settings, more, reason):
    file = tmp_path / "topology.yaml"
    file.write_text(
        "name: shop\nhosts: {a: {address: 10.0.0.1}}\nsecurity: {tls: {enabled: false}}\n"
        f"components: {{app: {{hosts: [a], settings: {{{settings}}}}}{more}}}\n"
    )
    result = command("deploy", "container", "write", tmp_path / "shop", "-t", file, expect=2 if reason else 0)
    assert (tmp_path / "shop").exists() == (reason is None)
    assert reason is None or has_reason(result.stderr, reason)


def test_backups_move_out_of_the_data_directory_once_the_storage_works(command, make_node, tmp_path):
    node, storage, settings = make_node(), tmp_path / "storage", tmp_path / "node.yaml"
    name = command.json("backup", "create", "--data-dir", node.data)["name"]
    move = ("deploy", "move-backups", node.data, "--config", settings)
    settings.write_text(f"data_dir: {node.data}\n")
    assert command.json(*move) == {"moved": []}

    settings.write_text(f"data_dir: {node.data}\nbackup: {{storage: {{path: {storage}}}}}\n")
    storage.touch()
    assert "backups stay in" in command(*move).stderr
    storage.unlink()
    assert command.json(*move) == {"moved": [f"{storage}/{name}.ccbackup"]}
    assert not [*(node.data / "backups").iterdir()]
    command("backup", "verify", name, "--config", settings)


# --- topologies, and unreachable installations ---


def test_topology_is_created_and_checked(command, tmp_path):
    file = tmp_path / "topology.yaml"
    for template in ("single", "three", "full", "sites"):
        assert (
            "config-center deploy topology check"
            in command("deploy", "topology", "init", "--template", template, "-t", file).stdout
        )
        body = command.json("deploy", "topology", "check", "-t", file)
        assert [component for component in body["components"] if component["component"] == "app"]
        file.unlink()
    file.write_text(command("deploy", "topology", "init", "-t", "-").stdout)
    assert "already exists" in command("deploy", "topology", "init", "-t", file, expect=1).stderr
    assert "load_balancer  lb1, lb2" in command("deploy", "topology", "check", "-t", file).stdout
    rendered = command.json("deploy", "topology", "render", tmp_path / "rendered", "-t", file)["files"]
    assert {"host": "lb1", "file": "/etc/haproxy/haproxy.cfg", "mode": "0640", "owner": "haproxy"} in rendered
    assert all((tmp_path / "rendered" / item["host"] / item["file"][1:]).is_file() for item in rendered)
    assert stat.S_IMODE((tmp_path / "secrets" / "raft").stat().st_mode) == 0o600
    first = (tmp_path / "secrets" / "raft").read_text()
    command("deploy", "topology", "render", tmp_path / "rendered", "-t", file)
    assert (tmp_path / "secrets" / "raft").read_text() == first
    text = file.read_text()
    file.write_text(
        text.replace("interface: eth0\n", "interface: eth0\n    prot: 81\n", 1).replace(
            "[app1, app2, app3]", "[app1, app2, app4]"
        )
    )
    errors = command("deploy", "topology", "check", "-t", file, expect=2).stderr
    assert has_reason(errors, "field_misspelled_key") and has_reason(errors, "topology_misspelled_host", name="app4")
    file.write_text(
        text.replace(
            "# settings:             # of all nodes: config-center node settings reference",
            "settings: {server.timout: 1s}",
        )
    )
    rejected = command("deploy", "topology", "check", "-t", file, expect=2).stderr
    assert has_reason(rejected, "did_you_mean", name="server.timeout")
    file.write_text(
        text.replace(
            "# settings:             # of all nodes: config-center node settings reference",
            "settings: {raft.node_id: 3}",
        )
    )
    assert "omit it" in command("deploy", "topology", "check", "-t", file, expect=2).stderr
    assert (
        "config-center deploy topology init"
        in command("deploy", "topology", "check", "-t", tmp_path / "none.yaml", expect=2).stderr
    )


@pytest.fixture
def unreachable(command, tmp_path):
    """A topology with one unreachable host, and its arguments for the command line."""
    file = tmp_path / "topology.yaml"
    file.write_text(
        f"name: shop\nhosts: {{a: {{address: 127.0.0.1, ssh: {{port: {free_port()}}}}}}}\ncomponents: {{app: {{hosts: [a]}}}}\n"
    )
    return lambda *args, **kwargs: command(*args, "-t", file, **kwargs)


def test_unreachable_installation_is_not_changed(unreachable, tmp_path):
    """tests/deployment tests their effects on hosts."""
    package = tmp_path / "other.deb"
    package.write_bytes(b"no package")
    assert "script/package" in unreachable("deploy", "plan", "--package", package, expect=1).stderr
    assert "  /etc/config-center/config.yaml\n" in unreachable("deploy", "plan").stdout
    files = json.loads(unreachable("deploy", "plan", "-o", "json").stdout)["files"]
    assert {"host": "a", "file": "/etc/config-center/config.yaml"} in files
    assert "specify the package" in unreachable("deploy", "apply", expect=2).stderr
    assert has_reason(unreachable("deploy", "verify", expect=1).stdout, "host_unreachable", host="a")
    everything = json.loads(unreachable("deploy", "verify", "-o", "json", expect=1).stdout)["checks"]
    selected = json.loads(unreachable("deploy", "verify", "--component", "app", "-o", "json", expect=1).stdout)[
        "checks"
    ]
    assert selected == everything[:2] != everything, "the service and its leader, but not the entry points"
    assert "components: app" in unreachable("deploy", "verify", "--component", "database", expect=2).stderr
    assert 'no host "b"' in unreachable("deploy", "restart", "--host", "b", expect=2).stderr
    for change in ("start", "restart"):
        assert has_reason(unreachable("deploy", change, expect=1).stderr, "no_good_deployment")
    assert has_reason(unreachable("deploy", "stop", "--yes", expect=1).stderr, "no_good_deployment")
    assert has_reason(unreachable("deploy", "reload", expect=1).stderr, "no_good_deployment")
    assert has_reason(unreachable("deploy", "logs", expect=1).stderr, "host_unreachable", host="a")
    assert has_reason(unreachable("deploy", "exec", "uptime", expect=1).stdout, "host_unreachable", host="a")
    assert 'is shop, not "shp"' in unreachable("deploy", "destroy", "--name", "shp", expect=2).stderr
    assert has_reason(unreachable("deploy", "destroy", "--name", "shop", expect=1).stderr, "host_unreachable", host="a")
    assert has_reason(unreachable("deploy", "unlock", expect=1).stderr, "host_unreachable", host="a")
    assert "no deployments" in unreachable("deploy", "list").stdout
    assert has_reason(unreachable("deploy", "show", "1", expect=1).stderr, "no_deployment_records")
    assert has_reason(unreachable("deploy", "rollback", expect=1).stderr, "no_good_deployment")
    assert has_reason(unreachable("deploy", "restore", package, expect=1).stderr, "no_good_deployment")
    assert format_message("no_node_made_backup") + "\n  a:" in unreachable("deploy", "backup", expect=1).stderr
    assert has_reason(
        unreachable("deploy", "scale", "out", "--host", "a", expect=2).stderr, "topology_list_has_host", host="a"
    )
    assert has_reason(
        unreachable("deploy", "scale", "in", "--host", "b", expect=2).stderr, "topology_list_missing_host", host="b"
    )
    assert "no database replica" in unreachable("deploy", "failover", "database", expect=2).stderr
    assert "deploys no database" in unreachable("deploy", "failover", "database", "--move-to", "a", expect=2).stderr
    assert "no Sentinels" in unreachable("deploy", "failover", "cache", expect=2).stderr
    unreachable("deploy", "diagnose", "--output-file", tmp_path / "diagnosis.tar.gz")
    output = subprocess.run(
        ["tar", "-xzOf", tmp_path / "diagnosis.tar.gz", "--wildcards", "*/a.txt"], capture_output=True, check=True
    ).stdout
    assert has_reason(output.decode(), "host_unreachable", host="a")


def test_unreachable_site_fails_each_command_unless_it_is_named(command, tmp_path):
    hosts = {"a": "127.0.0.1", "b": "127.0.0.2"}
    topology = {
        "name": "shop",
        "hosts": {name: {"address": address, "ssh": {"port": free_port()}} for name, address in hosts.items()},
        "components": {"app": {"hosts": ["a"]}},
        "sites": {"far": {"observers": ["b"]}},
    }
    (file := tmp_path / "topology.yaml").write_text(yaml.safe_dump(topology))
    for words in ("apply", "plan", "restore latest", "maintenance run"):
        failed = command("deploy", *words.split(), "-t", file, expect=1).stderr
        assert has_reason(failed, "host_unreachable", host="b") and "add --skip-site far" in failed
    assert "the site far was skipped" in command("deploy", "plan", "--skip-site", "far", "-t", file).stderr


def test_rejects_an_invalid_package_with_the_reason(unreachable, tmp_path):
    archive = tmp_path / "other.tar.gz"
    archive.write_bytes(b"no package")
    assert has_reason(unreachable("deploy", "plan", "--package", archive, expect=1).stderr, "not_our_package")
    with tarfile.open(archive, "w:gz") as packing:
        manifest = json.dumps({"name": "config-center", "version": "1"}).encode()
        entry = tarfile.TarInfo("config-center-1/manifest.json")
        entry.size = len(manifest)
        packing.addfile(entry, io.BytesIO(manifest))
    assert has_reason(
        unreachable("deploy", "plan", "--package", archive, expect=1).stderr,
        "package_manifest_missing_key",
        key="depends",
    )


def test_builds_a_package_in_a_clone_of_the_source(unreachable, tmp_path):
    assert "script/package is missing here" in unreachable("deploy", "apply", "--build", expect=2, cwd=tmp_path).stderr
    script = tmp_path / "script" / "package"
    script.parent.mkdir()
    script.write_text("#!/bin/sh\necho 'the tests fail' >&2\nexit 3\n")
    script.chmod(0o755)
    failed = unreachable("deploy", "apply", "--build", expect=1, cwd=tmp_path).stderr
    assert "failed with status 3" in failed and "the tests fail" in failed
    (tmp_path / "tree" / "DEBIAN").mkdir(parents=True)
    (tmp_path / "tree" / "DEBIAN" / "control").write_text(
        "Package: config-center\nVersion: 1\nArchitecture: all\nDepends: libc6\nMaintainer: tests <tests@example>\nDescription: none\n"
    )
    script.write_text(
        "#!/bin/sh\nset -e\nmkdir -p build/packages\ndpkg-deb -b tree build/packages/made.deb\n"
        "cd build/packages; sha256sum made.deb >SHA256SUMS\n"
    )
    assert has_reason(
        unreachable("deploy", "apply", "--build", "--no-check", expect=1, cwd=tmp_path).stderr,
        "host_unreachable",
        host="a",
    )
    rejected = unreachable("deploy", "apply", "--build", "--package", script, expect=2, cwd=tmp_path)
    assert "cannot be used with" in rejected.stderr
