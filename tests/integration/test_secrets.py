"""Secret configs: who can read their content, and where it is stored."""

import base64
import hashlib
import io
import json
import stat
import subprocess
import zipfile

import pytest

from harness.changes import start_gray, stop
from harness.client import Client, config_path, draft_path, log_in, releases_path
from harness.command import Command
from harness.errors import has_reason
from harness.node import BINARY, Node, wait_until
from harness.terminal import run_on_terminal

SECRET = "password: correct-horse-battery\n"
MASK = b"***"


@pytest.fixture
def secret(admin, address):
    """The key of a secret config."""
    admin.publish(address, SECRET.encode(), secret="true")
    return address


@pytest.fixture
def viewer(make_user, app):
    return make_user("viewer", application=app)


@pytest.fixture
def application(node, admin, app):
    """A client with an access key of the application."""
    return Client(node, admin.post("/v1/keys", {"application": app}, expect=201).json()["key"])


def reveals(admin, key):
    return {
        record["actor"]
        for record in admin.items("/v1/audit", action="config.reveal", target=key)
        if record["outcome"] == "done"
    }


def assert_no_leak(response):
    assert "correct-horse" not in response.text
    return response


def test_only_users_with_the_permission_reveal_see_the_content(admin, viewer, application, secret):
    seen = viewer.get(config_path(secret), expect=200)
    assert seen.body == MASK and seen.headers["X-Config-Masked"] == "true" and "X-Config-Md5" not in seen.headers
    assert application.get(config_path(secret), expect=200).body == SECRET.encode()
    assert admin.get(config_path(secret), expect=200).body == SECRET.encode()


def test_audit_log_contains_each_reveal_to_a_user(admin, viewer, application, secret):
    viewer.get(config_path(secret), expect=200)
    application.get(config_path(secret), expect=200)
    admin.get(config_path(secret), expect=200)
    wait_until(lambda: reveals(admin, secret), "the reveal is recorded")
    assert reveals(admin, secret) == {"admin"}


def test_lists_and_overviews_record_no_reveal(admin, make_user, app, secret):
    admin.publish(secret.replace("dev/", "staging/"), b"password: other\n", secret="true")
    user = make_user("admin", application=app)
    for path in ("/v1/configs", "/v1/changes", releases_path(secret)):
        user.get(path, expect=200)
    scopes = {"left": f"dev/{app}", "right": f"staging/{app}", "skip_secrets": "true"}
    assert user.get("/v1/compare", query=scopes, expect=200).json()["configs"][0]["difference"] == "hidden"
    admin.get(config_path(secret), expect=200)
    assert wait_until(lambda: reveals(admin, secret), "the later reveal is recorded") == {"admin"}


def test_applications_get_secrets_that_no_cache_may_keep(node, application, app, secret):
    application = Client(node, application.token, validate=False)
    for path in (config_path(secret), "/v1/kv/" + secret, f"/v1/merged/dev/{app}/default"):
        assert "no-store" in application.get(path, expect=200).headers["Cache-Control"], path


def test_lists_history_and_differences_reveal_nothing_to_others(admin, viewer, app, secret):
    admin.publish(secret, b"password: second\n")
    for path, query in [
        ("/v1/configs", {"application": app}),
        (releases_path(secret), {}),
        ("/v1/configs", {"q": "horse", "in": "all", "application": app}),
    ]:
        for item in assert_no_leak(viewer.get(path, query=query, expect=200)).json()["items"]:
            assert (item["size"], item["md5"], item["sha256"]) == (0, "", "")
    assert viewer.items("/v1/configs", q="password", **{"in": "content"}, application=app) == []
    assert len(admin.items("/v1/configs", q="password", **{"in": "content"}, application=app)) == 1
    assert_no_leak(viewer.get(releases_path(secret), query={"release": "1"}, expect=200))
    difference = assert_no_leak(viewer.get(releases_path(secret), query={"diff": "1..published"}, expect=200)).text
    assert "-***\n" in difference and "second" not in difference
    assert "correct-horse" in admin.get(releases_path(secret), query={"diff": "1..published"}, expect=200).text


def test_responses_do_not_confirm_a_guess(admin, make_user, app, secret):
    """Users who may edit drafts or import could otherwise test guesses."""
    editor = make_user("publisher", application=app)
    editor.put(draft_path(secret), SECRET.encode(), expect=200)
    right = editor.get(releases_path(secret), query={"diff": "draft..published", "output": "json"}, expect=200).json()
    assert not right["equal"]
    imported = editor.post(
        f"/v1/import/dev/{app}",
        build_zip({"default/application.yaml": SECRET.encode()}),
        query={"dry_run": "true"},
        expect=200,
    )
    assert [release["unchanged"] for release in imported.json()["published"]] == [False]


def test_change_does_not_confirm_a_guess(admin, make_user, app, secret):
    """A developer proposes the administrator's draft, and replaces it with guesses and back."""
    developer = make_user("developer", application=app)
    admin.put(draft_path(secret), b"password: new\n", expect=200)
    hidden = {
        "address": secret,
        "draft_revision": int(admin.get(draft_path(secret), expect=200).headers["X-Config-Revision"]),
    }
    request = developer.post("/v1/changes", {"title": "x", "edits": [hidden]}, expect=201).json()
    for guess in ("password: old\n", "password: new\n"):
        for proposed in ({"address": secret, "content": guess, "secret": True}, hidden):
            before, request = (
                request,
                developer.put(f"/v1/changes/{request['number']}", {"edits": [proposed]}, expect=200).json(),
            )
            assert request["revision"] > before["revision"], guess


