"""Sample requests for every route of the Apollo, Nacos, Consul and Spring protocols."""

import json
import urllib.parse

from harness import ROOT
from harness.api_operations import DOCUMENT

PROTOCOL_ROUTES = [tuple(line.split()) for line in (ROOT / "tests/data/protocol_routes.txt").read_text().splitlines()]
# The hidden application is app1. Its name sorts between the two applications that some callers may read.
PREFIX = "dev/app1/default/"
CONFIG, SECRET = PREFIX + "a.yaml", PREFIX + "secret.yaml"
PREFIXES = ("", "dev/", "dev/app", "dev/app1/", PREFIX + "a")
OBJECT_REVISIONS = range(15, 30)


def request(path, body=None, headers=None, **query):
    return {"path": path, "body": body, "query": query, "headers": headers or {}}


def operation_parameters(operation):
    item = DOCUMENT["paths"][operation[1]]
    for parameter in item.get("parameters", []) + item[operation[0].lower()].get("parameters", []):
        yield (
            DOCUMENT["components"]["parameters"][parameter["$ref"].rpartition("/")[2]]
            if "$ref" in parameter
            else parameter
        )


VERBS = "get get-or-empty get-tree check-index check-not-exists set cas delete delete-cas delete-tree".split()
NACOS = {"tenant": "dev", "namespaceId": "dev", "group": "app1", "groupName": "app1"}
NACOS_CONFIGS = [{**NACOS, "dataId": name} for name in ("a.yaml", "secret.yaml")]


def consul_keys(keys):
    queries = ({}, {"raw": ""}, {"recurse": ""}, {"keys": "", "separator": "/"}, {"cas": 0})
    queries += ({"index": 1, "wait": "1ms"}, {"recurse": "", "index": 1, "wait": "1ms"})
    return [request("/v1/kv" + key, b"", **query) for key in keys for query in queries]


def nacos_configs(path):
    return [
        request(path, b"", headers, **config, content=content)
        for config in NACOS_CONFIGS
        for headers, content in (({}, "a: 1"), ({}, "a: ["), ({"casMd5": "0" * 32}, "a: 1"))
    ] + [
        request(path, b"", **NACOS_CONFIGS[0], content="a: 1", **beta)
        for beta in ({"beta": "true"}, {"betaIps": "::1"})
    ]


def nacos_listener(config):
    form = {"Listening-Configs": "\2".join((config["dataId"], config["group"], "", config["tenant"])) + "\1"}
    return request("/nacos/v1/cs/configs/listener", urllib.parse.urlencode(form))


def apollo_polls(path):
    listed = json.dumps([{"namespaceName": "a.yaml", "notificationId": -1}])
    return [request(path, appId=name, cluster="default", notifications=listed) for name in ("app1", "APP1")]


OPEN_API = "/openapi/v1/envs/{env}/apps/{app}/clusters/{cluster}/namespaces"


def apollo_open_api(rest):
    """The hidden application has application.yaml with the key a; YQ== is that key in Base64."""
    path = (OPEN_API + rest).replace("{key...}", "YQ==")
    body = {"key": "a", "value": "2", "releaseTitle": "A release"}
    return [
        request(path.format(env="DEV", app=app, cluster="default", namespace=name, key="a"), body)
        for app, name in (("app1", "application"), ("APP1", "a.yaml"), ("app1", "secret.yaml"))
    ]


def reports(path, configs, **query):
    versions = {"received": "1", "applied": ""}
    return [request(path, {"configs": [config | versions], "refusal": "no"}, **query) for config in configs]


def constant(*patterns):
    return {pattern: [request(pattern.replace("{env}", "dev").replace("{what...}", "x"))] for pattern in patterns}


