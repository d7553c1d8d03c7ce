"""A secret is hidden in what was written before it became one, and in the variants of other clusters."""

import hashlib

import pytest

from harness.accounts import make_key
from harness.changes import change_path, open_change, publish, review, start_gray, stop
from harness.client import Client, config_path, draft_path, log_in, releases_path
from harness.encryption import encrypt, wait_until_files_lack
from harness.errors import has_reason
from harness.state_file import edited_state

OLD, LIVE = "Former7Marker", "Current4Marker"
# Long enough to be stored compressed, as a delta.
PADDING = "".join(f"# line {number} of a long comment\n" for number in range(400))

# The name of a config, and its content with a place for the secret and for a plain value.
CONTENTS = [
    ("a.yaml", "db:\n  login: @PW\n  pool: @N\n" + PADDING),
    ("list.yaml", "users:\n  - name: li\n    login: '@PW'\npool: @N\n"),
    ("anchor.yaml", "a: {login: &p @PW}\nb: {login: *p}\npool: @N\n"),
    ("a.json", '{"login": "@PW", "pool": @N}'),
    ("a.toml", 'pool = @N\n[db]\nlogin = "@PW"\n'),
    ("a.properties", "url=postgres://shop:@PW@db/shop\npool=@N\n"),
    ("a.env", "LOGIN=@PW\nPOOL=@N\n"),
    ("a.xml", '<a><db login="@PW"/><pool>@N</pool></a>'),
    ("a.conf", "login @PW;\npool @N;\n"),
]


def everything_shown(client, address, app):
    """What a user gets of a config's history, as one text."""
    responses = [client.get(releases_path(address)), client.get(draft_path(address))]
    for number in range(1, 5):
        responses.append(client.get(config_path(address), query={"release": number}))
        responses.append(client.get(releases_path(address), query={"diff": f"{number}..published"}))
    responses.append(client.get(releases_path(address), query={"diff": "published..draft"}))
    responses.append(listed := client.get("/v1/changes", query={"application": app}, expect=200))
    for change in listed.json()["items"]:
        responses.append(client.get(change_path(change)))
        responses.append(client.get(config_path(address), query={"change": change["number"]}))
    return "\n".join(response.text for response in responses)


@pytest.mark.parametrize(("name", "text"), CONTENTS, ids=[name for name, _ in CONTENTS])
def test_an_encrypted_key_is_encrypted_in_earlier_releases(node, admin, make_user, app, name, text):
    def content(login, pool):
        return text.replace("@PW", login).replace("@N", str(pool))

    old, live = f"{OLD}{app[4:]}", f"{LIVE}{app[4:]}"
    address, developer = f"dev/{app}/default/{name}", make_user("developer")
    admin.publish(address, content(old, 1111))
    stop(admin, start_gray(admin, address, content(old, 5555), members=["shop-1"]))
    admin.publish(address, content(live, 2222))
    admin.publish(address, content(encrypt(admin, f"dev/{app}", live), 3333))

    def check():
        shown = everything_shown(developer, address, app)
        assert old not in shown and live not in shown
        for number, pool in enumerate(("1111", "2222", "3333"), 1):
            assert pool in developer.read(address, release=number).text
        program = Client(node, make_key(admin, app)["key"])
        assert old in program.read(address, release=1).text and live in program.read(address, release=2).text

    check()
    wait_until_files_lack(node, old, live)
    check()
    # The history stays hidden without the key.
    admin.delete(config_path(address), expect=200)
    assert live not in everything_shown(developer, address, app)


def test_a_secret_is_found_under_another_key_and_in_a_comment(node, admin, make_user, app, address):
    admin.publish(address, f"# was {LIVE}\nurl: postgres://shop:{LIVE}@db/shop\naccount: 87654321\npool: 1\n")
    password, account = (encrypt(admin, f"dev/{app}", value) for value in (LIVE, "87654321"))
    admin.publish(address, f"host: db\npassword: {password}\naccount: {account}\n")
    shown = make_user("viewer").read(address, release=1).text
    assert LIVE not in shown and "87654321" not in shown and f"shop:{password}@db/shop" in shown


def test_a_copy_in_a_comment_is_hidden_once_it_is_no_longer_published(node, admin, make_user, app, address):
    mark = "Comment3Marker"
    encrypted = encrypt(admin, f"dev/{app}", mark)
    admin.publish(address, f"# was {mark}\nlogin: {mark}\npool: 1\n")
    open_change(make_user("developer"), address, f"# was {mark}\nlogin: {mark}\npool: 2\n")
    admin.publish(address, f"# was {mark}\nlogin: {encrypted}\npool: 1\n")
    admin.publish(address, f"login: {encrypted}\npool: 1\n")
    assert mark not in everything_shown(make_user("developer"), address, app)
    wait_until_files_lack(node, mark)