def test_comparison_with_a_proposed_secret_is_a_reveal(admin, make_user, app, secret):
    change = {"title": "x", "edits": [{"address": secret, "content": "password: new\n"}]}
    before = admin.post("/v1/changes", change, expect=201).json()
    other = make_user("admin", application=app)
    after = other.put(f"/v1/changes/{before['number']}", change, expect=200).json()
    assert after["revision"] == before["revision"]
    wait_until(lambda: admin.items("/v1/audit", actor=other.name, action="config.reveal"), "the record")


def test_own_secret_draft_is_listed_without_caching(make_user, app, secret):
    developer = make_user("developer", application=app)
    developer.put(draft_path(secret), b"password: new\n", expect=200)
    assert "no-store" in developer.get("/v1/drafts", expect=200).headers.get("Cache-Control", "")


def build_zip(files):
    out = io.BytesIO()
    with zipfile.ZipFile(out, "w") as archive:
        for name, content in files.items():
            archive.writestr(name, content)
    return out.getvalue()


def read_files(archive):
    with zipfile.ZipFile(io.BytesIO(archive)) as opened:
        return {name: opened.read(name) for name in opened.namelist() if not name.startswith(".config-center")}


def test_rejects_the_mask_as_content(admin, make_user, app, secret):
    publisher = make_user("publisher", application=app)
    for content in (b"***", b"***\nmore: 1\n"):
        rejected = publisher.put(config_path(secret), content, expect=400)
        assert has_reason(rejected, "secret_content_is_masked")
        publisher.put(draft_path(secret), content, expect=400)
    assert admin.read(secret).body == SECRET.encode()


def test_imported_mask_changes_nothing(admin, make_user, app, secret):
    publisher = make_user("publisher", application=app)
    admin.publish(f"dev/{app}/default/plain.yaml", b"a: 1\n")
    exported = publisher.get(f"/v1/export/dev/{app}", expect=200).body
    assert read_files(exported) == {"default/application.yaml": MASK, "default/plain.yaml": b"a: 1\n"}
    imported = publisher.post(f"/v1/import/dev/{app}", exported, expect=200).json()
    assert all(release["unchanged"] for release in imported["published"]) and len(imported["published"]) == 2
    assert admin.read(secret).body == SECRET.encode()
    rejected = make_user("publisher").post(f"/v1/import/staging/{app}", exported, expect=400)
    assert has_reason(rejected, "secret_content_is_masked")


def test_authors_see_their_drafts(admin, make_user, app, secret):
    one, other = make_user("developer", application=app), make_user("developer", application=app)
    one.put(draft_path(secret), b"password: of the draft\n", expect=200)
    assert one.get(draft_path(secret), expect=200).body == b"password: of the draft\n"
    hidden = other.get(draft_path(secret), expect=200)
    assert hidden.body == MASK and hidden.headers["X-Config-Masked"] == "true"
    assert [(item["size"], item["md5"]) for item in other.items("/v1/drafts", application=app)] == [(0, "")]
    assert admin.get(draft_path(secret), expect=200).body == b"password: of the draft\n"


def test_only_applications_get_checksums_when_they_watch(admin, viewer, application, app, secret):
    items = {"items": [{"prefix": f"dev/{app}/", "revision": 0}]}
    for user in (viewer, admin):
        (change,) = user.post("/v1/watch", items, expect=200).json()["changes"]
        assert (change["secret"], change["size"], change["md5"], change["sha256"]) == (True, 0, "", "")
    (change,) = application.post("/v1/watch", items, expect=200).json()["changes"]
    assert change["size"] == len(SECRET) and change["md5"]
    assert viewer.get(config_path(secret), query={"after": "0", "wait": "1s"}, expect=200).body == MASK


def test_audit_records_do_not_help_to_guess_secrets(admin, app, secret):
    admin.put(draft_path(secret), b"password: x\n", expect=200)
    admin.publish(secret, b"password: y\n")
    admin.delete(draft_path(secret), expect=200)
    records = admin.items("/v1/audit", target=secret)
    assert {"config.publish", "draft.save", "draft.discard"} <= {record["action"] for record in records}
    for record in records:
        for side in (record.get("before", {}), record.get("after", {})):
            assert not {"md5", "sha256", "size"} & set(side)


def test_clients_of_other_protocols_see_only_permitted_content(node, admin, viewer, application, app, secret):
    token, access_key = viewer.token, application.token
    plain = Client(node, validate=False)

    def consul(token, path):
        return plain.get("/v1/kv/" + path, headers={"X-Consul-Token": token})

    assert consul(token, secret).status == 403
    assert consul(token, f"dev/{app}/?recurse").status == 404
    assert base64.b64decode(consul(access_key, secret).json()[0]["Value"]) == SECRET.encode()
    got = plain.put(
        "/v1/txn", json.dumps([{"KV": {"Verb": "get", "Key": secret}}]).encode(), headers={"X-Consul-Token": token}
    )
    assert got.status == 409 and "correct-horse" not in got.text
    for path in (
        f"/spring/dev/{app}/default",
        f"/spring/dev/{app}/default/default/application.yaml",
        f"/apollo/dev/configs/{app}/default/application.yaml",
    ):
        rejected = plain.get(path, headers={"Authorization": f"Bearer {token}"})
        assert rejected.status == 403, path
        response = plain.get(path, headers={"Authorization": f"Bearer {access_key}"}, expect=200)
        assert "correct-horse" in response.text, path
    assert viewer.get(f"/v1/merged/dev/{app}/default", expect=200).json()["keys"] == {}
    assert admin.get(f"/v1/merged/dev/{app}/default", expect=200).json()["secret"]


