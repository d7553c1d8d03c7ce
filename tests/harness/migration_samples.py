"""An Apollo and a Nacos as companies have them after some years, and what their clients get after a move."""

import contextlib

from harness.client import Client
from harness.fake_apollo import FakeApollo, FakePortal, signature_headers
from harness.fake_nacos import FakeNacos

PAY_SECRET = "0123456789abcdef0123456789abcdef"
DISABLED_SECRET = "fedcba9876543210fedcba9876543210"
RULES = {"/login": "open", "/public/**": "open", "/admin/**": "admin", "/**": "user"}  # the first match counts
DEV, PROD = "3f2b8c1e-7a44-4d0b-9c55-0e1d2a6b7c01", "9d0c41aa-52e7-4b1f-8a36-6f2e7c90b5d4"


@contextlib.contextmanager
def sample_apollo():
    """The portal, with the environments FAT and PRO."""
    public = {"TEST1.common": "base"}
    with (
        FakeApollo(public=public) as fat,
        FakeApollo(public=public) as pro,
        FakePortal({"FAT": fat, "PRO": pro}) as portal,
    ):
        for old in fat, pro:
            old.add_application("shop", "网上商店", owner="zhang")
            old.add_application("pay", department=("FIN", "Finance"), owner="wang")
            old.add_application("base", department=("OPS", "Platform"))
            old.add_application("report", owner="zhang")  # reads only the public namespace
            old.release("base/default/TEST1.common", {"timeout": "5", "greeting": "你好"})
            old.release("shop/default/application", {"db": "db-1", "pool": "5"}, by="zhang", title="first")
            old.release("pay/default/application.yml", {"content": "merchant: 4711\n"})
        pro.release(
            "shop/default/application", {"db": "db-1", "pool": "10"}, by="li", title="sale", comment="more load"
        )
        pro.release("shop/SHAJQ/application", {"db": "db-shanghai"})
        pro.release("shop/north/application.yml", {"content": "port: 9090\n"})
        pro.release("shop/default/TEST1.common", {"timeout": "60"})
        pro.release("shop/default/broken.xml", {"content": "<a>"})
        pro.release("shop/default/empty", {})
        pro.release("shop/default/rules", RULES, by="zhang", title="good")
        pro.release("shop/default/rules", {"/login": "open", "/**": "open"}, by="li", title="bad")
        pro.roll_back("shop/default/rules", by="wang")
        pro.edit("shop/default/planned", {"soon": "yes"})
        pro.start_gray_release("shop/default/application", {"pool": "50"}, addresses=["10.0.0.7"], labels=["blue"])
        pro.start_gray_release("base/default/TEST1.common", {"timeout": "1"}, addresses=["*"], application="report")
        pro.start_gray_release("shop/default/empty", None)
        pro.add_access_key("pay", PAY_SECRET)
        pro.add_access_key("pay", DISABLED_SECRET, enabled=False)

        for user in "zhang", "wang", "li", "zhao":
            portal.add_user(user, user.title())
        portal.add_user("gone", "Gone", enabled=False)
        for user, application in ("zhang", "shop"), ("zhang", "report"), ("wang", "pay"), ("gone", "pay"):
            portal.assign(user, "master", application)
        for name in "application", "application.yml":
            portal.assign("li", "modifyRole", f"pay/namespaces/{name}")
        portal.assign("li", "releaseRole", "pay/envs/FAT/clusters/default")
        portal.assign("zhao", "releaseRole", "base/namespaces/TEST1.common")
        portal.assign("zhao", "releaseRole", "shop/envs/PRO/namespaces/rules")
        yield portal


def sample_nacos(version=2):
    old = FakeNacos({DEV: "dev", PROD: "prod"}, version, needs_login=True)
    for size, author in enumerate(["zhang", "li", "wang"], 1):
        old.publish(f"{PROD}/DEFAULT_GROUP/order-prod.yml", f"size: {size}\n", author, type="yaml", desc="ask Wang")
    for namespace, name in (DEV, "dev"), (PROD, "prod"), ("", "public"), ("never-created", "unlisted"):
        old.publish(f"{namespace}/DEFAULT_GROUP/order.yml", f"db: of-{name}\n", type="yaml")
    old.publish(f"{PROD}/DEFAULT_GROUP/pay-prod.yml", "limit: 1\nlimit: 2\n", type="yaml")
    old.publish(f"{PROD}/DEFAULT_GROUP/cipher-aes-pay.properties", "c3RvcmVk", key="5a", plain="password=of-pay\n")
    old.publish(f"{PROD}/DEFAULT_GROUP/cipher-kms-pay.properties", "wteTbw9Oj61cWwIn", key="b896195a22834176")
    old.publish(f"{PROD}/DEFAULT_GROUP/routes.json", "[]", type="json", app_name="gateway")
    old.publish(f"{PROD}/DEFAULT_GROUP/common.yml", "log: info\n")
    old.publish(f"{PROD}/DEFAULT_GROUP/.env", "A=1")
    old.publish(f"{PROD}/DEFAULT_GROUP/公告", "<p>", type="html")
    old.publish(f"{PROD}/SENTINEL_GROUP/order-flow-rules", "[]", type="json")
    old.publish(f"{PROD}/application/private.yml", "for: few\n", type="yaml")
    old.config(f"{PROD}/DEFAULT_GROUP/order-prod.yml").beta = "10.0.0.7", "size: 9\n"
    old.publish_for_tag(f"{PROD}/DEFAULT_GROUP/order.yml", "canary", "db: of-canary\n")
    old.add_user("order", "order123", "orders")
    old.add_user("pay", "pay123", "payments")
    old.permit("orders", f"{PROD}:DEFAULT_GROUP:config/order*", "rw")
    old.permit("payments", f"{PROD}:DEFAULT_GROUP:config/*pay*", "r")
    old.permit("payments", ":*:*", "r")
    return old


def edit(plan, before, after):
    text = plan.read_text()
    assert text.count(before) == 1, text
    plan.write_text(text.replace(before, after))


def read_as_apollo(node, environment, location, secret=None):
    """The keys, or the status."""
    target = f"/apollo/{environment}/configs/{location}"
    response = Client(node, validate=False).get(
        target, headers=secret and signature_headers(location.split("/")[0], secret, target)
    )
    return response.json()["configurations"] if response.status == 200 else response.status


def read_as_nacos(node, location, user=None, password=None, headers=None):
    """The text, or the status."""
    query = dict(zip(["tenant", "group", "dataId"], location.split("/"), strict=True))
    login = {"username": user, "password": password} if user else {}
    response = Client(node, validate=False).get("/nacos/v1/cs/configs", query=query | login, headers=headers)
    return response.text if response.status == 200 else response.status
