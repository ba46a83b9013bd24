"""Default tapes beside default Adam, for every hyperbolic layer on public tables.

    python bench/bench_default_step.py [FOLDER]

FOLDER has the tables of R's package mlbench (Leisch and Dimitriadou), by default where Debian's
r-cran-mlbench puts them. It needs scikit-learn, pandas and rdata. Columns are standardised. So are
the regressions' targets, which a second table leaves raw and multiplies by 1,000. A score is the
held-out accuracy or R² after 20 epochs, as a mean of three seeds.
"""

import pathlib
import sys
import warnings
from collections.abc import Callable

import numpy as np
import pandas as pd  # type: ignore[import-untyped]
import rdata  # type: ignore[import-not-found]
from sklearn.datasets import load_diabetes  # type: ignore[import-untyped]

import spiraltorch as st
from spiraltorch import nn

Array = np.typing.NDArray[np.float32]
MOST_ROWS, HIDDEN, EPOCHS, SEEDS = 1600, 16, 20, range(3)
# The file and the target of each table. The default step was chosen on those with an asterisk.
CLASSIFICATION = {
    "Letter Recognition*": ("LetterRecognition", "lettr"),
    "Satellite*": ("Satellite", "classes"),
    "Vehicle*": ("Vehicle", "Class"),
    "Glass*": ("Glass", "Type"),
    "Vowel": ("Vowel", "Class"),
    "DNA": ("DNA", "Class"),
    "Pima": ("PimaIndiansDiabetes", "diabetes"),
    "Sonar": ("Sonar", "Class"),
    "Ionosphere": ("Ionosphere", "Class"),
}
REGRESSION = {
    "Boston housing*": ("BostonHousing", "medv"),
    "Boston crime*": ("BostonHousing", "crim"),
    "diabetes*": ("diabetes", "target"),
    "Ozone": ("Ozone", "V4"),
    "Servo": ("Servo", "Class"),
    "Pima insulin": ("PimaIndiansDiabetes2", "insulin"),
}


class OnLoops(nn.Module):
    """Runs a graph layer on rows whose only edges are loops."""

    def __init__(self, layer: nn.HyperbolicGraphConv | nn.HyperbolicGraphAttention) -> None:
        super().__init__()
        self.layer = layer

    def forward(self, x: st.Tensor) -> st.Tensor:
        return self.layer(x, st.SparseMatrix.from_edges([(i, i) for i in range(x.rows)], x.rows))


def ball(scale: float = 1.0, inverse: bool = False) -> nn.Module:
    encoder = st.LanguageWaveEncoder(-1.0, 0.5)
    return nn.ZSpaceProjector(st.OpenTopos(-1.0), encoder, scale, inverse=inverse)


def body(dim: int) -> list[nn.Module]:
    return [nn.Linear(dim, 64), nn.ReLU(), nn.Linear(64, HIDDEN)]


def in_ball(dim: int, outputs: int, *layers: nn.Module) -> list[nn.Module]:
    return [ball(dim**-0.5), *layers, nn.PoincareMLR(HIDDEN if layers else dim, outputs)]


def through_ball(dim: int) -> list[nn.Module]:
    return [ball(dim**-0.5), nn.PoincareLinear(dim, HIDDEN), ball(inverse=True)]


MODELS: dict[str, Callable[[int, int], list[nn.Module]]] = {
    "PoincareMLR": in_ball,
    "MLP, PoincareMLR": lambda d, k: [*body(d), ball(), nn.PoincareMLR(HIDDEN, k)],
    "PoincareLinear": lambda d, k: in_ball(d, k, nn.PoincareLinear(d, HIDDEN)),
    "PoincareFC": lambda d, k: in_ball(d, k, nn.PoincareFC(d, HIDDEN)),
    "PoincareBatchNorm": lambda d, k: in_ball(
        d, k, nn.PoincareLinear(d, HIDDEN), nn.PoincareBatchNorm(HIDDEN)
    ),
    "MLP, LorentzMLR": lambda d, k: [*body(d), nn.LearnableLorentz(), nn.LorentzMLR(HIDDEN, k)],
    "LorentzLinear": lambda d, k: [
        nn.Linear(d, HIDDEN),
        nn.LearnableLorentz(),
        nn.LorentzLinear(HIDDEN, HIDDEN),
        nn.LorentzMLR(HIDDEN, k),
    ],
    "HyperbolicGraphConv": lambda d, k: in_ball(d, k, OnLoops(nn.HyperbolicGraphConv(d, HIDDEN))),
    "HyperbolicGraphAttention": lambda d, k: in_ball(
        d, k, OnLoops(nn.HyperbolicGraphAttention(d, HIDDEN))
    ),
    "PoincareLinear, Linear": lambda d, k: [*through_ball(d), nn.Linear(HIDDEN, k)],
    "PoincareLinear, MLP": lambda d, k: [*through_ball(d), *body(HIDDEN), nn.Linear(HIDDEN, k)],
}


