"""Our Spring Boot starter in a small fleet, beside each client. The starter's JUnit tests cover the check itself."""

import contextlib

import pytest

from harness.frameworks.center import SHOP
from harness.frameworks.programs import eventually
from harness.node import wait_until
from harness.starter_fleet import MAIN, SHARED, Fleet, Setup, build_service, build_starter

pytestmark = pytest.mark.ordered

BOOT_2 = ["-Dboot=2.7.18", "-Dcloud=2021.0.8", "-Dalibaba=2021.0.5.0"]


def below(prefix, settings):
    return {f"{prefix}.{name}": value for name, value in settings.items()}


def apollo(node, key, ip):
    settings = {"meta": f"http://{node}/apollo/prod", "access-key.secret": key, "bootstrap.enabled": "true"}
    return {"app.id": "shop", "host.ip": ip, "apollo.bootstrap.namespaces": "common,application,limits.yaml"} | below(
        "apollo", settings
    )


def nacos(node, key, ip):
    settings = {"server-addr": node, "namespace": "prod", "username": "key", "password": key, "group": "shop"}
    return {"com.alibaba.nacos.client.local.ip": ip} | below("spring.cloud.nacos.config", settings)


def nacos_imports(*arguments):
    imports = "nacos:application.properties,nacos:limits.yaml"
    return nacos(*arguments) | {"spring.config.import": imports}


def nacos_bootstrap(*arguments):
    shared = {"data-id": "limits.yaml", "group": "application", "refresh": "true"}
    return (
        nacos(*arguments)
        | {"spring.cloud.bootstrap.enabled": "true", "spring.cloud.nacos.config.name": "application"}
        | below("spring.cloud.nacos.config.shared-configs[0]", shared)
    )


def consul(node, key, _):
    settings = {"acl-token": key, "prefixes": "prod", "format": "properties", "watch.wait-time": 1}
    settings["data-key"] = "default/application.properties"
    return {"spring.config.import": f"consul:{node}"} | below("spring.cloud.consul.config", settings)


def spring(node, key, _):
    uri = f"configserver:http://{node}/spring/prod"
    return {"spring.config.import": uri, "spring.cloud.config.token": key, "spring.profiles.active": "eu"}


def ours(node, key, ip):
    return {"spring.config.import": "config-center:prod/shop", "spring.profiles.active": "eu"} | below(
        "config-center", {"server": node, "token": key, "instance": ip}
    )


SETUPS = {
    "apollo": Setup(["-Papollo"], SHOP + "limits.yaml", apollo),
    "nacos": Setup(["-Pnacos"], SHOP + "limits.yaml", nacos_imports),
    "nacos-bootstrap-2.7": Setup(["-Pnacos", *BOOT_2], SHARED + "limits.yaml", nacos_bootstrap),
    "consul-webflux": Setup(["-Pconsul", "-Dweb=webflux"], SHARED + "application.properties", consul),
    "spring": Setup(["-Pspring"], SHOP + "application-eu.yaml", spring),
    "ours": Setup([], SHOP + "application-eu.yaml", ours),
}

# These lines mean the same in YAML and in properties.
GOOD, LIMITS, THREADS = "shop.page-size: 20\n", "shop.limits.gold: 9\n", "mail.threads: 2\n"
ORDER = {"pages": 5, "banner": "none", "limits": {"gold": 9}}
# Jasypt has encrypted the word "sale".
SALE = "ENC(1IPbaX0Um1fg2aHquRfclOdrDIt5VxB3uiaKqXscHwtm5XOLFqH2r1jEXBHk+/sz)"
FAILING = "shop.page-size: 0\nshop.banner: sale\nshop.limits.trial: 1\n"


@pytest.fixture(scope="module")
def starter(tmp_path_factory):
    return build_starter(tmp_path_factory.mktemp("starter"))


