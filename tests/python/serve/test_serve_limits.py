"""Who is admitted, and the limits on requests and connections."""

import base64
import contextlib
import http.client
import json
import os
import select
import sys
import time
from pathlib import Path

import pytest
from cli_walk import run
from serve_client import (
    SHOP,
    command,
    connect,
    get,
    head,
    metric,
    post,
    reply_on,
    send,
    train,
    wait_until,
)

import spiraltorch as st
from spiraltorch.serve import Server

JSON = "Content-Type: application/json"
TOKEN = "s3cret=:+/"


@pytest.fixture(scope="module")
def server():
    with Server(SHOP, port=0, max_body=200, max_batch=3) as running:
        yield running


@pytest.mark.parametrize(
    ("options", "message"),
    [
        ({"host": "0.0.0.0"}, "set a token"),
        ({"host": "::"}, "set a token"),
        ({"host": "127.0.0.1.example"}, "set a token"),
        ({"host": ""}, "expected an address"),
        ({"token": ""}, "not empty"),
        ({"token": "a b"}, "without spaces"),
        ({"token": "a%41"}, "and %"),
        ({"token": "a", "no_auth": True}, "contradict"),
        ({"allow_origins": ["app.example"]}, "https://example.org"),
        ({"allow_origins": ["https://app.example/"]}, "https://example.org"),
        ({"allow_hosts": ["app.example:80"]}, "expected a name"),
        ({"port": 65536}, "0 to 65535"),
        ({"max_connections": 0}, "max_connections"),
        ({"timeout": float("nan")}, "timeout"),
    ],
    ids=str,
)
def test_unsafe_or_wrong_options_are_refused(options, message):
    with pytest.raises(st.InvalidArgument, match=message):
        Server(SHOP, **options)


def test_another_address_with_a_token_or_no_auth():
    for options in ({"token": "a"}, {"no_auth": True}):  # neither is started
        assert Server(SHOP, host="0.0.0.0", **options).url == "http://0.0.0.0:8000"
    with pytest.warns(RuntimeWarning, match="no_auth is ignored"):
        assert Server(SHOP, no_auth=True).url == "http://127.0.0.1:8000"


def test_the_command_refuses_them_as_wrong_usage():
    for option, value, message in (("--host", "0.0.0.0", "--no-auth"), ("--port", "-1", "65535")):
        done = run("serve", SHOP, option, value)
        assert done.code == 2 and message in done.err


def test_a_port_in_use_is_an_error(server):
    for host in ("127.0.0.1", "localhost"):
        with pytest.raises(OSError, match="the port is in use"):
            Server(SHOP, host=host, port=server.port).start()


def test_the_host_header(server):
    protected = ("/", "/roots", "/metrics", "/reconcile")
    for host in ("localhost", "LOCALHOST:1", "127.0.0.1:80", "[::1]", "[::1]:8000"):
        assert get(server, "/roots", {"Host": host}).status == 200
    for host in ("a.example", "localhost.example", "127.0.0.1.example:80", ""):
        for path in protected:
            assert get(server, path, {"Host": host}).status == 403
        assert get(server, "/healthz", {"Host": host}).status == 200  # probes use an address
    # Newer versions of cpp-httplib refuse a malformed host before the server sees it.
    for path in protected:
        assert get(server, path, {"Host": "localhost:1@a"}).status in (400, 403)
    with Server(SHOP, port=0, allow_hosts=["A.example"]) as proxied:
        assert get(proxied, "/roots", {"Host": "a.example:443"}).status == 200
        assert get(proxied, "/roots", {"Host": "b.example"}).status == 403


def allows(server, path, origin):
    replies = [send(server.port, m, path, None, {"Origin": origin}) for m in ("GET", "OPTIONS")]
    (result,) = {(r.status, r.headers["Access-Control-Allow-Origin"]) for r in replies}
    assert result in ((200, origin), (403, None))
    return result[0] == 200


def test_only_reconciliation_allows_loopback_origins(server):
    for origin in ("http://127.0.0.1:3333", "http://localhost:3333", "https://[::1]"):
        assert allows(server, "/reconcile", origin)
        assert allows(server, "/reconcile/suggest?prefix=a", origin)
        assert not any(allows(server, path, origin) for path in ("/", "/roots", "/metrics"))
    for origin in ("https://a.example", "null", "http://localhost.example", "http://127.a.example"):
        assert not allows(server, "/reconcile", origin)
    assert get(server, "/roots", {"Origin": server.url}).status == 200


