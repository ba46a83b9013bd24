"""The view of odd names, odd hierarchies and odd addresses."""

import http.server
import math
import threading

import pytest
from view_browser import (
    ARROW_DOWN,
    ENTER,
    PEOPLE,
    at_rest,
    in_browser,
    position,
    show,
    state,
    svg,
    two_frames,
    webdriver,
)

from spiraltorch.embed import Hierarchy, HierarchyEmbedding

pytestmark = [pytest.mark.xdist_group("browser"), in_browser]
LEGEND = "return [...document.querySelectorAll('#legend button')].map((b) => b.textContent)"
FRAMES = "return [...document.querySelectorAll('iframe')].map((f) => f.contentWindow"


@pytest.fixture(scope="module")
def browser():
    with webdriver.Browser((1200, 860)) as opened:
        yield opened


def select(browser, name):
    browser.run("spiraltorchView.select(arguments[0])", name)
    at_rest(browser)


def below(names, root="root"):
    return Hierarchy.from_edges([(name, root) for name in names])


@pytest.mark.parametrize("depth", [100, 400, 3000])
def test_every_node_of_a_deep_chain_can_be_centred(browser, tmp_path, depth):
    chain = Hierarchy.from_edges([(str(i + 1), str(i)) for i in range(depth)])
    chain.view(tmp_path / "view.html")
    show(browser, tmp_path / "view.html")
    for node in (depth // 2, depth):
        select(browser, str(node))
        assert position(browser, str(node))["disk"] == pytest.approx([0, 0, 1], abs=1e-6)
        assert 1e-5 < math.hypot(*position(browser, str(node - 1))["disk"][:2]) < 1


def test_what_hangs_on_a_cycle_has_places_of_its_own(browser, tmp_path):
    tree = [(leaf, top) for top in "abc" for leaf in (top + "1", top + "2")]
    embedding = HierarchyEmbedding(dim=5, epochs=5, burn_in=0)
    embedding.fit(Hierarchy.from_edges([*tree, ("b", "a"), ("c", "a")]))
    cyclic = Hierarchy.from_edges([*tree, ("a", "b"), ("b", "c"), ("c", "a")])
    embedding.view(tmp_path / "view.html", cyclic)
    show(browser, tmp_path / "view.html")
    at = [position(browser, leaf)["disk"] for leaf, _ in tree]
    angles = sorted(math.atan2(y, x) for x, y, _ in at)
    assert min(b - a for a, b in zip(angles, angles[1:], strict=False)) > 0.1


def test_a_long_name_is_cut_between_characters(browser, tmp_path):
    below(["x" * 38 + "🐘" * 5, "y" * 37 + "🐘" * 5]).view(tmp_path / "view.html")
    show(browser, tmp_path / "view.html")
    picture = svg(browser)
    assert "\ufffd" not in picture and "x" * 38 + "…" in picture and "🐘…" in picture


def test_names_from_right_to_left_end_at_the_left(browser, tmp_path):
    name = "שלום!"
    below([name, "b"]).view(tmp_path / "view.html")
    show(browser, tmp_path / "view.html")
    select(browser, "root")
    card = """
        const text = [...document.querySelectorAll("#card .link span")]
            .find((e) => e.textContent === arguments[0]).firstChild;
        const left = (k) => {
          const range = document.createRange();
          range.setStart(text, k);
          range.setEnd(text, k + 1);
          return range.getBoundingClientRect().left;
        };
        return [left(0), left(4)]"""
    first, last = browser.run(card, name)
    assert last < first
    picture = """
        document.body.insertAdjacentHTML("beforeend", arguments[0]);
        const text = [...document.querySelectorAll("svg text")]
            .find((e) => e.textContent.includes(arguments[1])), at = text.textContent.indexOf("ש");
        return [text.getExtentOfChar(at).x, text.getExtentOfChar(at + 4).x]"""
    first, last = browser.run(picture, svg(browser), name)
    assert last < first


def test_search_finds_what_looks_equal(browser, tmp_path):
    below(["e\u0301te\u0301", "two\nlines"]).view(tmp_path / "view.html")
    show(browser, tmp_path / "view.html")
    for typed, name in (("\u00e9t\u00e9", "e\u0301te\u0301"), ("two lines", "two\nlines")):
        browser.run("document.getElementById('search').value = ''")
        browser.type("/" + typed + ENTER)
        at_rest(browser)
        assert state(browser)["selected"] == name
        browser.type("/")  # what stands in the box now names it still
        assert browser.run("return document.getElementById('matches').textContent") == name
        browser.run("document.getElementById('disk').focus()")


def test_enter_in_an_input_method_chooses_no_node(browser, tmp_path):
    below(["日本", "日光"]).view(tmp_path / "view.html")
    show(browser, tmp_path / "view.html")
    browser.type("/日")
    script = """
        document.activeElement.dispatchEvent(new KeyboardEvent("keydown",
            { key: "Enter", isComposing: arguments[0], bubbles: true, cancelable: true }))"""
    browser.run(script, True)
    assert state(browser)["selected"] is None
    browser.run(script, False)
    assert state(browser)["selected"] == "日本"


def test_arrows_go_on_from_a_link_of_the_card(browser, tmp_path):
    Hierarchy.from_edges(PEOPLE).view(tmp_path / "view.html")
    show(browser, tmp_path / "view.html")
    select(browser, "Acme")
    browser.run("document.querySelector('#card .link').focus()")
    browser.type(ENTER)
    at_rest(browser)
    assert state(browser)["selected"] == "Engineering"
    browser.type(ARROW_DOWN)
    at_rest(browser)
    assert state(browser)["selected"] == "Platform"


def test_addresses_of_odd_names(browser, tmp_path):
    names = [
        "C++",
        "100%",
        "R&D",
        "a#b",
        "a=b",
        "x y",
        "'q'",
        '"',
        "a\nb",
        "日本 🐘",
        "%41",
        "&row=0",
    ]
    page = tmp_path / "view.html"
    below(names).view(page)
    typed = {f"#node={name}": name for name in ("C++", "100%", "R&D", "x y")} | {"#node=x+y": "x y"}
    show(browser, page)
    for name in names:
        select(browser, name)
        typed[browser.run("return location.hash")] = name
    assert len(typed) >= len(names)
    for address, name in typed.items():
        browser.open("about:blank")
        browser.open(page.as_uri() + address)
        at_rest(browser)
        assert state(browser)["selected"] == name, address


def test_the_selection_is_cleared_from_any_address(browser, tmp_path):
    below("ab").view(tmp_path / "view.html")

    class Files(http.server.SimpleHTTPRequestHandler):
        def __init__(self, *arguments):
            super().__init__(*arguments, directory=str(tmp_path))

        def log_message(self, *_):
            pass

    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Files) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        address = (
            f"http://127.0.0.1:{server.server_port}//view.html"  # two slashes, as joined paths
        )
        browser.open(address)
        at_rest(browser)
        select(browser, "a")
        assert browser.run("return location.href") == address + "#node=a"
        browser.run("spiraltorchView.reset()")
        at_rest(browser)
        assert browser.run("return location.href") == address
        browser.open("about:blank")
        server.shutdown()


