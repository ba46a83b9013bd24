"""A tree that always forks in two, in the flat plane and in the hyperbolic one.

All edges are equally long, all angles 120 degrees. After six steps the tree has 190 nodes. In the
flat plane they share 64 places, in the hyperbolic one each has its own. Prints

    flat plane: 190 nodes, 64 places
    hyperbolic plane: 190 nodes, 190 places

and, given a path, draws both.

    python examples/room_for_trees.py docs/images/room-for-trees.svg
"""

import math
import pathlib
import sys
from collections.abc import Callable

import spiraltorch as st

Move = Callable[[st.Tensor, st.Tensor], st.Tensor]
STEPS, EDGE, SIZE = 6, 1.25, 360
BALL = st.PoincareBall(-1.0)


def turned(steps: st.Tensor, degrees: float) -> st.Tensor:
    c, s = math.cos(math.radians(degrees)), math.sin(math.radians(degrees))
    return steps @ st.Tensor(2, 2, [c, s, -s, c])


def tree(go: Move, edge: float) -> tuple[st.Tensor, st.Tensor]:
    """The nodes but the root, and the parent of each. go(a, b) is where the step b leads from a."""
    parents = st.Tensor(3, 2)
    first = st.Tensor(1, 2, [edge, 0.0])
    nodes = st.Tensor.cat_rows([turned(first, degrees) for degrees in (90, 210, 330)])
    found = [(nodes, parents)]
    for _ in range(STEPS - 1):
        back = go(-nodes, parents)  # the parents, as the nodes see them
        parents = st.Tensor.cat_rows([nodes, nodes])
        steps = st.Tensor.cat_rows([turned(back, 120), turned(back, 240)])
        nodes = go(parents, steps)
        found.append((nodes, parents))
    return (st.Tensor.cat_rows([n for n, _ in found]), st.Tensor.cat_rows([p for _, p in found]))


def places(nodes: st.Tensor) -> int:
    return len({(0, 0)} | {(round(1000 * x), round(1000 * y)) for x, y in nodes.tolist()})


def lines(ways: list[st.Tensor], left: float, scale: float) -> str:
    """A path of SVG along each row of the ways' points."""
    rows = zip(*(way.tolist() for way in ways), strict=True)
    middle = left + SIZE / 2
    text = [
        "M" + " ".join(f"{middle + scale * x:.1f},{SIZE / 2 - scale * y:.1f}" for x, y in row)
        for row in rows
    ]
    return f'<path d="{"".join(text)}" fill="none" stroke="#2f6db3" stroke-width="1.2"/>'


def title(text: str, left: float) -> str:
    """Returns the SVG of a caption below the panel that starts at `left`."""
    style = 'font-family="sans-serif" font-size="15" text-anchor="middle"'
    return f'<text x="{left + SIZE / 2}" y="{SIZE + 22}" {style}>{text}</text>'


def main(path: str | None = None) -> None:
    nodes, parents = tree(st.Tensor.add, 1.0)
    print(f"flat plane: {len(nodes) + 1} nodes, {places(nodes)} places")
    far, above = tree(BALL.mobius_add, math.tanh(EDGE / 2))
    print(f"hyperbolic plane: {len(far) + 1} nodes, {places(far)} places")
    if path:
        ways = [BALL.geodesic(above, far, part / 4) for part in range(5)]
        width, height = 2 * SIZE + 40, SIZE + 30
        parts = [
            f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {width} {height}">',
            f'<rect width="{width}" height="{height}" fill="#fff"/>',
            title("Euclidean plane: the branches overlap", 0),
            title("Hyperbolic plane: they stay apart", SIZE + 40),
            lines([parents, nodes], 0, 0.47 * SIZE / STEPS),
            f'<circle cx="{1.5 * SIZE + 40}" cy="{SIZE / 2}" r="{0.49 * SIZE}" fill="none" '
            'stroke="#999"/>',
            lines(ways, SIZE + 40, 0.49 * SIZE),
            "</svg>\n",
        ]
        pathlib.Path(path).write_text("\n".join(parts), encoding="utf-8")


if __name__ == "__main__":
    main(*sys.argv[1:])