def test_allowed_origins():
    with Server(SHOP, port=0, allow_origins=["https://a.example"]) as server:
        assert allows(server, "/roots", "https://a.example")
        assert not allows(server, "/roots", "http://a.example")
        error = get(server, "/node", {"Origin": "https://a.example"})  # a page can read that too
        assert error.status == 400 and error.headers["Access-Control-Allow-Origin"]
    with Server(SHOP, port=0, allow_origins=["*"]) as server:
        assert allows(server, "/roots", "https://b.example")
        assert "b" not in get(server, "/roots", {"Origin": "https://a%0d%0ab: c"}).headers


def test_the_token():
    def basic(pair):
        return f"Basic {base64.b64encode(pair.encode()).decode()}"

    with Server(SHOP, port=0, token=TOKEN) as server:
        for given in (f"Bearer {TOKEN}", f"bearer {TOKEN}", basic(f"ann:{TOKEN}")):
            assert get(server, "/roots", {"Authorization": given}).status == 200
        wrong = ["", "Bearer", f"Bearer {TOKEN[:-1]}", f"Bearer {TOKEN * 2}", TOKEN, "Basic ***"]
        for given in (*wrong, basic("ann:"), basic(f"{TOKEN}:x")):
            assert get(server, "/roots", {"Authorization": given}).status == 401, given
        assert get(server, "/reconcile", {"Authorization": "Bearer wrong"}).status == 401
        for path in ("/", "/metrics", "/openapi.json", "/absent", "/reconcile?queries={}"):
            reply = get(server, path)
            assert reply.status == 401 and "Basic" in reply.headers["WWW-Authenticate"]
        assert send(server.port, "POST", "/reconcile", "queries={}").status == 401
        assert get(server, "/healthz").json == {"status": "ok"}
        assert get(server, "/reconcile").json["authentication"] == {"type": "basic"}


def test_the_commands_token_comes_from_a_file_or_the_environment(tmp_path):
    (tmp_path / "token").write_text("filed\n")
    env = os.environ | {"SPIRALTORCH_SERVE_TOKEN": "set"}
    for options, token in (([], "set"), (["--token-file", tmp_path / "token"], "filed")):
        with command(SHOP, *options, env=env) as server:
            for given in ("set", "filed"):
                reply = get(server, "/roots", {"Authorization": f"Bearer {given}"})
                assert reply.status == (200 if given == token else 401)


def test_it_is_read_only_and_serves_no_file(server):
    for path in ("/shop.csv", "/../examples/shop.csv", "/%2e%2e/README.md", str(SHOP), "/" * 4000):
        assert get(server, path).status == send(server.port, "POST", path, "a").status == 404
    for method in ("PUT", "DELETE", "PATCH", "POST", "TRACE"):
        reply = send(server.port, method, "/node?node=1")
        assert reply.status == 405 and reply.headers["Allow"] == "GET, HEAD, OPTIONS"
    assert send(server.port, "QUERY", "/search").status == 405
    assert send(server.port, "HEAD", "/").body == b""


def test_sizes(server):
    assert post(server, "/search", text="a" * 188).status == 200  # 200 bytes
    for size in (189, 3_000_000):
        reply = post(server, "/search", text="a" * size)
        assert reply.status == 413 and "200 bytes" in reply.json["error"]
    assert post(server, "/search/batch", texts=["a"] * 3).status == 200
    assert post(server, "/search/batch", texts=["a"] * 4).status == 413
    for size in (9000, 40_000, 70_000):
        assert get(server, "/find", text="a" * size).status == 414
    for size, status in ((9000, 200), (60_000, 200), (70_000, 431)):
        assert get(server, "/roots", {"Cookie": "a" * size}).status == status
    for count, status in ((100, 200), (101, 431)):
        with connect(server, head("GET", "/roots", *["X: a"] * (count - 1))) as link:
            assert reply_on(link).status == status
    assert get(server, "/roots", {f"X-{i}": "a" * 4000 for i in range(20)}).status == 431


@pytest.mark.parametrize(
    ("target", "headers", "status"),
    [
        ("http://localhost:80/node?node=1", [], 200),
        ("HTTP://localhost", [], 200),
        ("http://a.example/roots", [], 403),  # the target's host replaces the header
        ("/roots", ["Range: items=0-5"], 200),
        ("/roots", ["accept: application/json,", "Accept: */*;q=x"], 200),
    ],
)
def test_unusual_but_valid_requests(server, target, headers, status):
    with connect(server, head("GET", target, *headers)) as link:
        assert reply_on(link).status == status