def test_a_node_that_the_other_embedding_lacks_is_selected_in_one(browser, tmp_path):
    one, other = (HierarchyEmbedding(dim=2, epochs=2, burn_in=0) for _ in range(2))
    one.fit(below("ab"))
    other.fit(below("bc"))
    one.view(tmp_path / "view.html", beside=other)
    browser.open((tmp_path / "view.html").as_uri() + "#node=b")
    both = f"const s = (() => {{ {FRAMES}.spiraltorchView?.state().selected) }})()"
    browser.wait(f"{both}; return s[0] === 'b' && s[1] === 'b'")
    browser.run("document.querySelector('iframe').contentWindow.spiraltorchView.select('a')")
    browser.wait(f"{both}; return s[0] === 'a' && s[1] === null")
    assert browser.run("return location.hash") == "#node=a"


def test_colours_by_name(browser, tmp_path):
    (tmp_path / "t.csv").write_text("name,paint\na,red\nb,Teal\nc,red\n")
    below("abc").view(tmp_path / "view.html", table=tmp_path / "t.csv", colour="paint")
    show(browser, tmp_path / "view.html")
    assert browser.run(LEGEND) == ["red2", "Teal1"]
    dots = "return [...document.querySelectorAll('#legend i')].map((e) => e.style.background)"
    assert browser.run(dots) == ["rgb(255, 0, 0)", "rgb(0, 128, 128)"]


def test_the_frame_of_a_resize_is_not_black(browser, tmp_path):
    """Observers run in order and before painting, so a later one sees what the frame shows."""
    below("abc").view(tmp_path / "view.html")
    show(browser, tmp_path / "view.html")
    browser.run("""
        const canvas = document.querySelector("canvas");
        window.corners = [];
        new ResizeObserver(() => {
          corners.push([...canvas.getContext("2d").getImageData(0, 0, 1, 1).data]);
        }).observe(canvas);""")
    two_frames(browser)
    for width in (700, 900, 500):
        browser.run("document.querySelector('canvas').style.width = arguments[0] + 'px'", width)
        two_frames(browser)
    before, *resized = browser.run("return corners")
    assert any(before[:3])
    assert resized == [before] * 3
