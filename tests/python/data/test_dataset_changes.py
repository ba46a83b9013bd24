"""Loaders whose files change between epochs, and epochs that end early."""

import gzip
import json
import os

import numpy as np
import pytest

import spiraltorch as st
from spiraltorch import dataset


def csv_text(rows, order):
    lines = [order, *([str(row["aby".index(name)]) for name in order] for row in rows)]
    return "".join(",".join(line) + "\n" for line in lines)


def write(kind, path, rows, variant=False):
    """Rows (a, b, y). The variant stores the same values under another header."""
    order = "yab" if variant else "aby"
    if kind == "npy":
        x = np.array(rows, np.float64 if variant else np.float32)
        for file, part in ((path, x[:, :2]), (f"{path}.y", x[:, 2])):
            with open(file, "wb") as out:
                np.save(out, np.asfortranarray(part) if variant else part)
    elif kind == "jsonl":
        records = ({"input": row[:2], "target": row[2]} for row in rows)
        path.write_text(
            "".join(json.dumps(r, indent=0 if variant else None) + "\n" for r in records)
        )
    elif kind == "parquet":
        pd = pytest.importorskip("pandas")
        pd.DataFrame(rows, columns=list("aby"))[list(order)].to_parquet(path)
    else:
        text = csv_text(rows, order).encode()
        path.write_bytes(gzip.compress(text) if kind == "gzip" else text)


def load(kind, path):
    if kind == "npy":
        return dataset.from_npy(path, f"{path}.y")
    if kind == "jsonl":
        return dataset.from_jsonl(path)
    return (dataset.from_arrow if kind == "parquet" else dataset.from_csv)(path, ["a", "b"], "y")


def numbered(count, first=0):
    return [[i, 100 + i, 200 + i] for i in range(first, first + count)]


def rows_of(loader):
    batches = loader.batched(4)
    return sorted(row for b in batches for row in np.column_stack(b[:2]).tolist())


SIZED = ["csv", "gzip", "jsonl", "npy"]


@pytest.mark.parametrize("count", [3, 6, 12])
@pytest.mark.parametrize("order", ["as stored", "shuffled", "prefetched"])
@pytest.mark.parametrize("kind", [*SIZED, "parquet"])
def test_each_epoch_reads_the_present_file(tmp_path, kind, order, count):
    path = tmp_path / "data"
    write(kind, path, numbered(6))
    loader = load(kind, path)
    if order != "as stored":
        loader = loader.shuffle(1, window=4 if kind == "parquet" else None)
    loader = loader.prefetch(2 if order == "prefetched" else 0)
    assert rows_of(loader) == numbered(6)
    write(kind, path, numbered(count, 1), variant=True)
    assert rows_of(loader) == numbered(count, 1)
    assert kind == "parquet" or len(loader) == count


def test_a_file_that_is_replaced_deleted_or_left_behind(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    write("csv", tmp_path / "data", numbered(3))
    loader = load("csv", "data").shuffle(1)
    (tmp_path / "other").mkdir()
    monkeypatch.chdir(tmp_path / "other")
    write("csv", tmp_path / "other" / "data", numbered(5), variant=True)
    assert rows_of(loader) == numbered(3)
    os.replace("data", tmp_path / "data")
    assert rows_of(loader) == numbered(5)
    os.remove(tmp_path / "data")
    assert rows_of(loader) == numbered(5)


def test_columns_that_no_longer_fit_are_an_error(tmp_path):
    path = tmp_path / "data"
    write("csv", path, numbered(3))
    loader = load("csv", path)
    path.write_text("a,c,y\n1,2,3\n")
    for _ in range(2):
        with pytest.raises(IndexError, match="'b'"):
            rows_of(loader)
    write("csv", path, numbered(2))
    assert rows_of(loader) == numbered(2)


PARTS = {
    "split": lambda loader: loader.split(0.5, seed=3),
    "holdout": lambda loader: loader.holdout(0.5, stratify=False),
    "take and skip": lambda loader: (loader.shuffle(3).take(5), loader.shuffle(3).skip(5)),
    "take and skip after a window": lambda loader: (
        loader.shuffle(3, window=20).take(5),
        loader.shuffle(3, window=20).skip(5),
    ),
    "shards": lambda loader: (loader.shard(0, 2), loader.shard(1, 2)),
}


@pytest.mark.parametrize("divide", PARTS)
@pytest.mark.parametrize("kind", SIZED)
def test_no_row_moves_to_another_part(tmp_path, kind, divide):
    path = tmp_path / "data"
    write(kind, path, numbered(10))
    parts = PARTS[divide](load(kind, path))
    before = [rows_of(part) for part in parts]
    write(kind, path, numbered(17))
    with pytest.warns(RuntimeWarning, match="17 rows now, but had 10 .* left out"):
        assert [rows_of(part) for part in parts] == before
    write(kind, path, numbered(4))
    with pytest.raises(ValueError, match="4 rows now, but had 10"):
        rows_of(parts[1])


@pytest.mark.parametrize("number", [int, float])
def test_a_new_class_is_not_read_as_true(tmp_path, number):
    write("parquet", tmp_path / "1.parquet", [[0, 0, False], [1, 0, True]])
    write("parquet", tmp_path / "2.parquet", [[2, 0, number(0)], [3, 0, number(1)]])
    loader = load("parquet", tmp_path)
    assert [y for _, _, y in rows_of(loader)] == [0, 1, 0, 1]
    write("parquet", tmp_path / "3.parquet", [[4, 0, number(2)]])
    with pytest.raises(st.FormatError, match=r"3\.parquet, column 'y': got numbers other than"):
        rows_of(loader)


@pytest.mark.parametrize("depth", [0, 2])
def test_stop_iteration_in_map_does_not_end_the_epoch(depth):
    noise = iter(range(25))

    def add_noise(x, y):
        return x + next(noise), y

    loader = dataset.from_tensors(st.Tensor(100, 1), st.Tensor(100, 1)).map(add_noise)
    with pytest.raises(RuntimeError, match="raised StopIteration"):
        list(loader.batched(10).prefetch(depth))


@pytest.mark.skipif(not hasattr(os, "fork"), reason="needs fork")
@pytest.mark.filterwarnings("ignore:.*fork")
def test_a_forked_child_leaves_the_parents_place_in_a_compressed_file(tmp_path):
    path = tmp_path / "data"
    rows = np.random.default_rng(0).integers(0, 10**6, (60_000, 3)).tolist()
    write("gzip", path, rows)
    batches = iter(load("gzip", path).batched(1000))
    next(batches)
    if (child := os.fork()) == 0:
        try:
            list(batches)
        finally:
            os._exit(0)
    os.waitpid(child, 0)
    assert [y for _, targets in batches for [y] in targets.tolist()] == [r[2] for r in rows[1000:]]
