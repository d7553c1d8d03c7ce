"""HTTP as such: connections, bodies, compression, limits, hostile clients."""

import random
import socket
import threading

import pytest

from harness.client import Client, config_path, log_in
from harness.errors import has_reason
from harness.node import TIME_SCALE, wait_until
from harness.raw_http import ConnectionClosed, RawConnection, request

ADDRESS = "dev/http/default/a.yaml"
PATH = config_path(ADDRESS)


@pytest.fixture(scope="module", autouse=True)
def published(admin):
    admin.publish(ADDRESS, b"a: 1\n")


# --- connections ---


def test_connection_serves_many_requests(node, admin):
    with RawConnection(node) as raw:
        for _ in range(100):
            assert raw.send(request("GET", PATH, admin.token)).read_response()[2] == b"a: 1\n"


def test_respects_connection_close(node, admin):
    with RawConnection(node) as raw:
        status, headers, _ = raw.send(request("GET", PATH, admin.token, Connection="close")).read_response()
        assert (status, headers["connection"].lower()) == (200, "close")
        assert raw.closed()


def test_closes_after_http_1_0(node):
    with RawConnection(node) as raw:
        raw.send(b"GET /livez HTTP/1.0\r\n\r\n")
        raw.socket.settimeout(30)
        data = b""
        while extra := raw.socket.recv(4096):
            data += extra
        assert b" 200 " in data.split(b"\r\n")[0]


def test_pipelined_requests_get_responses_in_order(node, admin):
    address = "dev/http/default/pipelined"
    path = config_path(address)
    burst = b"".join(
        request("PUT", path, admin.token, b"%d" % n) + request("GET", path, admin.token) for n in range(50)
    )
    with RawConnection(node) as raw:
        raw.send(burst)
        for n in range(50):
            assert raw.read_response()[0] in (200, 201)
            assert raw.read_response()[2] == b"%d" % n


def test_accepts_a_request_byte_by_byte(node, admin):
    with RawConnection(node) as raw:
        for byte in request("PUT", config_path("dev/http/default/slow"), admin.token, b"in pieces"):
            raw.send(bytes([byte]))
        assert raw.read_response()[0] == 201
    assert admin.read("dev/http/default/slow").body == b"in pieces"


def test_waits_for_the_rest_of_a_pipelined_request(node, admin):
    one = request("GET", PATH, admin.token)
    with RawConnection(node) as raw:
        raw.send(one + one[:20])
        assert raw.read_response()[0] == 200
        raw.send(one[20:])
        assert raw.read_response()[0] == 200


# --- bodies ---


def chunked(method, target, token, *chunks, trailer=b""):
    head = request(method, target, token, Transfer_Encoding="chunked")
    return head + b"".join(b"%x\r\n%s\r\n" % (len(c), c) for c in chunks) + b"0\r\n" + trailer + b"\r\n"


def test_accepts_a_chunked_body(node, admin):
    address = "dev/http/default/chunked"
    with RawConnection(node) as raw:
        assert (
            raw.send(chunked("PUT", config_path(address), admin.token, b"one ", b"two ", b"three")).read_response()[0]
            == 201
        )
        assert (
            raw.send(
                chunked("PUT", config_path(address), admin.token, b"with ", b"trailer", trailer=b"X-Sum: 1\r\n")
            ).read_response()[0]
            == 200
        )
        assert raw.send(request("GET", config_path(address), admin.token)).read_response()[2] == b"with trailer"


def test_invalid_chunk_returns_400(node, admin):
    with RawConnection(node) as raw:
        raw.send(request("PUT", PATH, admin.token, Transfer_Encoding="chunked") + b"xyz\r\nabc\r\n0\r\n\r\n")
        assert raw.read_response()[0] == 400
    assert admin.read(ADDRESS).body == b"a: 1\n"


def test_expect_100_continue(node, admin):
    address = "dev/http/default/expected"
    with RawConnection(node) as raw:
        raw.send(request("PUT", config_path(address), admin.token, Expect="100-continue", Content_Length="5"))
        assert raw.head()[0] == 100
        raw.send(b"later")
        assert raw.read_response()[0] == 201
    assert admin.read(address).body == b"later"