def test_files_with_secrets_are_readable_only_by_their_owner(cli, tmp_path, app, secret):
    def mode(path):
        return oct(path.stat().st_mode & 0o777)

    cli("get", secret, "--output-file", tmp_path / "one")
    cli("export", f"dev/{app}", tmp_path / "folder", "--reveal")
    cli("export", f"dev/{app}", tmp_path / "all.zip", "--reveal")
    cli("get", f"dev/{app}", "--merged", "--output-file", tmp_path / "merged")
    assert {mode(tmp_path / name) for name in ("one", "folder/default/application.yaml", "all.zip", "merged")} == {
        "0o600"
    }


def test_anonymous_callers_see_no_secret(tmp_path):
    with_anonymous = Node(tmp_path / "open", security_anonymous_read="true").start()
    try:
        admin, anonymous_client = log_in(with_anonymous), Client(with_anonymous, validate=False)
        admin.publish("dev/shop/default/application.yaml", SECRET.encode(), secret="true")
        admin.publish("dev/shop/default/plain.yaml", b"a: 1\n")
        address = "dev/shop/default/application.yaml"
        for path in (
            config_path(address),
            config_path(address) + "?after=0&wait=0s",
            config_path(address) + "?release=1",
            releases_path(address) + "?release=1",
            releases_path(address) + "?diff=1..published",
            releases_path(address),
            "/v1/configs",
            "/v1/configs?in=all&q=horse",
            "/v1/revisions/1",
            "/v1/revisions/2",
            "/v1/export/dev",
            "/v1/merged/dev/shop/default",
            "/v1/kv/" + address,
            "/v1/kv/dev/?recurse",
            "/v1/kv/dev/?keys",
            "/spring/dev/shop/default",
            "/apollo/dev/configs/shop/default/application.yaml",
            "/apollo/dev/configfiles/raw/shop/default/application.yaml",
        ):
            response = anonymous_client.get(path)
            assert b"correct-horse" not in response.body and b"Y29ycmVjdC1ob3JzZ" not in response.body, path
            assert response.status in (200, 304, 401, 403, 404), (path, response)
        assert anonymous_client.get(config_path("dev/shop/default/plain.yaml"), expect=200).body == b"a: 1\n"
        assert anonymous_client.get(config_path(address)).status == 401
        listed = anonymous_client.get("/v1/configs", expect=200).json()["items"]
        assert [item["name"] for item in listed] == ["plain.yaml"]
        changes = anonymous_client.post("/v1/watch", {"items": [{"prefix": "dev/", "revision": 0}]}, expect=200).json()[
            "changes"
        ]
        assert [change["address"] for change in changes] == ["dev/shop/default/plain.yaml"]
    finally:
        with_anonymous.close()


def test_anonymous_callers_learn_no_name_of_a_secret_config(make_node):
    node = make_node(security_anonymous_read="true")
    admin, stranger = log_in(node, validate=False), Client(node, validate=False)
    plain, secret = "dev/shop/default/plain.yaml", "dev/shop/default/root-keys.yaml"
    start = admin.publish(plain, "a: 0\n")["revision"]
    alone = admin.publish(secret, "a: 0\n", secret="true", comment="new root-keys")["revision"]
    admin.put("/v1/schemas/" + secret, {}, expect=201)
    program = Client(node, admin.post("/v1/keys", {"application": "shop"}, expect=201).json()["key"])

    def change_both(value):
        for address in (plain, secret):
            program.get(config_path(address), headers={"X-Config-Instance": "shop-1"}, expect=200)
        configs = [{"address": address, "content": f"a: {value}\n"} for address in (plain, secret)]
        return admin.post("/v1/configs", {"configs": configs}).json()

    together = change_both(1)["revision"]
    admin.put("/v1/environments/dev", {"steps": {"percents": [50, 100], "interval": "1h"}}, expect=200)
    rollout = change_both(2)["changes"][0]["number"]
    for path in (
        "/v1/changes",
        f"/v1/revisions/{together}",
        f"/v1/rollback?revision={together}",
        f"/v1/rollback?scope=dev/shop&to={start}",
        "/v1/rollback?scope=dev/shop",
        f"/v1/changes/{rollout}",
        f"/v1/changes/{rollout}?brief=true",
        "/v1/changes?state=in_progress",
        "/v1/instances",
    ):
        assert "root-keys" in admin.get(path, expect=200).text, path
        seen = stranger.get(path, expect=200).text
        assert "root-keys" not in seen and "plain.yaml" in seen, path
    assert "root-keys" not in stranger.get("/v1/schemas", expect=200).text
    admin.publish("staging/shop/default/plain.yaml", "a: 0\n")
    program.get(config_path("staging/shop/default/plain.yaml"), expect=200)
    first = stranger.get("/v1/instances?limit=1", expect=200).json()
    second = stranger.get("/v1/instances", query={"limit": 1, "cursor": first["next"]}, expect=200).json()
    addresses = sorted(item["address"] for item in first["items"] + second["items"])
    assert addresses == [plain, "staging/shop/default/plain.yaml"]
    assert not second.get("next"), "a cursor would contain the address of the secret config"
    stranger.get(f"/v1/rollback?revision={alone}", expect=404)
    changes = {change["state_revision"]: change for change in stranger.items("/v1/changes")}
    assert alone not in changes and changes[together]["edit_count"] == 1


