"""What tests of the server share: requests to it on loopback, its process, and small models."""

import contextlib
import http.client
import json
import socket
import subprocess
import sys
import time
from typing import NamedTuple
from urllib.parse import urlencode

from conftest import ROOT

from spiraltorch.classify import PathClassifier
from spiraltorch.hierarchy import Hierarchy

SHOP = ROOT / "examples" / "shop.csv"
EXAMPLES = {"swivel seat": "13", "oak desk": "12", "charging cable": "22", "tripod strap": "24"}


class Reply(NamedTuple):
    status: int
    headers: http.client.HTTPMessage
    body: bytes

    @property
    def json(self):
        return json.loads(self.body)


def send(port, method, path, body=None, headers=None):
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port, timeout=60)) as link:
        link.request(method, path, body, headers or {})
        response = link.getresponse()
        return Reply(response.status, response.headers, response.read())


def get(server, path, headers=None, **parameters):
    query = f"?{urlencode(parameters)}" if parameters else ""
    return send(server.port, "GET", path + query, None, headers)


def post(server, path, **arguments):
    headers = {"Content-Type": "application/json"}
    return send(server.port, "POST", path, json.dumps(arguments), headers)


def connect(server, first_bytes=b""):
    link = socket.create_connection(("127.0.0.1", server.port), timeout=60)
    link.sendall(first_bytes)
    return link


def reply_on(link):
    response = http.client.HTTPResponse(link)
    response.begin()
    return Reply(response.status, response.headers, response.read())


def head(method, path, *headers):
    return "\r\n".join([f"{method} {path} HTTP/1.1", "Host: localhost", *headers, "", ""]).encode()


def metric(server, series):
    lines = get(server, "/metrics").body.decode().splitlines()
    return next((float(line.split()[-1]) for line in lines if line.startswith(f"{series} ")), 0)


def wait_until(condition):
    end = time.monotonic() + 60
    while not condition():
        assert time.monotonic() < end
        time.sleep(0.005)


def train(path, examples=EXAMPLES, hierarchy=SHOP, **options):
    classifier = PathClassifier(**options)
    tree = {"hierarchy": Hierarchy.read(hierarchy)} if hierarchy else {}
    classifier.fit([*examples] * 10, [*examples.values()] * 10, **tree)
    classifier.save(path)
    return classifier


@contextlib.contextmanager
def command(*arguments, program=(sys.executable, "-m", "spiraltorch"), env=None):
    """`spiraltorch serve` as a process of its own, with its `port`."""
    words = [*program, "serve", *map(str, arguments), "--port", "0"]
    pipes = {"stdout": subprocess.PIPE, "stderr": subprocess.PIPE, "text": True}
    with subprocess.Popen(words, env=env, **pipes) as process:
        try:
            line = process.stdout.readline()
            assert line.startswith("Serving on http://"), process.stderr.read()
            process.port = int(line.rpartition(":")[2])
            yield process
        finally:
            process.kill()