def test_expect_continue_rejects_a_large_body_before_it_is_sent(node, admin):
    with RawConnection(node) as raw:
        raw.send(request("PUT", PATH, admin.token, Expect="100-continue", Content_Length=str(1 << 30)))
        assert raw.head()[0] == 413


@pytest.mark.parametrize(
    "target,status",
    [
        (PATH, 200),
        ("/v1/configs/dev/http/default/none", 404),
        ("/livez", 200),
        ("/nowhere", 404),
        ("/openapi.json", 200),
    ],
)
def test_head_has_no_body(node, admin, target, status):
    with RawConnection(node) as raw:
        for _ in range(2):  # a body would be parsed as the start of the second response
            got, headers, _ = raw.send(request("HEAD", target, admin.token)).read_response("HEAD")
            assert got == status


# --- compression ---


@pytest.fixture(scope="module")
def large(admin):
    content = b"".join(b"key.%d: the same words again and again\n" % n for n in range(2000))
    admin.publish("dev/http/default/large.yaml", content)
    return "dev/http/default/large.yaml", content


@pytest.mark.parametrize(
    "accept,encoding",
    [
        ("gzip", "gzip"),
        ("zstd", "zstd"),
        ("gzip, zstd", "zstd"),
        ("br, gzip;q=0.5", "gzip"),
        ("identity", None),
        ("gzip;q=0", None),
        ("", None),
    ],
)
def test_compresses_content_if_the_client_accepts_it(admin, large, accept, encoding):
    address, content = large
    response = admin.get(config_path(address), headers={"Accept-Encoding": accept}, expect=200)
    assert response.headers["Content-Encoding"] == encoding
    assert response.content == content
    if encoding:
        assert len(response.body) < len(content) / 2
        assert "accept-encoding" in response.headers["Vary"].lower()


def test_does_not_compress_small_content(admin):
    assert admin.get(PATH, headers={"Accept-Encoding": "gzip, zstd"}, expect=200).headers["Content-Encoding"] is None


def test_compresses_json(admin):
    for number in range(10):
        admin.publish(f"dev/http-list/default/{number}", b"x")
    response = admin.get(
        "/v1/configs", query={"application": "http-list"}, headers={"Accept-Encoding": "gzip"}, expect=200
    )
    assert response.headers["Content-Encoding"] == "gzip"
    assert len(response.json()["items"]) == 10
    response = admin.get("/openapi.json", headers={"Accept-Encoding": "gzip"}, expect=200)
    assert response.headers["Content-Encoding"] == "gzip"
    assert response.json()["openapi"].startswith("3.1")


def test_compressed_responses_keep_the_connection(node, admin, large):
    with RawConnection(node) as raw:
        for encoding in ("gzip", "zstd", "identity") * 5:
            status, _, body = raw.send(
                request("GET", config_path(large[0]), admin.token, Accept_Encoding=encoding)
            ).read_response()
            assert status == 200 and body


# --- limits ---


def test_large_header_returns_431(node, admin):
    with RawConnection(node) as raw:
        raw.send(request("GET", PATH, admin.token, X_Large="x" * 40_000))
        assert raw.read_response()[0] == 431
    with RawConnection(node) as raw:
        raw.send(request("GET", "/v1/" + "x" * 20_000))
        assert raw.read_response()[0] == 414
    with RawConnection(node) as raw:  # no end of header at all
        raw.send(b"GET / HTTP/1.1\r\n")
        for number in range(3000):
            raw.send(b"X-%d: y\r\n" % number)
        assert raw.read_response()[0] == 431


@pytest.mark.parametrize("mode", ["declared", "chunked"])
def test_large_body_returns_413(node, admin, mode):
    with RawConnection(node) as raw:
        if mode == "declared":
            raw.send(request("PUT", PATH, admin.token, Content_Length=str(9 << 20)))
        else:
            raw.send(request("PUT", PATH, admin.token, Transfer_Encoding="chunked"))
            for _ in range(20):
                raw.send(b"80000\r\n" + b"x" * 0x80000 + b"\r\n")
        assert raw.read_response()[0] == 413
    assert admin.read(ADDRESS).body == b"a: 1\n"


