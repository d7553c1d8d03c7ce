"""Backups with the identity of a pod, a task or a virtual machine in place of a stored key: docs/operators/backup.md."""

import contextlib
import datetime
import json
import time
import urllib.parse

import botocore.session
import botocore.utils
import pytest

from harness.backup_storage import data, make_storage, stores
from harness.errors import has_reason
from harness.object_stores import FakeAzure, InMemoryStore, Swift

__all__ = ["data", "make_storage", "stores"]  # fixtures: pytest finds them by their names

ROLE = "arn:aws:iam::123456789012:role/backups"
POD_TOKEN = "token+of/the=pod"
ECS_PATH = "/v2/credentials/secret-id-of-the-task"
EC2_ROLES, EC2_SESSION = "/latest/meta-data/iam/security-credentials/", "session-of-the-machine"
MACHINE_ROLE = {"CONFIG_CENTER_BACKUP_STORAGE_CREDENTIALS": "machine_role"}


class Cloud(InMemoryStore):
    """Gives credentials to a pod, a task or a machine, as each cloud does. The variables of each identity name this
    server in place of the cloud's own address."""

    def __init__(self):
        super().__init__()
        self.url, self.seconds, self.issued_tokens = f"http://127.0.0.1:{self.port}", 3600, 0
        self.has_role = True

    def variables(self, identity, token_file):
        return {
            "web identity": {
                "AWS_ROLE_ARN": ROLE,
                "AWS_WEB_IDENTITY_TOKEN_FILE": token_file,
                "AWS_ENDPOINT_URL_STS": self.url,
            },
            "pod identity": {
                "AWS_CONTAINER_CREDENTIALS_FULL_URI": f"{self.url}/v1/credentials",
                "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE": token_file,
            },
            "entra": {
                "AZURE_CLIENT_ID": "client",
                "AZURE_TENANT_ID": "tenant",
                "AZURE_FEDERATED_TOKEN_FILE": token_file,
                "AZURE_AUTHORITY_HOST": f"{self.url}/",
            },
            "gke": {"GCE_METADATA_HOST": f"127.0.0.1:{self.port}"},
            "ecs": {"AWS_CONTAINER_CREDENTIALS_RELATIVE_URI": ECS_PATH, "AWS_CONTAINER_SERVICE_ENDPOINT": self.url},
            "ec2": {"AWS_EC2_METADATA_SERVICE_ENDPOINT": f"{self.url}/", **MACHINE_ROLE},
            "azure machine": {"AZURE_POD_IDENTITY_AUTHORITY_HOST": self.url, **MACHINE_ROLE},
            "compute engine": {"GCE_METADATA_HOST": f"127.0.0.1:{self.port}", **MACHINE_ROLE},
        }[identity]

    def handle(self, handler, body):
        path, _, query = handler.path.partition("?")
        has_session = handler.headers["X-aws-ec2-metadata-token"] == EC2_SESSION
        if (handler.command, path) == ("PUT", "/latest/api/token"):
            has_ttl = "X-aws-ec2-metadata-token-ttl-seconds" in handler.headers
            return handler.reply(200, {}, EC2_SESSION.encode()) if has_ttl else handler.reply(400)
        if not self.has_role:
            return handler.reply(404)
        if path == EC2_ROLES:
            return handler.reply(200, {}, b"backups") if has_session else handler.reply(401)
        form = dict(urllib.parse.parse_qsl(body.decode() or query))
        expires = datetime.datetime.fromtimestamp(time.time() + self.seconds, datetime.UTC)
        key = {"AccessKeyId": Swift.USER, "SecretAccessKey": Swift.KEY, "Expiration": f"{expires:%Y-%m-%dT%H:%M:%SZ}"}
        bearer = json.dumps({"access_token": FakeAzure.BEARER, "expires_in": self.seconds})
        members = "".join(f"<{name}>{value}</{name}>" for name, value in {**key, "SessionToken": "session"}.items())
        action = "AssumeRoleWithWebIdentity"
        is_known, text = {
            "/": (
                [form.get(name) for name in ("Action", "Version", "RoleArn", "WebIdentityToken")]
                == [action, "2011-06-15", ROLE, POD_TOKEN]
                and "RoleSessionName" in form,
                f"<{action}Response><{action}Result><Credentials>{members}</Credentials></{action}Result></{action}Response>",
            ),
            "/v1/credentials": (handler.headers["Authorization"] == POD_TOKEN, json.dumps({**key, "Token": "session"})),
            ECS_PATH: ("Authorization" not in handler.headers, json.dumps({**key, "Token": "session"})),
            f"{EC2_ROLES}backups": (has_session, json.dumps({**key, "Code": "Success", "Token": "session"})),
            "/metadata/identity/oauth2/token": (
                handler.headers["Metadata"] == "true"
                and form == {"api-version": "2018-02-01", "resource": "https://storage.azure.com/"},
                # As from its cache: the lifetime counts from when the token was issued.
                json.dumps(
                    {
                        "access_token": FakeAzure.BEARER,
                        "expires_in": "86400",
                        "expires_on": f"{expires.timestamp():.0f}",
                    }
                ),
            ),
            "/tenant/oauth2/v2.0/token": (
                [form.get(name) for name in ("grant_type", "client_id", "client_assertion", "scope")]
                == ["client_credentials", "client", POD_TOKEN, "https://storage.azure.com/.default"],
                bearer,
            ),
            "/computeMetadata/v1/instance/service-accounts/default/token": (
                handler.headers["Metadata-Flavor"] == "Google",
                bearer,
            ),
        }[path]
        if not is_known:
            message = f"<Message>{form.get('WebIdentityToken')} is wrong</Message>"
            error = f"<ErrorResponse><Error><Code>InvalidIdentityToken</Code>{message}</Error></ErrorResponse>"
            return handler.reply(400, {}, error.encode())
        self.issued_tokens += 1
        return handler.reply(200, {}, text.encode())


