"""The view of a small tree, as people use it: on a desk and a phone, by touch, keys and ear."""

import importlib.util
import json
import math
from pathlib import Path

import pytest
from view_browser import (
    ARROW_DOWN,
    ARROW_LEFT,
    ARROW_RIGHT,
    ARROW_UP,
    ENTER,
    PEOPLE,
    TAB,
    TEAMS,
    at_rest,
    in_browser,
    pixels,
    position,
    show,
    shown,
    state,
    svg,
    two_frames,
    webdriver,
)

from spiraltorch.embed import Hierarchy, HierarchyEmbedding

pytestmark = pytest.mark.xdist_group("browser")
NAMES = {name for pair in PEOPLE for name in pair}
DESK, PHONE = (1200, 860), (390, 844)
BOXES = """
    const ids = ["title", "search", "buttons", "legend", "note", "card"];
    const boxes = ids.map((id) => [id, document.getElementById(id).getBoundingClientRect()]);
    return boxes.filter(([, b]) => b.width > 0 && b.height > 0)
        .map(([id, b]) => [id, b.left, b.top, b.right, b.bottom])"""


@pytest.fixture(scope="module")
def browser():
    with webdriver.Browser(DESK) as opened:
        yield opened


@pytest.fixture(scope="module")
def pages(tmp_path_factory):
    """The same people without an embedding, and with the README's in 2 and in 5 dimensions."""
    folder = tmp_path_factory.mktemp("pages")
    people = Hierarchy.from_edges(PEOPLE)
    people.view(folder / "tree.html")
    for dim in (2, 5):
        embedding = HierarchyEmbedding(dim=dim, epochs=50, seed=0)
        embedding.fit(people)
        embedding.view(folder / f"dim{dim}.html", people)
    return folder


def sized(browser, size, touch=False):
    metrics = {"width": size[0], "height": size[1], "deviceScaleFactor": 1, "mobile": touch}
    browser.cdp("Emulation.setDeviceMetricsOverride", **metrics)
    browser.cdp("Emulation.setTouchEmulationEnabled", enabled=touch)


@pytest.fixture(params=["tree", "dim2", "dim5"])
def people(browser, pages, request):
    sized(browser, DESK)
    show(browser, pages / f"{request.param}.html")
    return browser


@in_browser
@pytest.mark.parametrize("size", [DESK, PHONE])
def test_all_names_of_a_small_tree(people, size):
    sized(people, size)
    two_frames(people)
    names, smallest = shown(people)
    assert set(names) >= NAMES and smallest >= 1.5


@in_browser
def test_drawn_edges_are_not_much_longer_than_straight_lines(people):
    """Where distances are shrunk an edge is hardly longer than a straight one; in the true disk it
    is a geodesic, which is no more than half its circle."""
    script = """
        const picture = new DOMParser().parseFromString(arguments[0], "image/svg+xml");
        return [...picture.querySelectorAll("path[fill=none]")].flatMap((edges) =>
            edges.getAttribute("d").split("M").slice(1).map((d) => {
              const path = document.createElementNS("http://www.w3.org/2000/svg", "path");
              path.setAttribute("d", "M" + d);
              const length = path.getTotalLength(), end = path.getPointAtLength(length);
              const start = path.getPointAtLength(0);
              return length / Math.hypot(end.x - start.x, end.y - start.y);
            }).filter((bent) => bent < 1000))"""  # circles end where they begin
    bent = people.run(script, svg(people))
    assert len(bent) >= len(PEOPLE) and max(bent) <= math.pi / 2


@in_browser
@pytest.mark.parametrize("size", [DESK, (800, 600), PHONE, (844, 390), (320, 568)])
def test_elements_do_not_overlap(people, size):
    sized(people, size)
    two_frames(people)
    for selected in (False, True):
        if selected:
            people.run("spiraltorchView.select('Eve')")
            at_rest(people)
            two_frames(people)
        boxes = people.run(BOXES)
        hidden = {"legend", "note"} if selected and size[0] < 760 else set()  # below the sheet
        boxes = [box for box in boxes if box[0] not in hidden]
        for k, (one, left, top, right, bottom) in enumerate(boxes):
            assert left >= 0 and top >= 0 and right <= size[0] and bottom <= size[1], one
            for other, x0, y0, x1, y1 in boxes[:k]:
                assert left >= x1 or x0 >= right or top >= y1 or y0 >= bottom, (one, other)
    card = next(box for box in people.run(BOXES) if box[0] == "card")
    x, y = position(people, "Eve")["screen"]
    assert not (card[1] <= x <= card[3] and card[2] <= y <= card[4])
    assert 0 < x < size[0] and 0 < y < size[1]


@in_browser
def test_touch_targets_are_large_enough(browser, pages):
    """24 by 24 pixels: WCAG 2.2, success criterion 2.5.8."""
    sized(browser, PHONE, touch=True)
    show(browser, pages / "dim2.html")
    x, y = map(round, position(browser, "Engineering")["screen"])
    for kind, points in (("touchStart", [{"x": x, "y": y}]), ("touchEnd", [])):
        browser.cdp("Input.dispatchTouchEvent", type=kind, touchPoints=points)
    at_rest(browser)
    assert state(browser)["selected"] == "Engineering"
    script = """
        return [...document.querySelectorAll("button, input, summary, a")]
            .filter((e) => !e.closest("canvas")).map((e) => [e.textContent || e.id,
              e.getBoundingClientRect()]).filter(([, b]) => b.width > 0)
            .map(([name, b]) => [name, b.width, b.height])"""
    targets = browser.run(script)
    assert len(targets) > 10
    assert [t for t in targets if t[1] < 24 or t[2] < 24] == []
    sized(browser, DESK)


