#!/usr/bin/env python3
"""Draws the figures of docs/geometry.md with the library itself: draw_geometry.py [FOLDER]"""

import pathlib
import sys

import spiraltorch as st

BALL, HYPERBOLOID = st.PoincareBall(), st.Lorentz()
BLUE, RED, GREY = "#2f6db3", "#c2452d", "#888"


def pair(point: st.Tensor) -> tuple[float, float]:
    x, y = point.data()
    return x, y


class Panel:
    """A part of a figure whose origin is at (left, top), with `scale` pixels to a unit."""

    def __init__(self, left: float, top: float, scale: float) -> None:
        self.left, self.top, self.scale = left, top, scale
        self.parts: list[str] = []

    def pixel(self, x: float, y: float) -> tuple[float, float]:
        return round(self.left + self.scale * x, 1), round(self.top - self.scale * y, 1)

    def line(self, points: list[list[float]], colour: str, style: str = "") -> None:
        places = " ".join("{},{}".format(*self.pixel(*point)) for point in points)
        self.parts.append(f'<polyline points="{places}" fill="none" stroke="{colour}" {style}/>')

    def text(self, x: float, y: float, words: str, colour: str = "#222") -> None:
        left, top = self.pixel(x, y)
        self.parts.append(f'<text x="{left}" y="{top}" fill="{colour}">{words}</text>')

    def dot(self, x: float, y: float, colour: str = "#222") -> None:
        left, top = self.pixel(x, y)
        self.parts.append(f'<circle cx="{left}" cy="{top}" r="3.5" fill="{colour}"/>')

    def arrow(self, start: st.Tensor, vector: st.Tensor) -> None:
        self.line([start.data(), (start + vector).data()], RED, 'marker-end="url(#tip)"')

    def geodesic(self, x: st.Tensor, y: st.Tensor) -> None:
        self.line([BALL.geodesic(x, y, step / 40).data() for step in range(41)], BLUE)
        self.dot(*pair(x))
        self.dot(*pair(y))


def disk(left: float, caption: str) -> Panel:
    panel = Panel(left, 130, 120)
    panel.parts.append(f'<circle cx="{left}" cy="130" r="120" fill="#f6f8fb" stroke="{GREY}"/>')
    panel.text(0, -1.2, caption)
    return panel


def operations() -> list[Panel]:
    x, y = st.Tensor([[-0.6, 0.45]]), st.Tensor([[0.75, 0.4]])
    steps, maps = disk(130, "equal steps on a geodesic"), disk(390, "v = logmap(x, y)")
    transport = disk(650, "parallel_transport")
    for panel in (steps, maps, transport):
        panel.geodesic(x, y)
        panel.text(-0.68, 0.5, "x")
        panel.text(0.72, 0.5, "y")

    for step in range(1, 8):
        steps.dot(*pair(BALL.geodesic(x, y, step / 8)), BLUE)
    tangent = BALL.logmap(x, y)
    maps.arrow(x, tangent)
    maps.text(*pair(x + tangent + 0.1), "v", RED)
    for step in range(5):
        point = BALL.geodesic(x, y, step / 4)
        transport.arrow(point, BALL.parallel_transport(x, point, st.Tensor([[0.0, -0.22]])))
    return [steps, maps, transport]


def models() -> list[Panel]:
    """One dimension: the ball is an interval, and the hyperboloid a curve above it."""
    panel = Panel(390, 250, 60)

    def lifted(distance: float) -> st.Tensor:
        return HYPERBOLOID.expmap0(HYPERBOLOID.lift(st.Tensor([[distance]])))

    panel.line([lifted(step / 20).data()[::-1] for step in range(-41, 42)], BLUE)
    panel.line([[-1, 0], [1, 0]], RED, 'stroke-width="3"')
    for step in range(-4, 5):
        point = lifted(step / 2)
        panel.line([[0, -1], point.data()[::-1]], GREY, 'stroke-width="0.6"')
        panel.dot(*pair(point)[::-1], BLUE)
        panel.dot(HYPERBOLOID.to_poincare(point).item(), 0, RED)
    panel.text(0, 2.6, "hyperboloid", BLUE)
    panel.text(2.0, -0.08, "Poincaré ball", RED)
    return [panel]


def write(path: pathlib.Path, height: int, panels: list[Panel]) -> None:
    head = [
        f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 780 {height}" stroke-width="1.6" '
        'font-family="sans-serif" font-size="15" text-anchor="middle">',
        '<marker id="tip" refX="5" refY="2.5" markerWidth="5" markerHeight="5" orient="auto">'
        f'<path d="M0,0L5,2.5L0,5z" fill="{RED}"/></marker>',
        f'<rect width="780" height="{height}" fill="#fff"/>',
    ]
    parts = [part for panel in panels for part in panel.parts]
    path.write_text("\n".join([*head, *parts, "</svg>\n"]), encoding="utf-8")


if __name__ == "__main__":
    folder = pathlib.Path(sys.argv[1] if sys.argv[1:] else "docs/images")
    write(folder / "geometry-operations.svg", 290, operations())
    write(folder / "geometry-models.svg", 325, models())
