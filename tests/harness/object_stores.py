"""Object stores for the tests of faults, signatures and identities. Each checks signatures with independent code:
OpenStack Swift for S3, the Azure SDK for a shared key, google-auth for service accounts. The emulators of Azure and
Google are in backends.py."""

import base64
import email.utils
import hashlib
import http.server
import json
import pathlib
import re
import subprocess
import threading
import time
import urllib.parse
import xml.etree.ElementTree as ElementTree
from xml.sax.saxutils import escape

import botocore.session
import google.auth.jwt
from azure.core.pipeline import PipelineContext, PipelineRequest
from azure.core.rest import HttpRequest
from azure.storage.blob._shared.authentication import SharedKeyCredentialPolicy
from botocore.config import Config

from harness.faulty_proxy import Handler
from harness.node import KILL_WITH_PARENT
from harness.ports import Ports

BUCKET = "backups"


class Swift:
    """A separate process with an existing bucket. It supports S3 in any region."""

    USER, KEY = "test:tester", "testing"

    def __init__(self, directory, type="s3", region="us-east-1"):
        self.type, self.region, self._ports = type, region, Ports()
        self.port = self._ports.take()
        self._process = subprocess.Popen(
            [
                *KILL_WITH_PARENT,
                "/usr/bin/python3",
                pathlib.Path(__file__).with_name("swift_server.py"),
                directory,
                str(self.port),
                region,
            ],
            stdout=subprocess.PIPE,
            stderr=subprocess.DEVNULL,
            text=True,
        )
        assert self._process.stdout.readline() == "ready\n", "Swift did not start"
        self.client.create_bucket(Bucket=BUCKET)

    @property
    def client(self):
        """botocore's."""
        return botocore.session.get_session().create_client(
            "s3",
            endpoint_url=f"http://127.0.0.1:{self.port}",
            region_name=self.region,
            aws_access_key_id=self.USER,
            aws_secret_access_key=self.KEY,
            config=Config(s3={"addressing_style": "path"}, retries={"max_attempts": 0}),
        )

    def names(self):
        return sorted(item["Key"] for item in self.client.list_objects_v2(Bucket=BUCKET).get("Contents", ()))

    def put(self, name, content):
        self.client.put_object(Bucket=BUCKET, Key=name, Body=content)

    def uploads(self):
        return self.client.list_multipart_uploads(Bucket=BUCKET).get("Uploads", [])

    def settings(self, port):
        return {
            "type": self.type,
            "endpoint": f"http://127.0.0.1:{port}",
            "region": self.region,
            "credentials": f"{self.USER} {self.KEY}",
        }

    def close(self):
        self._process.kill()
        self._process.communicate()
        self._ports.close()


class InMemoryStore:
    """Objects by name, in this process; subclasses answer(handler, body)."""

    def __init__(self):
        self.objects, store = {}, self

        class RequestHandler(Handler):
            def handle_request(self, body):
                store.handle(self, body)

        self._server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), RequestHandler)
        self._server.daemon_threads = True
        self.port = self._server.server_port
        threading.Thread(target=self._server.serve_forever, daemon=True).start()

    def names(self):
        return sorted(self.objects)

    def put(self, name, content):
        self.objects[name] = content

    def uploads(self):
        return []  # the store deletes them automatically

    def close(self):
        self._server.shutdown()
        self._server.server_close()

    def send_object(self, handler, name, expected):
        """The object, or the range of it that is wanted."""
        content = self.objects.get(name)
        if content is None:
            return handler.reply(404, {}, b"<Error><Code>NotFound</Code><Message>there is none</Message></Error>")
        found = re.fullmatch(r"bytes=(\d+)-(\d+)", expected or "")
        if not found:
            return handler.reply(200, {"Content-Length": str(len(content))}, content)
        first, last = map(int, found.groups())
        if first >= len(content):
            return handler.reply(416)
        return handler.reply(
            206,
            {"Content-Range": f"bytes {first}-{min(last, len(content) - 1)}/{len(content)}"},
            content[first : last + 1],
        )