# --- storage ---

WORDS = [f"correct-horse-{number}" for number in range(1, 6)]


def files_with(directory, words):
    """The files below a directory that contain one of the words, or a checksum of one."""
    while True:
        found = set()
        try:
            for path in sorted(directory.rglob("*")):
                if not path.is_symlink() and stat.S_ISREG(path.stat().st_mode):
                    content = path.read_bytes()
                    found |= {(str(path.relative_to(directory)), word) for word in words if word.encode() in content}
            return found
        except FileNotFoundError:
            pass  # a running node renames and deletes files of its log: all are listed again


def checksums(content):
    return [hashlib.new(kind, content).hexdigest() for kind in ("md5", "sha256")]


def test_files_of_a_node_contain_no_secret(make_node, tmp_path):
    node = make_node(raft_snapshot_entries="20")
    admin = log_in(node)
    address, other = "dev/shop/default/password.txt", "dev/shop/default/new.txt"
    admin.put(draft_path(other), b"correct-horse-1", expect=200)
    admin.put(config_path(other), query={"from": "draft", "secret": "true"}, expect=201)
    for content in (b"correct-horse-2", b"correct-horse-3"):
        admin.publish(address, content, secret="true")
    admin.post("/v1/rollback", query={"scope": address, "release": 1, "keep_passwords": "false"}, expect=200)
    admin.put(draft_path(address), b"correct-horse-4", expect=200)
    admin.publish("dev/shop/default/was-open.txt", b"open")
    for number in range(60):
        admin.publish("dev/shop/default/plain.txt", f"{number}".encode())
    wait_until(lambda: list((node.data / "raft/snapshots").glob("*")), "there is a snapshot")
    backup = Command(tmp_path / "home", node)
    backup("backup", "create", tmp_path / "backup.tar.zst", "--unencrypted", "--data-dir", node.data)
    subprocess.run(["zstd", "-q", "-d", tmp_path / "backup.tar.zst", "-o", tmp_path / "backup.tar"], check=True)
    secrets = WORDS + checksums(b"correct-horse-2") + checksums(b"correct-horse-4")
    assert files_with(tmp_path, secrets) == set()
    node.kill()
    node.start()
    assert admin.get(config_path(address), expect=200).body == b"correct-horse-2"
    assert admin.get(draft_path(address), expect=200).body == b"correct-horse-4"
    assert admin.get(config_path(address), query={"release": "2"}, expect=200).body == b"correct-horse-3"
    assert files_with(tmp_path, secrets) == set()


def test_config_that_becomes_secret_is_encrypted_also_after_a_rollback(admin, node, address):
    admin.publish(address, b"a: first\n")
    admin.publish(address, b"a: second\n", secret="true")
    admin.post(releases_path(address), query={"rollback": "1"}, expect=200)
    back = admin.get(config_path(address), expect=200)
    assert back.body == b"a: first\n" and back.headers["X-Config-Secret"] == "true"
    admin.publish(address, b"a: first\n", secret="false")
    assert admin.get(config_path(address), expect=200).body == b"a: first\n"


def test_unchanged_content_creates_no_release(admin, secret):
    assert admin.publish(secret, SECRET.encode())["unchanged"]
    once = {"Idempotency-Key": "once-for-a-secret"}
    first = admin.publish(secret, b"password: new\n", headers=once)
    assert admin.publish(secret, b"password: new\n", headers=once) == first


def test_encryption_key_can_be_changed_while_the_node_runs(make_node, tmp_path):
    old, new = "the first encryption key, long enough for it", "the second encryption key, which is as long"
    node = make_node(security_encryption_key=old)
    admin = log_in(node)
    address = "dev/shop/default/password.txt"
    admin.publish(address, b"correct-horse-1", secret="true")
    assert admin.get("/v1/encryption", expect=200).json()["current"]
    node.stop()
    node.settings["security_encryption_key"] = new
    rejected = node.start(wait=False)
    assert rejected.wait_for_exit() != 0 and "security.previous_encryption_key" in node.log()
    node.settings["security_previous_encryption_key"] = old
    node.start()
    command = Command(tmp_path / "home", node, CONFIG_CENTER_TOKEN=admin.token)
    assert "another encryption key can also decrypt them" in command("cluster", "encryption", "status").stdout
    assert (
        "security.previous_encryption_key can be removed" in command("cluster", "encryption", "rotate", "--yes").stdout
    )
    assert admin.publish(address, b"correct-horse-1")["unchanged"], "though it is encrypted to other bytes now"
    assert admin.publish(address, b"correct-horse-1", force="true")["release"] == 2
    admin.post(releases_path(address), query={"rollback": "2"}, expect=200)
    admin.publish(address, b"correct-horse-2")
    same = {"Idempotency-Key": "one-key"}
    access_key = admin.post("/v1/keys", {"application": "shop"}, headers=same, expect=201).json()["key"]
    del node.settings["security_previous_encryption_key"]
    node.stop()
    node.start()
    assert admin.post("/v1/keys", {"application": "shop"}, headers=same, expect=201).json()["key"] == access_key
    assert admin.get(config_path(address), expect=200).body == b"correct-horse-2"
    assert admin.get(config_path(address), query={"release": "1"}, expect=200).body == b"correct-horse-1"


