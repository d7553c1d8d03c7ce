"""Runs the load balancer and the nodes with their generated files, and checks the effects."""

import os
import pathlib
import re
import shutil
import subprocess

import pytest

from harness import ROOT, doc_examples
from harness.artifacts import golden
from harness.command import Command
from harness.errors import has_reason
from harness.machine import needs_namespaces, require_program
from harness.node import BINARY, environment

UNIT = "/etc/systemd/system/config-center.service"
INSTALLED = "/opt/config-center/current/bin/config-center"


def check_output(*command, **kwargs):
    result = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=60, **kwargs)
    assert result.returncode == 0, f"{command} ends with status {result.returncode}:\n{result.stdout}"
    return result.stdout


def node_files(host, directory, certificate):
    """The settings of a node and its secrets in a directory, with paths that lead there. Returns the settings file."""
    for file in golden.files("app", host):
        at = directory / file.path.lstrip("/")
        at.parent.mkdir(parents=True, exist_ok=True)
        if "/tls/" in file.path:
            continue  # not the input of a program
        text = golden.with_certificate(file.local_path.read_text(), certificate)
        text = text.replace("/etc/config-center", f"{directory}/etc/config-center")
        at.write_text(text.replace("data_dir: /var/lib/config-center", f"data_dir: {directory}/data"))
        at.chmod(file.mode)
    return directory / "etc/config-center/config.yaml"


@pytest.fixture(scope="module")
def certificate(tmp_path_factory):
    return golden.certificate(tmp_path_factory.mktemp("tls"))


@pytest.mark.parametrize("file", golden.files(), ids=str)
def test_files_with_secrets_are_readable_by_one_user(file):
    # As the secrets of tests are called, in src/operations/deploy/test_util.cc.
    if "secrets/" in file.path or re.search(r"\w+OfTests|vrrpPass", file.local_path.read_text()):
        assert file.mode & 0o007 == 0, "everybody may read it"


# --- load balancers ---


@pytest.mark.parametrize("file", golden.find_files("/etc/haproxy/haproxy.cfg"), ids=str)
def test_haproxy_accepts_its_configuration_without_warnings(file, certificate, tmp_path):
    existing = tmp_path / "haproxy.cfg"
    existing.write_text(golden.with_certificate(file.local_path.read_text(), certificate))
    output = check_output(require_program("haproxy"), *file.validator.replace("{}", str(existing)).split()[1:])
    assert "WARNING" not in output, output


@pytest.mark.parametrize("file", golden.find_files("/etc/keepalived/keepalived.conf"), ids=str)
@pytest.mark.root
def test_keepalived_accepts_its_configuration(file, tmp_path):
    """With the interface that it names, and the check script at its place, which it accepts only in directories of root."""
    require_program("keepalived")
    script = next(item for item in golden.files("load_balancer", file.host) if item.path.endswith("/check_haproxy"))
    status, output = doc_examples.run(
        tmp_path,
        f"""
unshare -m bash -e <<'END'
mount --make-rprivate /
mount -t tmpfs -o mode=755 none /usr/libexec
install -D -m {script.mode:o} {script.local_path} {script.path}
ip link add eth0 type veth peer name other
install -m {file.mode:o} {file.local_path} {tmp_path}/keepalived.conf
{file.validator.replace("{}", f"{tmp_path}/keepalived.conf")}
END
""",
        at=tmp_path,
        path="/usr/sbin:/sbin:",
    )
    assert status == 0 and "warn" not in output.lower() and "disabl" not in output.lower(), output


