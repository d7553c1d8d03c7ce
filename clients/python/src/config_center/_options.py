"""The options of `open`, and the constants that the whole library shares."""

import logging
import os
from collections.abc import Sequence
from typing import TypedDict

VERSION = "2.1.0"
LOGGER = logging.getLogger("config_center")


class Options(TypedDict, total=False):
    """Lists the keyword arguments of `open`.

    An option that is None or empty takes its default. The CONFIG_CENTER_* names are environment variables.
    """

    servers: str | Sequence[str] | None
    """Lists the server URLs. It defaults to CONFIG_CENTER_SERVER, then to http://127.0.0.1:8848."""
    token: str | None
    """Sets the access key. It defaults to CONFIG_CENTER_TOKEN, unless the token file option is set."""
    token_file: str | os.PathLike[str] | None
    """Names a file that holds an access key or token, and is reread for every request.

    It defaults to CONFIG_CENTER_TOKEN_FILE.
    """
    ca_file: str | os.PathLike[str] | None
    """Names a PEM file of trusted certificate authorities.

    It defaults to CONFIG_CENTER_CA_FILE, then to the system's trust store.
    """
    cert_file: str | os.PathLike[str] | None
    """Names a PEM client certificate, reread for each connection. It defaults to CONFIG_CENTER_CERT_FILE."""
    cert_key_file: str | os.PathLike[str] | None
    """Names the certificate's unencrypted PEM key. It defaults to CONFIG_CENTER_CERT_KEY_FILE."""
    instance: str | None
    """Identifies this instance in gray releases. It defaults to CONFIG_CENTER_INSTANCE, then to the host name."""
    labels: str | Sequence[str] | None
    """Lists labels that gray releases can select, such as "zone=a". It defaults to CONFIG_CENTER_LABELS."""
    copies: str | os.PathLike[str] | None
    """Names the directory that caches the last accepted snapshot, or is "none" to disable the cache.

    It defaults to CONFIG_CENTER_COPIES, then to config-center in $XDG_CACHE_HOME or ~/.cache.
    """
    copy_key: str | None
    """Sets a long random text that encrypts the copy on disk.

    It defaults to CONFIG_CENTER_COPY_KEY, then to the access key. With neither, the copy lacks the secrets.
    """
    profiles: str | Sequence[str] | None
    """Lists the active profiles. With "eu", order-eu.yaml overrides order.yaml."""
    configs: str | Sequence[str] | None
    """Lists the configs to merge; later ones override earlier ones.

    By default, all configs that have keys are merged.
    """
    resolve: bool
    """Makes the server replace placeholders such as ${server.port}. It is off by default."""
    restart_keys: str | Sequence[str] | None
    """Lists the keys that the program only reads at its start. "server" also covers "server.port".

    A change of one is logged and reported as needing a restart.
    """
    metrics_url: str | None
    """Names this process's Prometheus metrics, whose HTTP requests are then reported.

    It defaults to CONFIG_CENTER_METRICS_URL.
    """
    health_url: str | None
    """Names this process's health check, whose result is then reported. It defaults to CONFIG_CENTER_HEALTH_URL."""
    start_timeout: float
    """Limits how many seconds `open` waits for a server before it falls back to the copy on disk. It defaults to 10."""
    logger: logging.Logger | None
    """Receives the client's log messages. It defaults to the logger "config_center"."""
