"""What tests/conformance cannot show: the option in code, and a library that runs without its dependency."""

import sys

import pytest

import config_center

PASSWORD = "Correct4Horse"


@pytest.fixture
def start(server, tmp_path):
    """start(**options) → the values. Only the first start gets a response."""
    server.secrets = ["/password"]
    server.publish(password=PASSWORD)

    def start(**options):
        with config_center.open("prod/shop", dict, start_timeout=60 if server.revision else 0.1, **options) as config:
            server.revision = 0
            [copy] = (tmp_path / "copies").iterdir()
            assert PASSWORD.encode() not in copy.read_bytes()
            return config.value

    return start


def hide_cryptography(monkeypatch):
    for name in ["cryptography", *(name for name in sys.modules if name.startswith("cryptography."))]:
        monkeypatch.setitem(sys.modules, name, None)


def test_the_option_takes_precedence_over_the_variable(start, monkeypatch):
    monkeypatch.setenv("CONFIG_CENTER_COPY_KEY", "of the variable")
    start(copy_key="of the option")
    assert start(copy_key="of the option") == {"password": PASSWORD}
    with pytest.raises(config_center.UnavailableError, match="cannot be decrypted"):
        start()


def test_without_cryptography_the_secrets_are_left_out_and_the_messages_say_so(start, monkeypatch, caplog):
    hide_cryptography(monkeypatch)
    assert start(token="ck_1") == {"password": PASSWORD}
    assert "Install the package cryptography" in caplog.text
    with pytest.raises(config_center.UnavailableError, match="without its secrets.*Install the package cryptography"):
        start(token="ck_1")


def test_without_cryptography_an_encrypted_copy_counts_as_missing(start, monkeypatch):
    start(token="ck_1")
    hide_cryptography(monkeypatch)
    with pytest.raises(config_center.UnavailableError, match="cannot be decrypted. Install the package cryptography"):
        start(token="ck_1")