@pytest.mark.parametrize("name", ["haproxy", "keepalived"])
def test_systemd_accepts_additions_to_packaged_services(name, tmp_path):
    require_program(name), require_program("systemd-analyze")
    shutil.copy(f"/lib/systemd/system/{name}.service", tmp_path)
    for file in golden.find_files(f"/etc/systemd/system/{name}.service.d/config-center.conf")[:1]:
        (tmp_path / f"{name}.service.d").mkdir()
        shutil.copy(file.local_path, tmp_path / f"{name}.service.d")
    output = check_output(
        "systemd-analyze",
        "verify",
        "--man=no",
        f"{name}.service",
        env={**os.environ, "SYSTEMD_UNIT_PATH": f"{tmp_path}:"},
    )
    assert "config-center.conf" not in output, output


# --- nodes ---


@pytest.fixture
def unit(tmp_path):
    """The unit, with a binary that is there."""
    require_program("systemd-analyze")
    file = golden.find_files(UNIT)[0]
    unit = tmp_path / pathlib.Path(file.path).name
    assert INSTALLED in file.local_path.read_text()
    unit.write_text(file.local_path.read_text().replace(INSTALLED, BINARY))
    return unit


def test_systemd_accepts_the_unit_of_a_node(unit):
    assert check_output("systemd-analyze", "verify", unit) == ""


def test_node_is_restricted_to_what_it_needs(unit):
    check_output("systemd-analyze", "security", "--offline=true", "--threshold=20", "--no-pager", unit)


@pytest.mark.parametrize("file", golden.find_files("/etc/config-center/config.yaml"), ids=str)
def test_node_accepts_its_settings(file, tmp_path, certificate):
    settings = node_files(file.host, tmp_path, certificate)
    command = file.validator.replace("{}", str(settings)).split()
    assert command[0] == INSTALLED
    warnings = [
        line
        for line in check_output(BINARY, *command[1:], env=environment(tmp_path), cwd=tmp_path).splitlines()
        if line.startswith("warning:") and not has_reason(line, "warning_certificate_other_names")
    ]  # this machine is not the host
    assert not warnings


def test_every_secret_setting_of_a_node_is_marked_as_secret():
    """So that none of them, given in the topology, is written into the settings file, which plans show."""
    import json

    secret = {
        item["name"]
        for item in json.loads(check_output(BINARY, "node", "settings", "reference", "-o", "json"))
        if item["secret"]
    }
    source = (ROOT / "src/operations/deploy/files/node_files.cc").read_text()
    known = set(re.findall(r'"([\w.]+)"', re.search(r"kSecretSettings = \{(.*?)\};", source, re.S)[1]))
    assert known == secret


def test_installation_runs_maintenance_by_a_systemd_timer(tmp_path):
    cli = Command(tmp_path / "home")
    file = tmp_path / "topology.yaml"
    file.write_text("name: shop\nhosts: {a: {address: 127.0.0.1, local: true}}\ncomponents: {app: {hosts: [a]}}\n")
    written = tmp_path / "units"
    output = cli("deploy", "maintenance", "schedule", "-t", file, "--calendar", "Mon 02:30", "--to", written).stdout
    assert "config-center-maintenance-shop.timer" in output
    verified = subprocess.run(
        [require_program("systemd-analyze"), "verify", *written.iterdir()], capture_output=True, text=True
    )
    assert verified.returncode == 0, verified.stderr
    assert "OnCalendar=Mon 02:30" in (written / "config-center-maintenance-shop.timer").read_text()
    assert (
        f" deploy maintenance run --yes --topology {file}"
        in cli("deploy", "maintenance", "schedule", "-t", file).stdout
    )
    assert has_reason(cli("deploy", "maintenance", "run", "-t", file, expect=1).stderr, "no_good_deployment")
    assert has_reason(cli("deploy", "maintenance", "status", "-t", file, expect=1).stderr, "no_good_deployment")
    cli("deploy", "maintenance", "status", "-t", file, "--only", "nonsense", expect=2)


# --- both together ---


