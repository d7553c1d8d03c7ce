"""No copy on disk has a secret in clear text."""

import json

import pytest

from harness.client import Client
from harness.conformance.copies import decrypt_copy
from harness.conformance.stub_proxy import error, response
from harness.conformance.subjects import values
from harness.token_issuer import get_when_keys_loaded, pod

PASSWORD = "Correct4Horse"
COPY_KEY = "a long random text, with é and 密"
SETTING = "CONFIG_CENTER_COPY_KEY"
SHORT_TIMEOUT = ("--start-timeout", "1")
TOKEN = "eyJ.of.a-workload"  # for the proxy, which checks none


@pytest.fixture
def online(start, shop, stub_proxy):
    """online(**settings) → programs that have got the password from the node, and have ended."""
    shop.publish(PASSWORD, secret="true")

    def online(**settings):
        programs = start(shop, servers=[stub_proxy.forward()], **settings).get(PASSWORD)
        programs.close()
        return programs

    return online


@pytest.fixture
def serve(start, shop, stub_proxy):
    """serve(members of a snapshot, **settings) → programs that have started with it, and have been killed."""

    def serve(snapshot, **settings):
        stub_proxy.respond_with(response(200, {"cursor": "first", **snapshot}))
        programs = start(shop, servers=[stub_proxy], **settings)
        for program in programs:
            program.next()
        programs.kill()
        return programs

    return serve


@pytest.fixture
def offline(start, shop, stub_proxy):
    """offline(**settings) → programs that find no server."""
    return lambda **settings: start(shop, *SHORT_TIMEOUT, servers=[stub_proxy.respond_with(error(503))], **settings)


@pytest.fixture
def workload_token(shop, node, issuer):
    """workload_token(name) → a token for the application, which differs for each name."""
    workload = {"issuer": "ci", "claims": {"kubernetes.io/namespace": [shop.name]}}
    shop.admin.post("/v1/keys", {"application": shop.name, "environment": "prod", "workload": workload}, expect=201)
    get_when_keys_loaded(Client(node, issuer.token(**pod(shop.name))))
    return lambda name: issuer.token(**pod(shop.name), jti=name)


def only_copy(program):
    [copy] = program.copies()
    return copy


def assert_no_file_has(programs, *texts):
    for program in programs:
        for file in program.copies("."):
            assert not [text for text in texts if text.encode() in file.read_bytes()], file


def test_copy_is_encrypted_with_the_access_key(online, offline, shop):
    programs = online()
    assert_no_file_has(programs, PASSWORD, shop.access_key["key"])
    for program in programs:
        assert json.loads(decrypt_copy(only_copy(program), shop.access_key["key"]))["values"] == values(PASSWORD)
    offline().get(PASSWORD)


def test_access_key_in_a_file_encrypts_the_copy(online, offline, shop, tmp_path):
    (tmp_path / "token").write_text(shop.access_key["key"] + "\n")
    online(token=None, token_file=tmp_path / "token")
    offline().get(PASSWORD)


def test_each_copy_has_a_new_salt_and_nonce(online):
    first = [only_copy(program).read_bytes() for program in online()]
    for old, program in zip(first, online()):
        new = only_copy(program).read_bytes()
        assert old[21:37] != new[21:37] and old[37:49] != new[37:49], program.name


def test_copy_of_another_access_key_counts_as_missing_and_the_error_says_why(online, offline, start, shop, stub_proxy):
    online()
    shop.renew_access_key()
    offline().fail("cannot be decrypted", "another access key")
    start(shop, servers=[stub_proxy.forward()]).get(PASSWORD).kill()
    offline().get(PASSWORD)


@pytest.mark.parametrize("length", [21, 40, 49, 65, None])
def test_damaged_copy_counts_as_missing(online, offline, length):
    for program in online():
        content = only_copy(program).read_bytes()
        flipped = content[:70] + bytes([content[70] ^ 1]) + content[71:]
        only_copy(program).write_bytes(flipped[:length])
    offline().fail("cannot be decrypted")


def test_copy_key_outlasts_tokens_and_access_keys(online, offline, workload_token):
    programs = online(token=workload_token("first"), copy_key=COPY_KEY)
    assert_no_file_has(programs, PASSWORD, COPY_KEY)
    for program in programs:
        assert PASSWORD in decrypt_copy(only_copy(program), COPY_KEY)
    offline(token=workload_token("second"), copy_key=COPY_KEY).get(PASSWORD).close()
    offline(copy_key=COPY_KEY).get(PASSWORD).close()
    offline(token=workload_token("second")).fail("cannot be decrypted", SETTING)


