"""The upgrade hides the history of the secrets that the last release has stored."""

from harness.accounts import make_key
from harness.client import Client, config_path, log_in
from harness.encryption import encrypt, read_data_bytes, wait_until_files_lack
from harness.upgrade import baseline

VALUE, WHOLE, VARIANT = "dev/shop/default/a.yaml", "dev/shop/default/b.yaml", "dev/shop/eu/b.yaml"
MARKS = ("Former7Marker", "Current4Marker", "Whole2Marker")


def test_hides_the_history_but_takes_no_published_config_from_a_reader(make_node):
    node = make_node(start=False)
    node.program = baseline.PROGRAM
    admin = log_in(node.start(), validate=False)
    for login in (*MARKS[:2], encrypt(admin, "dev/shop", MARKS[1])):
        admin.publish(VALUE, f"login: {login}\npool: 1\n")
    admin.publish(VARIANT, "login: plain\n")
    admin.publish(WHOLE, f"login: {MARKS[2]}\n")
    admin.publish(WHOLE, f"login: {MARKS[2]}\npool: 2\n", secret="true")
    key = make_key(admin, "shop", secrets=False)["key"]
    admin.put("/v1/users/li", {"password": "the words of a viewer"}, expect=201)
    admin.post("/v1/users/li/grants", {"role": "viewer"}, expect=200)
    node.stop()
    assert all(mark.encode() in read_data_bytes(node) for mark in MARKS)

    node.program = None
    node.start()
    wait_until_files_lack(node, *MARKS)
    admin, viewer = log_in(node), log_in(node, "li", "the words of a viewer")
    for number in (1, 2):
        shown = viewer.read(VALUE, release=number).text
        assert "pool: 1" in shown and "Marker" not in shown
    assert viewer.read(WHOLE, release=1).text == "***"
    assert admin.read(WHOLE, release=1).text == f"login: {MARKS[2]}\n"
    admin.post("/v1/rollback", query={"scope": VALUE, "release": 1, "keep_passwords": "false"}, expect=200)
    assert MARKS[0] in admin.read(VALUE).text
    assert Client(node, key).get(config_path(VARIANT), expect=200).text == "login: plain\n"
