"""Secrets reach a program unchanged, and leave it in no reason."""

import itertools
import json
import random
import string
import tomllib
from urllib.parse import quote, quote_plus

import pytest

from harness import ROOT
from harness.conformance.stub_proxy import response
from harness.conformance.subjects import values
from harness.node import wait_until

VECTORS = tomllib.loads((ROOT / "tests/conformance/redactions.toml").read_text())["vectors"]
SEED = 20270108

# What a format, a placeholder or a type could take for its own.
TRAPS = [
    *("k9${x:y}T2", "${greeting}", "$HOME", "#{1+1}", "SEALED(x)", "a: b", "a #b", "a=b", "a,b", "[a]", "{}", "***"),
    *("007", "1.10", "1e3", "0x1F", "12345678901234567890", "true", "off", "null", "~", "2027-01-08"),
    *(" a ", "a\n", "a\r\nb", "\\", "\\n", "\\u0041", "%41", '"a"', "'a'", "\ufeffa", "\u2028", "\x7f"),
]
ALPHABETS = [string.ascii_letters + string.digits, string.punctuation, " \t\r\n\x85\xa0", "éßİ密码😀𝄞"]
CONTROLS = "\x00\x01\x08\x1b"  # Only a secret config can have these: the node encrypts no value with them.
DOCUMENTS = {
    "yaml": lambda size, hosts: f"pool:\n  size: {size}\nhosts:\n" + "".join(f"  - {host}\n" for host in hosts),
    "json": lambda size, hosts: json.dumps({"pool": {"size": size}, "hosts": hosts}),
    "toml": lambda size, hosts: f'hosts = {json.dumps(hosts)}\n[pool]\nsize = "{size}"\n',
    "properties": lambda size, hosts: f"pool.size={size}\n" + "".join(f"hosts[{i}]={h}\n" for i, h in enumerate(hosts)),
}


def random_passwords(count, *more_alphabets):
    generator, alphabets = random.Random(SEED), [*ALPHABETS, *more_alphabets]
    lengths = (generator.randint(1, 24) for _ in range(count))
    return ["".join(generator.choice(generator.choice(alphabets)) for _ in range(length)) for length in lengths]


def encrypt(shop, text):
    return shop.admin.post(f"/v1/encrypt/{shop.path}", text.encode(), expect=200).json()["encrypted"]


@pytest.mark.parametrize("arguments", [(), ("--resolve",)], ids=["plain", "resolve"])
@pytest.mark.parametrize("extension", DOCUMENTS)
def test_passwords_arrive_unchanged_and_a_number_fills_an_integer(start, shop, extension, arguments):
    passwords = TRAPS + random_passwords(50)
    document = DOCUMENTS[extension](encrypt(shop, "8080"), [encrypt(shop, password) for password in passwords])
    shop.commit({f"order.{extension}": document})
    for program in start(shop, *arguments):
        got = program.next()
        assert [(sent, host) for sent, host in zip(passwords, got["hosts"]) if sent != host] == [], program.name
        assert got == values(size=8080, hosts=passwords), program.name


def test_passwords_of_a_secret_config_arrive_unchanged(start, shop):
    passwords = TRAPS + random_passwords(50, CONTROLS)
    text = json.dumps(values(hosts=passwords))
    shop.admin.put(f"/v1/configs/{shop.config_address('order.json')}?secret=true", text.encode(), expect=201)
    start(shop).get(hosts=passwords)


def test_passwords_of_an_env_config_arrive_unchanged(start, shop):
    programs = None
    for password in ["k9${x:y}T2", "007", "true", " a #'b\" \\n\n", *random_passwords(5)]:
        shop.commit({".env": f"GREETING={encrypt(shop, password)}\n"})
        programs = (programs or start(shop)).get(password)


def test_reason_about_a_plain_key_beside_an_encrypted_value_stays_readable(start, shop):
    password = encrypt(shop, "Correct4Horse")
    shop.publish(hosts=[password])
    programs = start(shop).get(hosts=["Correct4Horse"])
    shop.publish("refuse: db.pool: -3 must be positive for ct4Horse", hosts=[password])
    listed = shop.wait_state(programs, "refused", "db.pool: -3 must be positive for ***")
    for program in programs:
        assert "Horse" not in program.log() + json.dumps(listed[program.name]), program.name


