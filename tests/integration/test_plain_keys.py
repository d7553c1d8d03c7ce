"""An encrypted value hides nothing but itself: the keys beside it can be compared, read and explained."""

import pytest

from harness.command import Command


def encrypt(admin, scope, value):
    return admin.post(f"/v1/encrypt/{scope}", value, expect=200).json()["encrypted"]


@pytest.fixture
def scopes(admin, app):
    """The application in two environments, with different passwords and the same token."""
    scopes = f"staging/{app}", f"prod/{app}"
    for scope, pool in zip(scopes, (1111, 2222), strict=True):
        password, token = encrypt(admin, scope, f"horse-{pool}"), encrypt(admin, scope, "horse-for-all")
        admin.publish(
            f"{scope}/default/application.yaml", f"db:\n  pool: {pool}\n  password: {password}\nword: {token}\n"
        )
    return scopes


@pytest.fixture
def developer(node, make_user, app, tmp_path):
    client = make_user("developer", application=app)
    return Command(tmp_path / "developer", node, CONFIG_CENTER_TOKEN=client.token)


def compare(client, left, right, **query):
    found = client.get("/v1/compare", query={"left": left, "right": right, **query}, expect=200).json()
    return {key["key"]: (key.get("left"), key.get("right")) for config in found["configs"] for key in config["keys"]}


def test_compare_masks_only_the_encrypted_values(admin, make_user, scopes):
    differences = {"db.password": ("***", "***"), "db.pool": ("1111", "2222")}
    assert compare(admin, *scopes) == differences
    # Only those who may see two values learn that they are equal.
    unknown = differences | {"word": ("***", "***")}
    assert compare(make_user("developer"), *scopes) == compare(admin, *scopes, skip_secrets="true") == unknown


def test_compare_masks_an_encrypted_value_in_an_item_or_a_text(admin, app):
    left, right = f"staging/{app}", f"prod/{app}"
    admin.publish(f"{left}/default/a.yaml", "users: [{id: a}]\n")
    admin.publish(f"{right}/default/a.yaml", f"users: [{{id: a}}, {{id: b, word: {encrypt(admin, right, 'horse')}}}]\n")
    for scope, size in ((left, 1), (right, 2)):
        admin.publish(f"{scope}/default/b.txt", f"size={size}\nword={encrypt(admin, scope, scope)}\n")
    assert compare(admin, left, right) == {
        "users[1]": (None, "{id: b, word: ***}"),
        "size": ("1", "2"),
        "word": ("***", "***"),
    }


def test_compare_with_the_past_shows_the_plain_keys(admin, scopes):
    address = f"{scopes[0]}/default/application.yaml"
    before = admin.get(f"/v1/configs/{address}", headers={"X-Config-Values": "encrypted"}, expect=200)
    admin.publish(address, before.text.replace("pool: 1111", "pool: 3333"))
    assert compare(admin, address, address, left_at=before.revision) == {"db.pool": ("1111", "3333")}


@pytest.mark.parametrize("options", [(), ("--all",), ("--all", "--text")])
def test_diff_shows_the_plain_keys(cli, developer, scopes, options):
    for command in (cli, developer):
        output = command("diff", *scopes, *options).stdout
        assert ["db.pool", "1111", "2222"] in [line.split()[1:] for line in output.splitlines()]
        assert "horse" not in output


def test_get_decrypts_only_for_an_encrypted_key(admin, cli, developer, scopes):
    address = f"{scopes[1]}/default/application.yaml"
    for command in (cli, developer):
        assert command("get", address, "db.pool").stdout == "2222\n"
        assert command("get", address, "db.pool", "--release", 1).stdout == "2222\n"
    assert admin.items("/v1/audit", action="config.reveal", target=address) == []
    for key in ("db.password", "db"):
        assert developer("get", address, key, expect=1).stdout == ""
        assert "horse-2222" in cli("get", address, key).stdout
    assert developer("get", address, "db.password", "--encrypted").stdout.startswith("SEALED(")


def test_explain_shows_the_plain_keys(cli, developer, scopes):
    for command in (cli, developer):
        found = command.json("explain", scopes[1], "db.pool")
        assert (found["source"]["value"], found["source"]["line"]) == ("2222", 2)
        assert "value" not in command.json("explain", scopes[1], "db.password")["source"]
        everything = command("explain", scopes[1]).stdout
        assert "2222" in everything and "horse" not in everything
