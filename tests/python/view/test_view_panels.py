"""What a view shows besides the tree: neighbours, a table's columns, pictures, two embeddings."""

import json
import struct
import time
import xml.etree.ElementTree as ET

import pytest
from view_browser import (
    HOSTILE,
    PEOPLE,
    at_rest,
    in_browser,
    pixels,
    position,
    show,
    shown,
    state,
    svg,
    webdriver,
)

from spiraltorch.embed import Hierarchy, HierarchyEmbedding

pytestmark = pytest.mark.xdist_group("browser")
LINKS = {
    "Acme": "https://example.org/acme?a=1&b=2",
    "Engineering": "javascript:window.broken=1",
    "Sales": "java\nscript:window.broken=1",
    "Platform": "//elsewhere.example/x",
    "Apps": "mailto:apps@example.org",
    "ML": "people/ml.html",
    "Ann": "data:text/html,<script>window.broken=1</script>",
    "Bob": " https://example.org/bob",
    "Cid": "file:///etc/hostname",
    "Eve": '"><script>window.broken=1</script>',
}


@pytest.fixture(scope="module")
def browser():
    with webdriver.Browser((1200, 860)) as opened:
        yield opened


@pytest.fixture(scope="module")
def people():
    return Hierarchy.from_edges(PEOPLE)


@pytest.fixture(scope="module")
def trained(people):
    out = []
    for dim in (2, 5):
        out.append(HierarchyEmbedding(dim=dim, epochs=50, seed=0))
        out[-1].fit(people)
    return out


def select(browser, name):
    browser.run("spiraltorchView.select(arguments[0])", name)
    at_rest(browser)


def requested(browser):
    sent = [json.loads(entry["message"])["message"] for entry in browser.log("performance")]
    urls = [
        m["params"]["request"]["url"] for m in sent if m["method"] == "Network.requestWillBeSent"
    ]
    return [url for url in urls if not url.startswith("data:")]


@pytest.mark.tier("test")
@in_browser
@pytest.mark.parametrize("which", [0, 1])
def test_the_card_has_the_embeddings_neighbours(browser, tmp_path, people, trained, which):
    embedding = trained[which]
    embedding.view(tmp_path / "view.html", people)
    show(browser, tmp_path / "view.html")
    select(browser, "Platform")
    near = """
        const heads = [...document.querySelectorAll("#card h3")], links = [];
        const nearest = heads.find((h) => h.textContent === "Nearest");
        for (let e = nearest.nextElementSibling; e; e = e.nextElementSibling) {
          links.push([e.firstChild.textContent, Number(e.querySelector("small").textContent)]);
        }
        return links"""
    found = dict(browser.run(near))
    want = dict(embedding.nearest("Platform", 6))
    assert list(found) == list(want)
    assert list(found.values()) == pytest.approx(list(want.values()), abs=0.006)


@pytest.fixture(params=["file", "frame"])
def table(request, tmp_path):
    """A link, a team's colour, a size, a text and a picture of each person."""
    names = sorted({name for pair in PEOPLE for name in pair})
    columns = {
        "name": names,
        "page": [LINKS.get(name, "") for name in names],
        "kind": ["team" if name in dict(PEOPLE).values() else "person" for name in names],
        "pay": [str(k) for k in range(len(names))],
        "about": [f"{name} <b>&amp; more</b>" for name in names],
        "photo": ["dot.png" for _ in names],
    }
    if request.param == "frame":
        return pytest.importorskip("pandas").DataFrame(columns)
    rows = zip(*columns.values(), strict=True)
    quoted = [",".join('"' + cell.replace('"', '""') + '"' for cell in row) for row in rows]
    path = tmp_path / "people.csv"
    path.write_text("\n".join([",".join(columns), *quoted]) + "\n", encoding="utf-8")
    return path


@pytest.mark.tier("test")
@in_browser
def test_links_of_a_table_lead_nowhere_else(browser, tmp_path, people, table):
    people.view(tmp_path / "view.html", table=table, link="page", text="about")
    show(browser, tmp_path / "view.html")
    here = (tmp_path / "people" / "ml.html").as_uri()
    leads = {"Acme": LINKS["Acme"], "Apps": LINKS["Apps"], "ML": here, "Bob": LINKS["Bob"].strip()}
    script = """
        const link = document.querySelector("#card a");
        return [link && link.href, document.getElementById("card-links").textContent]"""
    for name, text in LINKS.items():
        select(browser, name)
        href, said = browser.run(script)
        assert href == leads.get(name) or (name == "Eve" and href.startswith(tmp_path.as_uri()))
        assert f"{name} <b>&amp; more</b>" in said
        assert text.strip().replace("\n", "") in said.replace("\n", "")
    assert browser.run("return window.broken === undefined")
    assert browser.log("browser") == []
    assert requested(browser) == [(tmp_path / "view.html").as_uri()]