# --- single values ---

PASSWORD = 'correct-horse: "battery" # staple'


@pytest.fixture
def config_with_secret(admin, cli, app, address):
    """The key of a readable config with one secret value."""
    encrypted = cli("secret", "encrypt", f"dev/{app}", input=PASSWORD + "\n").stdout.strip()
    admin.publish(address, f"pool: 20\npassword: {encrypted}\n".encode())
    return address


def test_dry_runs_print_no_secret_into_the_log_of_a_pipeline(admin, cli, config_with_secret):
    address, encrypted = config_with_secret, cli("get", config_with_secret, "--encrypted").stdout
    admin.publish(address, b"token: correct-horse\n", secret="true")
    admin.publish(address, encrypted, secret="false")
    admin.publish(address, b"pool: 30\n")
    assert "secret, content not shown" in cli("rollback", address, 2, "--dry-run").stdout
    gray = start_gray(admin, address, encrypted, percent=1)
    for words in (("rollback", address, 3), ("change", "publish", gray["number"])):
        assert "".join(f"+{line}\n" for line in encrypted.splitlines()) in cli(*words, "--dry-run").stdout


def test_diffs_print_a_secret_only_on_a_terminal(admin, cli, secret, tmp_path):
    admin.put(draft_path(secret), b"password: drafted\n", expect=200)
    admin.publish(secret, b"password: second\n")
    gray = start_gray(admin, secret, "password: third\n", percent=1)["number"]
    (tmp_path / "new.yaml").write_text("password: fourth\n")
    for words in (
        ("diff", secret),
        ("diff", secret, "1..2"),
        ("diff", secret, f"2..#{gray}"),
        ("diff", secret, "--file", str(tmp_path / "new.yaml")),
        ("change", "show", str(gray)),
    ):
        logged = cli(*words).stdout
        assert "secret, content not shown" in logged and "password:" not in logged, words
        assert "password: second" in cli(*words, "-o", "json").stdout, words
        assert "second" in run_on_terminal(cli, *words, prompt="never shown", reply="")[1], words
    assert "password:" not in cli("change", "publish", gray, "--dry-run").stdout


def test_blame_prints_a_secret_only_on_a_terminal_or_on_request(admin, cli, address):
    admin.publish(address, b"password: first\n")
    admin.publish(address, b"password: second\n", secret="true")
    for words in ("explain", address), ("explain", address, "--release", "1"):
        logged = cli(*words).stdout
        assert "admin" in logged and "***" in logged and "password" not in logged
        assert "password:" in cli(*words, "--reveal").stdout
        assert "password:" in run_on_terminal(cli, *words, prompt="never shown", reply="")[1]


def test_dry_runs_do_not_print_what_will_be_encrypted(admin, cli, app, config_with_secret, tmp_path):
    address, file = config_with_secret, tmp_path / "configs/application.yaml"
    file.parent.mkdir()

    def assert_hidden(*commands):
        for words in commands:
            assert "secret, content not shown" in cli(*words, "--dry-run").stdout, words

    from_file = ("publish", address, "--file", file), ("apply", file.parent, "--to", f"dev/{app}/default")
    file.write_text(cli("get", address).stdout.replace("pool: 20", "pool: 30"))
    assert_hidden(*from_file)
    file.write_text(f"{file.read_text()}token: {cli('secret', 'encrypt', f'dev/{app}', input='another').stdout}")
    assert_hidden(*from_file)

    admin.publish(address, b"token: old\n", secret="true")
    cli("promote", address, "prod", "--take", "token")
    promoted = address.replace("dev/", "prod/")
    assert admin.get(draft_path(promoted), expect=200).headers["X-Config-Secret"] == "true"
    assert_hidden(("draft", "publish", promoted), ("publish", promoted, "--from-draft"))

    cli("delete", address, "--yes")
    assert admin.get(config_path(address), expect=404).headers["X-Config-Secret"] == "true"
    assert_hidden(*from_file)


def test_the_warnings_of_a_dry_run_quote_no_secret(admin, cli, app, secret):
    content, with_pin = "pin: 01234567\n", f"dev/{app}/default/pin.yaml"
    admin.put(draft_path(secret), content.encode(), expect=200)
    admin.publish(with_pin, f"pin: {cli('secret', 'encrypt', f'dev/{app}', input='01234567').stdout}".encode())
    for words in (
        ("publish", secret, "--from-draft"),
        ("publish", secret, "--from-draft", "--not-secret", "--yes"),
        ("publish", with_pin, "--file", "-", "--force"),
        ("change", "open", with_pin, "--name", "canary", "--percent", 1, "--file", "-", "--force"),
    ):
        plan = cli(*words, "--dry-run", input=content)
        assert has_reason(plan.stderr, "hidden_content_problem"), words
        assert "1234567" not in plan.stdout + plan.stderr, words