def test_without_a_key_a_start_that_needs_a_secret_fails_and_names_the_setting(online, offline, workload_token):
    programs = online(token=workload_token("first"))
    assert_no_file_has(programs, PASSWORD)
    for program in programs:
        assert SETTING in program.log(), f"{program.name} does not warn"
    offline(token=workload_token("second")).fail("without its secrets", SETTING)


def test_first_start_with_a_key_completes_the_copy_at_once(serve, offline):
    snapshot = {"values": values(PASSWORD), "secret": True, "secrets": ["/greeting"]}
    serve(snapshot, token=TOKEN)
    serve(snapshot, token=TOKEN, copy_key=COPY_KEY)
    offline(token=TOKEN, copy_key=COPY_KEY).get(PASSWORD)


@pytest.mark.parametrize("secrets", [["/pool/size"], ["/hosts/1"], ["/hosts"], None], ids=str)
def test_without_a_key_no_field_gets_a_default_or_a_mask_for_a_secret(serve, offline, secrets):
    snapshot = {"values": values("hello", 24681357, ["a", PASSWORD]), "literals": {"/pool/size": "24_681_357"}}
    programs = serve({**snapshot, "secret": True, **({"secrets": secrets} if secrets else {})}, token=TOKEN)
    if secrets in (["/pool/size"], None):
        assert_no_file_has(programs, "24681357", "24_681_357")
    if secrets != ["/pool/size"]:
        assert_no_file_has(programs, PASSWORD)
    offline(token=TOKEN).fail(SETTING)


def test_without_a_key_a_program_that_takes_no_secret_starts(serve, offline):
    content = {"greeting": "hello", "pool": {"size": 8, "password": PASSWORD}, "mail": {"a/b": [PASSWORD]}}
    snapshot = {"values": content, "secret": True, "secrets": ["/pool/password", "/mail/a~1b/0"]}
    assert_no_file_has(serve(snapshot, token=TOKEN), PASSWORD)
    offline(token=TOKEN).get("hello", 8)


@pytest.mark.parametrize("unused", [{"hosts.0": "a"}, {"hosts[0]": "a"}, {"ho]sts": "a"}], ids=str)
def test_without_a_key_an_unused_key_of_the_same_name_does_not_excuse_a_secret(serve, offline, unused):
    snapshot = {"values": {**values("hello", 8, [PASSWORD]), **unused}, "secret": True, "secrets": ["/hosts/0"]}
    serve(snapshot, token=TOKEN)
    offline(token=TOKEN).fail(SETTING)


def test_without_a_key_an_unused_secret_may_have_the_name_of_a_used_key(serve, offline):
    content = {**values("hello", 8), "pool.size": PASSWORD, "a~/b": PASSWORD}
    serve({"values": content, "secret": True, "secrets": ["/pool.size", "/a~0~1b"]}, token=TOKEN)
    offline(token=TOKEN).get("hello", 8)


def test_without_a_key_an_unused_secret_may_be_below_a_key_of_another_spelling(serve, offline):
    content = {"GREETING": "hello", "POOL": {"SIZE": 8, "PASSWORD": PASSWORD}}
    snapshot = {"values": content, "formats": {"": "properties"}, "secret": True, "secrets": ["/POOL/PASSWORD"]}
    serve(snapshot, token=TOKEN)
    offline(token=TOKEN).get("hello", 8)


def test_without_a_key_a_copy_without_secrets_works(serve, offline):
    for program in serve({"values": values("hello")}, token=TOKEN):
        assert SETTING not in program.log(), program.name
    offline(token="eyJ.another.token").get("hello")


@pytest.mark.parametrize("has_key", [True, False])
def test_copy_of_release_2_0_opens_and_is_replaced_at_once(online, offline, has_key):
    # Release 2.0.0 saved the body of the response, which had no list of secrets.
    old = {"cursor": "1.0.old", "revision": 1, "secret": True, "sources": [], "values": values(PASSWORD, 5)}
    for program in online():
        only_copy(program).write_text(json.dumps(old))
    settings = {} if has_key else {"token": TOKEN}
    programs = offline(**settings).get(PASSWORD, 5)
    programs.kill()
    assert_no_file_has(programs, PASSWORD)
    if has_key:
        offline(**settings).get(PASSWORD, 5)
    else:
        offline(**settings).fail(SETTING)
