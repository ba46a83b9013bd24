"""What the text encoders tell of names: their class, and which name a mistyped one was.

python bench/taxonomy/bench_text.py FILE [--samples 5]

FILE holds a hierarchy, a line for each child and its parent, both as paths: "Food > Tea > Oolong".
A sample is 2,400 names of the 8 largest roots; 600 of them are classified by the other 1,800.
Figures are shares of right answers, averaged over the samples.

neighbours: the commonest class of the 5 nearest, the nearest one's where several are as common.
prototypes: the nearest of the classes' means, by TensorBiome.
replaced, inserted: the nearest of all 2,400 names to one with a letter replaced or inserted.
ridge: ridge regression of the classes, which needs NumPy, as a bar for classifiers.
"""

import argparse
import pathlib
import random
import sys
import time
from collections import Counter
from collections.abc import Callable

import numpy as np
import numpy.typing as npt

import spiraltorch as st

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "common"))
from timing import least_times

TRAINED, COUNT = 1800, 2400
LETTERS = "abcdefghijklmnopqrstuvwxyz"
Labels = list[int]


def read(path: str) -> dict[str, int]:
    """The largest roots' names, each once, with the number of its root."""
    with open(path, encoding="utf-8") as file:
        paths = [line.split("\t")[0].strip().split(" > ") for line in file][1:]
    roots = [root for root, _ in Counter(path[0] for path in paths).most_common(8)]
    return {path[-1]: roots.index(path[0]) for path in paths if path[0] in roots and path[1:]}


def mistyped(name: str, chance: random.Random, *, insert: bool) -> str:
    at = chance.randrange(len(name))
    letter = chance.choice([x for x in LETTERS if x != name[at].lower()])
    return name[:at] + letter + name[at + (not insert) :]


def nearest(points: st.Tensor, shelf: st.Tensor, k: int) -> list[list[int]]:
    gaps = st.PoincareBall().dist_matrix(points, shelf)
    return [[int(i) for i in row] for row in st.bottomk(gaps, k).indices.tolist()]


def vote(labels: Labels) -> int:
    return Counter(labels).most_common(1)[0][0]  # of equals, the first


def prototypes(points: list[st.Tensor], labels: Labels) -> st.Tensor:
    biomes = [st.TensorBiome(st.OpenTopos(-1.0)) for _ in range(8)]
    for point, label in zip(points, labels, strict=True):
        biomes[label].absorb("name", point)
    return st.Tensor.cat_rows([biome.canopy() for biome in biomes])


def ridge(points: st.Tensor, labels: Labels) -> float:
    """Ridge regression of the classes, solved through the rows' products."""
    x: npt.NDArray[np.float64] = np.asarray(points, dtype=float)
    x /= np.linalg.norm(x, axis=1, keepdims=True)
    known, asked = x[:TRAINED], x[TRAINED:]
    targets = np.eye(8)[labels[:TRAINED]]
    mean = targets.mean(0)
    weights = np.linalg.solve(known @ known.T + np.eye(TRAINED), targets - mean)
    found = (asked @ known.T @ weights + mean).argmax(1)
    return float(np.mean(found == labels[TRAINED:]))


def measure(encoder: st.TextEncoder, names: list[str], labels: Labels, dim: int) -> list[float]:
    points = encoder.encode_rows(names, dim)
    known, asked = points[:TRAINED, :], points[TRAINED:, :]
    wanted = labels[TRAINED:]
    by_neighbours = [vote([labels[i] for i in row]) for row in nearest(asked, known, 5)]
    middles = prototypes(encoder.encode_many(names[:TRAINED], dim), labels[:TRAINED])
    by_prototype = [row[0] for row in nearest(asked, middles, 1)]
    out = [
        sum(a == b for a, b in zip(got, wanted, strict=True)) / len(wanted)
        for got in (by_neighbours, by_prototype)
    ]
    for insert in (False, True):
        chance = random.Random(1)
        typed = [mistyped(name, chance, insert=insert) for name in names]
        hits = nearest(encoder.encode_rows(typed, dim), points, 1)
        out.append(sum(row[0] == i for i, row in enumerate(hits)) / len(names))
    return out


def rate(encoder: st.TextEncoder, names: list[str], dim: int) -> float:
    """Texts a second, the best of five calls."""
    texts = names * 10
    (seconds,) = least_times([lambda: encoder.encode_rows(texts, dim)], 5, clock=time.perf_counter)
    return len(texts) / seconds


Make = Callable[[list[str]], st.TextEncoder]
ENCODERS: dict[str, tuple[int, Make]] = {
    "LanguageWaveEncoder, 64": (64, lambda _: st.LanguageWaveEncoder(-1.0, 0.5)),
    "NgramEncoder(64)": (64, lambda _: st.NgramEncoder(64)),
    "NgramEncoder(256)": (256, lambda _: st.NgramEncoder(256)),
    "NgramEncoder(256, texts=…)": (256, lambda known: st.NgramEncoder(256, texts=known)),
    "NgramEncoder(4096)": (4096, lambda _: st.NgramEncoder(4096)),
    "NgramEncoder(4096, texts=…)": (4096, lambda known: st.NgramEncoder(4096, texts=known)),
}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("file")
    parser.add_argument("--samples", type=int, default=5)
    given = parser.parse_args()
    classes = read(given.file)
    samples = [random.Random(seed).sample(sorted(classes), COUNT) for seed in range(given.samples)]
    commonest = np.mean([max(Counter(classes[n] for n in s).values()) / COUNT for s in samples])
    print(f"{len(classes)} names, {given.samples} samples; the commonest class has {commonest:.2f}")
    print(f"{'':28}neighbours prototypes replaced inserted   ridge  texts/s")
    for label, (dim, make) in ENCODERS.items():
        figures = []
        for names in samples:
            labels = [classes[name] for name in names]
            encoder = make(names[:TRAINED])
            linear = ridge(encoder.encode_rows(names, dim), labels)
            figures.append([*measure(encoder, names, labels, dim), linear])
        near, mean, replaced, inserted, linear = np.mean(figures, 0)
        speed = rate(encoder, names, dim)
        print(
            f"{label:28}{near:10.3f} {mean:10.3f} {replaced:8.3f} {inserted:8.3f} {linear:7.3f}"
            f" {speed:8.0f}",
            flush=True,
        )


if __name__ == "__main__":
    main()