def test_a_dry_run_checks_the_format_that_would_be_published(admin, cli, secret):
    no_yaml = "a: [\n"
    admin.put(draft_path(secret), no_yaml.encode(), query={"format": "text"}, expect=200)
    assert "(text, " in cli("publish", secret, "--from-draft", "--dry-run").stdout
    start = "change", "open", secret, "--name", "canary", "--percent", 1, "--file", "-", "--dry-run"
    cli(*start, "--format", "text", input=no_yaml)


def test_the_dry_run_of_a_gray_change_compares_with_the_gray_content(admin, cli, config_with_secret):
    address, encrypted = config_with_secret, cli("get", config_with_secret, "--encrypted").stdout
    admin.publish(address, b"pool: 10\n")
    gray = start_gray(admin, address, encrypted, percent=1, name="canary")

    def plan(content):
        return cli("change", "open", address, "--name", "canary", "--file", "-", "--dry-run", input=content).stdout

    diff = plan(encrypted.replace("pool: 20", "pool: 30"))
    assert f"--- {address} (change {gray['number']})\n" in diff and "-pool: 20\n+pool: 30\n" in diff
    assert "secret, content not shown" in plan(cli("get", address, "--change", gray["number"]).stdout)


def test_an_import_does_not_turn_a_secret_into_a_readable_draft(admin, cli, app, secret, tmp_path):
    cli("export", f"dev/{app}", tmp_path / "out", "--reveal")
    rejection = cli("apply", tmp_path / "out", "--to", f"prod/{app}", "--draft", "--yes", expect=1)
    assert "its draft would not be" in rejection.stderr
    assert admin.items("/v1/drafts", application=app) == []


@pytest.fixture
def publisher(node, make_user, tmp_path):
    """The command line of a user who may publish, but not see secrets."""
    return Command(tmp_path / "li", node, CONFIG_CENTER_TOKEN=make_user("publisher").token, EDITOR="true")


def assert_requires_reveal(command, *args):
    rejected = command(*args, expect=1)
    assert "reading its content requires the reveal permission" in rejected.stderr and rejected.stdout == "", args


def test_commands_do_not_take_the_mask_for_the_content(admin, publisher, secret, tmp_path):
    admin.publish(secret, b"password: second\n")
    admin.put(draft_path(secret), SECRET.encode(), expect=200)
    assert publisher.json("get", secret)["masked"] and publisher.json("draft", "show", secret)["masked"]
    for words in (("rollback", secret, 1), ("publish", secret, "--from-draft")):
        assert "secret, content not shown" in publisher(*words, "--dry-run").stdout, "two masks are equal"
    gray = start_gray(admin, secret, SECRET, percent=1)["number"]
    assert "secret, content not shown" in publisher("change", "publish", gray, "--dry-run").stdout
    assert "secret, not compared" in publisher("rollback", secret, 1, "--dry-run").stdout
    stop(admin, gray)

    admin.publish(secret, b"password: newer than the draft\n")
    file = tmp_path / "good.yaml"
    file.write_text(SECRET)
    for words in (
        ("set", secret, "password=third"),
        ("edit", secret),
        ("edit", secret, "--draft"),
        ("diff", secret),
        ("diff", secret, "--file", file),
        ("draft", "show", secret),
        ("get", secret),
        ("get", secret, "--release", 1),
        ("get", secret, "--change", gray),
        ("get", secret, "--output-file", "-"),
    ):
        assert_requires_reveal(publisher, *words)
    publisher("change", "open", "--from", gray, "--title", "Copy", expect=1)
    rejected = publisher("get", secret, "--output-file", file, expect=1)
    assert has_reason(rejected.stderr, "user_missing_permission_in_scope") and file.read_text() == SECRET

    other = secret.replace("application.yaml", "other.yaml")
    admin.publish(other, b"pool: 1\n")
    assert f"left out: {secret}" in publisher("set", secret.replace("application.yaml", "*"), "pool=2", "--yes").stderr
    assert admin.read(other).body == b"pool: 2\n"


def test_export_names_the_files_that_have_only_the_mask(admin, cli, publisher, app, secret, tmp_path):
    admin.publish(f"dev/{app}/default/stars.txt", MASK)
    for where, to, name in (
        (f"dev/{app}", "folder", "default/application.yaml"),
        (f"dev/{app}/default", "cluster.zip", "application.yaml"),
    ):
        warned = publisher("export", where, tmp_path / to, "--reveal").stderr
        assert f"warning: {name} is secret and was exported as ***" in warned
        assert publisher.json("export", where, tmp_path / to)["masked"] == [name]
    assert cli.json("export", f"dev/{app}", tmp_path / "revealed", "--reveal")["masked"] == []


def test_diff_does_not_take_the_mask_for_the_base_of_a_draft(admin, publisher, secret):
    publisher("draft", "save", secret, "--file", "-", input="pool: 1\n")
    admin.publish(secret, b"pool: 2\n", secret="false")
    assert publisher("draft", "show", secret).stdout == "pool: 1\n" and publisher("get", secret).stdout == "pool: 2\n"
    assert_requires_reveal(publisher, "diff", secret)


def test_a_proposal_of_the_mask_is_rejected_and_not_called_unchanged(publisher, secret):
    rejected = publisher("publish", secret, "--file", "-", "--change-request", "Mask", input=MASK.decode(), expect=1)
    assert has_reason(rejected.stderr, "secret_content_is_masked")


