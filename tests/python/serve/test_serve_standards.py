"""Other people's tools against the server: Schemathesis, a reconciliation client and a browser."""

import http.server
import json
import math
import os
import pathlib
import subprocess
import sys
import threading
from urllib.parse import quote, urlencode

import jsonschema
import pandas as pd
import pytest
import reconciler
import referencing
from serve_client import EXAMPLES, SHOP, get, send, train
from view_browser import at_rest, in_browser, webdriver

from spiraltorch.embed import HierarchyEmbedding
from spiraltorch.hierarchy import Hierarchy
from spiraltorch.serve import Server

LONG = os.environ.get("SPIRALTORCH_LONG_TESTS") == "1"
# The folder 0.2/schemas of a clone of github.com/reconciliation-api/specs.
SCHEMAS = os.environ.get("SPIRALTORCH_RECONCILIATION_SCHEMAS")
FORM = {"Content-Type": "application/x-www-form-urlencoded"}
HOOKS = """
import pathlib
import schemathesis

@schemathesis.check
def only_unknown_names_give_404(ctx, response, case):
    pathlib.Path("checked").touch()
    if response.status_code != 404 or "no label has the language" in response.text:
        return
    names_a_node = {"node", "a", "b", "under"} & {*case.query, *case.path_parameters}
    assert names_a_node and " nodes" in response.text, response.text
"""


@pytest.fixture(scope="module")
def plain():
    with Server(SHOP, port=0, max_batch=300) as server:
        yield server


@pytest.fixture(scope="module")
def full(tmp_path_factory):
    folder = tmp_path_factory.mktemp("models")
    train(folder / "classifier")
    embedding = HierarchyEmbedding(dim=3, epochs=12, burn_in=1)
    embedding.fit(Hierarchy.read(SHOP))
    embedding.save(folder / "embedding")
    with Server(folder / "embedding", folder / "classifier", port=0) as server:
        yield server


