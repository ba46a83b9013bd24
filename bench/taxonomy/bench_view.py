"""Frames a second of a view, in headless Chromium.

    python bench/taxonomy/bench_view.py [NODES ...]

Each page shows a random tree, where the parent of node i is node i·u^1.5 for a uniform u. A pointer
drags the disk in a circle for 300 frames, an event a frame, as a hand does. What counts is the
time between frames as the page sees it, painting included; a browser gives 60 a second at most.
Where other programs run beside it, the processor time of a frame says more: that of the page's own
process, and that of the others, which paint. Both have to stay below 16.7 ms. Opening lasts from
the address to the first whole picture. Needs Linux, and Debian's chromium and chromium-driver,
which draw without a card here.
"""

import importlib
import itertools
import os
import pathlib
import random
import statistics
import sys
import tempfile
import time

from spiraltorch.embed import Hierarchy

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "tools"))
webdriver = importlib.import_module("webdriver")

SIZES = (1_000, 10_000, 100_000, 1_000_000)
FRAMES = {"to get warm": 60, "measured": 300}
DRAG = """
    new Promise((done) => {
      const canvas = document.getElementById("disk"), times = [];
      const send = (type, k) => canvas.dispatchEvent(new PointerEvent(type, { pointerId: 1,
        clientX: 600 + 150 * Math.cos(k / 40), clientY: 430 + 150 * Math.sin(k / 40) }));
      canvas.setPointerCapture = () => {};  // of a pointer that no hand moves
      send("pointerdown", 0);
      const step = (now) => {
        times.push(now);
        send("pointermove", times.length);
        if (times.length <= FRAMES) requestAnimationFrame(step);
        else {
          send("pointerup", times.length);
          done(JSON.stringify(times));
        }
      };
      requestAnimationFrame(step);
    })"""


def tree(nodes: int) -> Hierarchy:
    chance = random.Random(1)
    parents = [int(i * chance.random() ** 1.5) for i in range(1, nodes)]
    return Hierarchy.from_parents([-1, *parents])


def processor_times(driver: int) -> tuple[float, float]:
    """Seconds that the browser's renderers had so far, and its other processes."""
    ticks, parents, page = {}, {}, set()
    for folder in pathlib.Path("/proc").glob("[0-9]*"):
        try:
            fields = (folder / "stat").read_text().rpartition(")")[2].split()
            command = (folder / "cmdline").read_text()
        except OSError:  # it has ended
            continue
        number = int(folder.name)
        parents[number] = int(fields[1])
        ticks[number] = int(fields[11]) + int(fields[12])
        if "--type=renderer" in command:
            page.add(number)
    ours = {driver}
    while more := {n for n, above in parents.items() if above in ours and n not in ours}:
        ours |= more
    second = os.sysconf("SC_CLK_TCK")
    own = sum(ticks[n] for n in ours & page) / second
    return own, sum(ticks[n] for n in ours & ticks.keys()) / second - own


def measure(page: pathlib.Path) -> tuple[float, list[float], tuple[float, float]]:
    with webdriver.Browser((1200, 860)) as browser:
        began = time.perf_counter()
        browser.open(page.as_uri())
        rest = "const s = window.spiraltorchView?.state(); return s && !s.flying && !s.drawing"
        browser.wait(rest, 120)
        opened = time.perf_counter() - began
        for frames in FRAMES.values():
            before = processor_times(browser.driver.pid)
            script = DRAG.replace("FRAMES", str(frames))
            answer = browser.cdp(
                "Runtime.evaluate", expression=script, awaitPromise=True, returnByValue=True
            )
        after = processor_times(browser.driver.pid)
        times = [float(t) for t in answer["result"]["value"].strip("[]").split(",")]
        page_part, others = (
            1000 * (b - a) / len(times) for a, b in zip(before, after, strict=True)
        )
        return opened, [b - a for a, b in itertools.pairwise(times)], (page_part, others)


def main() -> None:
    sizes = [int(size) for size in sys.argv[1:]] or SIZES
    print("    nodes     page   opens  frames/s  median    95 %     page  others")
    print("                                     ms between     CPU ms a frame")
    with tempfile.TemporaryDirectory() as folder:
        for nodes in sizes:
            page = pathlib.Path(folder, f"{nodes}.html")
            tree(nodes).view(page)
            opened, gaps, (own, others) = measure(page)
            gaps.sort()
            rate, late = 1000 * len(gaps) / sum(gaps), gaps[int(0.95 * len(gaps))]
            size = page.stat().st_size / 1e6
            print(f"{nodes:9,} {size:5.1f} MB {opened:5.1f} s {rate:9.1f}", end=" ")
            print(f"{statistics.median(gaps):7.1f} {late:7.1f} {own:8.1f} {others:7.1f}")


if __name__ == "__main__":
    main()
