"""A key rotation needs no edit in Git: docs/operators/security.md."""

import pytest

from harness import changes
from harness.client import config_path, draft_path, log_in, releases_path
from harness.command import Command
from harness.encryption import wait_until_keys_retired
from harness.errors import has_reason

ADDRESS = "dev/shop/default/db.yaml"


@pytest.fixture
def node(make_node):
    return make_node()


@pytest.fixture
def admin(node):
    return log_in(node)


def encrypt(admin, value: str) -> str:
    return admin.post("/v1/encrypt/dev/shop", value.encode(), expect=200).json()["encrypted"]


def rotate(admin) -> None:
    admin.post("/v1/encryption/rotate", expect=200)
    wait_until_keys_retired(admin)


@pytest.mark.parametrize("is_exported", [False, True])
def test_a_pipeline_goes_on_with_the_files_that_it_has(node, admin, tmp_path, is_exported):
    line = f"password: {encrypt(admin, 'correct-horse')}\n"
    admin.publish("dev/shop/default/other.txt", "text\n")
    key = admin.post("/v1/keys", {"environment": "dev", "role": "publisher"}, expect=201).json()["key"]
    job = {"CI_PROJECT_URL": "https://git.example/configs", "CI_COMMIT_SHA": "4" * 40, "CI_JOB_URL": "https://ci/7"}
    cli, directory = Command(tmp_path / "runner", node, CONFIG_CENTER_TOKEN=key, **job), tmp_path / "dev"
    file = directory / "shop/default/db.yaml"
    if is_exported:
        admin.publish(ADDRESS, f"pool: 1\n{line}")
        cli("export", "dev", directory)
    else:
        file.parent.mkdir(parents=True)
        file.write_text(f"pool: 1\n{line}")
        cli("apply", directory)

    for _ in range(2):
        admin.post("/v1/encryption/rotate", expect=200)
        cli("apply", directory)
        wait_until_keys_retired(admin)
        cli("apply", directory, "--dry-run")
        cli("apply", directory)
        cli("publish", ADDRESS, "--file", file)
    assert len(admin.items(releases_path(ADDRESS))) == 1

    file.write_text(f"pool: 2\n{line}")
    cli("apply", directory)
    assert admin.read(ADDRESS).text == 'pool: 2\npassword: "correct-horse"\n'
    file.write_text("pool: 2\n")
    file.with_name("moved.yaml").write_text(line)
    cli("apply", directory)
    assert admin.read("dev/shop/default/moved.yaml").text == 'password: "correct-horse"\n'


def test_an_old_token_is_found_wherever_the_application_has_its_value(admin):
    tokens = {name: encrypt(admin, name) for name in ("replaced", "secret", "draft", "edit", "unused")}
    admin.publish(ADDRESS, f"a: {tokens['replaced']}\n")
    admin.publish(ADDRESS, "b: 1\n")
    admin.publish("dev/shop/eu/secret.txt", tokens["secret"], secret="true")
    admin.put(draft_path("dev/shop/default/draft.txt"), tokens["draft"].encode(), expect=200)
    changes.open_change(admin, "dev/shop/default/edit.txt", tokens["edit"])
    rotate(admin)
    rotate(admin)

    unused, target = tokens.pop("unused"), "dev/shop/default/new.txt"
    admin.publish(target, " ".join(tokens.values()))
    assert admin.read(target).text == " ".join(tokens)
    for address, token in ((target, unused), ("dev/billing/default/a.txt", tokens["secret"])):
        assert has_reason(admin.put(config_path(address), token.encode(), expect=400), "encrypted_value_out_of_scope")


def test_drafts_changes_and_merges_take_an_old_token(admin):
    line = f"password: {encrypt(admin, 'correct-horse')}\n"
    admin.publish(ADDRESS, f"a: 1\n{line}")
    rotate(admin)

    admin.put(draft_path(ADDRESS), f"a: 2\n{line}".encode(), expect=200)
    admin.put(config_path(ADDRESS), query={"from": "draft"}, expect=(200, 201))
    assert admin.read(ADDRESS).text == 'a: 2\npassword: "correct-horse"\n'
    changes.publish(admin, changes.open_change(admin, ADDRESS, f"a: 3\n{line}"))
    assert admin.read(ADDRESS).text == 'a: 3\npassword: "correct-horse"\n'
    # The old token is no edit, so it does not conflict with a new password.
    admin.publish(ADDRESS, f"a: 3\npassword: {encrypt(admin, 'battery')}\n")
    admin.publish(ADDRESS, f"a: 4\n{line}", base_release=3)
    assert admin.read(ADDRESS).text == 'a: 4\npassword: "battery"\n'
