"""Draws the README's embedding: python tools/draw_mammals.py docs/images/mammals-embedding.svg"""

import pathlib
import sys

import spiraltorch as st

RADIUS = 220
SHRINKING = 0.2  # of each distance from the centre, because the true points crowd at the boundary
COLOURS = {
    "carnivore.n.01": "#d55e00",
    "ungulate.n.01": "#009e73",
    "rodent.n.01": "#0072b2",
    "primate.n.02": "#cc79a7",
    "aquatic_mammal.n.01": "#56b4e9",
}
GREY = "#808080"


def drawing() -> str:
    mammals = st.Hierarchy.read("data/wordnet_mammals.tsv")
    embedding = mammals.embed(dim=2, method="train")
    points = RADIUS * st.PoincareBall().mobius_scalar(SHRINKING, embedding.vectors)
    places = dict(zip(embedding.names, points.tolist(), strict=True))

    # Each node is a line from its parent, in the colour of its order.
    lines: dict[str, str] = {}
    for name, (x, y) in places.items():
        lineage = [name, *mammals.ancestors(name)]
        colour = next((COLOURS[node] for node in lineage if node in COLOURS), GREY)
        for parent in mammals.parents(name):
            start = "{:.0f} {:.0f}".format(*places[parent])
            lines[colour] = lines.get(colour, "") + f"M{start}L{x:.0f} {y:.0f}"
    parts = [f'<circle r="{RADIUS}" fill="white" stroke="{GREY}"/>']
    parts += [
        f'<path d="{d}" stroke="{colour}" stroke-width="0.5"/>' for colour, d in lines.items()
    ]

    # The legend stands to the right of the disk.
    for row, (name, colour) in enumerate(COLOURS.items()):
        word = name.split(".")[0].replace("_", " ")
        parts.append(f'<text x="{RADIUS + 15}" y="{22 * row - 40}" fill="{colour}">{word}s</text>')
    side = 2 * RADIUS + 4
    box = f"{-side // 2} {-side // 2} {side + 140} {side}"
    return (
        f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="{box}" width="{side + 140}" '
        f'font-family="sans-serif" font-size="14">{"".join(parts)}</svg>\n'
    )


if __name__ == "__main__":
    pathlib.Path(sys.argv[1]).write_text(drawing(), encoding="utf-8")
