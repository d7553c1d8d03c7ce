"""Opens a library's copy on disk as docs/reference/client-protocol.md specifies it."""

from pathlib import Path

from cryptography.hazmat.primitives.ciphers.aead import AESGCM
from cryptography.hazmat.primitives.hashes import SHA256
from cryptography.hazmat.primitives.kdf.hkdf import HKDF

HEADER = b"config-center copy 1\n"


def decrypt_copy(file: Path, key: str) -> str:
    """Returns the body of the snapshot. It fails unless the copy is encrypted with this key."""
    content = file.read_bytes()
    assert content.startswith(HEADER), f"{file} is not encrypted"
    rest = content.removeprefix(HEADER)
    salt, nonce, ciphertext = rest[:16], rest[16:28], rest[28:]
    body: bytes = AESGCM(HKDF(SHA256(), 32, salt, HEADER).derive(key.encode())).decrypt(nonce, ciphertext, None)
    return body.decode()