def test_an_earlier_password_in_a_comment_is_hidden(node, admin, make_user, app):
    address, mark = f"dev/{app}/default/a.properties", "Older5Marker"
    admin.publish(address, f"# login is set by operations\n#db.login={mark}\ndb.login={LIVE}\n")
    admin.publish(address, f"db.login={encrypt(admin, f'dev/{app}', LIVE)}\n")
    shown = make_user("viewer").read(address, release=1).text
    assert mark not in shown and "# login is set by operations" in shown
    wait_until_files_lack(node, mark)


@pytest.mark.parametrize(
    ("written", "resolved", "is_readable"),
    [
        ("${vault}", "from-vault", True),
        ("${missing:${vault}}", "from-vault", True),
        ("${vault:Default6Marker}", "from-vault", True),
        ("${missing:Default6Marker}", "Default6Marker", True),
        ("Default6Marker-${vault}", "Default6Marker-from-vault", False),
    ],
)
def test_a_concealed_placeholder_means_the_same(node, admin, make_user, app, address, written, resolved, is_readable):
    admin.publish(address, f"login: '{written}'\nvault: from-vault\nnote: {app}\n")
    admin.publish(address, f"login: {OLD}{app}\n")
    admin.publish(address, f"login: {encrypt(admin, f'dev/{app}', LIVE)}\n")
    wait_until_files_lack(node, OLD + app)
    shown = make_user("viewer").get(config_path(address), query={"release": 1}).text
    assert "Default6Marker" not in shown and (f"note: {app}" in shown) == is_readable
    admin.post("/v1/rollback", query={"scope": address, "release": 1, "keep_passwords": "false"}, expect=200)
    program = Client(node, make_key(admin, app, environment="dev")["key"])
    assert (
        program.post(f"/v1/merged/dev/{app}/default", {"resolve": True}, expect=200).json()["values"]["login"]
        == resolved
    )


def test_a_change_whose_old_password_cannot_be_hidden_is_not_published(admin, make_user, app, address):
    admin.publish(address, "pool: 1\n")
    change = open_change(make_user("developer"), address, f"pool: 1\nlogin: {OLD}-${{pool}}\n")
    admin.publish(address, f"login: {encrypt(admin, f'dev/{app}', LIVE)}\npool: 1\n")
    refusal = publish(admin, change, expect=412)
    assert has_reason(refusal.json(), "edit_predates_secret") and OLD not in refusal.text


def test_each_value_of_a_repeated_name_is_hidden(admin, make_user, app):
    address = f"dev/{app}/default/a.properties"
    admin.publish(address, f"db.login={OLD}\ndb.login={LIVE}\nother.login=plain\n")
    admin.publish(address, f"db.login={encrypt(admin, f'dev/{app}', LIVE)}\n")
    shown = make_user("viewer").read(address, release=1).text
    assert OLD not in shown and "other.login=plain" in shown


def test_a_draft_and_a_change_from_before_neither_show_the_secret_nor_bring_it_back(admin, make_user, app, address):
    author, other = make_user("developer"), make_user("developer")
    admin.publish(address, f"login: {OLD}\na: 1\nb: 1\n")
    author.put(draft_path(address), f"login: {OLD}\na: 2\nb: 1\n", expect=(200, 201))
    change = open_change(author, address, f"login: {OLD}\na: 1\nb: 2\n")
    review(other, change, "comment", text="Really?", address=address, line=1)
    encrypted = encrypt(admin, f"dev/{app}", LIVE)
    admin.publish(address, f"login: {encrypted}\na: 1\nb: 1\n")

    assert OLD not in everything_shown(other, address, app)
    assert "a: 2" in other.get(draft_path(address), expect=200).text
    publisher = make_user("publisher")
    publish(publisher, change)
    publisher.put(config_path(address), query={"from": "draft"}, expect=200)
    assert other.read(address).text == f"login: {encrypted}\na: 2\nb: 2\n"


