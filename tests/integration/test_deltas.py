"""Only the change travels: differences for /v1, the agent and `watch`, and incremental responses for Apollo."""

import base64
import concurrent.futures
import hashlib
import json
import random
import subprocess

import pytest

from harness.accounts import make_key
from harness.changes import publish, start_gray, stop
from harness.client import Client, config_path, log_in
from harness.command import Command
from harness.counting_proxy import CountingProxy
from harness.node import wait_until

DCZ = b"\x5e\x2a\x4d\x18\x20\x00\x00\x00"


def document(line, keys=300, seed=1):
    """About 50 bytes for each key; `line` is in the middle."""
    rng = random.Random(seed)
    lines = [f"service.setting{i:05}={rng.getrandbits(108):027x}\n" for i in range(keys)]
    return "".join([*lines[: keys // 2], line + "\n", *lines[keys // 2 :]])


def parse_keys(*contents):
    return dict(line.split("=", 1) for content in contents for line in content.splitlines())


def dictionary_headers(content, version):
    digest = base64.b64encode(hashlib.sha256(content.encode()).digest()).decode()
    return {"Accept-Encoding": "dcz", "Available-Dictionary": f":{digest}:", "Dictionary-ID": f'"{version}"'}


class Native:
    """A client of /v1 that decodes with the program zstd. read() returns whether it got a difference."""

    def __init__(self, client, key, directory, label=""):
        self.client, self.config_address, self.base, self.labels = (
            client,
            key,
            directory / "base",
            {"X-Config-Labels": label},
        )
        self.content, self.release_number = "", 0

    def read(self, **query):
        headers = self.labels | dictionary_headers(self.content, self.release_number)
        response = self.client.get(config_path(self.config_address), headers=headers, query=query, expect=200)
        is_delta, content = response.headers["Content-Encoding"] == "dcz", response.body
        if is_delta:
            assert content.startswith(DCZ + hashlib.sha256(self.content.encode()).digest())
            assert "Available-Dictionary" in ", ".join(response.headers.get_all("Vary"))
            self.base.write_text(self.content)
            decode = ["zstd", "-d", "-D", self.base]
            content = subprocess.run(decode, input=content, capture_output=True, check=True).stdout
        self.content, self.release_number = content.decode(), response.release_number
        self.keys = parse_keys(self.content)
        return is_delta


class Apollo:
    """Does what apollo-client 2.5 does. read() returns whether it got only changes."""

    def __init__(self, client, key, _directory=None, label="", base="/apollo/dev/incremental"):
        _, app, cluster, name = key.split("/")
        self.client, self.path, self.label = client, f"{base}/configs/{app}/{cluster}/{name}", label
        self.keys, self.release_key, self.changes = {}, None, None

    def read(self):
        response = self.client.get(self.path, query={"releaseKey": self.release_key, "label": self.label}, expect=200)
        body = response.json()
        self.release_key, self.changes = body["releaseKey"], body.get("configurationChanges")
        if "configSyncType" not in body:
            self.keys = body["configurations"]
            return False
        assert body["configSyncType"] == "IncrementalSync" and "configurations" not in body
        for change in self.changes:
            assert (change["key"] in self.keys) == (change["configurationChangeType"] != "ADDED")
            if change["configurationChangeType"] == "DELETED":
                del self.keys[change["key"]]
            else:
                self.keys[change["key"]] = change["newValue"]
        return True


@pytest.fixture
def address(app):
    return f"dev/{app}/default/large.properties"


@pytest.fixture
def application(node, admin, app):
    return Client(node, make_key(admin, app)["key"], validate=False)


@pytest.fixture(params=[Native, Apollo])
def follower(request, address, tmp_path):
    return lambda client, **kwargs: request.param(client, address, tmp_path, **kwargs)


def gets_delta(follower, content):
    """Reads, and checks the result."""
    is_delta = follower.read()
    assert follower.keys == parse_keys(content)
    return is_delta


# --- both protocols ---


def test_sends_the_difference_from_the_release_that_the_client_has(admin, application, address, follower):
    quick, slow = follower(application), follower(application)
    admin.publish(address, document("a=1"))
    assert not gets_delta(quick, document("a=1")) and not gets_delta(slow, document("a=1"))
    for line in ("a=2", 'b=中"文', "a=3"):
        admin.publish(address, document(line))
        assert gets_delta(quick, document(line))
    assert gets_delta(slow, document("a=3"))


def test_sends_all_if_a_difference_does_not_pay(admin, application, address, follower):
    client = follower(application)
    noise = [f"a={base64.b64encode(random.Random(seed).randbytes(9000)).decode()}\n" for seed in (1, 2)]
    for content in (document("a=1", keys=10), document("a=2", keys=10), *noise):
        admin.publish(address, content)
        assert not gets_delta(client, content)


def test_follows_a_gray_release_through_its_life(admin, application, address, follower):
    canary, other = follower(application, label="canary"), follower(application)

    def give(line):
        change = start_gray(admin, address, document(line), name="canary", labels=["canary"])
        assert gets_delta(canary, document(line))
        return change

    admin.publish(address, document("a=main"))
    canary.read(), other.read()
    give("a=gray")
    stop(admin, give("b=corrected"))
    assert gets_delta(canary, document("a=main"))
    publish(admin, give("c=published"))
    assert gets_delta(other, document("c=published"))
    admin.publish(address, document("d=next"))
    assert gets_delta(canary, document("d=next")) and gets_delta(other, document("d=next"))


def test_secret_config_is_sent_whole_and_is_no_base(admin, application, address, follower):
    client = follower(application)
    admin.publish(address, document("a=public"))
    client.read()
    for line, secret in (("password=old", "true"), ("password=new", "true"), ("a=public again", "false")):
        admin.publish(address, document(line), secret=secret)
        assert not gets_delta(client, document(line))


def test_content_with_decrypted_values_is_sent_whole_and_is_no_base(
    admin, application, app, address, follower, make_user
):
    one, viewer = follower(application), follower(make_user("viewer", application=app))
    one.client.contract = viewer.client.contract = None
    encrypted = admin.post(f"/v1/encrypt/dev/{app}", "word", expect=200).json()["encrypted"]
    admin.publish(address, document("a=1"))
    one.read(), viewer.read()
    for line in (f"password={encrypted}\na=2", f"password={encrypted}\na=3", "a=4"):
        admin.publish(address, document(line))
        assert not gets_delta(one, document(line.replace(encrypted, "word")))
        if isinstance(viewer, Apollo) and encrypted in line:  # It is a program, which gets no ciphertext.
            viewer.client.get(viewer.path, query={"releaseKey": viewer.release_key}, expect=403)
        else:
            assert gets_delta(viewer, document(line))


def test_finds_the_base_after_a_restart_and_does_not_mistake_it_after_a_restore(make_node, address, follower, tmp_path):
    node, command = make_node(), Command(tmp_path / "home")
    log_in(node).publish(address, document("a=1"))
    backup = command.json("backup", "create", tmp_path, "--data-dir", node.data)["file"]
    client = follower(log_in(node, validate=False))
    client.read()
    log_in(node).publish(address, document("lost=2"))
    client.client = log_in(node.restart(), validate=False)
    assert gets_delta(client, document("lost=2"))
    node.stop()
    command("backup", "restore", backup, "--data-dir", node.data, "--replace", "--yes")
    client.client = log_in(node.start(), validate=False)
    for line in ("b=another version 2", "b=3"):
        client.client.publish(address, document(line))
    assert not gets_delta(client, document("b=3"))


# --- /v1 ---


def test_long_poll_gets_a_difference(admin, application, address, node, tmp_path):
    revision = admin.publish(address, document("a=1"))["revision"]
    client = Native(application, address, tmp_path)
    client.read()
    with concurrent.futures.ThreadPoolExecutor() as pool:
        polling = pool.submit(client.read, after=revision, wait="60s")
        wait_until(lambda: node.metrics().get("config_center_watchers") == 1, "the poll waits")
        admin.publish(address, document("a=2"))
        assert polling.result() and client.content == document("a=2")


def test_sends_a_difference_only_to_a_client_that_asks_properly(admin, application, address):
    admin.publish(address, document("a=1"))
    admin.publish(address, document("a=2"))

    def coding(**changed):
        headers = dictionary_headers(document("a=1"), 1) | {
            name.replace("_", "-"): value for name, value in changed.items()
        }
        return application.get(config_path(address), headers=headers, expect=200).headers["Content-Encoding"]

    assert coding() == coding(Accept_Encoding="gzip, zstd, DCZ;q=0.5") == coding(Dictionary_ID="") == "dcz"
    assert coding(Accept_Encoding="gzip") == coding(Accept_Encoding="dcz;q=0, gzip") == "gzip"
    assert coding(Accept_Encoding="*") == "zstd"
    assert coding(Available_Dictionary=":AAAA:") is coding(Dictionary_ID='"7"') is None


def test_does_not_confirm_a_guess_of_what_the_caller_may_not_read(admin, application, address):
    def confirms(content, version, **kwargs):
        response = application.get(
            config_path(address), headers=dictionary_headers(content, version) | kwargs, expect=200
        )
        return response.headers["Content-Encoding"] == "dcz"

    admin.publish(address, document("password=old"), secret="true")
    admin.publish(address, document("a=public"), secret="false")
    assert not confirms(document("password=old"), 1)

    admin.publish(address + ".other", document("b=another config"))
    assert not confirms(document("b=another config"), 1)

    canary = {"X-Config-Labels": "canary"}
    change = start_gray(admin, address, document("a=gray"), labels=["canary"])
    assert not confirms(document("a=gray"), 2)
    stop(admin, change)
    assert confirms(document("a=gray"), 2, **canary)
    assert not confirms(document("a=gray"), 2)


@pytest.fixture(params=["agent", "watch"])
def running_program(request, node, admin, application, address, tmp_path):
    """A program that writes 500 kB to a file, behind a proxy. Returns the proxy, and a function that changes a line."""
    file = tmp_path / "file"
    arguments = {
        "agent": ["--file", f"{address}={file}"],
        "watch": [address, "--initial", "--exec", f"cat > {file}.new && mv {file}.new {file}"],
    }[request.param]

    def change(line):
        content = document(line, keys=10_000)
        admin.publish(address, content)
        wait_until(lambda: file.exists() and file.read_text() == content, f"the file has {line}")
        return proxy.take() / len(content)

    with CountingProxy(node) as proxy:
        admin.publish(address, "a=0\n")
        command = Command(tmp_path / "home", proxy, CONFIG_CENTER_TOKEN=application.token)
        with command.start(request.param, *arguments) as process:
            try:
                wait_until(file.exists, "the program has started")  # or it can read the next content twice
                change("a=1")
                yield proxy, change
            finally:
                process.kill()


def test_our_programs_get_a_difference_and_read_all_if_it_is_corrupt(running_program):
    proxy, change = running_program
    assert change("a=2") < 0.02
    proxy.change = lambda chunk: chunk.replace(b"QXZJ", b"QXZK") if DCZ in chunk else chunk  # still valid zstd
    assert 1 < change("a=QXZJ") < 1.02
    proxy.change = lambda chunk: chunk[:-9] + bytes(9) if DCZ in chunk else chunk
    assert 1 < change("a=4") < 1.02
    proxy.change = lambda chunk: chunk.replace(b"Content-Encoding: dcz\r\n", b"")
    assert change("a=5") < 0.02


# --- Apollo ---


def test_apollo_lists_added_modified_and_deleted_keys(admin, application, address):
    client = Apollo(application, address)
    admin.publish(address, document("modified=1\ndeleted=1"))
    client.read()
    admin.publish(address, document("added=\nmodified=2"))
    assert client.read()
    assert client.changes == [
        {"key": "added", "newValue": "", "configurationChangeType": "ADDED"},
        {"key": "modified", "newValue": "2", "configurationChangeType": "MODIFIED"},
        {"key": "deleted", "configurationChangeType": "DELETED"},
    ]
    application.get(client.path, query={"releaseKey": client.release_key}, expect=304)


def test_apollo_changes_are_made_and_compressed_once_however_the_base_is_spelled(admin, application, address, node):
    one, added = Apollo(application, address), "\n".join(f"added.{number}=1" for number in range(20))
    admin.publish(address, document("a=1"))
    one.read()
    admin.publish(address, document(added))
    before = node.metrics()["config_center_answer_cache_misses_total"]
    for number in range(5):
        query = {"releaseKey": f"r{number}-{one.release_key.partition('-')[2]}"}
        response = application.get(one.path, query=query, headers={"Accept-Encoding": "gzip"}, expect=200)
        assert response.headers["Content-Encoding"] == "gzip" and len(response.json()["configurationChanges"]) == 21
    assert node.metrics()["config_center_answer_cache_misses_total"] == before + 2  # the changes, and the body


def test_apollo_sends_all_keys_at_the_usual_address(admin, application, address):
    old, new = Apollo(application, address, base="/apollo/dev"), Apollo(application, address)
    admin.publish(address, document("a=1"))
    new.read()
    old.release_key = new.release_key
    for line in ("a=2", "a=3"):
        admin.publish(address, document(line))
        assert gets_delta(new, document(line)) and not gets_delta(old, document(line))


def test_apollo_client_stays_at_the_incremental_address(admin, application, app, address, node):
    [service] = application.get("/apollo/dev/incremental/services/config", expect=200).json()
    assert service["homepageUrl"] == node.url + "/apollo/dev/incremental/"
    admin.publish(address, "a=1\n")
    query = {"appId": app, "cluster": "default", "notifications": json.dumps([{"namespaceName": "large"}])}
    application.get("/apollo/dev/incremental/notifications/v2", query=query, expect=200)


def test_apollo_compares_the_merged_keys_of_a_public_namespace(admin, application, app):
    own, public = (f"dev/{item}/default/{app}.properties" for item in (app, "application"))
    client = Apollo(application, own)
    admin.publish(public, document("a=public\nb=public"))
    client.read()
    admin.publish(own, "a=own\n")
    assert gets_delta(client, document("a=own\nb=public"))
    admin.publish(public, document("a=hidden\nb=changed"))
    assert gets_delta(client, document("a=own\nb=changed")) and len(client.changes) == 1
    admin.publish(own, "c=own\n")
    assert gets_delta(client, document("a=hidden\nb=changed\nc=own"))
    admin.delete(config_path(own), expect=200)
    assert not gets_delta(client, document("a=hidden\nb=changed"))


def test_apollo_does_not_mistake_the_config_of_another_cluster_for_the_base(admin, application, address):
    north = address.replace("/default/", "/north/")
    client = Apollo(application, north)
    admin.publish(address, document("a=default"))
    client.read()
    admin.publish(north, document("b=1"))
    admin.publish(north, document("b=2"))
    assert not gets_delta(client, document("b=2"))


def test_apollo_sends_all_keys_for_a_release_key_that_it_does_not_know(admin, application, address):
    client = Apollo(application, address)
    admin.publish(address, document("a=1"))
    client.read()
    known = client.release_key
    admin.publish(address, document("a=2"))
    for client.release_key in ("-1", "r1--", "+", known + "0", known + "+", "+".join([known] * 3), "r1-99-0"):
        assert not gets_delta(client, document("a=2"))