@in_browser
def test_pictures_are_fetched_where_asked_for(browser, tmp_path, people, table):
    (tmp_path / "dot.png").write_bytes(browser.screenshot())
    page, picture = (tmp_path / name for name in ("view.html", "dot.png"))
    people.view(page, table=table, image="photo")
    show(browser, page)
    assert requested(browser) == [page.as_uri()]
    select(browser, "Ann")
    browser.wait("return document.querySelector('#card img').naturalWidth === 1200")
    assert requested(browser) == [picture.as_uri()]
    assert browser.log("browser") == []


@in_browser
def test_colours_and_sizes_of_a_table(browser, tmp_path, people, table):
    people.view(tmp_path / "view.html", table=table, colour="kind", size="pay")
    show(browser, tmp_path / "view.html")
    legend = "return [...document.querySelectorAll('#legend button')].map((b) => b.textContent)"
    assert browser.run(legend) == ["person7", "team6"]
    rows = pixels(browser.screenshot())

    def colour(name):
        x, y = map(round, position(browser, name)["screen"])
        return rows[y][x]

    assert colour("Sales") == colour("Platform") != colour("Gus")
    # Areas are as the numbers: Sales has 12 of 12, Engineering 6.
    script = """
        const picture = new DOMParser().parseFromString(arguments[0], "image/svg+xml");
        const dots = [...picture.querySelectorAll("path[fill]:not([fill=none])")].flatMap((path) =>
            [...path.getAttribute("d").matchAll(/M([0-9.]+) [0-9.]+a([0-9.]+)/g)]);
        const at = ([, left, radius]) => Number(left) + Number(radius);
        return arguments[1].map((x) => dots.filter((d) => Math.abs(at(d) - x) < 0.1)
            .map(([, , radius]) => Number(radius)).pop())"""
    browser.run("spiraltorchView.setScale(0.1)")  # so that places hardly change sizes
    at_rest(browser)
    places = [position(browser, name)["screen"][0] for name in ("Sales", "Engineering")]
    large, half = browser.run(script, svg(browser), places)
    assert large / half == pytest.approx(2**0.5, rel=0.15)


@in_browser
def test_numbers_and_colours_as_they_are(browser, tmp_path, mammals):
    names = Hierarchy.from_csv(mammals)
    (tmp_path / "t.csv").write_text(
        "id,year,paint\n" + "".join(f"{n},{k},#a0{k % 10}0ff\n" for k, n in enumerate(names.nodes))
    )
    legend = "return [...document.querySelectorAll('#legend button')].map((b) => b.textContent)"
    names.view(tmp_path / "year.html", table=tmp_path / "t.csv", colour="year")
    show(browser, tmp_path / "year.html")
    assert browser.run(legend)[0] == "up to 168169" and len(browser.run(legend)) == 7
    names.view(tmp_path / "paint.html", table=tmp_path / "t.csv", colour="paint")
    show(browser, tmp_path / "paint.html")
    k = names.nodes.index("placental.n.01") % 10
    x, y = map(round, position(browser, "placental.n.01")["screen"])
    assert pixels(browser.screenshot())[y][x] == (0xA0, 16 * k, 0xFF)


def test_tables_that_fit_nothing(tmp_path, people):
    page, table = tmp_path / "view.html", tmp_path / "t.csv"
    table.write_text("name,page,pay\nAnn,x,much\nBob,y,\n")
    for error, said, options in [
        (ValueError, "need a table", {"link": "page"}),
        (IndexError, "got column 'pages', expected one of 'name', 'page'",
         {"table": table, "link": "pages"}),
        (ValueError, "without a number above 0, with 'much'", {"table": table, "size": "pay"}),
        (OSError, "absent", {"table": tmp_path / "absent.csv", "size": "pay"}),
    ]:  # fmt: skip
        with pytest.raises(error, match=said):
            people.view(page, **options)
    table.write_text("name,page\nZoe,x\n")
    with pytest.raises(ValueError, match="names of nodes"):
        people.view(page, table=table, link="page")
    assert not page.exists()


