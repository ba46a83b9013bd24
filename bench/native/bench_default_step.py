"""Default tapes beside default Adam, for every hyperbolic layer on public tables.

    python bench/native/bench_default_step.py [FOLDER] [--earlier FILE...]
    python bench/native/bench_default_step.py [FOLDER] --save FILE

FOLDER has the tables of R's package mlbench (Leisch and Dimitriadou), by default where Debian's
r-cran-mlbench puts them. It needs scikit-learn, pandas and rdata. Columns and the regressions'
targets are standardised, or else left raw. A score is the held-out accuracy or R² after 20 epochs,
cut at -1, as a mean of three seeds. `--save` stores the tapes' scores, also with an earlier
release, and `--earlier` compares with them.
"""

import argparse
import json
import pathlib
import warnings
from collections.abc import Callable, Iterator

import numpy as np
import pandas as pd  # type: ignore[import-untyped]
import rdata  # type: ignore[import-not-found]
from sklearn.datasets import load_diabetes  # type: ignore[import-untyped]

import spiraltorch as st
from spiraltorch import nn

Array = np.typing.NDArray[np.float32]
Scores = np.typing.NDArray[np.float64]
MOST_ROWS, HIDDEN, EPOCHS, SEEDS = 1600, 16, 20, range(3)
# The file and the target of each table.
CLASSIFICATION = {
    "Letter Recognition": ("LetterRecognition", "lettr"),
    "Satellite": ("Satellite", "classes"),
    "Vehicle": ("Vehicle", "Class"),
    "Glass": ("Glass", "Type"),
    "Vowel": ("Vowel", "Class"),
    "DNA": ("DNA", "Class"),
    "Pima": ("PimaIndiansDiabetes", "diabetes"),
    "Sonar": ("Sonar", "Class"),
    "Ionosphere": ("Ionosphere", "Class"),
}
REGRESSION = {
    "Boston housing": ("BostonHousing", "medv"),
    "Boston crime": ("BostonHousing", "crim"),
    "diabetes": ("diabetes", "target"),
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


def in_middle(dim: int, is_mlr: bool) -> list[nn.Module]:
    """A hyperbolic layer behind a trained one, with 32 Euclidean outputs."""
    front = [nn.Linear(dim, HIDDEN), ball()]
    if is_mlr:
        return [*front, nn.PoincareMLR(HIDDEN, 32)]
    return [*front, nn.PoincareLinear(HIDDEN, 32), ball(inverse=True)]


def tail(outputs: int) -> list[nn.Module]:
    return [nn.Linear(32, 32), nn.ReLU(), nn.Linear(32, 32), nn.ReLU(), nn.Linear(32, outputs)]


TO_HYPERBOLOID = [nn.ManifoldMap(st.Lorentz(), method) for method in ("lift", "expmap0")]
MODELS: dict[str, Callable[[int, int], list[nn.Module]]] = {
    "PoincareMLR": in_ball,
    "MLP, PoincareMLR": lambda d, k: [*body(d), ball(), nn.PoincareMLR(HIDDEN, k)],
    "PoincareLinear": lambda d, k: in_ball(d, k, nn.PoincareLinear(d, HIDDEN)),
    "PoincareFC": lambda d, k: in_ball(d, k, nn.PoincareFC(d, HIDDEN)),
    "PoincareBatchNorm": lambda d, k: in_ball(
        d, k, nn.PoincareLinear(d, HIDDEN), nn.PoincareBatchNorm(HIDDEN)
    ),
    "MLP, LorentzMLR": lambda d, k: [*body(d), *TO_HYPERBOLOID, nn.LorentzMLR(HIDDEN, k)],
    "LorentzLinear": lambda d, k: [
        nn.Linear(d, HIDDEN),
        *TO_HYPERBOLOID,
        nn.LorentzLinear(HIDDEN, HIDDEN),
        nn.LorentzMLR(HIDDEN, k),
    ],
    "HyperbolicGraphConv": lambda d, k: in_ball(d, k, OnLoops(nn.HyperbolicGraphConv(d, HIDDEN))),
    "HyperbolicGraphAttention": lambda d, k: in_ball(
        d, k, OnLoops(nn.HyperbolicGraphAttention(d, HIDDEN))
    ),
    "PoincareLinear, Linear": lambda d, k: [*through_ball(d), nn.Linear(HIDDEN, k)],
    "PoincareLinear, MLP": lambda d, k: [*through_ball(d), *body(HIDDEN), nn.Linear(HIDDEN, k)],
    "Linear, PoincareMLR, Linear": lambda d, k: [*in_middle(d, True), nn.Linear(32, k)],
    "Linear, PoincareMLR, MLP": lambda d, k: [*in_middle(d, True), *tail(k)],
    "Linear, PoincareLinear, Linear": lambda d, k: [*in_middle(d, False), nn.Linear(32, k)],
    "Linear, PoincareLinear, MLP": lambda d, k: [*in_middle(d, False), *tail(k)],
}
ENDS_IN_LINEAR = np.array([name.endswith((", Linear", ", MLP")) for name in MODELS])
SETTINGS = "standardised", "raw inputs", "raw targets", "targets × 1,000"


def read_table(folder: pathlib.Path, name: str) -> tuple[Array, Array]:
    """Returns shuffled rows, and their classes or numbers."""
    file, target = (CLASSIFICATION | REGRESSION)[name]
    if file == "diabetes":
        frame = load_diabetes(as_frame=True).frame
    else:
        frame = rdata.read_rda(folder / f"{file}.rda", default_encoding="ascii")[file]
    frame = frame.dropna(subset=target).sample(frac=1, random_state=0)[:MOST_ROWS]
    y = frame.pop(target)
    x = pd.get_dummies(frame, drop_first=True).astype(float)
    x = x.fillna(x.mean())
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
        warnings.filterwarnings("ignore", ".*(clipped at the rim|on the boundary)")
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


def scores(x: Array, y: Array, outputs: int, way: str) -> Scores:
    """Returns a row for each model, and a column for each seed."""
    return np.array([[score(name, x, y, outputs, seed, way) for seed in SEEDS] for name in MODELS])


def cut_means(found: Scores) -> Scores:
    """The means over the seeds, in which one failure counts as -1."""
    return np.asarray(np.maximum(found, -1).mean(axis=-1))


def tasks(folder: pathlib.Path, setting: str) -> Iterator[tuple[str, Array, Array, int]]:
    """Yields the name, the rows, the targets and the number of outputs of each table."""
    for table in REGRESSION if "targets" in setting else CLASSIFICATION | REGRESSION:
        x, y = read_table(folder, table)
        if setting != "raw inputs":
            x = (x - x.mean(axis=0)) / np.maximum(x.std(axis=0, ddof=1), 1e-12)
        if table in REGRESSION and "targets" not in setting:
            y = (y - y.mean()) / y.std()
        outputs = 1 if table in REGRESSION else int(y.max()) + 1
        yield table, x, y * 1000 if "1,000" in setting else y, outputs


def compare_with_adam(folder: pathlib.Path, of_tapes: dict[str, Scores]) -> None:
    """Prints the means over all models, and the model with which tapes do worst beside Adam."""
    print("| table | majority or mean | Adam | tapes | less Adam, at worst | own loop differs by |")
    print("|---|--:|--:|--:|---|--:|")
    leads = []
    for table, x, y, outputs in tasks(folder, "standardised"):
        n = len(y) * 3 // 4
        usual = [y[:n].mean()] if outputs == 1 else np.bincount(y[:n].astype(int)).tolist()
        baseline = held_out_score(np.tile(usual, (len(y) - n, 1)), y[n:])
        adam, tapes = cut_means(scores(x, y, outputs, "Adam")), cut_means(of_tapes[table])
        own = [score(name, x, y, outputs, SEEDS[0], "own loop") for name in MODELS]
        leads.append(lead := tapes - adam)
        print(
            f"| {table} | {baseline:.2f} | {adam.mean():.2f} | {tapes.mean():.2f} "
            f"| {lead.min():+.3f}, {list(MODELS)[lead.argmin()]} "
            f"| {np.abs(own - of_tapes[table][:, 0]).max():.4f} |",
            flush=True,
        )
    print(f"{np.sum(np.array(leads) < -0.02)} of {np.size(leads)} are more than 0.02 below Adam.")


def print_settings(found: dict[str, dict[str, Scores]]) -> None:
    print("\n| data | hyperbolic last layer | `Linear` last | diverged |\n|---|--:|--:|--:|")
    for setting, tables in found.items():
        runs = np.array(list(tables.values()))
        means = cut_means(runs).mean(axis=0)
        hyperbolic, linear = means[~ENDS_IN_LINEAR].mean(), means[ENDS_IN_LINEAR].mean()
        print(f"| {setting} | {hyperbolic:.2f} | {linear:.2f} | {np.isinf(runs).sum()} |")


def compare_with_earlier(found: dict[str, dict[str, Scores]], path: pathlib.Path) -> None:
    """Prints the change of each model's mean, and the tables whose mean is lower."""
    stored = json.loads(path.read_text())
    print(f"\nThe change since {path.stem}:")
    for setting, tables in found.items():
        before = np.array([stored[setting][table] for table in tables])
        change = cut_means(np.array(list(tables.values()))) - cut_means(before)
        by_model = zip(MODELS, change.mean(axis=0), strict=True)
        by_table = zip(tables, change.mean(axis=1), strict=True)
        print(f"{setting}: {change.mean():+.3f}, from {cut_means(before).mean():.3f}")
        print("  models:", "; ".join(f"{name} {value:+.3f}" for name, value in by_model))
        print(
            "  lower:", "; ".join(f"{name} {value:+.3f}" for name, value in by_table if value < 0)
        )


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    default_folder = "/usr/lib/R/site-library/mlbench/data"
    parser.add_argument("folder", nargs="?", type=pathlib.Path, default=default_folder)
    parser.add_argument("--save", type=pathlib.Path)
    parser.add_argument("--earlier", nargs="+", type=pathlib.Path, default=[])
    options = parser.parse_args()

    st.set_num_threads(1)
    found = {
        setting: {
            table: scores(x, y, outputs, "trainer")
            for table, x, y, outputs in tasks(options.folder, setting)
        }
        for setting in SETTINGS
    }
    if options.save:
        options.save.write_text(json.dumps(found, default=np.ndarray.tolist))
    else:
        compare_with_adam(options.folder, found["standardised"])
    print_settings(found)
    for path in options.earlier:
        compare_with_earlier(found, path)


if __name__ == "__main__":
    main()
