"""Reloads, signals and metrics."""

import concurrent.futures
import os
import shutil
import signal
import subprocess
import sys
import threading
import time

import pytest
from conftest import ROOT, run_program
from prometheus_client.parser import text_string_to_metric_families
from serve_client import (
    SHOP,
    command,
    connect,
    get,
    head,
    metric,
    post,
    reply_on,
    train,
    wait_until,
)

import spiraltorch as st
from spiraltorch.serve import Server

RELOADS = 'spiraltorch_reloads_total{result="success"}'
FAILURES = 'spiraltorch_reloads_total{result="failure"}'
NATIVE = ROOT / "build" / "dev" / "src" / "command" / "spiraltorch"


def replace(path, content):
    path.with_suffix(".new").write_bytes(content)
    path.with_suffix(".new").replace(path)


def predicted(server):
    return get(server, "/classify", text="saw").json["predictions"][0]["node"]


@pytest.fixture
def versions(tmp_path):
    """The bytes of two classifiers by what they predict; the file holds the first."""
    out = {}
    for node, other in (("13", "12"), ("12", "13")):
        train(tmp_path / "model", {"saw": node, "jam": other})
        out[node] = (tmp_path / "model").read_bytes()
    replace(tmp_path / "model", out["13"])
    return out


def test_no_request_fails_during_100_reloads(tmp_path, versions):
    done = threading.Event()

    def load(server):
        seen = set()
        with connect(server) as link:
            while not done.wait(0.001):
                link.sendall(head("GET", "/classify?text=saw"))
                seen.add(reply_on(link).json["predictions"][0]["node"])
        return seen

    server = Server(SHOP, tmp_path / "model", port=0, reload_interval=0.002)
    with server, concurrent.futures.ThreadPoolExecutor() as pool:
        clients = [pool.submit(load, server) for _ in range(3)]
        try:
            for node in ["12", "13"] * 50:
                replace(tmp_path / "model", versions[node])
                wait_until(lambda: predicted(server) == node)  # noqa: B023
        finally:
            done.set()
        assert [client.result() for client in clients] == [{"12", "13"}] * 3
        assert (metric(server, RELOADS), metric(server, FAILURES)) == (100, 0)


def test_a_broken_file_leaves_the_former_model(tmp_path, versions, capfd):
    path, good = tmp_path / "model", versions["12"]
    damaged = [good[:-10], good[:-1] + bytes([good[-1] ^ 1]), b"", b"child,parent\na,b\n", None]
    with Server(path, port=0, reload_interval=0.005) as server:
        for count, content in enumerate(damaged, 1):
            path.unlink() if content is None else replace(path, content)
            wait_until(lambda: metric(server, FAILURES) == count)  # noqa: B023
            assert predicted(server) == "13"
        replace(path, good)
        wait_until(lambda: predicted(server) == "12")
    assert capfd.readouterr().err.count("the former model is served") == len(damaged)


def test_a_changed_hierarchy_reaches_queries_search_and_page(tmp_path):
    (tmp_path / "data").mkdir()
    (tmp_path / "data" / "tree.csv").write_bytes(SHOP.read_bytes())
    for served in (tmp_path / "data" / "tree.csv", tmp_path / "data"):
        replace(tmp_path / "data" / "tree.csv", SHOP.read_bytes())
        with Server(served, port=0, reload_interval=0.02) as server:
            assert get(server, "/suggest", text="sofa").status == 200
            replace(tmp_path / "data" / "tree.csv", SHOP.read_bytes() + b"99,10,Sofas\n")
            wait_until(lambda: get(server, "/node", node="Sofas").status == 200)  # noqa: B023
            assert get(server, "/search", text="sofa").json["nodes"][0]["name"] == "99"
            assert server.summary().startswith("11 nodes")
            assert b"Sofas" in get(server, "/").body


def test_a_replacement_of_the_same_size_and_time_is_loaded(tmp_path):
    def publish(child):
        (tmp_path / "next").write_text(f"child,parent\n{child},root\n")
        os.utime(tmp_path / "next", (1e9, 1e9))
        (tmp_path / "next").replace(tmp_path / "tree.csv")

    publish("a")
    with Server(tmp_path / "tree.csv", port=0, reload_interval=0.01) as server:
        publish("b")
        wait_until(lambda: get(server, "/node", node="b").status == 200)