@pytest.mark.parametrize("is_removed_first", [False, True])
@pytest.mark.parametrize("protection", ["secret config", "encrypted value"])
def test_a_password_that_moves_to_another_config_is_hidden_where_it_was(
    node, admin, make_user, app, address, protection, is_removed_first
):
    password, viewer = f"Moved5{app}", make_user("developer")
    admin.publish(address, f"db:\n  password: Earlier6{app}\npool: 1\n")
    admin.publish(address, f"db:\n  password: {password}\npool: 2\n")
    make_user("developer").put(draft_path(address), f"db:\n  password: {password}\npool: 7\n", expect=(200, 201))
    admin.publish(url := f"dev/{app}/default/url.yaml", f"url: postgres://shop:{password}@db/shop\n")
    admin.publish(url, "url: postgres://shop:${db.password}@db/shop\n")
    admin.publish(
        passwords := f"dev/{app}/default/passwords.yaml",
        "other: 1\n",
        secret=str(protection == "secret config").lower(),
    )
    value = password if protection == "secret config" else encrypt(admin, f"dev/{app}", password)
    steps = [(passwords, f"db:\n  password: {value}\n"), (address, "pool: 3\n")]
    for config, content in reversed(steps) if is_removed_first else steps:
        admin.publish(config, content)

    wait_until_files_lack(node, password, f"Earlier6{app}")
    shown = everything_shown(viewer, address, app) + everything_shown(viewer, url, app)
    assert password not in shown and all(plain in shown for plain in ("pool: 2", "pool: 7", "@db/shop"))
    admin.post("/v1/rollback", query={"scope": address, "release": 2, "keep_passwords": "false"}, expect=200)
    assert password in admin.read(address).text and password not in viewer.read(address).text


def test_a_password_that_is_replaced_while_it_moves_is_hidden(node, admin, make_user, app, address):
    admin.publish(other := f"dev/{app}/default/other.yaml", "db:\n  password: Unrelated1\n")
    admin.publish(other, "db:\n  password: Unrelated2\n")
    admin.publish(address, f"db:\n  password: Replaced8{app}\n")
    admin.publish(f"dev/{app}/default/passwords.yaml", f"db:\n  password: {LIVE}\n", secret="true")
    admin.delete(config_path(address), expect=200)
    wait_until_files_lack(node, f"Replaced8{app}")
    assert "Unrelated1" in make_user("viewer").get(config_path(other), query={"release": 1}).text


def test_a_word_that_only_equals_a_password_of_another_config_stays_readable(node, admin, make_user, app, address):
    admin.publish(address, "driver: postgres\n")
    admin.publish(address, "driver: mysql\n")
    admin.publish(old := f"dev/{app}/default/old.yaml", f"token: Last3{app}\n")
    admin.publish(old, "a: 1\n")
    admin.publish(f"dev/{app}/default/passwords.yaml", f"password: postgres\ntoken: Last3{app}\n", secret="true")
    wait_until_files_lack(node, f"Last3{app}")
    assert make_user("viewer").get(config_path(address), query={"release": 1}).text == "driver: postgres\n"


def test_the_history_of_a_secret_config_is_encrypted_and_stays_so(node, admin, make_user, address):
    mark = "Whole9Marker"
    for pool in (1, 2):
        admin.publish(address, f"token: {mark}\npool: {pool}\n" + PADDING)
    admin.publish(address, f"token: {mark}\n", secret="true")
    wait_until_files_lack(node, mark)
    assert admin.read(address, release=1).text.startswith(f"token: {mark}\npool: 1\n")
    admin.publish(address, "pool: 3\n", secret="false")
    assert make_user("viewer").read(address, release=1).text == "***"


def test_a_new_variant_of_a_secret_config_is_secret(admin, make_user, app):
    default, europe, asia = (f"dev/{app}/{cluster}/db.yaml" for cluster in ("default", "eu", "asia"))
    developer, publisher = make_user("developer"), make_user("publisher")
    admin.publish(default, f"password: {LIVE}\n", secret="true")
    publisher.publish(europe, f"password: {OLD}\n")
    assert developer.read(europe).text == "***"
    publisher.put(draft_path(asia), f"password: {OLD}\n", expect=(200, 201))
    open_change(publisher, asia, f"password: {OLD}\n")
    assert OLD not in everything_shown(developer, asia, app)
    publisher.publish(asia, "a: 1\n", secret="false", expect=403)


