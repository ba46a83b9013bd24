"""Tables of a hierarchy beside pandas and DuckDB, and classification on Spark and Dask.

python bench/taxonomy/bench_frames.py tables [--nodes 1000000]
python bench/taxonomy/bench_frames.py clusters [--rows 1000000]

`tables` reports CPU seconds on one thread, from a loaded hierarchy or table of edges to a data
frame, and the memory that writing adds (Linux). `clusters` reports rows per second of wall time.
"""

# mypy: disable-error-code="import-untyped, import-not-found, no-untyped-call"

import argparse
import os
import pathlib
import pickle
import re
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from typing import Any

import numpy as np
import pandas as pd

from spiraltorch import Hierarchy, PathClassifier

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "common"))
from timing import timed

LEVELS = 8
CLOSURE = """
WITH RECURSIVE closure(ancestor, descendant, distance) AS (
  SELECT id, id, 0 FROM edges
  UNION ALL
  SELECT parent, descendant, distance + 1 FROM closure JOIN edges ON id = ancestor
  WHERE parent IS NOT NULL)
SELECT * FROM closure"""


def random_edges(nodes: int) -> pd.DataFrame:
    """Levels grow by a constant factor, and each node has a random parent in the level above."""
    rng = np.random.default_rng(0)
    ends = np.geomspace(1, nodes, LEVELS).round().astype(int)
    starts = [0, *ends[:-1]]
    parents: list[str | None] = [None]
    for above, start, end in zip(starts, starts[1:], ends[1:], strict=False):
        parents += [f"n{i}" for i in rng.integers(above, start, end - start)]
    ids = range(nodes)
    labels = [f"Category {i}" for i in ids]
    return pd.DataFrame({"id": [f"n{i}" for i in ids], "label": labels, "parent": parents})


def merges_upwards(edges: pd.DataFrame) -> pd.DataFrame:
    """The usual recipe: join all rows with their next ancestor, then align the levels."""
    rows = edges.rename(columns={"label": 0})
    while rows["parent"].notna().any():
        above = edges.set_axis(["key", len(rows.columns) - 2, "parent"], axis=1)
        rows = rows.rename(columns={"parent": "key"}).merge(above, "left", on="key")
        rows = rows.drop(columns="key")
    rows["depth"] = rows.drop(columns=["id", "parent"]).notna().sum(axis=1) - 1
    table = pd.concat(
        part[["id", "depth", *range(depth + 1)]].rename(
            columns={i: f"level_{depth + 1 - i}" for i in range(depth + 1)}
        )
        for depth, part in rows.groupby("depth")
    )
    return table.assign(is_leaf=~table["id"].isin(edges["parent"].dropna().unique()))


def merges_downwards(edges: pd.DataFrame) -> pd.DataFrame:
    """A faster recipe: join only the rows of the last level with their children."""
    level, parts = edges[edges["parent"].isna()], list[pd.DataFrame]()
    while len(level):
        level = level.drop(columns="parent").rename(columns={"label": f"level_{len(parts) + 1}"})
        parts.append(level.assign(depth=len(parts)))
        level = level.rename(columns={"id": "parent"}).merge(edges, on="parent")
    table = pd.concat(parts)
    return table.assign(is_leaf=~table["id"].isin(edges["parent"].dropna().unique()))


def added_memory(call: Callable[[], Any]) -> float:
    """The MB by which a call raises the resident memory at its peak."""

    def status(key: str) -> int:
        return int(re.findall(rf"{key}:\s+(\d+)", pathlib.Path("/proc/self/status").read_text())[0])

    pathlib.Path("/proc/self/clear_refs").write_text("5")
    before = status("VmRSS")
    call()
    return (status("VmHWM") - before) / 1e3


def compare(name: str, own: Callable[[], Any], peers: dict[str, Callable[[], Any]]) -> None:
    seconds, table = timed(own)
    print(f"{name}: {len(table):,} rows in {seconds:.2f} s")
    expected = pd.util.hash_pandas_object(table, index=False).sum()
    for peer, call in peers.items():
        other, result = timed(call)
        result = result[table.columns].astype(table.dtypes)
        assert pd.util.hash_pandas_object(result, index=False).sum() == expected
        print(f"  {peer}: {other:.2f} s, {other / seconds:.1f} times as long")