@pytest.mark.skipif(sys.platform == "darwin", reason="macOS does not reveal a file's writers")
def test_a_file_is_not_loaded_before_its_writer_closes_it(tmp_path):
    path = tmp_path / "tree.csv"
    path.write_text("child,parent\na,root\nb,root\n")
    with Server(path, port=0, reload_interval=0.005) as server:
        with path.open("w") as file:
            print("child,parent\na,root", file=file, flush=True)
            time.sleep(0.3)
            assert get(server, "/node", node="b").status == 200
            with pytest.raises(OSError, match="still open for writing"):
                server.reload()
            with pytest.raises(OSError, match="still open for writing"):
                Server(path, port=0)
            print("b,root\nc,root", file=file)
        wait_until(lambda: get(server, "/node", node="c").status == 200)


FAILING_ACCEPT = """
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
int accept4(int socket, void* address, void* size, int flags) {
  static const int errors[] = {ECONNABORTED, ENFILE, ENFILE, ENOBUFS, EPROTO};
  static int calls;
  if (calls < 5) return errno = errors[calls++], -1;
  int (*real)(int, void*, void*, int) = dlsym(RTLD_NEXT, "accept4");
  return real(socket, address, size, flags);
}"""


@pytest.mark.skipif(sys.platform != "linux" or not shutil.which("cc"), reason="needs Linux and cc")
def test_errors_of_accept_are_logged_and_survived(tmp_path):
    compile_it = ["cc", "-shared", "-fPIC", "-xc", "-", "-o", tmp_path / "accept.so", "-ldl"]
    subprocess.run(compile_it, input=FAILING_ACCEPT, text=True, check=True)
    with command(SHOP, env=os.environ | {"LD_PRELOAD": str(tmp_path / "accept.so")}) as process:
        assert get(process, "/healthz").status == 200
        process.terminate()
        assert process.stderr.read().count("cannot accept a connection") == 4


def test_reload_stop_and_start_by_hand(tmp_path, versions):
    with Server(tmp_path / "model", port=0, reload_interval=0) as server:
        replace(tmp_path / "model", versions["12"])
        assert predicted(server) == "13"
        server.reload()
        replace(tmp_path / "model", b"broken")
        with pytest.raises(st.FormatError):
            server.reload()
        server.stop()
        server.stop()
        server.start()
        assert predicted(server) == "12"


def has_read_the_headers(link):
    with link.makefile("rb") as stream:
        return stream.readline() + stream.readline() == b"HTTP/1.1 100 Continue\r\n\r\n"


@pytest.mark.parametrize("native", [False, True])
@pytest.mark.parametrize(("number", "code"), [(signal.SIGTERM, 0), (signal.SIGINT, 130)])
def test_a_signal_finishes_the_requests_in_flight(native, number, code):
    if native and not NATIVE.exists():
        pytest.skip("the native program is not built")
    program = [NATIVE] if native else [sys.executable, "-m", "spiraltorch"]
    body = b'{"text": "chair", "k": 1}'
    headers = ["Content-Type: application/json", f"Content-Length: {len(body)}"]
    with (
        command(SHOP, "--timeout", "600", program=program) as server,
        connect(server) as idle,
        connect(server, head("POST", "/search", *headers, "Expect: 100-continue")) as link,
    ):
        assert has_read_the_headers(link)
        server.send_signal(number)
        assert idle.recv(1) == b""
        link.sendall(body)
        reply = reply_on(link)
        assert reply.json["nodes"][0]["label"] == "Chairs"
        assert reply.headers["Connection"] == "close"
        assert server.wait(60) == code


def test_a_second_signal_ends_it_at_once():
    start = head(
        "POST",
        "/search",
        "Content-Type: application/json",
        "Content-Length: 9",
        "Expect: 100-continue",
    )
    with (
        command(SHOP, "--timeout", "600") as server,
        connect(server) as idle,
        connect(server, start) as link,
    ):
        assert has_read_the_headers(link)
        server.terminate()
        assert idle.recv(1) == b""
        server.terminate()
        assert server.wait(60) == -signal.SIGTERM


def test_python_exits_while_a_server_runs():
    source = f"import spiraltorch as st; s = st.serve.Server({str(SHOP)!r}, port=0); s.start()"
    assert run_program(source, os.environ).stderr == ""


