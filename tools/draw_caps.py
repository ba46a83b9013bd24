"""Draws a schematic of nested caps: python tools/draw_caps.py docs/images/caps.svg"""

import math
import pathlib
import sys

# Direction in degrees, and norm. Real caps are too small to see.
NODES = {
    "animal": (0, 0),
    "mammal": (-10, 0.42),
    "canine": (-32, 0.86),
    "dog": (-44, 0.98),
    "wolf": (-20, 0.98),
    "horse": (28, 0.98),
    "bird": (115, 0.8),
    "owl": (100, 0.98),
    "duck": (130, 0.98),
    "fish": (218, 0.8),
    "salmon": (203, 0.98),
    "shark": (233, 0.98),
}
COLOURS = {"mammal": "#0072b2", "canine": "#009e73", "bird": "#d55e00", "fish": "#cc79a7"}
RADIUS = 200


def at(angle: float, radius: float) -> str:
    return f"{radius * math.cos(angle):.1f} {radius * math.sin(angle):.1f}"


def region(centre: float, norm: float, colour: str) -> str:
    """Draws the region nearer to a node than to the origin, and its arc of the boundary."""
    half = math.acos(norm)
    start, end, bend = at(centre - half, RADIUS), at(centre + half, RADIUS), RADIUS * math.tan(half)
    arc = f"M{start}A{RADIUS} {RADIUS} 0 0 1 {end}"
    return (
        f'<path d="{arc}A{bend:.1f} {bend:.1f} 0 0 1 {start}" fill="{colour}" opacity="0.2"/>'
        f'<path d="{arc}" fill="none" stroke="{colour}" stroke-width="5"/>'
    )


def main() -> None:
    points = {name: (math.radians(degrees), norm) for name, (degrees, norm) in NODES.items()}
    parts = [
        '<svg xmlns="http://www.w3.org/2000/svg" viewBox="-280 -240 560 480" width="560" '
        'font-family="sans-serif" font-size="14" text-anchor="middle">',
        '<rect x="-280" y="-240" width="560" height="480" fill="white"/>',
        f'<circle r="{RADIUS}" fill="none" stroke="#888"/>',
        *(region(*points[name], colour) for name, colour in COLOURS.items()),
    ]
    for name, (angle, norm) in points.items():
        colour, is_leaf = COLOURS.get(name, "black"), norm > 0.9
        label = at(angle, RADIUS * norm + (36 if is_leaf else 0))
        parts += [
            f'<circle transform="translate({at(angle, RADIUS * norm)})" r="4" fill="{colour}"/>',
            f'<text transform="translate({label})" dy="{5 if is_leaf else 19}">{name}</text>',
        ]
    pathlib.Path(sys.argv[1]).write_text("\n".join([*parts, "</svg>\n"]), encoding="utf-8")


if __name__ == "__main__":
    main()