@pytest.fixture(scope="module", params=SETUPS)
def fleet(request, tmp_path_factory, starter):
    setup, directory = SETUPS[request.param], tmp_path_factory.mktemp("fleet")
    with contextlib.closing(Fleet(directory, setup, build_service(directory, setup, starter))) as fleet:
        yield fleet.start({MAIN: GOOD + THREADS, setup.second: LIMITS})


def test_bad_value_is_held_back_and_stops_the_rollout(fleet):
    reason = str(fleet.roll_out_until_stopped({fleet.setup.second: "shop.limits.gold: plenty\n"}))
    assert "shop.limits.gold is not a valid Integer" in reason and "plenty" not in reason
    assert fleet.orders() == [ORDER, ORDER]


def test_unknown_key_of_a_strict_class_stops_the_rollout(fleet):
    reason = str(fleet.roll_out_until_stopped({MAIN: GOOD + THREADS + "billing.currency: EUR\n"}))
    assert "billing.currency is not a known property" in reason


def test_failing_requests_stop_the_rollout_and_beans_lose_what_it_added(fleet):
    fleet.roll_out_until_stopped({MAIN: FAILING + THREADS})
    fleet.wait_for_orders(ORDER)


def test_harmless_change_is_published_with_its_restart_keys(fleet):
    contents, threads = {MAIN: GOOD + f"shop.banner: {SALE}\n"}, "mail.threads: 3\n"
    if fleet.setup.second.startswith(SHARED):
        contents[MAIN] += threads
    else:
        # The required key moves to the other config, so the change of MAIN is not valid by itself.
        contents[fleet.setup.second] = LIMITS + threads
    change = fleet.roll_out(contents, "2s")
    assert (change["state"], change["evidence"]["restart_keys"]) == ("published", ["mail.threads"])
    fleet.wait_for_orders(ORDER | {"banner": "sale"})


def test_misspelled_key_is_refused_but_the_rollback_of_its_correction_is_not(fleet):
    def wait_for_states(state):
        eventually(lambda: [each["state"] for each in fleet.admin.items("/v1/instances", address=MAIN)], [state] * 2)

    # In production, the refusals would undo the misspelling before it can be corrected.
    fleet.admin.put("/v1/environments/prod", {"production": False}, expect=200)
    before, order = fleet.center.read(MAIN), fleet.instances[0].order()
    content = "".join(line for line in before.splitlines(keepends=True) if "banner" not in line)
    fleet.admin.publish(MAIN, content + "shop.banner: first\n")
    fleet.wait_for_orders(order | {"banner": "first"})
    fleet.admin.publish(MAIN, content + "shop.baner: second\n")
    wait_for_states("refused")
    # Like a process that starts only now, the instances have never run with the misspelled key.
    correction = fleet.admin.publish(MAIN, content + "shop.banner: second\n")
    fleet.wait_for_orders(order | {"banner": "second"})
    fleet.admin.post("/v1/rollback", query={"revision": correction["revision"]}, expect=200)
    fleet.wait_for_orders(order | {"banner": "none"})
    wait_for_states("applied")
    fleet.admin.publish(MAIN, before)
    fleet.wait_for_orders(order)


def test_password_is_never_changed_by_spring(fleet):
    def states():
        return [each["state"] for each in fleet.admin.items("/v1/instances", address=MAIN)]

    fleet.admin.put("/v1/environments/prod", {"production": False}, expect=200)
    password, before, order = "k9${x:y}T2", fleet.center.read(MAIN), fleet.instances[0].order()
    token = fleet.admin.post("/v1/encrypt/prod/shop", password.encode(), expect=200).json()["encrypted"]
    content = "".join(line for line in before.splitlines(keepends=True) if "banner" not in line)
    fleet.admin.publish(MAIN, content + f"shop.banner: {token}\n")
    if fleet.setup is SETUPS["ours"]:
        fleet.wait_for_orders(order | {"banner": password})
    else:
        eventually(states, ["refused"] * 2)
        fleet.wait_for_orders(order)
    fleet.admin.publish(MAIN, before, force="true")
    eventually(states, ["applied"] * 2)
    fleet.wait_for_orders(order)


