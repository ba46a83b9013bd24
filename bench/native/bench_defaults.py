"""Native heads with default settings: python bench/native/bench_defaults.py [sms.tsv]

It needs scikit-learn. Cells are the least and the greatest held-out score of five seeds after 20
epochs: the accuracy on digits, and the F1 on the SMS Spam Collection, if its file is given (a label
and a text in each line). "Short" is 7 epochs of Adam and features clipped to the norm 1.
"""

import pathlib
import sys
from collections.abc import Callable

import numpy as np
from sklearn.datasets import load_digits  # type: ignore[import-untyped]

import spiraltorch as st
from spiraltorch import nn

Array = np.typing.NDArray[np.float32]
Model = Callable[[int, int], nn.Module]
BALL, HYPERBOLOID = st.PoincareBall(), st.Lorentz()


def with_fc(dim: int, classes: int) -> nn.Module:
    return nn.Sequential(nn.PoincareFC(dim, 16), nn.PoincareMLR(16, classes))


def on_hyperboloid(x: st.Tensor) -> st.Tensor:
    return HYPERBOLOID.expmap0(HYPERBOLOID.lift(x))


MODELS: dict[str, tuple[Callable[[st.Tensor], st.Tensor], Model]] = {
    "Linear": (st.Tensor.clone, nn.Linear),
    "PoincareMLR": (BALL.expmap0, nn.PoincareMLR),
    "PoincareFC, PoincareMLR": (BALL.expmap0, with_fc),
    "LorentzMLR": (on_hyperboloid, nn.LorentzMLR),
    "LorentzMLR × 10": (on_hyperboloid, lambda dim, k: nn.LorentzMLR(dim, k, logit_scale=10)),
}


def score(name: str, x: Array, y: Array, seed: int, with_adam: bool, epochs: int) -> float:
    session, (enter, make) = st.SpiralSession(device="cpu", seed=seed), MODELS[name]
    model, n = make(x.shape[1], int(y.max()) + 1), len(y) * 3 // 4
    if with_adam:
        trainer = session.trainer(st.optim.Adam(model.parameters()))
    else:
        session.prepare_module(model)
        trainer = session.trainer()
    points = enter(st.Tensor.from_array(x))
    batches = st.dataset.from_tensors(points[:n], y[:n]).shuffle(seed).batched(32)
    trainer.fit(model, nn.CrossEntropy(), batches, epochs, progress=False)
    found, y = np.array(st.predict(model, points[n:]).classes), y[n:]
    return float(np.mean(found == y) if y.max() > 1 else 2 * (found @ y) / (found + y).sum())


def compare(title: str, x: Array, y: Array) -> None:
    held_out = y[len(y) * 3 // 4 :]
    if y.max() > 1:
        majority = np.bincount(y[: -len(held_out)].astype(int)).argmax()
        print(f"{title}: the majority class has the accuracy {np.mean(held_out == majority):.2f}")
    else:
        print(f"{title}: always saying yes has the F1 {2 / (1 + 1 / held_out.mean()):.2f}")
    print(f"| {title} | tapes | Adam | Adam, short | tapes less Adam, at worst |")
    for name in MODELS:
        short = x if name == "Linear" else x / np.maximum(1, np.linalg.norm(x, axis=1))[:, None]
        runs = [(x, False, 20), (x, True, 20), (short, True, 7)]
        scores = np.array(
            [[score(name, v, y, s, adam, n) for s in range(5)] for v, adam, n in runs]
        )
        cells = " | ".join(f"{row.min():.2f} to {row.max():.2f}" for row in scores)
        print(f"| {name} | {cells} | {(scores[0] - scores[1]).min():+.3f} |", flush=True)


if __name__ == "__main__":
    pixels, digits = load_digits(return_X_y=True)
    order = np.random.default_rng(0).permutation(len(digits))
    compare("digits", (pixels[order] / 16).astype("f4"), digits[order].astype("f4"))
    for file in sys.argv[1:]:
        lines = pathlib.Path(file).read_text(encoding="utf-8").rstrip("\n").split("\n")
        labels, texts = zip(*(line.split("\t", 1) for line in lines), strict=True)
        features = BALL.logmap0(st.NgramEncoder(256).encode_rows(texts))
        compare("spam", np.asarray(features), (np.array(labels) == "spam").astype("f4"))