@pytest.fixture
def cloud():
    with contextlib.closing(Cloud()) as cloud:
        yield cloud


@pytest.fixture
def make_pod_storage(make_storage, cloud, tmp_path):
    """make_pod_storage(store, identity) → BackupStorage, without credentials."""

    def make(store, identity):
        storage = make_storage(store, credentials="")
        (tmp_path / "token").write_text(POD_TOKEN + "\n")
        storage.cli.variables |= cloud.variables(identity, str(tmp_path / "token"))
        if store == "azure":
            storage.cli.variables["CONFIG_CENTER_BACKUP_STORAGE_ENDPOINT"] = (
                f"http://127.0.0.1:{storage.proxy.port}/account"
            )
        if store == "gcs":
            storage.store.valid[FakeAzure.BEARER] = time.time() + 3600
        return storage

    return make


def test_the_stand_in_for_sts_works_with_the_client_of_amazon(cloud):
    sts = botocore.session.get_session().create_client("sts", endpoint_url=cloud.url, region_name="us-east-1")
    provided = sts.assume_role_with_web_identity(RoleArn=ROLE, RoleSessionName="test", WebIdentityToken=POD_TOKEN)
    assert provided["Credentials"]["SessionToken"] == "session"


def test_the_stand_in_for_ec2_works_with_the_client_of_amazon(cloud):
    fetcher = botocore.utils.InstanceMetadataFetcher(timeout=60, base_url=f"{cloud.url}/", env={})
    assert fetcher.retrieve_iam_role_credentials()["token"] == "session"


@pytest.mark.parametrize(
    "store, identity",
    [
        *(("s3", identity) for identity in ("web identity", "pod identity", "ecs", "ec2")),
        *(("azure", identity) for identity in ("entra", "azure machine")),
        *(("gcs", identity) for identity in ("gke", "compute engine")),
    ],
)
def test_stores_a_backup_and_asks_for_credentials_once(make_pod_storage, cloud, store, identity):
    storage = make_pod_storage(store, identity)
    created = storage.cli.json("backup", "create")
    assert storage.names() == [f"{created['name']}.ccbackup"] and cloud.issued_tokens == 1


@pytest.mark.parametrize("store, identity", [("s3", "web identity"), ("azure", "azure machine")])
def test_renews_credentials_that_expire_soon(make_pod_storage, cloud, store, identity):
    cloud.seconds = 60
    make_pod_storage(store, identity).cli("backup", "create")
    assert cloud.issued_tokens > 1


def test_a_rejection_names_the_identity_but_not_its_token(make_pod_storage, tmp_path):
    storage = make_pod_storage("s3", "web identity")
    (tmp_path / "token").write_text("expired-token")
    output = storage.cli("backup", "list", expect=1).stderr
    assert (
        has_reason(output, "store_pod_identity") and "InvalidIdentityToken" in output and "expired-token" not in output
    )
    storage.cli.variables["CONFIG_CENTER_BACKUP_STORAGE_CREDENTIALS"] = f"{Swift.USER} {Swift.KEY}"
    storage.cli("backup", "list")


def test_the_role_of_the_machine_is_used_only_on_request(make_pod_storage, cloud):
    storage = make_pod_storage("s3", "ec2")
    storage.cli.variables["CONFIG_CENTER_BACKUP_STORAGE_CREDENTIALS"] = ""
    assert has_reason(storage.cli("backup", "list", expect=1).stderr, "s3_credentials_invalid")
    assert cloud.issued_tokens == 0


@pytest.mark.parametrize("identity, reason", [("ecs", "store_pod_identity"), ("ec2", "store_machine_role")])
def test_a_missing_role_is_not_an_empty_storage(make_pod_storage, cloud, identity, reason):
    cloud.has_role = False
    output = make_pod_storage("s3", identity).cli("backup", "list", expect=1).stderr
    assert has_reason(output, reason) and has_reason(output, "store_refused", status=404) and ECS_PATH not in output
