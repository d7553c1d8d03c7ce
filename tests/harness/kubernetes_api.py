"""A fake of the Kubernetes API: objects, merge patches and lists of pods, with faults. tests/kubernetes has the real one."""

import base64
import copy
import http.server
import itertools
import json
import ssl
import threading

NAMESPACE = "shop"
ACCOUNT = f"system:serviceaccount:{NAMESPACE}:agent"
GROUPS = {
    **dict.fromkeys(("secrets", "configmaps", "pods", "events"), "/api/v1"),
    **dict.fromkeys(("deployments", "statefulsets", "daemonsets"), "/apis/apps/v1"),
    "rollouts": "/apis/argoproj.io/v1alpha1",
}


def merge_patch(target, patch):
    if not isinstance(patch, dict):
        return patch
    merged = dict(target) if isinstance(target, dict) else {}
    for name, value in patch.items():
        if value is None:
            merged.pop(name, None)
        else:
            merged[name] = merge_patch(merged.get(name), value)
    return merged


class FakeKubernetesApi:
    """Objects have names like "secrets/a". `variables` make a program believe that it is in a pod."""

    def __init__(self, directory, authority):
        self.objects = {}
        self.requests = []  # (verb, name of the object)
        self.forbidden = set()  # the same; a kind such as "pods" stands for all its objects
        self.refusals = {}  # {(verb, name of the object): (status, message)}
        self.before_write = lambda: None
        self._lock, self._versions, self._directory = threading.RLock(), itertools.count(1), directory
        directory.mkdir()
        (directory / "namespace").write_text(NAMESPACE)
        (directory / "ca.crt").write_bytes(authority.certificate.read_bytes())
        self.renew_token()
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(*authority.issue("kubernetes"))
        self._server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), _Handler)
        self._server.socket = context.wrap_socket(self._server.socket, server_side=True)
        self._server.api = self
        self._thread = threading.Thread(target=self._server.serve_forever, kwargs={"poll_interval": 0.01})
        self._thread.start()
        self.variables = {
            "KUBERNETES_SERVICE_HOST": "127.0.0.1",
            "KUBERNETES_SERVICE_PORT": str(self._server.server_address[1]),
            "CONFIG_CENTER_SERVICE_ACCOUNT_FOLDER": str(directory),
        }

    def close(self):
        self._server.shutdown()
        self._server.server_close()
        self._thread.join()

    def renew_token(self):
        """The old token is refused from now on."""
        claims = json.dumps({"sub": ACCOUNT, "jti": next(self._versions)}).encode()
        self._token = f"e30.{base64.urlsafe_b64encode(claims).decode().rstrip('=')}.c2ln"
        (self._directory / "next").write_text(self._token)
        (self._directory / "next").replace(self._directory / "token")

    def change(self, name, patch):
        """Creates or edits an object."""
        with self._lock:
            version = {"metadata": {"resourceVersion": str(next(self._versions))}}
            before = self.objects.get(name, {})
            after = merge_patch(merge_patch(before, patch), version)
            if "generation" in before.get("metadata", {}) and after.get("spec") != before.get("spec"):
                after["metadata"]["generation"] += 1
            self.objects[name] = after

    def delete(self, name):
        with self._lock:
            del self.objects[name]

    def names(self, prefix):
        with self._lock:
            return sorted(name for name in self.objects if name.startswith(prefix))

    def data(self, name):
        """Decoded; None if the object does not exist."""
        found = self.objects.get(name)
        decode = (lambda text: base64.b64decode(text).decode()) if name.startswith("secrets/") else str
        return found and {key: decode(value) for key, value in found.get("data", {}).items()}

    def respond(self, verb, path, authorization, body):
        """(status, JSON)"""
        group, _, name = path.partition("?")[0].partition(f"/namespaces/{NAMESPACE}/")
        kind = name.split("/")[0]
        assert group == GROUPS[kind]
        if verb == "get" and name == kind:
            verb = "list"
        if verb == "create":
            name += "/" + body["metadata"]["name"]
        with self._lock:
            if authorization != f"Bearer {self._token}":
                return 401, {"message": "Unauthorized"}
            if self.forbidden & {(verb, name), (verb, kind)}:
                return 403, {"message": f'User "{ACCOUNT}" cannot {verb} resource "{kind}"'}
            if refusal := self.refusals.get((verb, name)):
                self.requests.append((verb, name))
                return refusal[0], {"message": refusal[1]}
            if verb == "list":
                self.requests.append((verb, name))
                return 200, {"items": [copy.deepcopy(self.objects[item]) for item in self.names(f"{kind}/")]}
            if verb != "get":
                self.before_write()
            status = self._status(verb, self.objects.get(name), body)
            if status == 200 and verb in ("create", "patch"):
                self.change(name, body)
            self.requests.append((verb, name))
            if status == 200 and verb == "delete":
                return status, self.objects.pop(name)
            return status, copy.deepcopy(self.objects[name]) if status == 200 else {"message": "refused"}

    @staticmethod
    def _status(verb, found, body):
        if verb == "create":
            return 409 if found else 200
        if not found:
            return 404
        version = found["metadata"]["resourceVersion"]
        return 200 if body.get("metadata", {}).get("resourceVersion", version) == version else 409


class _Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def respond(self):
        body = json.loads(self.rfile.read(int(self.headers.get("Content-Length", 0))) or "{}")
        verb = {"GET": "get", "POST": "create", "PATCH": "patch", "DELETE": "delete"}[self.command]
        status, response = self.server.api.respond(verb, self.path, self.headers["Authorization"], body)
        content = json.dumps(response).encode()
        self.send_response(status)
        self.send_header("Content-Length", str(len(content)))
        self.end_headers()
        self.wfile.write(content)

    do_GET = do_POST = do_PATCH = do_DELETE = respond

    def log_message(self, *_):
        pass
