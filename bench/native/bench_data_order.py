"""Times a .npy file in Fortran order beside one in C order: python bench/native/bench_data_order.py

Each file has 64 MB. Times are process time of whole epochs in batches of 32 with a warm cache, the
best of rounds that take turns.
"""

from __future__ import annotations

import itertools
import tempfile
import time
from collections.abc import Callable
from pathlib import Path

import numpy as np

from spiraltorch import dataset

FILE_BYTES, BATCH, ROUNDS = 64_000_000, 32, 3
TABLES = [(32, "float32"), (784, "float32"), (784, "float64"), (4096, "float32")]
ORDERS: dict[str, Callable[[dataset.DataLoader], dataset.DataLoader]] = {
    "plain": lambda loader: loader,
    "mapped": lambda loader: loader.map(lambda x, y: (x, y)),
    "window of 1,000": lambda loader: loader.shuffle(1, window=1000),
    "shuffled": lambda loader: loader.shuffle(1),
}


def compare(folder: Path, cols: int, dtype: str) -> None:
    rows = FILE_BYTES // (cols * np.dtype(dtype).itemsize)
    x = np.random.default_rng(1).random((rows, cols)).astype(dtype)
    np.save(folder / "c.npy", x)
    np.save(folder / "fortran.npy", np.asfortranarray(x))
    np.save(folder / "y.npy", x[:, 0])

    for name, order in ORDERS.items():
        best = {"c.npy": float("inf"), "fortran.npy": float("inf")}
        for _, file in itertools.product(range(ROUNDS), best):
            loader = order(dataset.from_npy(folder / file, folder / "y.npy")).batched(BATCH)
            start = time.process_time()
            for _batch in loader:
                pass
            best[file] = min(best[file], (time.process_time() - start) / rows * 1e6)
        in_c, in_fortran = best.values()
        print(
            f"{cols:4} {dtype} {name:16} C {in_c:6.2f} µs a row, Fortran {in_fortran:6.2f} µs, "
            f"{in_fortran / in_c:5.1f} times",
            flush=True,
        )


def main() -> None:
    with tempfile.TemporaryDirectory() as temporary:
        for cols, dtype in TABLES:
            compare(Path(temporary), cols, dtype)


if __name__ == "__main__":
    main()
