"""Signs as a node does with security.jwt_secret: src/base/crypto/signature.h."""

import base64
import hmac
import json

from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey


def base64url(data):
    return base64.urlsafe_b64encode(data).decode().rstrip("=")


def sign(secret, text):
    seed = hmac.digest(secret.encode(), b"signing key", "sha256")
    return base64url(Ed25519PrivateKey.from_private_bytes(seed).sign(text.encode()))


def token_claims(token):
    return json.loads(base64.urlsafe_b64decode(token.split(".")[1] + "=="))


def resign_token(token, secret, **changes):
    """The token with other claims, signed with this secret. A claim that is None is removed."""
    claims = {name: value for name, value in (token_claims(token) | changes).items() if value is not None}
    text = f"{token.split('.')[0]}.{base64url(json.dumps(claims).encode())}"
    return f"{text}.{sign(secret, text)}"