@pytest.mark.parametrize(
    "rude",
    [
        b"\r\n\r\n\r\n\r\n",
        b"\0" * 1000,
        b"GET\r\n\r\n",
        b"GET / HTTP/9.9\r\n\r\n",
        b"GET / HTTP/1.1\nHost: x\n\n",
        b"get / http/1.1\r\n\r\n",
        b"\x16\x03\x01\x02\x00\x01\x00\x01\xfc\x03\x03" + b"\x55" * 500,
        b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n",
        b"GET / HTTP/1.1\r\nHost: x\r\nContent-Length: -1\r\n\r\n",
        b"GET / HTTP/1.1\r\nHost: x\r\nContent-Length: abc\r\n\r\n",
        b"PUT / HTTP/1.1\r\nHost: x\r\nContent-Length: 5\r\nContent-Length: 6\r\n\r\nabcdef",
        b"PUT / HTTP/1.1\r\nHost: x\r\nContent-Length: 5\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n",
        b"PUT / HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\nffffffffffffffffff\r\n",
        b"GET / HTTP/1.1\r\nHost : x\r\n\r\n",
        b"GET / HTTP/1.1\r\nHost: x\r\nBad\0Name: y\r\n\r\n",
        b"GET / HTTP/1.1\r\nX: a\r\n b\r\n\r\n",
        b"GET /\x01 HTTP/1.1\r\nHost: x\r\n\r\n",
        b"GET http:// HTTP/1.1\r\nHost: x\r\n\r\n",
        b"CONNECT x:1 HTTP/1.1\r\nHost: x\r\n\r\n",
        b"TRACE / HTTP/1.1\r\nHost: x\r\n\r\n",
        b"OPTIONS * HTTP/1.1\r\nHost: x\r\n\r\n",
        b"BREW /pot HTTP/1.1\r\nHost: x\r\n\r\n",
    ],
    ids=lambda rude: rude[:24].decode("latin-1").encode("unicode_escape").decode(),
)
def test_rejects_invalid_input_and_serves_others(node, admin, rude):
    with RawConnection(node, timeout=15) as raw:
        raw.send(rude)
        raw.socket.shutdown(socket.SHUT_WR)
        try:
            status = raw.read_response()[0]
            assert 400 <= status < 500 or status in (501, 505), status
        except ConnectionClosed:
            pass
    assert admin.read(ADDRESS).body == b"a: 1\n"


def test_serves_others_during_random_input(node, admin):
    seed = random.randrange(1 << 32)
    print("seed", seed)
    rng = random.Random(seed)
    good = request("PUT", PATH + "?comment=x", "nonsense", b"a: 2\n", If_Match='"1"', X_Request_Id="x")
    for _ in range(300):
        data = bytearray(good) if rng.random() < 0.7 else bytearray(rng.randbytes(rng.randrange(1, 600)))
        for _ in range(rng.randrange(1, 6)):
            data[rng.randrange(len(data))] = rng.randrange(256)
        with RawConnection(node, timeout=15) as raw:
            raw.send(bytes(data))
            try:
                raw.socket.shutdown(socket.SHUT_WR)
                status = raw.read_response()[0]
                assert status < 500 or status in (501, 505), (status, bytes(data))
            except (ConnectionClosed, OSError, AssertionError) as error:
                if isinstance(error, AssertionError):
                    raise
    assert admin.read(ADDRESS).body == b"a: 1\n"


def test_unknown_paths_return_404_and_unknown_methods_405(anonymous_client, admin):
    for path in ("/v1", "/v1/", "/v1/nothing", "/v1/configs/dev", "/v2/configs", "/%", "//", "/livez/x"):
        response = admin.get(path)
        assert response.status in (404, 400), path
        assert response.error[0] in ("not_found", "invalid_argument")
    for method, path, allowed in (
        ("POST", PATH, {"GET", "HEAD", "PUT", "DELETE"}),
        ("PUT", "/livez", {"GET", "HEAD"}),
        ("DELETE", "/v1/login", {"POST"}),
    ):
        response = admin.send(method, path, expect=405)
        assert set(response.headers["Allow"].replace(" ", "").split(",")) >= allowed - {"HEAD"}


# --- hostile clients ---