def test_schemathesis_finds_no_error_and_no_mismatch(full, tmp_path):
    (tmp_path / "schemathesis.toml").write_text("""
        checks.negative_data_rejection.expected-statuses = [400, 404, 405, 413, 415]
        [dictionaries.nodes]
        values = ["1", "13", "22", "Tables"]
        [dictionaries.queries]
        values = ['{"q": {"query": "Tables"}}', '{"q": {"query": "oak", "limit": 1}, "r": {}}']
        [parameters]
        queries = { dictionary = "queries", probability = 0.5 }
        node = { dictionary = "nodes", probability = 0.7 }
        a = { dictionary = "nodes", probability = 0.7 }
        b = { dictionary = "nodes", probability = 0.7 }
        # It cannot know that two lists must have one length, nor which languages there are.
        [[operations]]
        include-path = "/suggest/batch"
        checks.positive_data_acceptance.expected-statuses = [200, 400, 404]
        # It cannot know that `queries` is a text of JSON.
        [[operations]]
        include-path = "/reconcile"
        checks.positive_data_acceptance.enabled = false
    """)
    (tmp_path / "hooks.py").write_text(HOOKS)
    effort = ["-n", "100"] if LONG else ["-n", "5", "--seed", "1"]
    words = [sys.executable, "-m", "schemathesis.cli", "run", f"{full.url}/openapi.json", *effort]
    env = os.environ | {"SCHEMATHESIS_HOOKS": "hooks"}
    done = subprocess.run(words, cwd=tmp_path, env=env, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout + done.stderr
    assert (tmp_path / "checked").exists()
    statuses = get(full, "/metrics").body.decode()
    for path in get(full, "/openapi.json").json["paths"]:
        assert f'route="{path}",status="200"' in statuses


def reconcile(server, queries):
    return send(
        server.port, "POST", "/reconcile", urlencode({"queries": json.dumps(queries)}), FORM
    )


def candidates(server, query, **more):
    found = reconcile(server, {"q": {"query": query, **more}}).json["q"]["result"]
    assert [one["score"] for one in found] == sorted((one["score"] for one in found), reverse=True)
    return [(one["id"], one["match"]) for one in found]


def test_only_a_unique_name_is_matched(plain):
    for query in ("Tables", " Tables ", "12", "Furniture > Tables"):
        assert candidates(plain, query, limit=1) == [("12", True)]
    assert candidates(plain, "Accessories", limit=2) == [("22", False), ("24", False)]
    assert candidates(plain, "ofice chair")[0] == ("13", False)
    assert candidates(plain, "") == []


@pytest.mark.filterwarnings("ignore:.*differ only in case")
def test_labels_match_in_any_case(plain, full, tmp_path):
    for server in (plain, full):
        assert candidates(server, "PHONES")[0] == ("21", True)
        assert candidates(server, "accessories", limit=2) == [("22", False), ("24", False)]
    (tmp_path / "t.csv").write_text("child,parent\n\u00d6l,all\nUS,all\nus,all\n", "utf-8")
    with Server(tmp_path / "t.csv", port=0) as server:
        assert candidates(server, "o\u0308L")[0] == ("\u00d6l", True)
        assert candidates(server, "us")[0] == ("us", True)
        assert candidates(server, "Us", limit=2) == [("US", False), ("us", False)]


def test_a_classifier_reconciles_other_texts(full):
    for text, node in EXAMPLES.items():  # too few of them to calibrate, so none is matched
        assert candidates(full, text)[0] == (node, False)
    assert candidates(full, "Phones")[0] == ("21", True)


def test_a_calibrated_classifier_matches_from_95_percent(tmp_path):
    texts = {f"{text} {i}": node for text, node in EXAMPLES.items() for i in range(100)}
    classifier = train(tmp_path / "m", texts)
    with Server(tmp_path / "m", port=0) as server:
        for text, is_sure in (("oak desk", True), ("7", False)):
            assert (classifier.predict(text).confidence >= 0.95) == is_sure
            assert candidates(server, text)[0][1] == is_sure


def test_batches_by_get_and_post(plain):
    queries = {
        f"q{i}": {"query": "Chairs & tables", "type": "node", "limit": 2} for i in range(300)
    }
    results = reconcile(plain, queries).json
    assert list(results) == list(queries)
    assert get(plain, "/reconcile", queries=json.dumps({"q0": queries["q0"]})).json == {
        "q0": results["q0"]
    }
    assert reconcile(plain, queries | {"more": {"query": "a"}}).status == 413
    for wrong in ([], {"q": 1}, {"q": {"query": 1}}, {"q": {"query": "a", "limit": 0}}):
        assert reconcile(plain, wrong).status == 400


def test_the_manifest_leads_to_suggestions(plain):
    manifest = get(plain, "/reconcile").json
    service = manifest["suggest"]["entity"]
    assert "0.2" in manifest["versions"] and service["service_url"] == plain.url
    found = get(plain, service["service_path"], prefix="acc", spell="always").json["result"]
    assert [one["id"] for one in found[:2]] == ["22", "24"]
    assert get(plain, service["service_path"], prefix="acc", cursor=1).json["result"] == found[1:]
    behind_tls = get(plain, "/reconcile", {"X-Forwarded-Proto": "https"}).json
    assert behind_tls["view"]["url"].startswith("https://127.0.0.1:")


@pytest.mark.tier("openrefine")
@pytest.mark.skipif(SCHEMAS is None, reason="SPIRALTORCH_RECONCILIATION_SCHEMAS is not set")
def test_the_specifications_schemas(plain, full):
    schemas = {p.stem: json.loads(p.read_text()) for p in pathlib.Path(SCHEMAS).glob("*.json")}
    registry = referencing.Registry().with_resource(
        schemas["type"]["$id"], referencing.jsonschema.DRAFT7.create_resource(schemas["type"])
    )
    batches = list(pathlib.Path(SCHEMAS).glob("../examples/reconciliation-query-batch/valid/*"))
    assert batches
    queries = [json.loads(path.read_text()) for path in batches] + [{"q": {"query": "Chairs"}}]
    for server in (plain, full):
        for name, reply in [
            ("manifest", get(server, "/reconcile")),
            ("suggest-entities-response", get(server, "/reconcile/suggest", prefix="c")),
            *(("reconciliation-result-batch", reconcile(server, batch)) for batch in queries),
        ]:
            assert reply.status == 200
            jsonschema.Draft7Validator(schemas[name], registry=registry).validate(reply.json)


@pytest.mark.filterwarnings("ignore:The inplace keyword")  # its own use of pandas
def test_the_client_reconciler(plain):
    column = pd.Series(["Tables", "ofice chairs", "Cameras > Accessories"])
    found = reconciler.reconcile(column, reconciliation_endpoint=f"{plain.url}/reconcile")
    reconciler.webutils.http.close()
    assert list(found["id"]) == ["12", "13", "24"] and list(found["match"]) == [True, False, True]


@pytest.fixture(scope="module")
def browser():
    with webdriver.Browser((1200, 860)) as opened:
        yield opened


def type_text(browser, server, text):
    browser.open(server.url)
    browser.wait("const box = document.getElementById('text'); box?.focus(); return !!box")
    browser.run("const box = document.getElementById('text'); box.value = arguments[0]", text[:-1])
    browser.type(text[-1])
    browser.wait("return document.getElementById('results').children.length")
    return browser.run("return spiraltorchView.state().selected")


@in_browser
@pytest.mark.tier("test")
@pytest.mark.xdist_group("browser")
def test_the_page_classifies_or_places_a_text(browser, plain, full):
    assert type_text(browser, full, "tripod strap") == "Accessories"
    assert browser.run("return location.hash").startswith("#node=")
    assert (
        browser.run("return document.getElementById('card-path').textContent")
        == "ShopElectronicsCameras"
    )
    browser.type(" 1/2")  # elsewhere "/" is the shortcut for the search
    assert browser.run("return document.getElementById('text').value") == "tripod strap 1/2"
    best, second, _ = get(plain, "/suggest", text="Garden chairs", k=3).json["nodes"]
    assert type_text(browser, plain, "Garden chairs") == best["label"]
    browser.run("document.getElementById('results').children[1].click()")
    assert browser.run("return spiraltorchView.state().selected") == second["label"]
    browser.open(get(plain, "/reconcile").json["view"]["url"].replace("{{id}}", quote("23")))
    browser.wait("return spiraltorchView.state().selected === 'Cameras'")
    assert browser.log("browser") == []


@in_browser
@pytest.mark.xdist_group("browser")
@pytest.mark.parametrize("height", [700, 800])
def test_on_a_phone_the_disk_is_below_the_buttons(plain, height):
    with webdriver.Browser((390, height)) as phone:
        phone.open(plain.url)
        phone.wait("return !!document.getElementById('text')")
        at_rest(phone)
        box, buttons, legend = (
            phone.run("return document.getElementById(arguments[0]).getBoundingClientRect()", name)
            for name in ("text", "buttons", "legend")
        )
        root, leaf = (
            phone.run("return spiraltorchView.position(arguments[0])", name)
            for name in ("Shop", "Tables")
        )
    radius = math.dist(root["screen"], leaf["screen"]) / math.dist(
        root["disk"][:2], leaf["disk"][:2]
    )
    middle = root["screen"][1] + radius * root["disk"][1]
    assert box["bottom"] <= buttons["top"] and buttons["bottom"] <= middle - radius
    assert middle + radius <= legend["top"]


@in_browser
@pytest.mark.tier("test")
@pytest.mark.xdist_group("browser")
def test_a_page_of_another_port_may_only_reconcile(browser, plain):
    class Blank(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            self.send_error(404)

    script = """
        const body = new URLSearchParams({ queries: '{"q": {"query": "Tables"}}' });
        const json = (...request) => fetch(...request).then((r) => r.json(), () => "blocked");
        const headers = { "X-Requested-With": "XMLHttpRequest" };  // which needs a preflight
        return Promise.all([json(`${arguments[0]}/reconcile`, { method: "POST", body, headers }),
                            json(`${arguments[0]}/roots`)]);
    """
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Blank) as other:
        threading.Thread(target=other.serve_forever, daemon=True).start()
        browser.open(f"http://localhost:{other.server_port}/")
        reconciled, roots = browser.run(script, plain.url)
        other.shutdown()
    browser.log("browser")
    assert reconciled["q"]["result"][0]["id"] == "12" and roots == "blocked"


@in_browser
@pytest.mark.xdist_group("browser")
def test_markup_in_names_and_texts_stays_text(browser, tmp_path):
    markup = "</body></script><img src=x onerror=window.ran=1 script-src"
    train(
        tmp_path / "<b>.model", {"saw": f"Tools|{markup}", "jam": "Food|Jam"}, None, separator="|"
    )
    with Server(tmp_path / "<b>.model", port=0) as server:
        type_text(browser, server, "<img src=x onerror=window.ran=1> saw")
        at_rest(browser)
        assert markup in browser.run("return document.getElementById('results').textContent")
        assert browser.run("return [window.ran, document.images.length, document.title]") == [
            None,
            0,
            "<b>",
        ]


@in_browser
@pytest.mark.xdist_group("browser")
def test_the_page_with_a_token(browser):
    with Server(SHOP, port=0, token="secret") as server:
        browser.open(server.url.replace("//", "//ann:secret@"))  # in place of the prompt
        assert type_text(browser, server, "Garden chairs") is not None
