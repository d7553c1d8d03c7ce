"""The node to which a framework connects."""

from harness.client import Client, config_path, log_in
from harness.node import Node, wait_until
from harness.ports import Ports

SHOP = "prod/shop/default/"


class Center:
    """One node with authentication, all protocols, and the application shop in the environment prod."""

    def __init__(self, directory, **settings):
        self._ports = Ports()
        self.port = self._ports.take(paired_offset=1000)
        self.address = f"127.0.0.1:{self.port}"
        self.url = f"http://{self.address}"
        self.node = Node(directory, server_port=self.port, protocols_nacos="true", **settings)

    def start(self):
        self.admin = log_in(self.node.start())
        self.unchecked = Client(self.node, self.admin.token, validate=False)  # for the protocols of other products
        self.admin.put("/v1/environments/prod", {}, expect=(200, 201))
        self.admin.put("/v1/applications/shop", {}, expect=201)
        return self

    def close(self):
        self.node.close()
        self._ports.close()

    def publish(self, key, content, **query):
        self.admin.publish(key, content, **query)

    def delete(self, address):
        self.admin.delete(config_path(address), expect=(200, 204))

    def delete_for_consul_client(self, key):
        """Also waits until a client of Consul has been told that the key does not exist."""
        before = self.requests("/v1/kv", 404)
        self.delete(key)
        wait_until(lambda: self.requests("/v1/kv", 404) > before, "the client misses the key")

    def read(self, address):
        """The content; None if there is no such config."""
        response = self.admin.get(config_path(address), expect=(200, 404))
        return response.text if response.status == 200 else None

    def key(self, application="shop", environment="prod", role="viewer"):
        """An access key. Without an application it is for the whole environment."""
        desired = {"environment": environment, "role": role}
        if application:
            self.admin.put(f"/v1/applications/{application}", {}, expect=(200, 201))
            desired["application"] = application
        return self.admin.post("/v1/keys", desired, expect=201).json()["key"]

    def user(self, role):
        """Name and password of a new user with this role in prod."""
        name, password = f"{role}-of-prod", "Only-for-the-tests-1"
        self.admin.put(f"/v1/users/{name}", {"password": password}, expect=201)
        self.admin.post(f"/v1/users/{name}/grants", {"role": role, "environment": "prod"}, expect=200)
        return name, password

    def watchers(self):
        return self.node.metrics()["config_center_watchers"]

    def requests(self, route, status):
        """The number of responses with this status, for the routes that begin like this."""
        parts = "config_center_http_requests_total", f'route="{route}', f'status="{status}"'
        return sum(count for name, count in self.node.metrics().items() if all(part in name for part in parts))
