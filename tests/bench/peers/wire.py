"""The requests of each protocol as text, and a client that sends them over thousands of connections."""

import hashlib
import re
import select
import socket

from harness import raw_http

FORM = "application/x-www-form-urlencoded"


def request(method, target, token=None, body="", **headers):
    return raw_http.request(method, target, token, body.encode() or None, **headers).decode()


class Protocol:
    def __init__(self, token):
        self.token = token


class NativeProtocol(Protocol):
    name = "/v1"

    def read(self, group, name):
        return request("GET", f"/v1/configs/dev/{group}/default/{name}", self.token)

    def publish(self, group, name, content):
        return request("PUT", f"/v1/configs/dev/{group}/default/{name}", self.token, content)


class NacosProtocol(Protocol):
    name = "Nacos HTTP"
    notifies_with_content = False

    def read(self, group, name):
        return request("GET", f"/nacos/v1/cs/configs?group={group}&dataId={name}&accessToken={self.token}")

    def publish(self, group, name, content):
        form = f"group={group}&dataId={name}&content={content}"
        return request("POST", f"/nacos/v1/cs/configs?accessToken={self.token}", body=form, Content_Type=FORM)

    def listen(self, group, name, head, body):
        """A long poll for the change that follows this response."""
        target = f"/nacos/v1/cs/configs/listener?accessToken={self.token}"
        form = f"Listening-Configs={name}%02{group}%02{hashlib.md5(body).hexdigest()}%01"
        return request("POST", target, body=form, Content_Type=FORM, Long_Pulling_Timeout=30000)


class ConsulProtocol(Protocol):
    name = "Consul"
    notifies_with_content = True

    def read(self, group, name):
        return request("GET", f"/v1/kv/dev/{group}/default/{name}", X_Consul_Token=self.token)

    def publish(self, group, name, content):
        return request("PUT", f"/v1/kv/dev/{group}/default/{name}", body=content, X_Consul_Token=self.token)

    def listen(self, group, name, head, body):
        index = int(re.search(rb"(?i)x-consul-index: (\d+)", head)[1])
        return self.read(group, f"{name}?wait=30s&index={index}")


class ApolloProtocol(Protocol):
    name = "Apollo"

    def read(self, group, name):
        namespace = name.removesuffix(".properties")
        return request("GET", f"/apollo/dev/configs/{group}/default/{namespace}?ip=10.0.0.1", self.token)


class SpringProtocol(Protocol):
    name = "Spring"

    def read(self, group, name):
        return request("GET", f"/spring/dev/{group}/default", self.token)


class Connections:
    """Connections on one thread, identified by their descriptors. The harness' clients need more time for a response
    than the servers do, so they would hide the differences."""

    def __init__(self, port, count):
        self._poll, self._sockets, self._buffers = select.epoll(), {}, {}
        for _ in range(count):
            connection = socket.create_connection(("127.0.0.1", port))
            connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            self._poll.register(connection, select.EPOLLIN)
            self._sockets[connection.fileno()] = connection

    def __enter__(self):
        return self

    def __exit__(self, *_):
        for item in (self._poll, *self._sockets.values()):
            item.close()

    def __iter__(self):
        return iter(self._sockets)

    def send(self, descriptor, message):
        self._sockets[descriptor].sendall(message.encode())

    def broadcast(self, message):
        for descriptor in self:
            self.send(descriptor, message)

    def is_silent_for(self, seconds):
        return not self._poll.poll(seconds)

    def responses(self, count):
        """Yields (descriptor, head, body). Any status but 200 is an error."""
        while count:
            events = self._poll.poll(20)
            assert events, f"{count} responses are missing after 20 s"
            for descriptor, _ in events:
                if response := self._receive(descriptor):
                    count -= 1
                    yield descriptor, *response

    def _receive(self, descriptor):
        """(head, body), or None while the response is incomplete."""
        received = self._sockets[descriptor].recv(65536)
        assert received, "the server has closed a connection"
        data = self._buffers.pop(descriptor, b"") + received
        head, separator, body = data.partition(b"\r\n\r\n")
        length = re.search(rb"(?i)content-length: (\d+)", head)
        if separator and (len(body) >= int(length[1]) if length else body.endswith(b"0\r\n\r\n")):
            assert head[9:12] == b"200", data[:600]
            return head, body
        self._buffers[descriptor] = data
        return None


def exchange(port, message):
    """The head and the body of the response, on a new connection."""
    with Connections(port, 1) as connection:
        connection.broadcast(message)
        return next(connection.responses(1))[1:]
