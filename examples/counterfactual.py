"""What would have to change for a network to read another digit?

A counterfactual explanation (Wachter, Mittelstadt, Russell 2017) is a nearby input with another
prediction. Each of 100 test digits is moved until the network names the class that it ranked
second. A trace joins three aims in one gradient, which a tape follows: raise that class's
probability, stay near its barycenter, and stay near the original digit.

    pip install scikit-learn
    python examples/counterfactual.py [picture.svg]
"""

import importlib
import pathlib
import random
import statistics
import sys

import spiraltorch as st
from spiraltorch import nn, optim

COUNT, SIDE, AVERAGED, MOST_STEPS = 100, 8, 20, 200
INK = 20.0  # an image is a density with the sum 1, and the network sees it times this


def load() -> list[tuple[st.Tensor, int]]:
    """scikit-learn's 8 × 8 digits and their classes, shuffled."""
    data = importlib.import_module("sklearn.datasets").load_digits()
    pairs = zip(data.data, data.target, strict=True)
    digits = [(st.Tensor(SIDE, SIDE, (x / x.sum()).tolist()), int(y)) for x, y in pairs]
    return random.Random(0).sample(digits, len(digits))


class Reader(nn.Module):
    """Maps an image to the logits of ten classes."""

    def __init__(self) -> None:
        super().__init__()
        self.layers = nn.Sequential(nn.Linear(SIDE * SIDE, 64), nn.Relu(), nn.Linear(64, 10))

    def forward(self, images: st.Tensor) -> st.Tensor:
        return self.layers(INK * images.reshape(images.rows // SIDE, SIDE * SIDE))

    def fit(self, digits: list[tuple[st.Tensor, int]]) -> None:
        rows = st.Tensor.from_rows([image.data() for image, _ in digits])
        classes = st.Tensor(len(digits), 1, [digit for _, digit in digits])
        batches = st.dataset.from_tensors(INK * rows, classes).shuffle(0).batched(64)
        trainer = st.ModuleTrainer(optimizer=optim.Adam(self.parameters(), lr=5e-3))
        trainer.fit(self.layers, nn.CrossEntropy(), batches, 30, progress=False)

    def ranking(self, image: st.Tensor) -> list[int]:
        """The classes, the most probable first."""
        with st.no_grad():
            logits = self(image).data()
        return sorted(range(10), key=logits.__getitem__, reverse=True)


def counterfactual(
    session: st.SpiralSession,
    reader: Reader,
    image: st.Tensor,
    goal: int,
    barycenter: st.ZSpaceBarycenter,
) -> list[st.Tensor]:
    """The path from the image to one that the reader takes for the class `goal`."""
    path, tape = [image], session.hypergrad(SIDE, SIDE)
    while reader.ranking(path[-1])[0] != goal and len(path) <= MOST_STEPS:
        trace = session.trace(path[-1]).via(reader).via(st.Tensor.log_softmax, output=goal)
        trace.with_barycenter(barycenter).with_infinity([image])
        tape.accumulate_wave(trace.objective_gradient(output=-0.004, barycenter=1.0, tower=0.5))
        moved = path[-1].clone()
        tape.apply(moved)
        path.append(moved.relu() / moved.relu().sum())  # a density again
    return path


def picture(frames: list[tuple[str, st.Tensor]]) -> str:
    """An SVG of captioned images, side by side."""
    darkest = max(max(image.data()) for _, image in frames)
    parts = [
        f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {110 * len(frames)} 128" '
        'font-family="sans-serif" font-size="12" text-anchor="middle" '
        'shape-rendering="crispEdges"><rect width="100%" height="100%" fill="#fff"/>'
    ]
    for k, (caption, image) in enumerate(frames):
        for i, ink in enumerate(image.data()):
            x, y = 110 * k + 7 + 12 * (i % SIDE), 7 + 12 * (i // SIDE)
            if ink > 0.02 * darkest:
                parts.append(f'<path d="M{x} {y}h12v12H{x}" opacity="{ink / darkest:.2f}"/>')
        parts.append(f'<text x="{110 * k + 55}" y="120">{caption}</text>')
    return "".join(parts) + "</svg>\n"


def main(file: str = "counterfactual.svg") -> None:
    session = st.SpiralSession(device="cpu", hyper_learning_rate=0.01, seed=0)
    digits, reader = load(), Reader()
    known = digits[COUNT:]
    reader.fit(known)
    barycenters = [
        session.barycenter([x for x, y in known if y == digit][:AVERAGED], mode="transport")
        for digit in range(10)
    ]

    # Of each digit that changes its class: its path, and the distances to its end and barycenter.
    found = []
    for image, _ in digits[:COUNT]:
        goal = reader.ranking(image)[1]
        path = counterfactual(session, reader, image, goal, barycenters[goal])
        if reader.ranking(path[-1])[0] == goal:
            change, replacement = path[-1] - image, barycenters[goal].density - image
            found.append((path, change.norm().item(), replacement.norm().item()))
    paths, changes, replacements = zip(*found, strict=True)
    smaller = sum(change < replacement for _, change, replacement in found)
    print(f"{len(found)} of {COUNT} digits change their class")
    print(f"{smaller} by less than replacing them with the barycenter")
    print(
        f"mean change {statistics.mean(changes):.3f}, against {statistics.mean(replacements):.3f}"
    )

    # The longest path shows the most.
    path = max(paths, key=len)
    steps = [round(k * (len(path) - 1) / 4) for k in range(5)]
    frames = [(f"step {k}: reads {reader.ranking(path[k])[0]}", path[k]) for k in steps]
    goal = reader.ranking(path[-1])[0]
    frames.append((f"barycenter of {goal}", barycenters[goal].density))
    pathlib.Path(file).write_text(picture(frames), encoding="utf-8")


if __name__ == "__main__":
    main(*sys.argv[1:])
