"""Instances of an application, one class for each protocol. Each has one connection, and follows a config with a number."""

import functools
import hashlib
import json
import re
import socket
import ssl
import urllib.parse

from harness.client import config_path
from harness.nacos_grpc import NacosGrpc
from harness.raw_http import RawConnection, request

ADDRESS = "dev/shop/default/application.properties"
NACOS_NAME = {"tenant": "dev", "group": "shop", "dataId": "application.properties"}


class RequestError(Exception):
    pass


def content(number):
    """256 bytes."""
    return f"n=v{number:08}\npadding={'x' * 235}\n"


def parse_number(text):
    return int(re.search(r'\bn(?:=|":")v(\d+)', text)[1])


def node_tls_context(node, protocol):
    return tls_context(protocol) if node.settings.get("server_tls_certificate_file") else None


@functools.cache
def tls_context(protocol):
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    context.set_alpn_protocols([protocol])
    context.set_ecdh_curve("prime256v1")  # the system may prefer P-384, which costs several times as much
    return context


class Http:
    """read() returns the number. watch() asks to be told of a newer one, and returns at once. wait_for_change() waits for that
    response, which makes `socket` readable, and returns False if the long poll has timed out instead."""

    def __init__(self, node, key, name):
        self.access_key, self.name, self._connection = (
            key,
            name,
            RawConnection(node, node_tls_context(node, "http/1.1"), timeout=90),
        )
        self.socket, self.close = self._connection.socket, self._connection.close
        self.body = None

    def _send(self, path, method="GET", body=None, **headers):
        self._connection.send(request(method, path, self.access_key, body, X_Config_Instance=self.name, **headers))

    def _receive(self, expected):
        status, headers, body = self._connection.read_response()
        if status not in expected:
            raise RequestError(f"{status} {body[:200]}")
        return headers, body

    def read(self):
        self._send(self.path)
        self.headers, self.body = self._receive([200])
        return parse_number(self.body.decode())

    def wait_for_change(self):
        self._update = self._receive([200, 304])[1]
        return self._update not in (b"", self.body)


class Native(Http):
    path = config_path(ADDRESS)

    def watch(self):
        self._send(f"{self.path}?after={self.headers['x-config-revision']}&wait=60s")


class Spring(Http):
    path, watch = "/spring/dev/shop/default", None  # the protocol has no watch


class Apollo(Http):
    path, _notification = "/apollo/dev/configs/shop/default/application", -1

    def __init__(self, *arguments):
        super().__init__(*arguments)
        self.watch()
        self.wait_for_change()

    def watch(self):
        followed = json.dumps([{"namespaceName": "application", "notificationId": self._notification}])
        self._send("/apollo/dev/notifications/v2?appId=shop&notifications=" + urllib.parse.quote(followed))

    def wait_for_change(self):
        if changed := super().wait_for_change():
            self._notification = json.loads(self._update)[0]["notificationId"]
        return changed


class NacosHttp(Http):
    def __init__(self, node, key, name):
        super().__init__(node, key, name)
        self.path = "/nacos/v1/cs/configs?" + urllib.parse.urlencode(NACOS_NAME | {"accessToken": key})

    def watch(self):
        listened = f"application.properties\2shop\2{hashlib.md5(self.body).hexdigest()}\2dev\1"
        self._send(
            f"/nacos/v1/cs/configs/listener?accessToken={self.access_key}",
            "POST",
            urllib.parse.urlencode({"Listening-Configs": listened}).encode(),
            Content_Type="application/x-www-form-urlencoded",
            Long_Pulling_Timeout="30000",
        )


class Consul(Http):
    path = f"/v1/kv/{ADDRESS}?raw"

    def watch(self):
        self._send(f"{self.path}&index={self.headers['x-consul-index']}&wait=60s")


class Grpc:
    """Like Http. wait_for_change() waits for a push, without a time limit."""

    def __init__(self, node, key, name):
        self.socket = socket.create_connection((node.host, node.settings["protocols_nacos_grpc_port"]))
        if tls := node_tls_context(node, "h2"):
            self.socket = tls.wrap_socket(self.socket)
        self._client = NacosGrpc(None, None, key, self.socket, {"labels": {"AppName": name}})
        self.close = self._client.close

    def _request(self, kind, body):
        response = self._client.request(kind, body)
        if response["resultCode"] != 200:
            raise RequestError(response)
        return response

    def read(self):
        response = self._request("ConfigQueryRequest", NACOS_NAME)
        self._md5 = response["md5"]
        return parse_number(response["content"])

    def watch(self):
        self._request("ConfigBatchListenRequest", {"configListenContexts": [NACOS_NAME | {"md5": self._md5}]})

    def wait_for_change(self):
        return bool(self._client.push())


PROTOCOLS = {
    "/v1": Native,
    "Spring": Spring,
    "Apollo": Apollo,
    "Nacos, HTTP": NacosHttp,
    "Nacos, gRPC": Grpc,
    "Consul": Consul,
}
WATCHING = {name: protocol for name, protocol in PROTOCOLS.items() if protocol.watch}
