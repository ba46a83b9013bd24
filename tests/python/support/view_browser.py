"""What tests of the view share: pages of given points, and a browser that shows them."""

import importlib.util
import json
import struct
import zlib

import pytest
from conftest import ROOT

from spiraltorch.embed import Hierarchy, HierarchyEmbedding

spec = importlib.util.spec_from_file_location("webdriver", ROOT / "tools" / "webdriver.py")
webdriver = importlib.util.module_from_spec(spec)
spec.loader.exec_module(webdriver)

in_browser = pytest.mark.skipif(webdriver.missing() is not None, reason=str(webdriver.missing()))
ENTER, TAB, ESCAPE = "\ue007", "\ue004", "\ue00c"
ARROW_LEFT, ARROW_UP, ARROW_RIGHT, ARROW_DOWN = "\ue012", "\ue013", "\ue014", "\ue015"
HOSTILE = [
    "</script><script>window.broken = 1</script>",
    "<!--<script>",
    "<img src=x onerror='window.broken = 1'>",
    'quote" back\\slash',
    "日本語 \u2028 🐘",
]
TEAMS = {
    "Acme": ["Engineering", "Sales", "CEO office"],
    "Engineering": ["Platform", "Apps", "ML"],
    "Platform": ["Ann", "Bob"],
    "Apps": ["Cid"],
    "ML": ["Eve"],
    "Sales": ["Fay", "Gus"],
}
PEOPLE = [(name, team) for team, names in TEAMS.items() for name in names]  # 13 nodes


def written(points, edges, path, **options):
    """A view of given points: `points` are names with coordinates in the unit disk."""
    values = [x for point in points.values() for x in point]
    dim = len(next(iter(points.values())))
    start = HierarchyEmbedding(dim=dim, epochs=1, burn_in=0)
    start.fit(Hierarchy.from_edges(edges))
    start.save(path.with_suffix(".safetensors"))
    raw = path.with_suffix(".safetensors").read_bytes()
    length = int.from_bytes(raw[:8], "little")
    metadata = json.loads(raw[8 : 8 + length])["__metadata__"]
    data = struct.pack(f"<{len(values)}f", *values)
    metadata["names"] = json.dumps(list(points))
    header = {"dtype": "F32", "shape": [len(points), dim], "data_offsets": [0, len(data)]}
    text = json.dumps({"__metadata__": metadata, "vectors": header}).encode()
    text += b" " * (-len(text) % 8)
    path.with_suffix(".safetensors").write_bytes(struct.pack("<Q", len(text)) + text + data)
    embedding = HierarchyEmbedding.load(path.with_suffix(".safetensors"))
    embedding.view(path, Hierarchy.from_edges(edges), **options)
    return embedding


def pixels(png):
    """Rows of (red, green, blue) of an 8-bit PNG without interlacing."""
    at, packed = 8, b""
    while at < len(png):
        length, kind = struct.unpack(">I4s", png[at : at + 8])
        body = png[at + 8 : at + 8 + length]
        if kind == b"IHDR":
            width, height, depth, colour = struct.unpack(">IIBB", body[:10])
        if kind == b"IDAT":
            packed += body
        at += 12 + length
    assert depth == 8 and colour in (2, 6)
    step = 3 if colour == 2 else 4
    raw, stride, before, rows = zlib.decompress(packed), width * step, bytearray(width * step), []
    for y in range(height):
        kind = raw[y * (stride + 1)]
        line = bytearray(raw[y * (stride + 1) + 1 : (y + 1) * (stride + 1)])
        unfilter(kind, line, before, step)
        rows.append([tuple(line[i : i + 3]) for i in range(0, stride, step)])
        before = line
    return rows


def unfilter(kind, line, above, step):
    if kind == 2:
        line[:] = bytes((a + b) & 255 for a, b in zip(line, above, strict=True))
    elif kind != 0:
        for i, up in enumerate(above):
            left = line[i - step] if i >= step else 0
            if kind == 3:
                left = (left + up) // 2
            elif kind == 4:
                left = nearest(left, up, above[i - step] if i >= step else 0)
            line[i] = (line[i] + left) & 255


def nearest(left, up, corner):
    """The one of the three that is nearest to left + up - corner: the fourth filter of PNG."""
    by_left, by_up = abs(up - corner), abs(left - corner)
    by_corner = abs(left + up - 2 * corner)
    if by_left <= by_up and by_left <= by_corner:
        return left
    return up if by_up <= by_corner else corner


def show(browser, path):
    browser.log("browser")
    browser.log("performance")
    browser.open(path.as_uri())
    at_rest(browser)


def at_rest(browser):
    script = "const s = window.spiraltorchView?.state(); return s && !s.flying && !s.drawing"
    browser.wait(script)


def two_frames(browser):
    """What the page hears of its surroundings, it hears before a frame."""
    wait = "new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(done)))"
    browser.cdp("Runtime.evaluate", expression=wait, awaitPromise=True)
    at_rest(browser)


def state(browser):
    return browser.run("return window.spiraltorchView.state()")


def position(browser, name):
    return browser.run("return window.spiraltorchView.position(arguments[0])", name)


def shown(browser):
    """The picture's names, and the radius of the smallest dot, from its SVG."""
    script = """
        const picture = new DOMParser().parseFromString(arguments[0], "image/svg+xml");
        const radii = [...picture.querySelectorAll("path[fill]:not([fill=none])")].flatMap((path) =>
            [...path.getAttribute("d").matchAll(/a([0-9.]+)/g)].map((m) => Number(m[1])));
        const texts = [...picture.querySelectorAll("text")].map((text) => text.textContent);
        return [texts, Math.min(...radii)]"""
    return browser.run(script, svg(browser))


def svg(browser):
    script = "window.spiraltorchView.picture('svg')"
    answer = browser.cdp(
        "Runtime.evaluate", expression=script, awaitPromise=True, returnByValue=True
    )
    return answer["result"]["value"]