def test_authors_edit_their_own_proposal_for_a_secret_that_they_may_not_see(admin, publisher, secret):
    proposal = "--change-request", "New password"
    assert_requires_reveal(publisher, "set", secret, "password=first", *proposal)
    number = publisher.json("publish", secret, "--file", "-", *proposal, input="password: first\n")["number"]
    publisher("set", secret, "password=second", *proposal)
    publisher.variables["EDITOR"] = "sed -i s/second/third/"
    publisher("edit", secret, *proposal)
    (proposed,) = admin.get(f"/v1/changes/{number}", expect=200).json()["edits"]
    assert proposed["content"] == "password: third\n"


def test_single_value_of_a_readable_config_can_be_secret(admin, viewer, application, node, app, config_with_secret):
    displayed = f"pool: 20\npassword: {json.dumps(PASSWORD)}\n".encode()
    assert admin.get(config_path(config_with_secret), expect=200).body == displayed
    assert application.get(config_path(config_with_secret), expect=200).body == displayed
    seen = viewer.get(config_path(config_with_secret), expect=200)
    assert seen.body.startswith(b"pool: 20\npassword: SEALED(") and "X-Config-Masked" not in seen.headers
    wait_until(lambda: reveals(admin, config_with_secret) == {"admin"}, "the reveal is recorded")
    plain = Client(node, validate=False)
    for path in (
        f"/spring/dev/{app}/default",
        f"/apollo/dev/configs/{app}/default/application.yaml",
        f"/apollo/dev/configs/{app}/default/application",
    ):
        for client, sees in ((application, True), (viewer, False), (application, True), (viewer, False)):
            response = plain.get(path, headers={"Authorization": f"Bearer {client.token}"}, expect=200 if sees else 403)
            assert ("correct-horse" in response.text) == sees, (path, response)


def test_only_people_and_editors_get_ciphertext_or_a_mask(node, admin, viewer, app, config_with_secret, tmp_path):
    secret = f"dev/{app}/default/secret.yaml"
    admin.publish(secret, SECRET, secret="true")
    key = Client(node, admin.post("/v1/keys", {"application": app, "secrets": False}, expect=201).json()["key"])
    for address, placeholder in ((config_with_secret, "SEALED("), (secret, "***")):
        path = config_path(address)
        assert placeholder in viewer.get(path, expect=200).text
        assert placeholder in key.get(path, headers={"X-Config-Values": "encrypted"}, expect=200).text
        assert has_reason(key.get(path, expect=403), "access_key_missing_permission")
        for program in ({"X-Config-Values": "decrypted"}, {"X-Config-Instance": "laptop"}):
            assert has_reason(viewer.get(path, headers=program, expect=403), "user_missing_permission_in_scope")
    exported = zipfile.ZipFile(io.BytesIO(key.get(f"/v1/export/dev/{app}", expect=200).body))
    assert any(b"SEALED(" in exported.read(name) for name in exported.namelist())
    Client(node, key.token, validate=False).get(f"/v1/kv/dev/{app}/?keys", expect=200)

    person = Command(tmp_path / "viewer", node, CONFIG_CENTER_TOKEN=viewer.token)
    assert "SEALED(" in person("get", config_with_secret).stdout
    assert "SEALED(" in person("get", config_with_secret, "password", "--encrypted").stdout
    assert "--encrypted" in person("get", config_with_secret, "--output-file", tmp_path / "file", expect=1).stderr
    assert "the role secrets" in person("get", config_with_secret, "password", expect=1).stderr


def test_set_takes_the_output_of_seal(node, admin, cli, tmp_path):
    address = "dev/shop/default/application.yaml"
    admin.publish(address, b"db:\n  password: changeit  # of the database\n")
    command = tmp_path / "config-center"
    command.symlink_to(BINARY)
    subprocess.run(
        ["bash", "-euc", f'config-center set {address} "db.password=$(config-center secret encrypt dev/shop)"'],
        input=PASSWORD,
        text=True,
        check=True,
        env={**cli.environment(), "PATH": f"{tmp_path}:/usr/bin:/bin"},
    )
    assert (
        admin.get(config_path(address), expect=200).text
        == f"db:\n  password: {json.dumps(PASSWORD)}  # of the database\n"
    )
    assert "SEALED(" in admin.get(config_path(address), headers={"X-Config-Values": "encrypted"}, expect=200).text


@pytest.mark.parametrize("query", ["", "?release=1", "?after=0&wait=1s"])
def test_unknown_mode_of_values_is_refused_instead_of_returning_plaintext(admin, query):
    address = "dev/shop/default/mode.yaml"
    admin.publish(address, "password: hunter2\n", secret="true")
    for mode in ("sealed", "encrpyted"):
        refused = admin.get(config_path(address) + query, headers={"X-Config-Values": mode}, expect=400)
        assert has_reason(refused, "value_mode_unknown") and "hunter2" not in refused.text


def test_programs_can_read_single_values_as_published(admin, viewer, config_with_secret):
    published = viewer.get(config_path(config_with_secret), expect=200).body
    for query in ({}, {"consistency": "strong"}, {"after": "0"}, {"after": "0", "wait": "1s"}):
        assert (
            admin.get(
                config_path(config_with_secret), query=query, headers={"X-Config-Values": "encrypted"}, expect=200
            ).body
            == published
        ), query


