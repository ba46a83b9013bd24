"""OpenRefine itself, as Debian packages it, reconciles a column with the server."""

import contextlib
import json
import os
import shutil
import signal
import socket
import subprocess
from urllib.parse import urlencode

import pytest
from serve_client import SHOP, get, send, wait_until

from spiraltorch.serve import Server

pytestmark = [
    pytest.mark.tier("openrefine"),
    pytest.mark.skipif(not shutil.which("openrefine"), reason="OpenRefine is not installed"),
]


class OpenRefine:
    """The commands that its page sends."""

    def __init__(self, port):
        self.port = port

    def is_up(self):
        with contextlib.suppress(ConnectionError):
            return get(self, "/command/core/get-version").status == 200
        return False

    def read(self, command, **parameters):
        return get(self, f"/command/core/{command}", **parameters).json

    def post(self, command, body, kind):
        token = self.read("get-csrf-token")["token"]
        path = f"/command/core/{command}?csrf_token={token}"
        return send(self.port, "POST", path, body, {"Content-Type": kind})

    def run(self, command, **parameters):
        return self.post(command, urlencode(parameters), "application/x-www-form-urlencoded").json

    def create_project(self, table):
        part = 'Content-Disposition: form-data; name="project-file"; filename="cells.csv"'
        body = f"--edge\r\n{part}\r\nContent-Type: text/csv\r\n\r\n{table}\r\n--edge--\r\n"
        reply = self.post("create-project-from-upload", body, "multipart/form-data; boundary=edge")
        return reply.headers["Location"].rpartition("=")[2]


@pytest.fixture
def refine(tmp_path):
    with socket.create_server(("127.0.0.1", 0)) as free:
        client = OpenRefine(free.getsockname()[1])
    words = ["openrefine", "-i", "127.0.0.1", "-p", str(client.port), "-d", tmp_path, "-m", "512M"]
    with subprocess.Popen([*words, "-x", "refine.headless=true"], start_new_session=True) as java:
        try:
            wait_until(client.is_up)
            yield client
        finally:
            os.killpg(java.pid, signal.SIGKILL)


def test_openrefine_reconciles_a_column(refine):
    cells = ["Tables", "phones", "Accessories", "ofice chair"] + [f"chair {i}" for i in range(20)]
    project = refine.create_project("row,name\n" + "".join(f"1,{cell}\n" for cell in cells))
    with Server(SHOP, port=0) as server:
        manifest = get(server, "/reconcile").json
        column = {"project": project, "columnName": "name"}
        service = {"service": f"{server.url}/reconcile"}
        (kind,) = refine.run("guess-types-of-column", **column, **service)["types"]
        assert kind["id"] == manifest["defaultTypes"][0]["id"]
        config = service | {key: manifest[key] for key in ("identifierSpace", "schemaSpace")}
        config |= {"mode": "standard-service", "autoMatch": True, "columnDetails": [], "limit": 0}
        refine.run("reconcile", **column, config=json.dumps(config), engine='{"facets": []}')
        wait_until(lambda: not refine.read("get-processes", project=project)["processes"])
    table = refine.read("get-rows", project=project, limit=100)
    results = [table["pool"]["recons"][row["cells"][1]["r"]] for row in table["rows"]]
    assert [one.get("m", {}).get("id") for one in results[:4]] == ["12", "21", None, None]
    assert {one["id"] for one in results[2]["c"][:2]} == {"22", "24"}
    assert results[3]["c"][0]["id"] == "13"
    assert len(results) == len(cells) and all(one["c"] for one in results[4:])
