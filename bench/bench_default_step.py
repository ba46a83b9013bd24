"""Default tapes beside default Adam, for every hyperbolic layer on public tables.

    python bench/bench_default_step.py [FOLDER]

FOLDER has the tables of R's package mlbench (Leisch and Dimitriadou), by default where Debian's
r-cran-mlbench puts them. It needs scikit-learn, pandas and rdata. Columns and regression targets
are standardised. A score is the held-out accuracy or R² after 20 epochs, as a mean of three seeds.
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
# The target of each table. The rule of the default step was chosen on the first half of each kind.
CLASSIFICATION = {
    "LetterRecognition": "lettr",
    "Satellite": "classes",
    "Vehicle": "Class",
    "Vowel": "Class",
    "DNA": "Class",
    "PimaIndiansDiabetes": "diabetes",
}
REGRESSION = {"BostonHousing": "medv", "diabetes": "target", "Ozone": "V4", "Servo": "Class"}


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
    "PoincareLinear, Linear": lambda d, k: [
        ball(d**-0.5),
        nn.PoincareLinear(d, HIDDEN),
        ball(inverse=True),
        nn.Linear(HIDDEN, k),
    ],
}


def read_table(folder: pathlib.Path, name: str) -> tuple[Array, Array]:
    """Returns shuffled rows with standardised columns, and their classes or numbers."""
    if name == "diabetes":
        frame = load_diabetes(as_frame=True).frame
    else:
        frame = rdata.read_rda(folder / f"{name}.rda", default_encoding="ascii")[name]
    target = (CLASSIFICATION | REGRESSION)[name]
    frame = frame.dropna(subset=target).sample(frac=1, random_state=0)[:MOST_ROWS]
    y = frame.pop(target)
    x = pd.get_dummies(frame, drop_first=True).astype(float)
    x = ((x - x.mean()) / x.std()).fillna(0)
    return x.to_numpy("f4"), (y if name in REGRESSION else y.cat.codes).to_numpy("f4")


def held_out_score(found: Array, y: Array) -> float:
    if found.shape[1] > 1:
        return float(np.mean(found.argmax(axis=1) == y))
    return float(1 - np.mean((found[:, 0] - y) ** 2) / y.var())


def score(name: str, x: Array, y: Array, outputs: int, seed: int, with_adam: bool) -> float:
    """Returns -inf if training diverges."""
    session, n = st.SpiralSession(device="cpu", seed=seed), len(y) * 3 // 4
    model = nn.Sequential(MODELS[name](x.shape[1], outputs))
    if with_adam:
        trainer = session.trainer(st.optim.RiemannianAdam(model.parameters()))
    else:
        session.prepare_module(model)
        trainer = session.trainer()
    batches = st.dataset.from_tensors(x[:n], y[:n]).shuffle(seed).batched(32)
    loss = nn.CrossEntropy() if outputs > 1 else nn.MeanSquaredError()
    with warnings.catch_warnings():
        warnings.filterwarnings("error", ".*diverges")
        try:
            trainer.fit(model, loss, batches, EPOCHS, progress=False)
        except (st.Error, Warning):
            return -np.inf
    return held_out_score(np.asarray(st.predict(model, x[n:]).outputs), y[n:])


def compare(table: str, x: Array, y: Array) -> None:
    """Prints the means over all models, and the model with which tapes do worst beside Adam."""
    n, outputs = len(y) * 3 // 4, 1 if table in REGRESSION else int(y.max()) + 1
    y = (y - y.mean()) / y.std() if outputs == 1 else y
    usual = [y[:n].mean()] if outputs == 1 else np.bincount(y[:n].astype(int)).tolist()
    baseline = held_out_score(np.tile(usual, (len(y) - n, 1)), y[n:])
    tapes, adam = (
        np.array([[score(name, x, y, outputs, seed, flag) for seed in SEEDS] for name in MODELS])
        for flag in (False, True)
    )
    lead = tapes.mean(axis=1) - adam.mean(axis=1)
    print(
        f"| {table} | {baseline:.2f} | {adam.mean():.2f} | {tapes.mean():.2f} "
        f"| {lead.min():+.3f}, {list(MODELS)[lead.argmin()]} | {np.isinf(tapes).sum()} |",
        flush=True,
    )


if __name__ == "__main__":
    st.set_num_threads(1)
    tables = pathlib.Path(*sys.argv[1:] or ["/usr/lib/R/site-library/mlbench/data"])
    print("| table | majority or mean | Adam | tapes | tapes less Adam, at worst | diverged |")
    print("|---|--:|--:|--:|---|--:|")
    for title in CLASSIFICATION | REGRESSION:
        compare(title, *read_table(tables, title))
