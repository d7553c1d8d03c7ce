"""The format env has keys wherever the other formats have them."""

from harness.accounts import make_key
from harness.client import Client, config_path, draft_path, log_in


def test_values_can_be_read_changed_explained_and_found(admin, cli, app):
    address = f"dev/{app}/default/.env"
    admin.publish(address, "# for the shop\nexport DB_HOST=db # main\nPOOL=8\n")
    assert admin.read(address).headers["X-Config-Format"] == "env"
    assert cli("get", address, "DB_HOST").stdout == "db\n"
    cli("set", address, "DB_HOST=other host", "--yes")
    assert admin.read(address).text == "# for the shop\nexport DB_HOST='other host' # main\nPOOL=8\n"
    assert f"{address}:3" in cli("explain", f"dev/{app}", "POOL").stdout
    [found] = admin.items("/v1/configs", application=app, q="pool", **{"in": "keys"})
    assert found["matches"][0]["line"] == 3


def test_invalid_line_is_rejected_unless_the_config_is_declared_as_text(admin, app):
    script, variables = f"dev/{app}/default/script.env", f"dev/{app}/default/shop.env"
    admin.publish(variables, "A=1\n")
    assert "line 2" in admin.put(config_path(variables), "A=1\nsource other\n", expect=400).error[1]
    assert "line 1" in admin.put(config_path(script), "source other\n", expect=400).error[1]
    admin.put(config_path(script), "source other\n", query={"format": "text"}, expect=201)
    admin.publish(script, "source another\n")
    assert admin.read(script).headers["X-Config-Format"] == "text"


def test_references_survive_edits_and_can_name_the_base(admin, cli, app):
    base, overlay = f"dev/{app}/default/.env", f"dev/{app}/default/.env.local"
    admin.publish(base, "A=1\nB=${A}/x\n")
    cli("set", base, "B=${A}/y", "--yes")
    assert cli("get", base, "B").stdout == "1/y\n"
    assert f"{base}:2" in cli("explain", f"dev/{app}", "B").stdout
    assert not admin.put(config_path(overlay), "C=${A}\n", expect=201).json().get("warnings")


def test_schema_applies(admin, app):
    address = f"dev/{app}/default/.env"
    admin.put("/v1/schemas/" + address, {"properties": {"POOL": {"type": "integer", "minimum": 1}}}, expect=(200, 201))
    admin.publish(address, "POOL=8\n")
    admin.put(config_path(address), "POOL=0\n", expect=400)
    admin.put(config_path(address), "POOL=9\n", query={"format": "text"}, expect=400)


def test_writers_of_nacos_keep_writing_text(make_node, app):
    node = make_node(protocols_nacos="true")
    admin = log_in(node)
    form = {"tenant": "dev", "group": app, "dataId": "a.env", "accessToken": admin.token, "type": "text"}
    for content in ("A=1\n", "A=2\n", "source other\n"):
        Client(node, validate=False).post("/nacos/v1/cs/configs", query=form | {"content": content}, expect=200)
        assert admin.read(f"dev/{app}/default/a.env").headers["X-Config-Format"] == "text"


def test_promotion_keeps_the_address_of_the_target(admin, cli, app):
    admin.publish(f"dev/{app}/default/.env", "DB_HOST=10.0.0.1\nPOOL=9\nNEW=1\n")
    admin.publish(f"prod/{app}/default/.env", "DB_HOST=10.9.9.9\nPOOL=8\n")
    cli("promote", f"dev/{app}", "prod", "--take", "POOL")
    assert admin.get(draft_path(f"prod/{app}/default/.env"), expect=200).text == "DB_HOST=10.9.9.9\nPOOL=9\nNEW=1\n"


def test_encrypted_value_reaches_only_the_application(node, admin, make_user, app):
    address, password = f"dev/{app}/default/.env", "pa$$ 'word\" #1\nX=1"
    encrypted = admin.post(f"/v1/encrypt/dev/{app}", password, expect=200).json()["encrypted"]
    admin.publish(address, f"PASSWORD={encrypted}\n")
    program = Client(node, make_key(admin, app)["key"])
    assert program.post(f"/v1/merged/dev/{app}/default", {}, expect=200).json()["values"] == {"PASSWORD": password}
    assert make_user("viewer").read(address).text == f"PASSWORD={encrypted}\n"