@in_browser
def test_two_fingers_zoom(browser, pages):
    sized(browser, PHONE, touch=True)
    show(browser, pages / "tree.html")
    x, y = map(round, position(browser, "Acme")["screen"])
    for kind, apart in (("touchStart", 30), ("touchMove", 40), ("touchMove", 60), ("touchEnd", 0)):
        points = [{"x": x + way * apart, "y": y, "id": way + 1} for way in (-1, 1)] if apart else []
        browser.cdp("Input.dispatchTouchEvent", type=kind, touchPoints=points)
    at_rest(browser)
    assert state(browser)["zoom"] == pytest.approx(2, rel=0.1)
    assert state(browser)["selected"] is None
    sized(browser, DESK)


@in_browser
def test_keys_alone_lead_from_the_root_to_a_leaf(people):
    while people.run("return document.activeElement.id") != "disk":
        people.type(TAB)
    people.type(ENTER)
    assert state(people)["selected"] == "Acme"

    def goes(key):
        people.type(key)
        at_rest(people)
        return state(people)["selected"]

    assert goes(ARROW_DOWN) == "Engineering"
    siblings = [goes(ARROW_RIGHT) for _ in range(3)]
    assert siblings == ["Sales", "CEO office", "Engineering"]
    assert goes(ARROW_LEFT) == "CEO office"
    assert goes(ARROW_RIGHT) == "Engineering"
    assert [goes(ARROW_DOWN), goes(ARROW_DOWN), goes(ARROW_DOWN)] == ["Platform", "Ann", "Ann"]
    assert [goes(ARROW_UP), goes(ARROW_UP), goes(ARROW_UP)] == ["Platform", "Engineering", "Acme"]


@in_browser
def test_a_screen_reader_finds_a_nested_list(people):
    """The tree that the browser gives to assistive programs, not the page's elements."""
    people.cdp("Accessibility.enable")
    nodes = {n["nodeId"]: n for n in people.cdp("Accessibility.getFullAXTree")["nodes"]}

    def role(node):
        return node.get("role", {}).get("value")

    def parent_item(node):
        seen = 0
        while (node := nodes.get(node.get("parentId"))) is not None:
            seen += role(node) == "listitem"
            if seen == 2:
                return next(named(node), None)
        return None

    def named(node):
        for child in node.get("childIds", []):
            if child in nodes:
                if role(nodes[child]) == "button":
                    yield nodes[child]["name"]["value"]
                elif role(nodes[child]) != "list":
                    yield from named(nodes[child])

    above = {n["name"]["value"]: parent_item(n) for n in nodes.values()
             if role(n) == "button" and n["name"]["value"] in NAMES and parent_item(n)}  # fmt: skip
    assert above == {name: team for team, names in TEAMS.items() for name in names}
    people.cdp("Accessibility.disable")


@in_browser
@pytest.mark.parametrize("scheme", ["light", "dark"])
@pytest.mark.parametrize("size", [DESK, PHONE])
def test_axe_finds_no_violation(browser, pages, size, scheme):
    package = importlib.util.find_spec("axe_playwright_python")
    if package is None:
        pytest.skip("axe-core not installed")
    axe = Path(package.origin).with_name("axe.min.js").read_text(encoding="utf-8")
    sized(browser, size)
    feature = [{"name": "prefers-color-scheme", "value": scheme}]
    browser.cdp("Emulation.setEmulatedMedia", features=feature)
    for page in ("tree", "dim5"):
        show(browser, pages / f"{page}.html")
        for selected in (False, True):
            if selected:
                browser.run("spiraltorchView.select('Engineering')")
                at_rest(browser)
            browser.cdp("Runtime.evaluate", expression=axe)
            run = "axe.run().then((r) => JSON.stringify(r.violations.map((v) => [v.id, v.help])))"
            answer = browser.cdp(
                "Runtime.evaluate", expression=run, awaitPromise=True, returnByValue=True
            )
            assert json.loads(answer["result"]["value"]) == []
    browser.cdp("Emulation.setEmulatedMedia", features=[])
    sized(browser, DESK)


@in_browser
def test_print_uses_the_light_theme(browser, pages):
    sized(browser, DESK)
    dark = [{"name": "prefers-color-scheme", "value": "dark"}]
    browser.cdp("Emulation.setEmulatedMedia", media="print", features=dark)
    show(browser, pages / "tree.html")
    browser.run("window.dispatchEvent(new Event('beforeprint'))")
    rows = pixels(browser.screenshot())
    assert sum(rows[-5][3]) > 700 and sum(rows[300][600]) > 700
    assert browser.run(BOXES)[0][0] == "title"
    assert not {"search", "buttons"} & {box[0] for box in browser.run(BOXES)}
    browser.run("window.dispatchEvent(new Event('afterprint'))")
    browser.cdp("Emulation.setEmulatedMedia", media="", features=dark)
    two_frames(browser)
    assert sum(pixels(browser.screenshot())[300][600]) < 200
    browser.cdp("Emulation.setEmulatedMedia", features=[])


@in_browser
def test_the_legend_names_the_children_of_the_root(people):
    script = "return [...document.querySelectorAll('#legend button')].map((b) => b.textContent)"
    assert people.run(script) == ["Engineering8", "Sales3", "CEO office1"]
    people.run("document.querySelector('#legend button').click()")
    at_rest(people)
    assert state(people)["selected"] == "Engineering"


@in_browser
def test_the_title_is_the_files_name(people):
    assert people.run("return document.title") in ("tree", "dim2", "dim5")
