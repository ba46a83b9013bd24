"""Times a large table from CSV against .npy: bench_table_rows.py [--rows N]; 10 million by default.

Prints the seconds of each epoch, in order and shuffled, and the most memory that the process had.
"""

import argparse
import os
import resource
import tempfile
import time

import numpy as np

import spiraltorch as st

COLUMNS = 8


def write(folder: str, rows: int) -> tuple[str, str, str]:
    """The same numbers as CSV and as two .npy files: 100,000 rows, again and again."""
    table, inputs, targets = (os.path.join(folder, n) for n in ("table.csv", "x.npy", "y.npy"))
    count = min(rows, 100_000)
    part = np.random.default_rng(0).integers(-9999, 9999, (count, COLUMNS))
    labels = (part.sum(1) > 0).astype(int)
    text = "".join(
        ",".join([f"{v / 100}" for v in row]) + f",{label}\n"
        for row, label in zip(part.tolist(), labels.tolist(), strict=True)
    )
    x = np.lib.format.open_memmap(inputs, "w+", np.float32, (rows, COLUMNS))
    y = np.lib.format.open_memmap(targets, "w+", np.float32, (rows, 1))
    with open(table, "w", encoding="utf-8") as file:
        file.write(",".join([f"c{i}" for i in range(COLUMNS)] + ["y"]) + "\n")
        for first in range(0, rows, count):
            file.write(text)
            x[first : first + count] = part / 100
            y[first : first + count, 0] = labels
    return table, inputs, targets


def epoch(loader: st.dataset.DataLoader) -> float:
    """Seconds of a pass over batches of 1024."""
    begin = time.perf_counter()
    for _ in loader.batched(1024):
        pass
    return time.perf_counter() - begin


def memory() -> float:
    """Most MiB that were resident, pages of files among them."""
    return resource.getrusage(resource.RUSAGE_SELF).ru_maxrss / 1024


def main() -> None:
    """Prints both figures of one run."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--rows", type=int, default=10_000_000)
    rows = parser.parse_args().rows
    if rows > 100_000 and rows % 100_000 != 0:
        parser.error(f"--rows: got {rows}, expected a multiple of 100000")
    with tempfile.TemporaryDirectory() as folder:
        child = os.fork()  # what writing takes is not counted
        if child == 0:
            write(folder, rows)
            os._exit(0)
        os.waitpid(child, 0)
        csv, x, y = (os.path.join(folder, name) for name in ("table.csv", "x.npy", "y.npy"))
        begin = time.perf_counter()
        loader = st.dataset.from_table(csv, "y").loader()
        print(
            f"reading the table once: {time.perf_counter() - begin:.1f} s, {memory():.0f} MiB",
            flush=True,
        )
        stored = st.dataset.from_npy(x, y)
        for name in ("in order", "in order", "in order", "shuffled"):
            shuffled = name == "shuffled"
            a, b = (epoch(d.shuffle(1) if shuffled else d) for d in (loader, stored))
            print(f"epoch {name}: table {a:.2f} s, .npy {b:.2f} s", flush=True)
        print(f"most memory: {memory():.0f} MiB")


if __name__ == "__main__":
    main()
