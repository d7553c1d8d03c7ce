"""The encryption of the copy on disk. docs/reference/client-protocol.md has the format.

The package cryptography takes long to import, so that waits until a client has a key.
"""

import os
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from cryptography.hazmat.primitives.ciphers.aead import AESGCM

HEADER = b"config-center copy 1\n"
_SALT_BYTES = 16
_NONCE_BYTES = 12


def is_available() -> bool:
    """Returns False if cryptography cannot be imported, as when the library runs from its sources."""
    try:
        _cipher("", b"")
    except ImportError:
        return False
    return True


def encrypt(body: bytes, key: str) -> bytes:
    salt, nonce = os.urandom(_SALT_BYTES), os.urandom(_NONCE_BYTES)
    ciphertext: bytes = _cipher(key, salt).encrypt(nonce, body, None)
    return HEADER + salt + nonce + ciphertext


def decrypt(content: bytes, key: str) -> bytes | None:
    """Takes content that starts with HEADER. Returns None if it is damaged, or was encrypted with another key."""
    from cryptography.exceptions import InvalidTag

    salt, rest = content[len(HEADER) :][:_SALT_BYTES], content[len(HEADER) + _SALT_BYTES :]
    try:
        body: bytes = _cipher(key, salt).decrypt(rest[:_NONCE_BYTES], rest[_NONCE_BYTES:], None)
    except (InvalidTag, ValueError):
        return None
    return body


def _cipher(key: str, salt: bytes) -> "AESGCM":
    from cryptography.hazmat.primitives.ciphers.aead import AESGCM
    from cryptography.hazmat.primitives.hashes import SHA256
    from cryptography.hazmat.primitives.kdf.hkdf import HKDF

    return AESGCM(HKDF(SHA256(), 32, salt, HEADER).derive(key.encode(errors="surrogateescape")))