@in_browser
@pytest.mark.parametrize("kind", ["svg", "png"])
def test_the_picture_is_saved(browser, tmp_path, kind):
    folder = tmp_path / "saved"
    folder.mkdir()
    page = tmp_path / "view.html"
    hostile = Hierarchy.from_edges([(name, HOSTILE[0]) for name in HOSTILE[1:]])
    hostile.view(page, title="Tree <b>/\\ & more")
    browser.cdp("Browser.setDownloadBehavior", behavior="allow", downloadPath=str(folder))
    show(browser, page)
    browser.run("document.querySelector('#save summary').click()")
    browser.run(f"document.getElementById('save-{kind}').click()")
    end = time.monotonic() + 20
    while not (done := list(folder.glob(f"*.{kind}"))) and time.monotonic() < end:
        time.sleep(0.05)
    assert [path.name for path in done] == [f"Tree _b_ _ more.{kind}"]
    if kind == "png":
        # Its header has the size; four million pixels would take this reader minutes.
        assert struct.unpack(">II", done[0].read_bytes()[16:24]) == (2400, 1720)
        return
    picture = ET.fromstring(done[0].read_text(encoding="utf-8"))
    texts = [e.text for e in picture.iter("{http://www.w3.org/2000/svg}text")]
    assert {name[:39] for name in HOSTILE} <= {text[:39] for text in texts}
    assert "Tree <b>/\\ & more" in texts
    assert not [e for e in picture.iter() if e.tag.endswith(("script", "img"))]


@in_browser
def test_an_address_holds_the_selection(browser, tmp_path, people):
    people.view(tmp_path / "view.html")
    show(browser, tmp_path / "view.html")
    select(browser, "CEO office")
    address = browser.run("return location.href")
    assert address.endswith("#node=CEO%20office")
    browser.open("about:blank")
    browser.open(address)
    at_rest(browser)
    assert state(browser)["selected"] == "CEO office"
    browser.run("location.hash = 'node=Eve'")
    browser.wait("return spiraltorchView.state().selected === 'Eve'")
    browser.run("location.hash = ''")
    browser.wait("return spiraltorchView.state().selected === null")
    assert shown(browser)


FRAMES = "return [...document.querySelectorAll('iframe')].map((f) => f.contentWindow"


@in_browser
def test_two_embeddings_beside_each_other(browser, tmp_path, people, trained):
    trained[0].view(tmp_path / "view.html", people, title="People", beside=trained[1])
    browser.open((tmp_path / "view.html").as_uri() + "#node=Ann")
    browser.wait(f"{FRAMES}.spiraltorchView?.state().selected).every((s) => s === 'Ann')")
    titles = browser.run(f"{FRAMES}.document.getElementById('title').textContent)")
    assert titles == ["People: dim 2", "People: dim 5"]
    browser.run("document.querySelector('iframe').contentWindow.spiraltorchView.select('Gus')")
    browser.wait(f"{FRAMES}.spiraltorchView.state().selected).every((s) => s === 'Gus')")
    assert browser.run("return location.hash") == "#node=Gus"
    assert browser.log("browser") == []
    with pytest.raises(ValueError, match="beside"):
        trained[0].view(tmp_path / "other.html", beside=HierarchyEmbedding())


@in_browser
def test_a_notebooks_cell_shows_the_disk(browser, tmp_path, people, trained):
    assert HierarchyEmbedding()._repr_html_() is None
    assert trained[0].hierarchy.edges_by_name() == people.edges_by_name()
    hostile = Hierarchy.from_edges([(name, HOSTILE[0]) for name in HOSTILE[1:]])
    for shown_there, names in ((trained[0], 13), (trained[1], 13), (people, 13), (hostile, 5)):
        cell = shown_there._repr_html_()
        assert cell.startswith("<iframe ") and cell.count("<") == cell.count("<", 1) + 1
        page = tmp_path / "notebook.html"
        page.write_text(f"<!DOCTYPE html><meta charset='utf-8'>{cell}", encoding="utf-8")
        browser.open(page.as_uri())
        two = "new Promise((done) => setTimeout(done, 400))"
        browser.cdp("Runtime.evaluate", expression=two, awaitPromise=True)
        assert browser.log("browser") == []
        rows = pixels(browser.screenshot())
        paper = rows[200][600]
        inked = sum(sum(map(abs, (a - b for a, b in zip(p, paper, strict=True)))) > 200
                    for row in rows[60:500] for p in row[300:900])  # fmt: skip
        assert inked > 100 * names
        # Nothing that the page holds reaches the notebook.
        assert browser.run("return window.broken === undefined && frames.length === 1")