def test_chunked_bodies(server):
    def status(chunks):
        start = head("POST", "/search", JSON, "Transfer-Encoding: chunked")
        with connect(server, start + chunks) as link:
            return reply_on(link).status

    assert status(b'8\r\n{"text":\r\n4\r\n"a"}\r\n0\r\n\r\n') == 200
    assert status((b"64\r\n" + b" " * 100 + b"\r\n") * 3 + b"0\r\n\r\n") == 413
    assert status(b'C;name=value\r\n{"text":"a"}\r\n0\r\nTrailer: x\r\n\r\n') == 200
    for size in (b"-2", b"+2", b" 2", b"0x2", b"2x", b"zz", b""):  # RFC 9112, section 7.1
        assert status(size + b"\r\n{}\r\n0\r\n\r\n") == 400
    assert status(b"f" * 20 + b"\r\n" + b" " * 100_000) == 413


def test_header_values_are_not_percent_decoded(server):
    for host, status in (("localhost", 200), ("%6cocalhost", 403)):
        with connect(server, f"GET /roots HTTP/1.1\r\nHost: {host}\r\n\r\n".encode()) as link:
            assert reply_on(link).status == status


@pytest.mark.parametrize(
    ("first", "statuses"),
    [
        (b"hello\r\n\r\n", [400]),
        (head("GET", "/roots", "Content-Length: 5"), [200]),
        (head("GET", "/roots", "Content-Length: x"), [200, 400]),  # by cpp-httplib's version
        (head("POST", "/search", JSON, "Content-Length: -1"), [400]),
        (head("POST", "/search", JSON, "Content-Length: 4", "Transfer-Encoding: chunked"), [400]),
        (head("POST", "/absent", "Content-Length: 5"), [404]),
    ],
)
def test_what_follows_an_unread_body_is_no_request(server, first, statuses):
    with connect(server, first + head("GET", "/healthz")) as link, link.makefile("rb") as stream:
        everything = stream.read()
    protocol, status, _ = everything.split(b" ", 2)
    assert protocol == b"HTTP/1.1" and int(status) in statuses
    assert everything.count(b"HTTP/1.1") == 1


def test_pipelined_requests_ranges_and_upgrades(server):
    upgrade = ["Connection: Upgrade", "Upgrade: websocket", "Sec-WebSocket-Version: 13"]
    upgrade.append("Sec-WebSocket-Key: " + "A" * 22 + "==")
    kinds = (["Range: bytes=900-"], upgrade, ["Connection: close"])
    requests = b"".join(head("GET", "/healthz", *headers) for headers in kinds)
    with connect(server, requests) as link, link.makefile("rb") as stream:
        everything = stream.read()
    assert everything.count(b'{"status":"ok"}') == everything.count(b"Content-Length: 15") == 3


@pytest.mark.parametrize(
    "start",
    [b"GET /", b"GET / HTTP/1.1\r\nHost: ", head("POST", "/search", JSON, "Content-Length: 99999")],
)
def test_a_client_that_trickles_gets_408(start):
    with Server(SHOP, port=0, timeout=0.2) as server, connect(server, start) as link:
        while not select.select([link], [], [], 0.02)[0]:
            link.sendall(b"a")
        reply = reply_on(link)
    assert reply.status == 408 and "0.2 seconds" in reply.json["error"]


def test_slow_clients_delay_no_other():
    with Server(SHOP, port=0, timeout=600) as server, contextlib.ExitStack() as links:
        for _ in range(100):
            links.enter_context(connect(server, b"GET /"))
        assert get(server, "/roots").status == 200


def test_a_client_that_does_not_read_loses_its_place():
    with Server(SHOP, port=0, max_connections=1, timeout=0.2) as server:
        with connect(server, head("GET", "/") * 1000) as link:  # more than sockets buffer
            assert link.recv(12) == b"HTTP/1.1 200"
            wait_until(lambda: get(server, "/roots").status == 200)
        assert metric(server, 'spiraltorch_requests_total{route="/",status="200"}') < 1000


