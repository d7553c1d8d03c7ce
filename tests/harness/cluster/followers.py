"""Clients of other products that follow a counter. read(ask) waits as the protocol does, and yields (whether the
response claims to be the latest, the number). ask(path, form=None, headers=None, **query) sends a request."""

import hashlib
import json
import urllib.parse

APP = "dev/shop/default/application.properties"  # its content is n=NUMBER


def parse_number(text):
    return int(text.strip().removeprefix("n="))


class Consul:
    """Waits with the last index, and then reads from another node."""

    def __init__(self):
        self.index = 0

    def read(self, fetch):
        waited = fetch(f"/v1/kv/{APP}", raw="", index=self.index, wait="1s")
        self.index = int(waited.headers["X-Consul-Index"])
        yield waited.headers["X-Consul-KnownLeader"] == "true", parse_number(waited.body.decode())
        again = fetch(f"/v1/kv/{APP}", raw="")
        yield again.headers["X-Consul-KnownLeader"] == "true", parse_number(again.body.decode())


class Apollo:
    """Waits for a notification, and then reads the config from another node."""

    def __init__(self):
        self.id, self.messages = -1, None

    def read(self, fetch):
        followed = json.dumps([{"namespaceName": "application", "notificationId": self.id}])
        notifications = fetch("/apollo/dev/notifications/v2", appId="shop", cluster="default", notifications=followed)
        if notifications.status == 304:
            return
        self.id, self.messages = notifications.json()[0]["notificationId"], notifications.json()[0]["messages"]
        read = fetch("/apollo/dev/configs/shop/default/application", messages=json.dumps(self.messages))
        yield "X-Config-Stale" not in read.headers, int(read.json()["configurations"]["n"])


class Spring:
    """Reads everything, as an application does at its start and at each refresh."""

    def read(self, fetch):
        read = fetch("/spring/dev/shop/default")
        yield "X-Config-Stale" not in read.headers, int(read.json()["propertySources"][0]["source"]["n"])


class Nacos:
    """Waits with the MD5 of its text, and then reads again, elsewhere."""

    def __init__(self):
        self.text = ""

    def read(self, fetch):
        md5 = hashlib.md5(self.text.encode()).hexdigest() if self.text else ""
        listened = urllib.parse.urlencode({"Listening-Configs": f"application.properties\2shop\2{md5}\1"}).encode()
        if fetch("/nacos/v1/cs/configs/listener", listened, headers={"Long-Pulling-Timeout": "1"}).body:
            read = fetch("/nacos/v1/cs/configs", dataId="application.properties", group="shop")
            self.text = read.body.decode()
            yield "X-Config-Stale" not in read.headers, parse_number(self.text)