class FakeAzure(InMemoryStore):
    """As much of the Blob Storage as is needed, at /ACCOUNT, with a shared key or a token."""

    ACCOUNT = "account"
    KEY = base64.b64encode(bytes(range(64))).decode()
    BEARER = "token-of-an-identity"

    def __init__(self):
        self.blocks = {}
        super().__init__()

    def settings(self, port):
        endpoint = f"BlobEndpoint=http://127.0.0.1:{port}/{self.ACCOUNT}"
        return {"type": "azure", "credentials": f"AccountName={self.ACCOUNT};AccountKey={self.KEY};{endpoint}"}

    def _is_known(self, handler, query):
        if abs(email.utils.parsedate_to_datetime(handler.headers["x-ms-date"]).timestamp() - time.time()) > 15 * 60:
            return False
        if handler.headers["Authorization"] == f"Bearer {self.BEARER}":
            return True
        url = f"http://{handler.headers['Host']}{handler.path}"
        request = HttpRequest(
            handler.command,
            url,
            headers={name.lower(): value for name, value in handler.headers.items() if name != "Authorization"},
        )
        request.query = {name: urllib.parse.quote(value) for name, value in query.items()}
        SharedKeyCredentialPolicy(self.ACCOUNT, self.KEY).on_request(PipelineRequest(request, PipelineContext(None)))
        return request.headers["Authorization"] == handler.headers["Authorization"]

    def handle(self, handler, body):
        parts = urllib.parse.urlsplit(handler.path)
        query = dict(urllib.parse.parse_qsl(parts.query, keep_blank_values=True))
        if not self._is_known(handler, query):
            return handler.reply(
                403, {}, b"<Error><Code>AuthenticationFailed</Code><Message>the signature is wrong</Message></Error>"
            )
        assert parts.path.startswith(f"/{self.ACCOUNT}/{BUCKET}")
        name = urllib.parse.unquote(parts.path[len(f"/{self.ACCOUNT}/{BUCKET}/") :])
        if query.get("comp") == "list":
            return self._list(handler, query)
        if handler.command == "PUT":
            return self._put(handler, name, query, body)
        if handler.command == "DELETE":
            return handler.reply(202 if self.objects.pop(name, None) is not None else 404)
        return self.send_object(handler, name, handler.headers.get("x-ms-range"))

    def _list(self, handler, query):
        """Two at a time."""
        names = [name for name in self.names() if name.startswith(query["prefix"]) and name > query.get("marker", "")]
        blobs = "".join(
            f"<Blob><Name>{escape(name)}</Name><Properties><Content-Length>{len(self.objects[name])}</Content-Length></Properties></Blob>"
            for name in names[:2]
        )
        extra = names[1] if len(names) > 2 else ""
        handler.reply(
            200,
            {},
            f"<EnumerationResults><Blobs>{blobs}</Blobs><NextMarker>{extra}</NextMarker></EnumerationResults>".encode(),
        )

    def _put(self, handler, name, query, body):
        checksum = base64.b64encode(hashlib.md5(body).digest()).decode()
        if handler.headers["Content-MD5"] != checksum:
            return handler.reply(
                400, {}, b"<Error><Code>Md5Mismatch</Code><Message>it arrived otherwise</Message></Error>"
            )
        if query.get("comp") == "block":
            self.blocks[name, query["blockid"]] = body
        elif query.get("comp") == "blocklist":
            self.objects[name] = b"".join(self.blocks[name, element.text] for element in ElementTree.fromstring(body))
        else:
            assert handler.headers["x-ms-blob-type"] == "BlockBlob"
            self.objects[name] = body
        return handler.reply(201, {"Content-MD5": checksum})


