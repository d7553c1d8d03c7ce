"""Options and variables, combined and validated."""

import contextlib
import os
import re
import socket
import ssl
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any
from urllib.parse import SplitResult, quote, urlsplit

from ._errors import SettingsError
from ._options import LOGGER, VERSION, Options


class Settings:
    """Combines options, environment variables and defaults.

    The constructor raises SettingsError if they are invalid. It reads no files, so it can run in an event loop.
    """

    def __init__(self, application: str, options: Options) -> None:
        if unknown := options.keys() - Options.__annotations__.keys():
            raise TypeError(f"Unknown option {min(unknown)!r}. See config_center.Options.")
        values: Mapping[str, Any] = options

        def setting(name: str) -> Any:
            return values.get(name) or _get_env(name.upper())

        def path_setting(name: str) -> Path | None:
            return Path(setting(name)).absolute() if setting(name) else None  # a daemon changes its directory

        self.application = application
        self.path = _request_path(application)
        servers = _parse_list(options.get("servers") or _get_env("SERVER")) or ["http://127.0.0.1:8848"]
        self.servers = sorted({_normalize_server_url(server) for server in servers})
        self.token: str | None = options.get("token") or (None if options.get("token_file") else _get_env("TOKEN"))
        self.token_file = path_setting("token_file")
        self.ca_file, self.cert_file, self.cert_key_file = (
            path_setting("ca_file"),
            path_setting("cert_file"),
            path_setting("cert_key_file"),
        )
        if self.cert_key_file and not self.cert_file:
            raise SettingsError("The key of a client certificate is set, but no certificate. Set cert_file, too.")
        self.instance: str = setting("instance") or socket.gethostname()
        self.labels = ",".join(_parse_list(setting("labels")))
        if not (self.instance + self.labels).isprintable():
            raise SettingsError("The name or the labels of the instance contain control characters. Remove them.")
        self.copies_dir = None if setting("copies") == "none" else path_setting("copies") or _default_copies_dir()
        self._copy_key: str | None = setting("copy_key")
        self.selection = {
            "configs": _parse_list(options.get("configs")),
            "profiles": _parse_list(options.get("profiles")),
            "resolve": bool(options.get("resolve")),
        }
        self.restart_keys = _parse_list(options.get("restart_keys"))
        self.metrics_url = _parse_probe_url("metrics", setting("metrics_url"))
        self.health_url = _parse_probe_url("health", setting("health_url"))
        self.probe_paths = frozenset(url.path or "/" for url in (self.metrics_url, self.health_url) if url)
        self.start_timeout = options.get("start_timeout", 10)
        if not self.start_timeout > 0:
            raise SettingsError("start_timeout is not positive. Set it to a number of seconds.")
        self.logger = options.get("logger") or LOGGER

    def copy_key(self) -> str | None:
        """Returns the key of the copy on disk. A token other than an access key changes too often to be one."""
        if self._copy_key:
            return self._copy_key
        token = self._read_token()
        return token if token.startswith("ck_") else None

    def _read_token(self) -> str:
        token = self.token or ""
        if not token and self.token_file:
            try:
                token = self.token_file.read_text("ascii", errors="replace")
            except OSError as error:
                raise SettingsError(f"Cannot read the token file: {error}. Check its path and mode.") from None
            if not token.strip():
                raise SettingsError(f"The token file {self.token_file} is empty. Write an access key into it.")
        token = token.strip()
        if not re.fullmatch(r"[!-~]*", token):
            raise SettingsError("The token contains spaces, control or non-ASCII characters. Copy it again.")
        return token

    def headers(self) -> dict[str, str]:
        """Reads the token file. No value contains a line break."""
        token = self._read_token()
        headers = {
            "Authorization": token and f"Bearer {token}",
            "Content-Type": "application/json",
            "User-Agent": f"config-center-python/{VERSION}",
            "X-Config-Instance": self.instance,
            "X-Config-Labels": self.labels,
        }
        return {name: value for name, value in headers.items() if value}

    def tls_context(self) -> ssl.SSLContext:
        """Reads the certificates again, because they can be renewed while the program runs."""
        file = self.ca_file
        try:
            context = ssl.create_default_context(cafile=self.ca_file)
            if file := self.cert_file:
                context.load_cert_chain(file, self.cert_key_file, password="")  # never ask on the terminal
        except OSError as error:
            raise SettingsError(f"Cannot load {file}: {error}. Use PEM files, and a key without a password.") from None
        return context


def _get_env(name: str) -> str | None:
    return os.environ.get(f"CONFIG_CENTER_{name}") or None


def _parse_list(items: str | Sequence[str] | None) -> list[str]:
    items = items.split(",") if isinstance(items, str) else items or []
    return [item.strip() for item in items if item.strip()]


def _request_path(application: str) -> str:
    names = application.split("/")
    if len(names) > 3 or {"", ".", ".."} & set(names):
        raise SettingsError(f'The application "{application}" is invalid. Write it as prod/shop or prod/shop/north.')
    if len(names) == 1:
        if not (environment := _get_env("ENVIRONMENT")):
            raise SettingsError(
                f'The application "{application}" has no environment. '
                f"Write it as prod/{application}, or set CONFIG_CENTER_ENVIRONMENT."
            )
        names.insert(0, environment)
    return "/v1/merged/" + "/".join(quote(name, safe="") for name in [*names, "default"][:3])


def _normalize_server_url(server: str) -> SplitResult:
    if "@" in server or "?" in server:  # the message must not show a password
        raise SettingsError("The URL of a server contains a user, a password or a query. Use a token instead.")
    try:
        url = urlsplit(server if "://" in server else f"http://{server}")
        if url.port is None and "://" not in server:  # as the command line does
            url = url._replace(netloc=f"{url.netloc}:8848")
        if url.scheme in ("http", "https") and url.hostname and re.fullmatch(r"[!-~]+", server):
            return url._replace(path=url.path.rstrip("/"), fragment="")
    except ValueError:
        pass
    raise SettingsError(f"The server {server!r} is not a valid URL. Write it as http://HOST:PORT or https://HOST:PORT.")


def _parse_probe_url(kind: str, text: str | None) -> SplitResult | None:
    if not text:
        return None
    with contextlib.suppress(ValueError):
        url = urlsplit(text)
        if url.scheme in ("http", "https") and url.hostname and url.port != 0 and re.fullmatch(r"[!-?A-~]+", text):
            return url
    raise SettingsError(f"The {kind} URL is invalid. Write it as http://HOST:PORT/PATH, without a user.")


def _default_copies_dir() -> Path | None:
    cache = Path(os.environ.get("XDG_CACHE_HOME") or os.path.expanduser("~/.cache"))
    return cache / "config-center" if cache.is_absolute() else None
