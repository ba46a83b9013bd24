"""Times the code around a training beside NumPy, pandas and scikit-learn, on one thread.

Each figure is our least time divided by the peer's. The last lines show how the time grows with ten
times the input, which is 10 for linear code.
"""

# mypy: disable-error-code="import-untyped"

import sys
import tempfile
from collections.abc import Callable, Iterable, Iterator
from functools import partial
from pathlib import Path
from typing import Any

import numpy as np
import pandas as pd
from sklearn.preprocessing import StandardScaler

import spiraltorch as st

sys.path.append(str(Path(__file__).resolve().parents[1] / "common"))
from timing import Call, least_times

RNG = np.random.default_rng(0)
Cases = Iterator[tuple[str, Call, Call]]


def frame_of(rows: int, columns: int) -> Any:
    return pd.DataFrame(RNG.normal(size=(rows, columns))).add_prefix("c").assign(y=RNG.random(rows))


def drain(batches: Iterable[Any], epochs: int = 1) -> None:
    for _ in range(epochs):
        for _batch in batches:
            pass


def drain_arrays(x: Any, y: Any, size: int, epochs: int = 1) -> None:
    for _ in range(epochs):
        order = RNG.permutation(len(x))
        parts = (order[i : i + size] for i in range(0, len(x), size))
        drain((x.take(rows, 0).astype(np.float32), y.take(rows, 0)) for rows in parts)


def tables(folder: Path) -> Cases:
    frame = frame_of(20_000, 15)
    inputs, path = frame.drop(columns="y"), folder / "rows.csv"
    model = st.fit_table(frame, "y", hidden=None, epochs=1, holdout=0).model
    scaler, weight = StandardScaler().fit(inputs), RNG.normal(size=15)
    yield (
        "predict of a frame",
        lambda: model.predict(inputs),
        lambda: scaler.transform(inputs) @ weight,
    )

    frame.to_csv(path, index=False, float_format="%.4f")
    yield (
        "four shuffled epochs of from_csv",
        lambda: drain(st.dataset.from_csv(path, list(inputs), "y").shuffle(0).batched(100), 4),
        lambda: drain_arrays(pd.read_csv(path).to_numpy(), frame["y"].to_numpy(), 100, 4),
    )


def tokens(folder: Path) -> Cases:
    path = folder / "tokens.bin"
    RNG.integers(50_000, size=2**20 + 1).astype(np.uint16).tofile(path)

    def by_numpy() -> None:
        file = np.memmap(path, np.uint16, "r")
        drain_arrays(file[:-1].reshape(-1, 64), file[1:].reshape(-1, 64), 32)

    loader = st.dataset.from_tokens(path, 64, dtype="uint16").shuffle(0).batched(32)
    yield "a shuffled epoch of from_tokens", lambda: drain(loader), by_numpy


def tensors() -> Cases:
    a = RNG.normal(size=(30_000, 48)).astype(np.float32)
    x, columns = st.tensor(a), RNG.permutation(48)[:24]
    yield "x[:, columns]", lambda: x[:, columns], lambda: a[:, columns]
    v, labels = RNG.normal(size=30_000).astype(np.float32), RNG.integers(48, size=30_000)
    vector, indices = st.tensor(v), st.IndexTensor(labels)
    yield "x.T @ v", lambda: x.T @ vector, lambda: a.T @ v
    yield "x > 0", lambda: x > 0, lambda: a > 0
    yield "labels + 1", lambda: indices + 1, lambda: labels + 1
    c = a.view(np.complex64)
    z = st.ComplexTensor.from_array(c)
    yield "complex z * z", lambda: z * z, lambda: c * c
    yield "complex abs(z)", lambda: abs(z), lambda: abs(c)


def wave_by_numpy(text: str) -> Any:
    codes = np.frombuffer(text.encode("utf-32-le"), np.uint32)
    return np.fft.fft(codes / 1024 + np.sin(np.arange(1, len(codes) + 1) / len(codes)))


def waves() -> Cases:
    """Most lengths have a large prime factor, and need three transforms."""
    encoder = st.LanguageWaveEncoder(-1.0, 1.0)
    for length in 1500, 200_003:
        text = "".join(map(chr, RNG.integers(97, 123, length)))
        calls = partial(encoder.encode_wave, text), partial(wave_by_numpy, text)
        yield f"a wave of {length} characters", *calls


def wide_table(columns: int) -> Call:
    frame = frame_of(8, columns)
    return lambda: st.dataset.from_table(frame, "y", skip=list(frame)[:-1:2])


def combining_marks(count: int) -> Call:
    rows = {"x": [0.5, 1.5], "y": ["a" + "\u0301\u0316" * count, "b"]}
    return lambda: st.dataset.from_table(rows, "y")


def main() -> None:
    st.set_num_threads(1)
    with tempfile.TemporaryDirectory() as folder:
        for name, *calls in (*tables(Path(folder)), *tokens(Path(folder)), *tensors(), *waves()):
            own, peer = least_times(calls, 5)
            print(f"{name:36}{own / peer:6.2f}")

    growing: dict[Callable[[int], Call], int] = {wide_table: 800, combining_marks: 10_000}
    for make, size in growing.items():
        small, large = least_times([make(size), make(10 * size)], 3)
        print(f"{'growth of ' + make.__name__:36}{large / small:6.1f}")


if __name__ == "__main__":
    main()