@needs_namespaces
def test_three_nodes_and_a_load_balancer_run_with_their_files(tmp_path, certificate):
    """Runs all of them on one machine, which has all addresses. The nodes also work without database and cache."""
    haproxy_cfg = golden.find_files("/etc/haproxy/haproxy.cfg")[0]
    require_program("haproxy")
    text = golden.with_certificate(haproxy_cfg.local_path.read_text(), certificate).replace(
        "/run/haproxy/admin.sock", f"{tmp_path}/admin.sock"
    )
    # The checks of a busy machine are slow, and would take healthy nodes out. Their handshake is limited by their
    # interval, which the test needs, so the programs also get a higher priority.
    assert "timeout check 2s" in text
    text = text.replace("timeout check 2s", "timeout check 1m")
    # On a separate host this address would be the only one.
    text = text.replace("    option httpchk\n", "    source 10.0.0.11\n    option httpchk\n")
    (tmp_path / "haproxy.cfg").write_text(re.sub(r"^    (user|group) haproxy\n", "", text, flags=re.M))
    check = next(
        file.local_path for file in golden.files("load_balancer", "lb1") if file.path.endswith("/check_haproxy")
    ).read_text()
    assert "/var/lib/prometheus/node-exporter" in check
    (tmp_path / "exported").mkdir()
    (tmp_path / "check_haproxy").write_text(check.replace("/var/lib/prometheus/node-exporter", f"{tmp_path}/exported"))
    for number in (1, 2, 3):
        settings = node_files(f"app{number}", tmp_path / f"app{number}", certificate)
        text = settings.read_text()
        assert "host: 0.0.0.0\n" in text
        settings.write_text(text.replace("host: 0.0.0.0\n", f"host: 10.0.0.2{number}\n"))
    status, output = doc_examples.run(
        tmp_path,
        f"binary={BINARY}\nexport CURL_CA_BUNDLE={certificate}/tls.pem\n"
        + r"""
ulimit -n "$(ulimit -Hn)"
for address in 10 11 12 21 22 23; do ip address add "10.0.0.$address/32" dev lo; done
start() { nice -n -10 "$binary" serve --config "app$1/etc/config-center/config.yaml" >> "app$1.log" 2>&1 & eval "app$1=$!"; }
start 1; start 2; start 3
if bash check_haproxy 2> /dev/null; then exit 1; fi
running() { for each in $app1 $app2 $app3 $haproxy; do kill -0 $each; done; }
nice -n -10 haproxy -f haproxy.cfg > haproxy.log 2>&1 & haproxy=$!
front=https://10.0.0.10
until bash check_haproxy 2> /dev/null; do kill -0 $haproxy; sleep 0.1; done
held() { (umask 077; bash check_haproxy) && test "$(stat -c %a exported/config-center.prom)" = 644 && grep -x "config_center_virtual_address_held{address=\"10.0.0.10\"} $1" exported/config-center.prom; }
held 1
ip address delete 10.0.0.10/32 dev lo; held 0; ip address add 10.0.0.10/32 dev lo; held 1

status() { curl -fs http://127.0.0.1:8404/metrics | grep "haproxy_server_status{proxy=\"nodes\",server=\"$1\",state=\"$2\"} 1" > /dev/null; }
for node in app1 app2 app3; do until status $node UP; do running; sleep 0.1; done; done
test "$(curl -s -o /dev/null -w '%{http_code}' https://10.0.0.11:8404/stats)" = 401
curl -fs -u admin:statisticsPasswordOfTests https://10.0.0.11:8404/stats | grep app2 > /dev/null
# Metrics require a client certificate.
if curl -fs https://10.0.0.11:8404/metrics > /dev/null; then exit 1; fi
curl -fs --cert "$CURL_CA_BUNDLE" --key "$CURL_CA_BUNDLE.key" https://10.0.0.11:8404/metrics | grep haproxy_server_status > /dev/null
# Clients that use plain HTTP get an error that names https.
curl -s http://10.0.0.10/v1/environments | grep 'use https://10.0.0.10"' > /dev/null
test "$(curl -s -o /dev/null -H 'Accept: text/html' -w '%{redirect_url}' http://10.0.0.10/apps)" = https://10.0.0.10/apps
curl -fs https://10.0.0.21:8849/metrics > app1.metrics

password="$(cat app*/data/admin-password)"
# Prints the status of a request. A 503 only says that no node passes its check at the moment.
served() { local code; while code="$(curl -sS -w '%{http_code}' -o answer "$@")"; [ "$code" = 503 ]; do sleep 0.1; done; echo "$code"; }
login() { served -H 'Content-Type: application/json' -d "$(jq -n --arg password "$1" --arg username "${3:-admin}" '{$username, $password}')" $front/v1/${2:-login}; }
test "$(login "$password")" = 200
token="$(jq -r .token answer)"
write() { date +%N | curl -fsS -X PUT -H "Authorization: Bearer $token" -H "Content-Type: text/plain" --data-binary @- $front/v1/configs/dev/shop/default/busy.txt; }
read_it() { curl -fsS -H "Authorization: Bearer $token" $front/v1/configs/dev/shop/default/busy.txt"$1"; }
write > first
revision="$(jq .revision first)"

# A node that is removed from the load balancer finishes its requests.
set_nodes() { for i in 1 2 3; do python3 -c "
import socket
with socket.socket(socket.AF_UNIX) as s:
    s.connect('admin.sock')
    s.sendall(b'set server nodes/app$i state $1\n')
    assert s.recv(99) == b'\n'"; done; }
# On a busy machine, a node can lag behind or fail its check at first. From the drain on, no poll may fail.
poll() { until read_it "?after=$revision&wait=5m" > "poll$1" && test -e draining; do test ! -e draining; sleep 0.1; done; }
for i in 1 2 3 4 5 6; do poll $i & polls+=($!); done
waiting() { curl -fs http://127.0.0.1:8404/metrics | awk '/^haproxy_server_current_sessions/ { n += $NF } END { print n }'; }
until [ "$(waiting)" -ge 6 ]; do sleep 0.1; done
touch draining
set_nodes drain
test "$(curl -s -o /dev/null -w '%{http_code}' $front/readyz)" = 503
set_nodes ready
test "$(waiting)" = 6
write > second
for poll in "${polls[@]}"; do wait "$poll"; done
for i in 1 2 3 4 5 6; do test -s "poll$i"; done

# All are restarted, one after the other, without downtime.
touch working
keep() { what=$1; shift; n=0; while [ -e working ]; do "$@" > "$what.last" 2>&1 || { cat "$what.last"; echo "$what $n failed"; return 1; }; n=$((n + 1)); done; echo "$what: $n"; }
keep writes write > writes 2>&1 & writes=$!
keep reads read_it "" > reads 2>&1 & reads=$!
for i in 1 2 3; do
  process="app$i"; process="${!process}"
  kill "$process"; wait "$process"
  start $i
  until status app$i UP; do sleep 0.1; done
done
rm working
wait $writes || { cat writes; exit 1; }
wait $reads || { cat reads; exit 1; }
cat writes reads

# The load balancer limits failed logins; requests with a valid token still pass.
for i in $(seq 12); do login wrong %6c%6fgin nobody > /dev/null; done
test "$(login "$password")" = 429
test "$(login "$password" session)" = 429
test "$(served -H "Authorization: Bearer $token" $front/v1/configs/dev/shop/default/busy.txt)" = 200
kill $app1 $app2 $app3; wait $app1 $app2 $app3
until test "$(curl -s -o /dev/null -w '%{http_code}' $front/readyz)" = 503; do sleep 0.1; done
bash check_haproxy     # healthy without nodes
""",
        at=tmp_path,
        path="/usr/sbin:/sbin:",
    )
    logs = "\n".join(f"{log}:\n{log.read_text()[-2000:]}" for log in sorted(tmp_path.glob("*.log")))
    assert status == 0, f"it ends with status {status}:\n{output[-6000:]}\n{logs}"