class FakeGcs(InMemoryStore):
    """The required part of Google Cloud Storage, with its token server. `valid` contains the accepted tokens."""

    EMAIL = "backups@project.iam.example"

    def __init__(self, directory):
        subprocess.run(
            [
                "openssl",
                "req",
                "-x509",
                "-newkey",
                "rsa:2048",
                "-nodes",
                "-subj",
                "/CN=backups",
                "-days",
                "2",
                "-keyout",
                directory / "key.pem",
                "-out",
                directory / "certificate.pem",
            ],
            check=True,
            capture_output=True,
        )
        self._key, self._certificate = ((directory / name).read_text() for name in ("key.pem", "certificate.pem"))
        self.valid, self.issued_tokens, self._uploads = {}, 0, {}
        super().__init__()

    def settings(self, port):
        account = {
            "type": "service_account",
            "client_email": self.EMAIL,
            "private_key_id": "one",
            "private_key": self._key,
            "token_uri": f"http://127.0.0.1:{self.port}/token",
        }
        return {"type": "gcs", "endpoint": f"http://127.0.0.1:{port}", "credentials": json.dumps(account)}

    def handle(self, handler, body):
        parts = urllib.parse.urlsplit(handler.path)
        query = dict(urllib.parse.parse_qsl(parts.query))
        if parts.path == "/token":
            return self._token(handler, body)
        if "upload_id" in query:
            return self._resume_upload(handler, query["upload_id"], body)
        if self.valid.get(handler.headers.get("Authorization", "").removeprefix("Bearer "), 0) < time.time():
            return self._reply(handler, 401, {"error": {"message": "the token is unknown or has expired"}})
        objects = f"/b/{BUCKET}/o"
        if parts.path == "/upload/storage/v1" + objects:
            if query["uploadType"] == "resumable":
                upload = str(len(self._uploads))
                self._uploads[upload] = [query["name"], b""]
                return handler.reply(200, {"Location": f"http://{handler.headers['Host']}/session?upload_id={upload}"})
            return self._finish_upload(handler, query["name"], body)
        if parts.path == "/storage/v1" + objects:
            return self._list(handler, query)
        name = urllib.parse.unquote(parts.path[len("/storage/v1" + objects) + 1 :])
        if handler.command == "DELETE":
            return handler.reply(204 if self.objects.pop(name, None) is not None else 404)
        return self.send_object(handler, name, handler.headers.get("Range"))

    def _reply(self, handler, status, body):
        handler.reply(status, {"Content-Type": "application/json"}, json.dumps(body).encode())

    def _token(self, handler, body):
        requested = dict(urllib.parse.parse_qsl(body.decode()))
        try:
            claim = google.auth.jwt.decode(
                requested["assertion"], certs={"one": self._certificate}, audience=f"http://127.0.0.1:{self.port}/token"
            )
        except ValueError as invalid:
            return self._reply(handler, 400, {"error": "invalid_grant", "error_description": str(invalid)})
        assert (
            claim["iss"] == self.EMAIL
            and "devstorage" in claim["scope"]
            and requested["grant_type"].endswith("jwt-bearer")
        )
        self.issued_tokens += 1
        self.valid[f"token-{self.issued_tokens}"] = time.time() + 3600
        return self._reply(
            handler, 200, {"access_token": f"token-{self.issued_tokens}", "expires_in": 3600, "token_type": "Bearer"}
        )

    def _resume_upload(self, handler, upload, body):
        name, has = self._uploads[upload]
        first, last, size = re.fullmatch(r"bytes (?:(\d+)-(\d+)|\*)/(\d+)", handler.headers["Content-Range"]).groups()
        if body:
            assert int(last) - int(first) + 1 == len(body) and int(first) <= len(has)
            has = self._uploads[upload][1] = has[: int(first)] + body
        if len(has) == int(size):
            return self._finish_upload(handler, name, has)
        return handler.reply(308, {"Range": f"bytes=0-{len(has) - 1}"} if has else {})

    def _finish_upload(self, handler, name, content):
        self.objects[name] = content
        self._reply(
            handler,
            200,
            {
                "name": name,
                "size": str(len(content)),
                "md5Hash": base64.b64encode(hashlib.md5(content).digest()).decode(),
            },
        )

    def _list(self, handler, query):
        """Two at a time."""
        names = [
            name for name in self.names() if name.startswith(query["prefix"]) and name > query.get("pageToken", "")
        ]
        response = {"items": [{"name": name, "size": str(len(self.objects[name]))} for name in names[:2]]}
        self._reply(handler, 200, {**response, **({"nextPageToken": names[1]} if len(names) > 2 else {})})