@pytest.mark.parametrize("fleet", ["ours"], indirect=True)
def test_password_with_a_placeholder_arrives_as_it_was_encrypted(fleet):
    def encrypted(password):
        return fleet.admin.post("/v1/encrypt/prod/shop", password.encode(), expect=200).json()["encrypted"]

    password, before, order = "k9${x:y}T2#{1+1}", fleet.center.read(fleet.setup.second), fleet.instances[0].order()
    # The node leaves the active profile to Spring, because only the application has it.
    for lines, banner in [
        (f"password: {encrypted(password)}\nshop.banner: u:${{password}}@h\n", f"u:{password}@h"),
        (f"shop.banner: é:{encrypted(password)}@${{spring.profiles.active}}\n", f"é:{password}@eu"),
        (f"shop.banner: ${{missing:{encrypted('a}b:c')}}}\n", "a}b:c"),
    ]:
        fleet.admin.publish(fleet.setup.second, before + lines)
        fleet.wait_for_orders(order | {"banner": banner})
    fleet.admin.publish(fleet.setup.second, before)
    fleet.wait_for_orders(order)


@pytest.mark.parametrize("fleet", ["apollo"], indirect=True)
def test_stop_undoes_the_creation_of_an_apollo_namespace(fleet):
    before = fleet.instances[0].order()
    change = fleet.start_rollout({SHARED + "common.properties": FAILING}, "1h")
    wait_until(lambda: 500 in fleet.orders(), "an instance has taken it")
    fleet.stop(change)
    fleet.wait_for_orders(before)


# It comes last, because it leaves an instance that cannot start.
@pytest.mark.parametrize("fleet", ["apollo", "nacos", "nacos-bootstrap-2.7"], indirect=True)
def test_start_from_the_cache_takes_placeholders_but_never_changes_a_password(fleet):
    def publish(banner):
        fleet.admin.publish(MAIN, content + f"shop.banner: {banner}\n")

    fleet.admin.put("/v1/environments/prod", {"production": False}, expect=200)
    instance, order = fleet.instances[0], fleet.instances[0].order()
    content = "".join(line for line in fleet.center.read(MAIN).splitlines(keepends=True) if "banner" not in line)
    publish("${missing:first}")
    fleet.wait_for_orders(order | {"banner": "first"})
    instance.restart(is_offline=True).wait_for_log("Started Shop", 240)
    eventually(instance.order, order | {"banner": "first"})

    is_apollo = fleet.setup is SETUPS["apollo"]
    if is_apollo:
        instance.restart(is_offline=True, option="-Denv=Local").wait_for_log("Started Shop", 240)
        eventually(instance.order, order | {"banner": "first"})
        instance.restart(is_offline=True).wait_for_log("Started Shop", 240)

    # On two cores, nacos-client 3.0.3 gets no changes after a start without a server.
    if fleet.setup is not SETUPS["nacos"]:
        instance.connect()
        publish("${missing:second}")
        eventually(instance.order, order | {"banner": "second"})

    # The client puts the release into its cache before the starter refuses the start.
    instance.program.close()
    publish(fleet.admin.post("/v1/encrypt/prod/shop", b"k9${x:y}T2", expect=200).json()["encrypted"])
    instance.restart(is_offline=False).wait_for_log("placeholder in the password of shop.banner", 240)
    instance.restart(is_offline=True).wait_for_log("value of shop.banner, and no node has said", 240)
    if is_apollo:
        local = instance.restart(is_offline=True, option="-Denv=Local")
        local.wait_for_log("value of shop.banner, and no node has said", 240)
        with_own_client = instance.restart(is_offline=False, option="-Dshop.own-http-client=true")
        with_own_client.wait_for_log("own client reads", 240)
        with_own_client.wait_for_log("placeholder in the password of shop.banner", 240)