def snapshot(cursor, reason, secrets):
    """The program refuses it with this reason, unless that is empty."""
    content = values(reason and f"refuse: {reason}", hosts=secrets)
    return {
        "cursor": cursor,
        "values": content,
        "secret": True,
        "secrets": [f"/hosts/{i}" for i in range(len(secrets))],
    }


def sent_reasons(stub_proxy, programs, refused):
    """Returns {subject: the reason with which it has refused this snapshot}."""

    def refusals(program):
        bodies = (request.json() for request in stub_proxy.requests(program.name))
        return [body for body in bodies if body.get("after") == refused["cursor"] and "refusal" in body]

    wait_until(lambda: all(map(refusals, programs)), f"all programs refuse {refused}", 12)
    assert all(refusals(program)[0]["redacted"] is True for program in programs)
    return {program.name: refusals(program)[0]["refusal"] for program in programs}


@pytest.fixture
def refuse(start, shop, stub_proxy):
    """refuse(reason, secrets, **members) → the reason that all programs send. They run with the secret Zq7-applied."""
    stub_proxy.respond_with(response(200, snapshot("first", "", ["Zq7-applied"])))
    programs = start(shop, servers=[stub_proxy]).get(hosts=["Zq7-applied"])
    cursors = map(str, itertools.count())

    def refuse(reason, secrets, /, **members):
        refused = {**snapshot(next(cursors), reason, secrets), **members}
        stub_proxy.respond_with(response(200, {name: value for name, value in refused.items() if value is not None}))
        reasons = sent_reasons(stub_proxy, programs, refused)
        assert len(set(reasons.values())) == 1, f"the libraries disagree on {reason!r} with {secrets}: {reasons}"
        return reasons.popitem()[1]

    return refuse


def test_libraries_agree_with_the_vectors(refuse):
    assert [{**vector, "sent": refuse(vector["reason"], vector["secrets"])} for vector in VECTORS] == VECTORS


@pytest.mark.parametrize(
    "escape",
    [
        str,
        lambda text: json.dumps(text)[1:-1],
        lambda text: json.dumps(json.dumps(text, ensure_ascii=False)[1:-1])[1:-1],
        lambda text: ascii(text)[1:-1],
        lambda text: repr(text.encode())[2:-1],
        quote,
        quote_plus,
    ],
    ids=["plain", "json", "json in json", "ascii", "bytes", "path", "query"],
)
def test_random_passwords_are_removed_in_each_form(refuse, escape):
    passwords = random_passwords(50, CONTROLS)
    assert refuse("¦".join(map(escape, passwords)), passwords) == "¦".join(["***"] * 50)


def test_secrets_of_the_applied_content_are_removed_too(refuse):
    assert refuse("Zq7-applied cannot become Wx9_next", ["Wx9_next"]) == "*** cannot become ***"
    assert refuse("Zq7-applied is gone", [], secret=False, secrets=None) == "*** is gone"


def test_reason_is_shortened_after_its_secrets_are_removed(refuse):
    assert refuse(f"{'Wx9_' * 100} is no key", ["Wx9_" * 100]) == "*** is no key"
    assert refuse(f"{'.' * 297}Wx9_next", ["Wx9_next"]) == f"{'.' * 297}***"


def test_secret_number_is_removed_as_its_value_and_as_written(refuse):
    members = {"values": values("refuse: 0x1F40 is 8000", 8000), "literals": {"/pool/size": "0x1F40"}}
    assert refuse("", [], **members, secrets=["/pool/size"]) == "*** is ***"


def test_all_values_are_secret_if_the_snapshot_does_not_list_its_secrets(refuse):
    assert refuse("bad Wx9_next", ["Wx9_next"], secrets=None) == "***"  # The reason is a value too.


def test_refusal_at_the_start_has_no_secret_in_the_report_or_the_error(start, shop, stub_proxy):
    refused = snapshot("first", "cannot use Wx9_next", ["Wx9_next"])
    programs = start(shop, servers=[stub_proxy.respond_with(response(200, refused))])
    programs.fail("cannot use ***")
    assert set(sent_reasons(stub_proxy, programs, refused).values()) == {"cannot use ***"}
    assert not [program.name for program in programs if "Wx9_" in program.log()]