@pytest.fixture(scope="module")
def wide(tmp_path_factory):
    """A classifier whose 100 best classes take about 25 kB of JSON."""
    path = tmp_path_factory.mktemp("wide") / "wide.safetensors"
    examples = {f"word{i}": f"group number {i // 10} > class number {i}" for i in range(100)}
    train(path, examples, hierarchy=None, epochs=1)
    return path


def batch_of(count):
    body = json.dumps({"texts": ["a"] * count, "k": 100}, separators=(",", ":")).encode()
    return head("POST", "/classify/batch", JSON, f"Content-Length: {len(body)}") + body


def test_a_client_at_the_promised_speed_gets_its_whole_response(wide):
    with Server(wide, port=0, timeout=0.2) as server, connect(server, batch_of(300)) as link:
        response = http.client.HTTPResponse(link)
        response.begin()
        pieces = []
        for _ in range(8):  # 400 kB/s, with pauses that exceed the timeout
            pieces.append(response.read(100_000))
            time.sleep(0.25)
        assert len(json.loads(b"".join(pieces) + response.read())["results"]) == 300


@pytest.mark.skipif(sys.platform != "linux", reason="reads /proc")
def test_memory_follows_the_work_and_not_the_size_of_the_body(wide):
    # With several arenas, what malloc keeps of freed memory varies from run to run.
    env = os.environ | {"SPIRALTORCH_NUM_THREADS": "1", "MALLOC_ARENA_MAX": "1"}

    def peak(clients):
        # The responses are read in another order than they may be computed in.
        with command(wide, "--timeout", 600, env=env) as process:
            for link in [connect(process, batch_of(245)) for _ in range(clients)]:  # below 1 KiB
                with link:
                    assert reply_on(link).status == 200
            status = Path(f"/proc/{process.pid}/status").read_text()
        return int(status.split("VmHWM:")[1].split()[0])

    assert peak(8) < 3 * peak(1)


def get_from_full(server, path):
    """A full server closes a connection whose request is late, so a delayed client asks again."""
    for _ in range(20):
        with contextlib.suppress(ConnectionError):
            return get(server, path)
    return get(server, path)


def test_too_many_connections_get_503_but_idle_ones_yield():
    with Server(SHOP, port=0, max_connections=2, timeout=600) as server:
        request = head("GET", "/roots")
        with (
            connect(server, request + request[:5]) as a,
            connect(server, request + request[:5]) as b,
        ):
            assert reply_on(a).status == reply_on(b).status == 200
            refused = get_from_full(server, "/roots")
            assert refused.status == 503 and refused.headers["Retry-After"] == "1"
            for link in (a, b):
                link.sendall(request[5:])
                assert reply_on(link).status == 200
            wait_until(lambda: get(server, "/roots").status == 200)


def test_the_log_holds_no_control_characters_and_no_texts(capfd):
    with Server(SHOP, port=0, access_log=True) as server:
        get(server, "/%0a%1b[2J%22%ff")
        get(server, "/find", text="private")
        with connect(server, b"\x1b[2J / HTTP/1.1\r\n\r\n") as link:
            assert reply_on(link).status == 405
    lines = capfd.readouterr().err.splitlines()
    assert len(lines) == 3 and all(line.isprintable() for line in lines)
    assert lines[1].startswith('spiraltorch: 127.0.0.1 GET "/find" 200 ')


def test_a_full_server_is_alive():
    request = head("GET", "/roots")
    with (
        Server(SHOP, port=0, max_connections=1, timeout=600) as server,
        connect(server, request + request[:5]) as link,
    ):
        assert reply_on(link).status == 200
        assert get_from_full(server, "/roots").status == 503
        assert get_from_full(server, "/healthz").status == 200


def test_a_waiting_request_is_dropped_when_its_client_leaves(wide):
    env = os.environ | {"SPIRALTORCH_NUM_THREADS": "1"}
    with command(wide, "--timeout", 600, env=env) as process:

        def count(status):
            labels = f'route="/classify/batch",status="{status}"'
            return metric(process, f"spiraltorch_requests_total{{{labels}}}")

        # On a single core, a request waits if it overlaps with another. Each round ends before the
        # next, so no request is refused for the number of connections.
        for sent in range(8, 200, 8):
            for link in [connect(process, batch_of(1000)) for _ in range(8)]:
                link.close()
            wait_until(lambda sent=sent: count(200) + count(503) == sent)
            if count(503) > 0:
                break
        assert count(503) > 0