REQUESTS = {
    **constant("/apollo/{env}/services/config/", "/nacos/actuator/health"),
    **constant(*(path for _, path in PROTOCOL_ROUTES if path.endswith(("/liveness", "/readiness")))),
    **constant(
        *(f"/nacos/v{n}/{rest}" for n in "12" for rest in ("console/{what...}", "cs/history", "cs/history/{what...}"))
    ),
    "/nacos/v2/cs/history/configs": [request("/nacos/v2/cs/history/configs", namespaceId="dev")],
    "/v1/kv": consul_keys([""]),
    "/v1/kv/": consul_keys(["/"]),
    "/v1/kv/{key...}": consul_keys("/" + key for key in (CONFIG, SECRET, *PREFIXES[1:])),
    "/v1/txn": [
        request("/v1/txn", [{"KV": {"Verb": verb, "Key": key, "Index": 1}}])
        for verb in VERBS
        for key in ((CONFIG, *PREFIXES) if verb.endswith("tree") else (CONFIG, SECRET))
    ],
    **constant("/v1/session/{what...}", "/v1/status/leader", "/v1/status/peers", "/v1/agent/self"),
    **constant("/v1/catalog/datacenters", "/v1/catalog/services", "/v1/query"),
    **constant(
        *(f"/v1/{part}/{{what...}}" for part in "agent catalog health connect query acl event operator".split())
    ),
    **constant(*(f"/apollo/{{env}}/services/{name}" for name in ("config", "admin", "meta"))),
    **constant("/apollo/{env}/incremental/services/config"),
    **{
        f"/apollo/{{env}}/{form}/{{app}}/{{cluster}}/{{namespace...}}": [
            request(f"/apollo/dev/{form}/app1/default/{name}", None, headers)
            for name in ("application", "a.yaml", "secret.yaml")
            for headers in ({}, {"Authorization": "Apollo app1:c2lnbmF0dXJl", "Timestamp": "1"})
        ]
        for form in ("configs", "incremental/configs", "configfiles", "configfiles/json", "configfiles/raw")
    },
    OPEN_API: apollo_open_api("")[:1],
    **{
        OPEN_API + "/{namespace}" + rest: apollo_open_api("/{namespace}" + rest)
        for rest in ("", "/items", "/items/{key}", "/encodedItems/{key...}", "/releases", "/releases/latest")
    },
    "/openapi/v1/envs/{env}/releases/{id}/rollback": [
        request(f"/openapi/v1/envs/DEV/releases/{revision}/rollback") for revision in OBJECT_REVISIONS
    ],
    **constant("/openapi/{what...}"),
    "/apollo/{env}/notifications": apollo_polls("/apollo/dev/notifications"),
    "/apollo/{env}/notifications/v2": apollo_polls("/apollo/dev/notifications/v2"),
    "/apollo/{env}/incremental/notifications/v2": apollo_polls("/apollo/dev/incremental/notifications/v2"),
    "/apollo/{env}/reports/{app}/{cluster}": reports(
        "/apollo/dev/reports/app1/default", [{"name": "a.yaml"}, {"name": "secret.yaml"}]
    ),
    "/nacos/v1/cs/reports": reports(
        "/nacos/v1/cs/reports", [{"name": name, "group": "app1"} for name in ("a.yaml", "secret.yaml")], tenant="dev"
    ),
    "/spring/{env}/reports": reports(
        "/spring/dev/reports", [{"name": "app1/default"}, {"name": "another,app1/default"}]
    ),
    "/v1/kv-reports": reports("/v1/kv-reports", [{"name": key} for key in (CONFIG, SECRET, *PREFIXES[1:])]),
    "/spring/{env}/{file}": [request("/spring/dev/app1-default.yml")],
    "/spring/{env}/{application}/{profiles}": [
        request("/spring/dev/" + path) for path in ("app1/default", "another,app1/default", "beijing/app1-default.json")
    ],
    "/spring/{env}/{application}/{profiles}/{label}": [
        request("/spring/dev/app1/default/beijing"),
        request("/spring/dev/another/default/beijing"),
        request("/spring/dev/app1/default/a.yaml", useDefaultLabel=""),
    ],
    "/spring/{env}/{application}/{profiles}/{label}/{file...}": [request("/spring/dev/app1/default/default/a.yaml")],
    **{
        path: nacos_configs(path)
        for path in ("/nacos/v1/cs/configs", "/nacos/v2/cs/config", "/nacos/v3/client/cs/config")
    },
    **{path: nacos_configs(path) for path in ("/nacos/v3/admin/cs/config", "/nacos/v3/admin/cs/config/beta")},
    **{
        path: [request(path, namespaceId="dev", groupName=group) for group in ("", "app1", "app*")]
        for path in ("/nacos/v3/admin/cs/config/list", "/nacos/v3/admin/cs/history/configs")
    },
    **constant("/nacos/v3/admin/{what...}"),
    "/nacos/v1/cs/configs/listener": [nacos_listener(config) for config in NACOS_CONFIGS],
    **{
        path: [request(path, username="user1", password="ck_wrong")]
        for path in ("/nacos/v1/auth/login", "/nacos/v1/auth/users/login", "/nacos/v3/auth/user/login")
    },
    **constant("/nacos/v1/ns/{what...}", "/nacos/v2/ns/{what...}", "/nacos/v3/client/ns/{what...}"),
}
GRPC_REQUESTS = {
    "ConfigQueryRequest": NACOS_CONFIGS,
    "ConfigPublishRequest": [
        {**config, "content": "a: 1", "casMd5": md5} for config in NACOS_CONFIGS for md5 in ("", "0" * 32)
    ],
    "ConfigFuzzyWatchRequest": [{"groupKeyPattern": "dev>>app1>>*", "watchType": "WATCH"}],
    "ConfigRemoveRequest": NACOS_CONFIGS,
    "ConfigBatchListenRequest": [{"configListenContexts": [{**config, "md5": ""}]} for config in NACOS_CONFIGS],
}
