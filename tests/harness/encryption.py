"""The keyring as an attacker reads it (src/store/encryption/keyring.cc), and the end of a rotation."""

import contextlib
import ctypes
import ctypes.util
import hmac
import sqlite3

from harness.node import wait_until

MAGIC = b"\xffCCS1"


def wait_until_keys_retired(admin):
    """Waits until this node has only the latest key; the status."""
    return wait_until(
        lambda: (status := admin.get("/v1/encryption", expect=200).json())["retired"] and status, "old keys are retired"
    )


def query_state(node, sql):
    with contextlib.closing(sqlite3.connect(f"file:{node.data}/state.db?mode=ro", uri=True)) as state:
        state.text_factory = lambda cell: cell.decode(errors="surrogateescape")  # A text can be encrypted.
        return state.execute(sql).fetchall()


def read_data_bytes(node):
    """All files of a node that does not take a snapshot now."""
    return b"".join(file.read_bytes() for file in node.data.rglob("*") if file.is_file())


def wait_until_files_lack(node, *texts):
    """Waits until no file in the data directory has one of the texts."""

    def is_clean():
        with contextlib.suppress(FileNotFoundError):  # A snapshot has replaced the file.
            files = read_data_bytes(node)
            return not any(text.encode() in files for text in texts)

    wait_until(is_clean, "the node's files have no secret", 180)


def encrypt(client, scope, value):
    return client.post(f"/v1/encrypt/{scope}", value.encode(), expect=200).json()["encrypted"]


def _split_fields(data):
    while data:
        end = 4 + int.from_bytes(data[:4], "little")
        yield data[4:end]
        data = data[end:]


def _sodium(function, size, *arguments):
    """The `size` bytes that the function writes to its first argument; None if it fails."""
    out = ctypes.create_string_buffer(size)
    arguments = [ctypes.c_ulonglong(argument) if isinstance(argument, int) else argument for argument in arguments]
    return None if getattr(ctypes.CDLL(ctypes.util.find_library("sodium")), function)(out, *arguments) else out.raw


def read_wrapped_keys(node):
    """Kind, public key and bytes of each encrypted part of the keyring."""
    ((wrapped,),) = query_state(node, "SELECT wrapped FROM keyring")
    return [tuple(_split_fields(field)) for field in _split_fields(wrapped[6 + 4 * wrapped[5] :])]


def data_keys(node, encryption_key):
    """Everything that may be a key in the parts of the keyring that the encryption key of an observer opens."""
    secret = ctypes.create_string_buffer(32)
    seed = hmac.digest(encryption_key.encode(), b"config-center key pair", "sha256")
    public = _sodium("crypto_box_seed_keypair", 32, secret, seed)
    parts = [
        _sodium("crypto_box_seal_open", len(box) - 48, box, len(box), public, secret)
        for *_, box in read_wrapped_keys(node)
    ]
    return [
        text for part in parts if part for key in _split_fields(part) for text in _split_fields(key) if len(text) == 32
    ]


def can_decrypt(keys, scope, encrypted):
    """Whether one of the keys, or the data key that it gives for the place, decrypts the bytes."""
    scope, nonce, body = scope.encode(), encrypted[9:33], encrypted[33:]
    keys = keys + [hmac.digest(key, scope.partition(b"/")[0], "sha256") for key in keys]
    function = "crypto_aead_xchacha20poly1305_ietf_decrypt"
    return any(_sodium(function, len(body), None, None, body, len(body), scope, len(scope), nonce, key) for key in keys)