def test_endless_header_times_out_and_others_are_served(make_node):
    node = make_node(server_header_timeout="500ms")
    admin = log_in(node)
    admin.publish(ADDRESS, b"a: 1\n")
    slow = [RawConnection(node) for _ in range(50)]
    for raw in slow:
        raw.send(b"GET /livez HTTP/1.1\r\nX: ")
    dripping = threading.Event()

    def drip():
        while not dripping.wait(0.1):
            for raw in slow:
                raw.send(b"x")

    thread = threading.Thread(target=drip)
    thread.start()
    try:
        for _ in range(20):
            assert admin.read(ADDRESS).status == 200
        for raw in slow:
            try:
                assert raw.read_response()[0] == 408
            except ConnectionClosed:
                pass  # a byte after the end resets the connection, and the response is lost
            assert raw.closed()
    finally:
        dripping.set()
        thread.join()


def test_missing_body_times_out(make_node):
    node = make_node()
    token = log_in(node).token
    node.restart(server_timeout="500ms")  # a login of a slow machine does not meet this limit
    with RawConnection(node) as raw:
        raw.send(request("PUT", PATH, token, Content_Length="100") + b"only this")
        assert raw.read_response()[0] == 408
        assert raw.closed()


def test_anonymous_callers_can_send_only_small_bodies(node, admin):
    large = b"x" * 100_000
    for token in (None, "nonsense"):
        for body in ({"Content_Length": "100000"}, {"Content_Length": "100000", "Expect": "100-continue"}):
            with RawConnection(node) as raw:
                raw.send(request("PUT", PATH, token, **body))
                assert raw.read_response()[0] == 401  # before any of it was sent
        with RawConnection(node) as raw:
            raw.send(request("PUT", PATH, token, Transfer_Encoding="chunked") + b"186a0\r\n" + large)
            assert raw.read_response()[0] == 401
    with RawConnection(node) as raw:
        assert (
            raw.send(
                request("PUT", config_path("dev/http/default/from-who-is-known"), admin.token, large)
            ).read_response()[0]
            == 201
        )
    wait_until(
        lambda: [
            r
            for r in admin.items("/v1/audit", action="authenticate")
            if r["target"].startswith("PUT /v1/configs/{env}/")
        ],
        "it is recorded",
    )


def test_limits_json_bodies(admin):
    rejected = admin.put("/v1/users/large", {"password": "x" * 70_000}, expect=413)
    assert rejected.json()["error"]["details"]["limit_bytes"] == 64 << 10
    rejected = admin.post(
        "/v1/watch",
        b'{"items":[' + b'{"prefix":"a"},' * 500_000 + b"{}]}",
        headers={"Content-Type": "application/json"},
    )
    assert rejected.status == 400 and has_reason(rejected, "json_body_too_many_values")


def test_closes_idle_connections_after_their_timeout(make_node):
    node = make_node(server_idle_timeout=f"{2 * TIME_SCALE}s")
    with RawConnection(node) as fresh, RawConnection(node) as used:
        assert used.send(request("GET", "/livez")).read_response()[0] == 200
        assert fresh.closed() and used.closed()


def test_silent_connections_do_not_block_others(make_node):
    node = make_node(server_max_connections=100)  # so many that each thread of the node has some of them
    admin = log_in(node)
    admin.publish(ADDRESS, b"a: 1\n")
    silent = [RawConnection(node) for _ in range(300)]
    for _ in range(20):
        client = Client(node, admin.token)
        assert client.read(ADDRESS).body == b"a: 1\n"
        client.close()
    assert node.probe("/readyz") == 200
    for raw in silent:
        raw.close()


def test_responses_only_health_checks_when_all_connections_are_busy(make_node):
    node = make_node(server_max_connections=10, server_workers=1)
    admin = log_in(node)
    revision = admin.publish(ADDRESS, b"a: 1\n")["revision"]
    admin.close()
    waits = request("GET", f"/v1/configs/{ADDRESS}?after={revision}&wait=5m", token=admin.token)
    watchers = [RawConnection(node).send(waits) for _ in range(10)]
    wait_until(lambda: node.metrics()["config_center_watchers"] == 10, "all of them wait")
    for path in ("/livez", "/readyz", "/healthz"):
        assert node.probe(path) == 200
    with RawConnection(node) as raw:
        status, headers, _ = raw.send(request("GET", "/v1/whoami", token=admin.token)).read_response()
        assert status == 503 and int(headers["retry-after"]) > 0
        assert raw.closed()
    for raw in watchers:
        raw.close()
    wait_until(lambda: node.probe("/v1/whoami") == 401, "there is room again")