def test_python_exits_while_a_reload_warns(tmp_path):
    train(tmp_path / "m", {"saw": "Tools > Saws", "seat": "Furniture > Chairs"}, None)
    source = f"""if True:
        import os, threading, time, warnings
        from spiraltorch.serve import Server
        warnings.simplefilter("ignore")
        server = Server({str(SHOP)!r}, {str(tmp_path / "m")!r}, port=0, reload_interval=0.01)
        warned = threading.Event()
        warnings.simplefilter("always")
        warnings.showwarning = lambda *_: (warned.set(), [time.sleep(1e-4) for _ in range(999)])
        server.start()
        os.utime({str(tmp_path / "m")!r}, (0, 0))
        warned.wait()
    """
    assert "Fatal" not in run_program(source, os.environ).stderr


@pytest.mark.skipif(not hasattr(os, "fork"), reason="needs fork")
def test_a_forked_child_leaves_the_server_to_its_parent():
    source = f"""if True:
        import os, signal, sys, urllib.request, warnings
        from spiraltorch.serve import Server
        warnings.filterwarnings("ignore", "This process .* is multi-threaded")
        with Server({str(SHOP)!r}, port=0) as server:
            if os.fork() == 0:
                signal.alarm(30)
                sys.exit()
            print(os.wait()[1], urllib.request.urlopen(server.url + "/healthz").status)
    """
    assert run_program(source, os.environ).stdout == "0 200\n"


def test_a_relative_folder_is_named_and_reloaded_from_anywhere(tmp_path, monkeypatch):
    (tmp_path / "shop").mkdir()
    replace(tmp_path / "shop" / "tree.csv", SHOP.read_bytes())
    monkeypatch.chdir(tmp_path)
    with Server("shop/", port=0) as server:
        monkeypatch.chdir(tmp_path / "shop")
        server.reload()
        assert get(server, "/reconcile").json["name"] == "shop"


def test_prometheus_reads_the_metrics():
    with Server(SHOP, port=0) as server:
        for path in ("/roots", "/roots", "/node?node=x", '/a"b', "/c"):
            get(server, path)
        post(server, "/search", text="a")
        text = get(server, "/metrics").body.decode()
    families = {f.name: f.samples for f in text_string_to_metric_families(text)}
    counts = {tuple(s.labels.values()): s.value for s in families["spiraltorch_requests"]}
    assert counts == {
        ("/roots", "200"): 2,
        ("/node", "404"): 1,
        ("other", "404"): 2,
        ("/search", "200"): 1,
    }
    times = families["spiraltorch_request_duration_seconds"]
    *buckets, seconds, count = (s.value for s in times if s.labels["route"] == "/roots")
    assert buckets == sorted(buckets) and buckets[-1] == count == 2 and seconds > 0
    assert families["spiraltorch_nodes"][0].value == len(SHOP.read_text().splitlines()) - 1


def test_an_ipv6_address_may_have_brackets():
    assert Server(SHOP, host="[::1]", port=1234).url == "http://[::1]:1234"


@pytest.mark.skipif(sys.platform != "linux", reason="limits the descriptors")
def test_a_reload_that_failed_in_passing_is_tried_again(tmp_path):
    (tmp_path / "tree.csv").write_text("child,parent\na,Old\nb,Old\n")
    (tmp_path / "next.csv").write_text("child,parent\na,New\nb,New\n")
    source = f"""if True:
        import os, resource, urllib.request
        from spiraltorch.serve import Server
        os.chdir({str(tmp_path)!r})
        log, end = os.pipe()
        os.dup2(end, 2)
        with Server("tree.csv", port=0, reload_interval=0.005) as server, open(log) as lines:
            limits = resource.getrlimit(resource.RLIMIT_NOFILE)
            resource.setrlimit(resource.RLIMIT_NOFILE, (3, limits[1]))
            os.replace("next.csv", "tree.csv")
            next(line for line in lines if "cannot reload" in line)
            resource.setrlimit(resource.RLIMIT_NOFILE, limits)
            next(line for line in lines if "reloaded" in line)
            print(urllib.request.urlopen(server.url + "/roots").read())
    """
    assert "New" in run_program(source, os.environ).stdout