def read_table(folder: pathlib.Path, name: str) -> tuple[Array, Array]:
    """Returns shuffled rows with standardised columns, and their classes or numbers."""
    file, target = (CLASSIFICATION | REGRESSION)[name]
    if file == "diabetes":
        frame = load_diabetes(as_frame=True).frame
    else:
        frame = rdata.read_rda(folder / f"{file}.rda", default_encoding="ascii")[file]
    frame = frame.dropna(subset=target).sample(frac=1, random_state=0)[:MOST_ROWS]
    y = frame.pop(target)
    x = pd.get_dummies(frame, drop_first=True).astype(float)
    x = ((x - x.mean()) / x.std()).fillna(0)
    return x.to_numpy("f4"), (y if name in REGRESSION else y.cat.codes).to_numpy("f4")


def held_out_score(found: Array, y: Array) -> float:
    if found.shape[1] > 1:
        return float(np.mean(found.argmax(axis=1) == y))
    return float(1 - np.mean((found[:, 0] - y) ** 2) / y.var())


def score(name: str, x: Array, y: Array, outputs: int, seed: int, way: str) -> float:
    """Trains by "Adam", by the "trainer" or in an "own loop". Returns -inf if that diverges."""
    session, n = st.SpiralSession(device="cpu", seed=seed), len(y) * 3 // 4
    model = nn.Sequential(MODELS[name](x.shape[1], outputs))
    if way == "Adam":
        trainer = session.trainer(st.optim.RiemannianAdam(model.parameters()))
    else:
        session.prepare_module(model)
        trainer = session.trainer()

    # The batch norm needs two rows in the last batch.
    rows = n - (n % 32 == 1)
    batches = st.dataset.from_tensors(x[:rows], y[:rows]).shuffle(seed).batched(32)
    loss = nn.CrossEntropy() if outputs > 1 else nn.MeanSquaredError()
    with warnings.catch_warnings():
        warnings.filterwarnings("error", ".*diverges")
        try:
            if way != "own loop":
                trainer.fit(model, loss, batches, EPOCHS, progress=False)
            for _ in range(EPOCHS if way == "own loop" else 0):
                for inputs, targets in batches:
                    loss(model(inputs), targets).backward()
                    trainer.apply_step(model)
        except (st.Error, Warning):
            return -np.inf
    return held_out_score(np.asarray(st.predict(model, x[n:]).outputs), y[n:])


def scores(x: Array, y: Array, outputs: int, way: str) -> np.typing.NDArray[np.float64]:
    """Returns a row for each model, and a column for each seed."""
    return np.array([[score(name, x, y, outputs, seed, way) for seed in SEEDS] for name in MODELS])


def compare(table: str, x: Array, y: Array) -> None:
    """Prints the means over all models, and the model with which tapes do worst beside Adam."""
    n, outputs = len(y) * 3 // 4, 1 if table in REGRESSION else int(y.max()) + 1
    y = (y - y.mean()) / y.std() if outputs == 1 else y
    usual = [y[:n].mean()] if outputs == 1 else np.bincount(y[:n].astype(int)).tolist()
    baseline = held_out_score(np.tile(usual, (len(y) - n, 1)), y[n:])
    adam, tapes, own = (scores(x, y, outputs, way) for way in ("Adam", "trainer", "own loop"))
    lead = tapes.mean(axis=1) - adam.mean(axis=1)
    print(
        f"| {table} | {baseline:.2f} | {adam.mean():.2f} | {tapes.mean():.2f} | {own.mean():.2f} "
        f"| {lead.min():+.3f}, {list(MODELS)[lead.argmin()]} | {np.isinf([tapes, own]).sum()} |",
        flush=True,
    )


def compare_scales(table: str, x: Array, y: Array) -> None:
    """Prints the means of the models with a hyperbolic head, and of the last two."""
    found = [scores(x, y * scale, 1, "trainer") for scale in (1, 1000)]
    cells = [f"{part.mean():.2f}" for each in found for part in (each[:-2], each[-2:])]
    print(f"| {table} | {' | '.join(cells)} | {np.isinf(found).sum()} |", flush=True)


if __name__ == "__main__":
    st.set_num_threads(1)
    tables = pathlib.Path(*sys.argv[1:] or ["/usr/lib/R/site-library/mlbench/data"])
    print("| table | majority or mean | Adam | tapes | own loop | less Adam, at worst | diverged |")
    print("|---|--:|--:|--:|--:|---|--:|")
    for title in CLASSIFICATION | REGRESSION:
        compare(title, *read_table(tables, title))

    print(
        "\n| raw targets | hyperbolic head | `Linear` last | × 1,000 | `Linear` last | diverged |"
    )
    print("|---|--:|--:|--:|--:|--:|")
    for title in REGRESSION:
        compare_scales(title, *read_table(tables, title))
