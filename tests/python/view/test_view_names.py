"""How the viewer names, finds and marks nodes."""

import pytest
from conftest import ROOT
from view_browser import at_rest, in_browser, state, webdriver

from spiraltorch.hierarchy import Hierarchy

pytestmark = pytest.mark.xdist_group("browser")


@pytest.fixture(scope="module")
def browser():
    with webdriver.Browser((1200, 860)) as opened:
        yield opened


def texts(browser, selector):
    script = "return [...document.querySelectorAll(arguments[0])].map((e) => e.textContent)"
    return browser.run(script, selector)


def open_view(browser, shown, path, fragment="", **options):
    shown.view(path, **options)
    browser.open(path.as_uri() + fragment)
    at_rest(browser)


def test_color_is_colour_and_a_mark_names_a_node():
    company = Hierarchy.read(ROOT / "examples" / "company.csv")
    table = {"table": ROOT / "examples" / "company.csv"}
    assert company.view_html(color="city", **table) == company.view_html(colour="city", **table)
    with pytest.raises(TypeError, match="only one"):
        company.view_html(color="city", colour="task", **table)
    with pytest.raises(IndexError, match="Sails"):
        company.view_html(marks={"Sails": "new"})


@in_browser
def test_a_node_is_found_by_id_or_path_and_has_a_breadcrumb(browser, tmp_path):
    shop = Hierarchy.read(ROOT / "examples" / "shop.csv")
    open_view(browser, shop, tmp_path / "a.html", "#node=24", marks={"24": ("check", "Too few")})
    assert texts(browser, "#card-path button") == ["Shop", "Electronics", "Cameras"]
    assert texts(browser, "#card-links p") == ["check: Too few"]
    assert texts(browser, "#legend span") == ["check"]
    for typed, found in (("13", "Office chairs"), ("Electronics>Phones", "Phones")):
        script = "const e = document.getElementById('search'); e.value = arguments[0];"
        browser.run(script + "e.dispatchEvent(new Event('input'))", typed)
        assert texts(browser, "#matches li") == [found]


@in_browser
def test_a_label_that_only_begins_with_its_parents_stays_whole(browser, tmp_path):
    parents = {"TCP/IP": "TCP", "Ports": "TCP", "TCP/IP >= 6": "TCP/IP", "Flags": "TCP/IP >= 6"}
    open_view(browser, Hierarchy.read(parents), tmp_path / "d.html", "#node=Flags")
    assert texts(browser, "#card-path button") == ["TCP", "TCP/IP", "TCP/IP >= 6"]


@in_browser
def test_the_similar_nodes_are_the_librarys(browser, tmp_path, mammals):
    hierarchy = Hierarchy.read(mammals)
    open_view(browser, hierarchy, tmp_path / "b.html", "#node=elephant.n.01")
    assert state(browser)["selected"] == "elephant.n.01"
    expected = [f"{score:.2f}" for _, score in hierarchy.most_similar("elephant.n.01", 6)]
    assert texts(browser, "small[title^=Wu]") == expected


@in_browser
def test_labels_are_short_and_leave_a_legend_of_all_roots_free(browser, tmp_path):
    roots = [f"Department {i}" for i in range(21)]
    edges = [(f"{root} > Shelf {j}", root) for root in roots for j in range(9)]
    open_view(browser, Hierarchy.from_edges(edges), tmp_path / "c.html")
    assert sorted(texts(browser, "#legend span")) == sorted(roots)
    dots = "return [...document.querySelectorAll('#legend i')].map((e) => e.style.background)"
    assert len(set(browser.run(dots))) == 21
    legend, labels = browser.run(
        """const g = document.getElementById("disk").getContext("2d"), labels = [];
        g.fillText = (text, x, y) => labels.push([text, x, y]);
        for (let k = 0; k < 3; ++k) {
          window.spiraltorchView.measure(20, false);
          document.getElementById("zoom-in").click();
        }
        return [document.getElementById("legend").getBoundingClientRect().toJSON(), labels]"""
    )
    assert any(text.startswith("Shelf") for text, _, _ in labels)
    assert not any(">" in text for text, _, _ in labels)
    assert not any(
        x < legend["right"] and legend["top"] < y < legend["bottom"] for _, x, y in labels
    )


@in_browser
def test_the_search_takes_any_apostrophe_and_the_legend_fits(browser, tmp_path):
    long = "Police and Sheriff\u2019s Patrol Officers, and All Other Protective Service Workers"
    edges = [(long, "Jobs"), ("Cooks", "Jobs"), ("Deputies", long), ("Bakers", "Cooks")]
    open_view(browser, Hierarchy.from_edges(edges), tmp_path / "a.html")
    script = "const e = document.getElementById('search'); e.value = arguments[0];"
    browser.run(script + "e.dispatchEvent(new Event('input'))", "sheriff's")
    assert texts(browser, "#matches li") == [long]
    assert long in texts(browser, "#legend span")
    assert browser.run(
        "const legend = document.getElementById('legend');"
        "const end = legend.getBoundingClientRect().right;"
        "return legend.scrollWidth <= legend.clientWidth && [...legend.querySelectorAll('small')]"
        ".every((count) => count.getBoundingClientRect().right <= end)"
    )
