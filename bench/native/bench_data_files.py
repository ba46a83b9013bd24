"""Times loaders over files beside NumPy's memory map: python bench/native/bench_data_files.py

It writes a .npy file and, where pyarrow is installed, a Parquet file, each of 500 MB. Times are
process time of whole epochs with a warm cache, the best of rounds that take turns. Memory is the
growth of the peak in a process of its own, on Linux.
"""

from __future__ import annotations

import importlib
import importlib.util
import multiprocessing
import sys
import tempfile
from collections.abc import Callable, Iterable
from functools import partial
from pathlib import Path
from typing import Any

import numpy as np

from spiraltorch import dataset

sys.path.append(str(Path(__file__).resolve().parents[1] / "common"))
from timing import least_times

ROWS, COLS, BATCH = 3_900_000, 32, 256
ROUNDS = 3


def write(folder: Path) -> None:
    x, y = np.random.default_rng(1).random((ROWS, COLS), np.float32), np.zeros(ROWS, np.float32)
    np.save(folder / "x.npy", x)
    np.save(folder / "y.npy", y)
    np.save(folder / "fortran.npy", np.asfortranarray(x))
    if importlib.util.find_spec("pyarrow"):
        pa, parquet = map(importlib.import_module, ("pyarrow", "pyarrow.parquet"))
        vectors = pa.ListArray.from_arrays(np.arange(ROWS + 1, dtype=np.int32) * COLS, x.ravel())
        (folder / "parquet").mkdir()
        parquet.write_table(pa.table({"x": vectors, "y": y}), folder / "parquet" / "0.parquet")


def indexed(folder: Path, name: str) -> Iterable[Any]:
    x, y = (np.asarray(np.load(folder / file, mmap_mode="r")) for file in (name, "y.npy"))
    order = np.random.default_rng(1).permutation(ROWS)[: ROWS // BATCH * BATCH]
    return ((x[part], y[part]) for part in order.reshape(-1, BATCH))


def npy(folder: Path, name: str) -> dataset.DataLoader:
    return dataset.from_npy(folder / name, folder / "y.npy").batched(BATCH)


def parquet(path: Path) -> dataset.DataLoader:
    return dataset.from_arrow(path, "x", "y").batched(BATCH)


CASES: dict[str, Callable[[Path], Iterable[Any]]] = {
    "NumPy, shuffled": lambda folder: indexed(folder, "x.npy"),
    ".npy, shuffled": lambda folder: npy(folder, "x.npy").shuffle(1),
    ".npy": lambda folder: npy(folder, "x.npy"),
    "NumPy, Fortran order, shuffled": lambda folder: indexed(folder, "fortran.npy"),
    ".npy, Fortran order, shuffled": lambda folder: npy(folder, "fortran.npy").shuffle(1),
    ".npy, Fortran order": lambda folder: npy(folder, "fortran.npy"),
    "Parquet file": lambda folder: parquet(folder / "parquet" / "0.parquet"),
    "Parquet folder": lambda folder: parquet(folder / "parquet"),
}


def epoch(name: str, folder: Path) -> None:
    for _ in CASES[name](folder):
        pass


def peak_megabytes() -> float:
    lines = Path("/proc/self/status").read_text(encoding="utf-8").splitlines()
    return next(int(line.split()[1]) for line in lines if line.startswith("VmHWM")) / 1000


def added_memory(name: str, folder: Path) -> float:
    """Of an epoch, without that of importing pyarrow."""
    if name.startswith("Parquet"):
        importlib.import_module("pyarrow.dataset")
    before = peak_megabytes()
    epoch(name, folder)
    return peak_megabytes() - before


def main() -> None:
    with tempfile.TemporaryDirectory() as temporary:
        folder = Path(temporary)
        write(folder)
        names = [name for name in CASES if "Parquet" not in name or (folder / "parquet").exists()]
        times = least_times([partial(epoch, name, folder) for name in names], ROUNDS)

        for name, seconds in zip(names, times, strict=True):
            with multiprocessing.get_context("spawn").Pool(1) as pool:
                memory = pool.apply(added_memory, (name, folder))
            print(
                f"{name:32} {1e-6 * ROWS / seconds:6.2f} million rows a second, "
                f"{seconds / times[0]:5.1f} times the first, {memory:4.0f} MB",
                flush=True,
            )


if __name__ == "__main__":
    main()