def test_value_that_is_read_and_published_again_stays_encrypted(admin, viewer, cli, tmp_path, config_with_secret):
    before = viewer.get(config_path(config_with_secret), expect=200).text
    cli("get", config_with_secret, "--output-file", tmp_path / "application.yaml")
    text = (tmp_path / "application.yaml").read_text()
    assert "correct-horse" in text
    (tmp_path / "application.yaml").write_text(text.replace("pool: 20", "pool: 30"))
    cli("publish", config_with_secret, "--file", tmp_path / "application.yaml")
    assert viewer.get(config_path(config_with_secret), expect=200).text == before.replace("pool: 20", "pool: 30")
    cli("set", config_with_secret, "pool=40")
    assert viewer.get(config_path(config_with_secret), expect=200).text == before.replace("pool: 20", "pool: 40")
    rejected = admin.put(config_path(config_with_secret), b"pool: 20\npassword: staple\n", expect=400)
    assert has_reason(rejected, "encrypted_value_replaced_by_plain", key="password")
    admin.put(config_path(config_with_secret), b"pool: 20\npassword: staple\n", query={"force": "true"}, expect=200)


def test_responses_do_not_confirm_a_guess_of_a_single_value(admin, make_user, app, config_with_secret):
    """A guess is refused like any other value in plain text, and no error contains a value."""
    publisher = make_user("publisher", application=app)
    encrypted = publisher.get(config_path(config_with_secret), expect=200).text.split()[-1]
    both = {f"{encrypted}": 1, f"{encrypted} ": 2}
    rejected = publisher.put(
        config_path(f"dev/{app}/default/x.json"), json.dumps(both).replace('} "', '}"').encode(), expect=400
    )
    assert "correct" not in rejected.text
    right, invalid = (f"pool: 20\npassword: {json.dumps(guess)}\n".encode() for guess in (PASSWORD, "staple"))
    rejected = {
        publisher.put(config_path(config_with_secret), content, expect=400).error[1] for content in (right, invalid)
    }
    assert len(rejected) == 1 and has_reason(rejected.pop(), "encrypted_value_replaced_by_plain", key="password")
    assert (
        not publisher.put(config_path(config_with_secret), right, query={"force": "true"}, expect=200)
        .json()
        .get("unchanged")
    )


PUBLISH_METHODS = {
    "publish": lambda client, address, content: client.put(config_path(address), content.encode()),
    "another format": lambda client, address, content: client.put(
        config_path(address), content.encode(), query={"format": "text"}
    ),
    "commit": lambda client, address, content: client.post(
        "/v1/configs", {"configs": [{"address": address, "content": content}]}
    ),
    "draft": lambda client, address, content: (
        client.put(draft_path(address), content.encode(), expect=200),
        client.put(config_path(address), query={"from": "draft"}),
    )[1],
    "change": lambda client, address, content: client.post(
        "/v1/changes", {"title": "x", "edits": [{"address": address, "content": content}]}
    ),
    "import": lambda client, key, content: client.post(
        "/v1/import/" + "/".join(key.split("/")[:2]), build_zip({"/".join(key.split("/")[2:]): content.encode()})
    ),
    "gray release": lambda client, key, content: client.post(
        "/v1/changes", {"edits": [{"address": key, "content": content}], "targeting": {"name": "canary"}}
    ),
}


@pytest.mark.parametrize("method", PUBLISH_METHODS)
def test_no_user_replaces_an_encrypted_value_with_plain_text_by_mistake(
    admin, make_user, app, config_with_secret, method
):
    encrypted = admin.get(config_path(config_with_secret), headers={"X-Config-Values": "encrypted"}, expect=200).text
    for content in (
        "pool: 20\npassword: staple\n",
        encrypted.replace("password:", "# password:") + "password: staple\n",
    ):
        for client in (admin, make_user("publisher", application=app)):
            rejected = PUBLISH_METHODS[method](client, config_with_secret, content)
            assert rejected.status == 400 and has_reason(rejected, "encrypted_value_replaced_by_plain"), rejected
            client.send("DELETE", draft_path(config_with_secret))


def test_drafts_can_contain_encrypted_values(admin, make_user, app, config_with_secret):
    displayed = admin.get(config_path(config_with_secret), expect=200).body
    developer = make_user("developer", application=app)
    for extra in ("more: 1\n", "more: [1\n"):  # drafts can be invalid
        admin.put(draft_path(config_with_secret), displayed + extra.encode(), expect=200)
        seen = developer.get(draft_path(config_with_secret), expect=200).text
        assert "SEALED(" in seen and "correct-horse" not in seen and extra in seen


def test_encrypted_value_belongs_to_its_application(admin, make_user, app, address, config_with_secret):
    """Users who can publish in other places could otherwise read it there."""
    encrypted = admin.get(config_path(config_with_secret), headers={"X-Config-Values": "encrypted"}, expect=200).body
    rejected = admin.put(config_path(f"staging/{app}/default/application.yaml"), encrypted, expect=400)
    assert has_reason(rejected, "encrypted_value_out_of_scope", line=2, scope=f"staging/{app}")
    make_user("viewer", application=app).post(f"/v1/encrypt/dev/{app}", b"x", expect=403)


def test_value_in_the_quotes_of_json_is_not_encrypted(admin, app):
    admin.post(f"/v1/encrypt/dev/{app}", '"hunter2"', headers={"Content-Type": "application/json"}, expect=400)