@pytest.mark.parametrize("how", ["publish", "change"])
def test_making_a_config_secret_covers_its_published_variants(admin, make_user, app, how):
    default, europe = f"dev/{app}/default/db.yaml", f"dev/{app}/eu/db.yaml"
    for address in (default, europe):
        admin.publish(address, f"password: {LIVE}\n")
    if how == "publish":
        assert admin.publish(default, f"password: {LIVE}\n", secret="true")["address"] == default
    else:
        publish(admin, open_change(admin, default, f"password: {LIVE}\n", secret=True))
    assert LIVE not in everything_shown(make_user("developer"), europe, app)
    assert admin.read(europe).text == f"password: {LIVE}\n"


def test_a_plain_variant_keeps_its_readers_until_somebody_decides(node, admin, cli, make_user, app):
    default, europe = f"dev/{app}/default/db.yaml", f"dev/{app}/eu/db.yaml"
    admin.publish(default, "a: 1\n", secret="true")
    admin.publish(europe, "a: 2\n", secret="false")
    key = make_key(admin, app, name="reports", secrets=False)
    assert f"{europe} is in clear text, although {default} is secret" in cli("secret", "find", f"dev/{app}").stderr
    assert admin.publish(europe, "a: 2\n")["unchanged"]
    refusal = cli("publish", europe, "--file", "-", input="a: 3\n", expect=1).stderr
    assert has_reason(refusal, "variant_becomes_secret") and "reports" in refusal and "--secret" in refusal
    assert Client(node, key["key"]).read(europe).text == "a: 2\n"

    admin.delete(f"/v1/keys/{key['id']}", expect=(200, 204))
    admin.publish(europe, "a: 3\n")
    assert [make_user("viewer").read(europe, release=number).text for number in (1, 2)] == ["***", "***"]


def test_a_key_that_is_encrypted_in_one_cluster_is_secret_in_the_others(admin, make_user, app):
    default, europe = f"dev/{app}/default/db.yaml", f"dev/{app}/eu/db.yaml"
    admin.publish(europe, f"login: {OLD}\npool: 1\n")
    admin.publish(europe, "login: still-plain\npool: 1\n")
    admin.publish(default, f"login: {encrypt(admin, f'dev/{app}', LIVE)}\n")
    viewer = make_user("viewer")
    assert OLD not in viewer.read(europe, release=1).text
    admin.publish(europe, "login: still-plain\npool: 2\n")
    assert has_reason(admin.publish(europe, "login: another\n", expect=400)["error"], "key_encrypted_in_variant")
    admin.publish(europe, "login: another\n", force="true")
    assert viewer.read(europe).text == "login: another\n"


def test_the_history_that_an_earlier_version_has_stored_is_concealed(make_node):
    node = make_node()
    admin = log_in(node)
    with_value, whole = "dev/shop/default/a.yaml", "dev/shop/default/b.yaml"
    for address in (with_value, whole):
        admin.publish(address, "login: placeholder\n")
    admin.publish(with_value, f"login: {encrypt(admin, 'dev/shop', LIVE)}\n")
    admin.publish(with_value, "pool: 1\n")
    admin.publish(whole, f"login: {LIVE}\n", secret="true")
    wait_until_files_lack(node, "placeholder")
    node.stop()
    plain = f"login: {LIVE}\n".encode()
    with edited_state(node) as state:
        state.execute("UPDATE concealment SET release = 0")
        state.execute(
            "UPDATE release SET secret = 0, content = ?, size = ?, md5 = ?, sha256 = ? WHERE version = 1",
            (plain, len(plain), hashlib.md5(plain).hexdigest(), hashlib.sha256(plain).hexdigest()),
        )
    node.start()
    wait_until_files_lack(node, LIVE)
    admin = log_in(node)
    assert admin.read(with_value, release=1).text == admin.read(with_value, release=2).text
    assert admin.read(whole, release=1).body == plain


def test_all_of_many_encrypted_keys_and_their_aliases_are_hidden_in_an_earlier_release(node, admin, make_user, app):
    def content(logins):
        lines = [f"db{number}: {{login: &p{number} {login}}}\n" for number, login in enumerate(logins)]
        return "".join(lines) + "replica: {login: *p7}\npool: 1111\n"

    address, old = f"dev/{app}/default/a.yaml", [f"{OLD}{number}x{app[4:]}" for number in range(100)]
    admin.publish(address, content(old))
    admin.publish(address, content(encrypt(admin, f"dev/{app}", f"{LIVE}{number}") for number in range(100)))

    shown = make_user("developer").read(address, release=1).text
    assert OLD not in shown and "pool: 1111" in shown and "*p7" in shown
    decrypted = Client(node, make_key(admin, app)["key"]).read(address, release=1).text
    assert all(login in decrypted for login in old)