def tables(nodes: int, folder: pathlib.Path) -> None:
    import duckdb

    for layers in (14, 20):  # each node has both nodes of the layer above as parents
        dag = Hierarchy.from_edges(
            [(f"{a}{i + 1}", f"{b}{i}") for i in range(layers - 1) for a in "ab" for b in "ab"]
        )
        path = folder / "levels.csv"
        memory = added_memory(lambda: dag.write(path, layout="levels"))  # noqa: B023
        print(f"writing {path.stat().st_size / 1e6:.0f} MB of levels adds {memory:.1f} MB")

    edges = random_edges(nodes)
    h = Hierarchy.read(edges)
    compare(
        "levels",
        lambda: h.to_pandas("levels"),
        {f.__name__: lambda f=f: f(edges) for f in (merges_upwards, merges_downwards)},  # type: ignore[misc]
    )
    database = duckdb.connect(config={"threads": 1})
    database.from_df(edges).create("edges")
    compare(
        "closure", lambda: h.to_pandas("closure"), {"DuckDB": lambda: database.sql(CLOSURE).df()}
    )
    alone, _ = timed(lambda: database.sql(f"CREATE TABLE c AS {CLOSURE}"))
    print(f"  DuckDB into a table of its own: {alone:.2f} s")


def products(rows: int) -> tuple[PathClassifier, pd.DataFrame]:
    """Titles of six random words, and a classifier of 100 classes by their first word."""
    words = np.random.default_rng(0).integers(5000, size=(rows, 6))
    titles = [" ".join(f"w{word}" for word in row) for row in words.tolist()]
    labels = [f"group {word % 10} > class {word % 100}" for word in words[:20_000, 0]]
    model = PathClassifier()
    model.fit(titles[:20_000], labels)
    return model, pd.DataFrame({"id": range(rows), "title": titles})


def classify(part: pd.DataFrame, model: PathClassifier) -> pd.DataFrame:
    found = model.predict_many(part["title"]).to_pandas()
    return part[["id"]].assign(path=found["path"].array, confidence=found["confidence"].array)


def on_spark(model: PathClassifier, source: str, out: str) -> float:
    from pyspark.sql import SparkSession

    os.environ["PYSPARK_PYTHON"] = sys.executable
    builder = SparkSession.builder.master("local[2]").config("spark.ui.enabled", "false")
    builder = builder.config("spark.driver.host", "127.0.0.1")
    with builder.config("spark.driver.bindAddress", "127.0.0.1").getOrCreate() as spark:
        shared = spark.sparkContext.broadcast(model)

        def batches(parts: Iterator[pd.DataFrame]) -> Iterator[pd.DataFrame]:
            return (classify(part, shared.value) for part in parts)

        rows = spark.read.parquet(source).mapInPandas(
            batches, "id long, path string, confidence double"
        )
        rows.write.parquet(out)  # starts the workers
        return timed(lambda: rows.write.parquet(out, mode="overwrite"), clock=time.perf_counter)[0]


def on_dask(model: PathClassifier, source: str, out: str) -> float:
    import dask.dataframe as dd
    from dask.distributed import Client

    with Client(n_workers=2, threads_per_worker=1, dashboard_address="127.0.0.1:0") as client:
        shared = client.scatter(model, broadcast=True)
        meta = {"id": "int64", "path": "str", "confidence": "float64"}
        rows = dd.read_parquet(source).map_partitions(classify, shared, meta=meta)
        rows.to_parquet(out, write_index=False)
        return timed(lambda: rows.to_parquet(out, write_index=False), clock=time.perf_counter)[0]


def clusters(rows: int, folder: pathlib.Path) -> None:
    model, table = products(rows)
    (source := folder / "products").mkdir()
    for i, positions in enumerate(np.array_split(range(rows), 8)):
        table.iloc[positions].to_parquet(source / f"{i}.parquet", index=False)
    seconds, expected = timed(lambda: classify(table, model), clock=time.perf_counter)
    print(f"model: {len(pickle.dumps(model)) / 1e6:.0f} MB")
    print(f"one thread, in memory: {rows / seconds:,.0f} rows/s")
    for run in (on_dask, on_spark):
        seconds = run(model, str(source), out := str(folder / run.__name__))
        pd.testing.assert_frame_equal(
            pd.read_parquet(out).sort_values("id", ignore_index=True),
            expected,
            check_exact=True,
            check_dtype=False,
        )
        print(f"{run.__name__}, two workers, Parquet to Parquet: {rows / seconds:,.0f} rows/s")


if __name__ == "__main__":
    os.environ["SPIRALTORCH_NUM_THREADS"] = "1"
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("part", choices=["tables", "clusters"])
    parser.add_argument("--nodes", "--rows", type=int, default=1_000_000, dest="size")
    args = parser.parse_args()
    with tempfile.TemporaryDirectory() as name:
        {"tables": tables, "clusters": clusters}[args.part](args.size, pathlib.Path(name))
