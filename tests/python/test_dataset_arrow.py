import gc
import threading
import time
import weakref

import pytest

import spiraltorch as st
from spiraltorch import dataset

pa = pytest.importorskip("pyarrow", reason="Arrow streams need a producer: pip install pyarrow")
ds, pq = pytest.importorskip("pyarrow.dataset"), pytest.importorskip("pyarrow.parquet")

NUMERIC = [pa.int8(), pa.int16(), pa.int32(), pa.int64(), pa.uint8(), pa.uint16(), pa.uint32()]
NUMERIC += [pa.uint64(), pa.float16(), pa.float32(), pa.float64()]


def whole(loader):
    [(x, y)] = loader.batched(10000)
    return x.tolist(), y.tolist()


def listed(batches):
    return [(x.tolist(), y.tolist()) for x, y in batches]


def doubled(x, y):
    return x * 2.0, y


def counted(count, chunk=3):
    """x is the row (i, i/2), y is -i, in record batches of `chunk` rows."""
    return (
        pa.table(
            {
                "x": pa.array([[i, i / 2] for i in range(count)], pa.list_(pa.float32(), 2)),
                "other": ["text"] * count,
                "y": pa.array([-i for i in range(count)], pa.int64()),
            }
        )
        .combine_chunks()
        .to_batches(max_chunksize=chunk)
    )


@pytest.mark.parametrize("type_", NUMERIC, ids=str)
def test_types_and_offsets(type_):
    values = pa.array([9, 9, 1, 0, 100, 2, 9], pa.float32()).cast(type_).slice(2, 4)
    truth = pa.array([True, True, False, True, True, False, False, True, True, True]).slice(5, 4)
    pairs = pa.FixedSizeListArray.from_arrays(
        pa.array([7, 7, *range(10)], pa.int32()).slice(2).cast(type_), 2
    ).slice(1, 4)
    table = pa.table({"v": values, "t": truth, "p": pairs})
    for source in (table, pa.RecordBatch.from_arrays([values, truth, pairs], ["v", "t", "p"])):
        x, y = whole(dataset.from_arrow(source, ["v", 1], "p"))
        assert x == [[1, 0], [0, 0], [100, 1], [2, 1]]
        assert y == [[2, 3], [4, 5], [6, 7], [8, 9]]
        x, _ = whole(dataset.from_arrow(source.slice(2, 2), 0, 0))
        assert x == [[100], [2]]


@pytest.mark.parametrize("depth", [0, 1, 8])
def test_a_new_stream_each_epoch(depth):
    table = pa.Table.from_batches(counted(20))
    twin = dataset.from_tensors(
        st.Tensor(20, 2, [v for i in range(20) for v in (i, i / 2)]),
        st.Tensor(20, 1, [-i for i in range(20)]),
    )
    loader = dataset.from_arrow(table, "x", "y").batched(3).prefetch(depth)
    for adapt in (
        lambda d: d,
        lambda d: d.shuffle(5, window=4),
        lambda d: d.skip(3).shard(1, 3).take(4),
        lambda d: d.map_batches(doubled),
    ):
        got, want = adapt(loader), adapt(twin.batched(3))
        assert listed(got) == listed(want)
    with pytest.raises(TypeError, match="length"):
        len(loader)
    with pytest.raises(TypeError, match="length"):
        loader.is_empty()
    assert (
        loader.num_batches() is None
        and repr(loader) == "DataLoader(num_samples=None, batch_size=3)"
    )
    with pytest.raises(ValueError, match="window"):
        loader.shuffle(1)
    with pytest.raises(ValueError, match="length"):
        loader.split(0.5)


def test_a_reader_gives_one_epoch():
    batches = counted(7)
    reader = pa.RecordBatchReader.from_batches(batches[0].schema, batches)
    loader = dataset.from_arrow(reader, "x", "y")
    assert next(iter(loader))[1].tolist() == [[0]]
    for again in (loader, loader.take(2), loader.prefetch(1)):
        with pytest.raises(ValueError, match="only once"):
            next(iter(again))


def test_batches_from_a_python_generator_are_drawn_by_the_producer():
    names = set()

    def generate():
        for batch in counted(12):
            names.add(threading.get_ident())
            yield batch
        raise KeyError("torn")

    reader = pa.RecordBatchReader.from_batches(counted(1)[0].schema, generate())
    batches = iter(dataset.from_arrow(reader, "x", "y").prefetch(2))
    for i in range(12):
        assert next(batches)[1].tolist() == [[-i]]
    with pytest.raises(OSError, match="torn"):
        next(batches)
    assert list(batches) == [] and threading.get_ident() not in names


def test_errors():
    def load(values, type_=None):
        return dataset.from_arrow(pa.table({"v": pa.array(values, type_)}), "v", "v")

    batches = iter(load([1, 2, None]))
    next(batches), next(batches)
    with pytest.raises(st.FormatError, match="column 0 'v': row 2: got null"):
        next(batches)
    assert list(batches) == []
    with pytest.raises(ValueError, match="null"):
        whole(load([[1, 2], [3, None]], pa.list_(pa.int8(), 2)))
    with pytest.raises(ValueError, match="null"):
        whole(load([[1, 2], None], pa.list_(pa.int8(), 2)))
    with pytest.raises(ValueError, match="dictionary"):
        dataset.from_arrow(pa.table({"v": pa.array([1, 2]).dictionary_encode()}), "v", "v")
    for values in (["a"], [["a"]], [None], [b"a"]):
        with pytest.raises(st.FormatError, match="got type"):
            load(values)
    with pytest.raises(st.FormatError, match="record batches"):
        dataset.from_arrow(pa.chunked_array([[1, 2]]), 0, 0)
    table = pa.table({"v": [1]})
    for columns in ("w", 1, -1):
        with pytest.raises(IndexError):
            dataset.from_arrow(table, columns, "v")
    with pytest.raises(ValueError, match="at least one column"):
        dataset.from_arrow(table, [], "v")
    with pytest.raises(TypeError, match="__arrow_c_stream__"):
        dataset.from_arrow([1, 2], 0, 0)
    assert list(dataset.from_arrow(table.slice(0, 0), "v", "v")) == []

    class Wrong:
        def __arrow_c_stream__(self):
            raise KeyError("mine")

    with pytest.raises(KeyError, match="mine"):
        dataset.from_arrow(Wrong(), 0, 0)


def test_sources_and_loaders_in_cycles_are_collected():
    class Source:
        def __init__(self):
            self.table = pa.Table.from_batches(counted(8))
            self.loader = dataset.from_arrow(self, "x", "y").batched(2)
            self.batches = iter(self.loader.prefetch(1))

        def __arrow_c_stream__(self, requested_schema=None):
            return self.table.__arrow_c_stream__(requested_schema)

    source = Source()
    gone = weakref.ref(source)
    assert len(list(source.loader)) == 4
    loader = source.loader
    del source
    gc.collect()
    assert gone() is not None and len(list(loader)) == 4
    del loader
    time.sleep(0.02)
    gc.collect()
    assert gone() is None


def test_memory_is_given_back():
    gc.collect()
    before = pa.total_allocated_bytes()
    table = pa.table({"v": pa.array(range(100000), pa.int64())})
    loader = dataset.from_arrow(table, "v", "v").batched(1000)
    assert sum(x.shape()[0] for x, _ in loader.prefetch(2)) == 100000
    batches = iter(loader.prefetch(2))
    next(batches)
    del table, batches, loader
    gc.collect()
    assert pa.total_allocated_bytes() == before


LISTS = [pa.list_, pa.large_list, pa.list_view, pa.large_list_view]


@pytest.mark.parametrize("list_of", LISTS)
def test_lists_of_equal_length_are_vectors(list_of):
    rows = [[i, i + 0.5, -i] for i in range(9)]
    grids = [[row[:2], row[1:]] for row in rows]
    table = pa.table(
        {
            "v": pa.array([[7.0], *rows], list_of(pa.float32())),
            "inside": pa.array([None, *grids], pa.list_(list_of(pa.float64()), 2)),
            "outside": pa.array([[], *grids], list_of(pa.list_(pa.float64(), 2))),
        }
    ).slice(1)
    for source in (table, pa.Table.from_batches(table.to_batches(max_chunksize=2))):
        x, y = whole(dataset.from_arrow(source, "v", ["inside", "outside"]))
        assert x == rows and y == [2 * (row[:2] + row[1:]) for row in rows]


@pytest.mark.parametrize("list_of", LISTS)
@pytest.mark.parametrize(
    ("odd", "message"),
    [([1], "a list of 1 elements, expected 2"), ([], "an empty list"), (None, "null")],
)
def test_a_list_of_another_length_is_named(list_of, odd, message):
    column = pa.chunked_array([[[1, 2], [3, 4]], [[5, 6], odd]], list_of(pa.int8()))
    with pytest.raises(st.FormatError, match=f"column 0 'v': row 3: got {message}"):
        whole(dataset.from_arrow(pa.table({"v": column}), "v", "v"))


def lazy_frame(path):
    polars = pytest.importorskip("polars")
    if not hasattr(polars.LazyFrame, "collect_batches"):
        pytest.skip("this Polars cannot stream a LazyFrame")
    return polars.scan_parquet(path)


PARQUET_SOURCES = {
    "path": lambda path: path,
    "str": str,
    "folder": lambda path: path.parent,
    "ParquetFile": lambda path: pq.ParquetFile(path),
    "dataset": lambda path: ds.dataset(path),
    "filtered dataset": lambda path: ds.dataset(path).filter(ds.field("y") < 1),
    "dataset in memory": lambda path: ds.dataset(pq.read_table(path)),
    "scanner": lambda path: ds.dataset(path).scanner(),
    "LazyFrame": lazy_frame,
    "function of a table": lambda path: lambda: pq.read_table(path),
    "function of a reader": lambda path: lambda: ds.dataset(path).scanner().to_reader(),
    "function of batches": lambda path: lambda: pq.ParquetFile(path).iter_batches(3),
}


@pytest.mark.parametrize("columns", [("x", "y"), (0, 2)])
@pytest.mark.parametrize("source", PARQUET_SOURCES)
def test_parquet_streams_for_several_epochs(tmp_path, source, columns):
    x, y = [[i, i / 2] for i in range(10)], [-i for i in range(10)]
    path = tmp_path / "vectors.parquet"
    pq.write_table(pa.table({"x": x, "other": ["text"] * 10, "y": y}), path, row_group_size=4)
    loader = dataset.from_arrow(PARQUET_SOURCES[source](path), *columns)
    for depth in (0, 2, 0):
        assert whole(loader.prefetch(depth)) == (x, [[value] for value in y])


def test_a_partitioned_folder_has_its_keys_as_columns(tmp_path):
    table = pa.table({"x": [[1, 2], [3, 4], [5, 6]], "y": [0, 1, 1]})
    pq.write_to_dataset(table, tmp_path, partition_cols=["y"])
    assert whole(dataset.from_arrow(tmp_path, "x", "y")) == (
        [[1, 2], [3, 4], [5, 6]],
        [[0], [1], [1]],
    )
    assert whole(dataset.from_arrow(tmp_path, "y", "y"))[0] == [[0], [1], [1]]
    with pytest.raises(IndexError, match="'z'"):
        dataset.from_arrow(tmp_path, "z", "y")


def test_a_batch_of_other_types_is_never_read_by_the_old_ones(tmp_path):
    path = tmp_path / "rows.parquet"
    pq.write_table(pa.table({"x": [1, 2]}), path)
    loader = dataset.from_arrow(path, "x", "x")
    pq.write_table(pa.table({"x": [0.5]}), path)
    with pytest.raises(st.FormatError, match=r"^\[from_arrow\] the columns changed"):
        whole(loader)
    assert whole(loader) == ([[0.5]], [[0.5]])
    with pytest.raises(TypeError, match="a function that returns"):
        dataset.from_arrow(lambda: [1, 2], 0, 0)


@pytest.mark.parametrize("name", ["rows/part.parquet", "rows"])
def test_a_relative_path_keeps_its_meaning_in_another_folder(tmp_path, monkeypatch, name):
    for folder, value in ("first", 1), ("second", 2):
        (tmp_path / folder / "rows").mkdir(parents=True)
        pq.write_table(pa.table({"x": [value]}), tmp_path / folder / "rows/part.parquet")
    monkeypatch.chdir(tmp_path / "first")
    loader = dataset.from_arrow(name, "x", "x")
    monkeypatch.chdir(tmp_path / "second")
    assert whole(loader) == whole(loader) == ([[1]], [[1]])


@pytest.mark.parametrize("depth", [0, 2])
@pytest.mark.parametrize("error", [KeyboardInterrupt, KeyError])
@pytest.mark.parametrize("source", ["path", "folder", "ParquetFile", "function of batches"])
def test_ctrl_c_and_errors_in_a_batch_keep_their_type(tmp_path, monkeypatch, source, error, depth):
    path = tmp_path / "rows.parquet"
    pq.write_table(pa.table({"x": [1, 2]}), path)
    read = pq.ParquetFile.iter_batches

    def interrupted(*arguments, **options):
        yield from read(*arguments, **options)
        raise error

    monkeypatch.setattr(pq.ParquetFile, "iter_batches", interrupted)
    with pytest.raises(error):
        whole(dataset.from_arrow(PARQUET_SOURCES[source](path), "x", "x").prefetch(depth))


def query(*orders):
    """A source whose passes have their ids in these orders."""
    passes = iter(orders)
    return dataset.from_arrow(lambda: pa.table({"id": list(next(passes))}), ["id"], ["id"])


def ids(loader):
    return [x.item() for x, _ in loader]


PARTS = {
    "take, skip": lambda rows: (rows.take(80), rows.skip(80)),
    "skip, take": lambda rows: (rows.skip(80), rows.take(80)),
    "with a gap": lambda rows: (rows.take(71), rows.skip(85).prefetch(2)),
    "shuffled": lambda rows: (rows.shuffle(0, 9).take(80), rows.shuffle(0, 9).skip(80)),
    "shards": lambda rows: (rows.shard(0, 2), rows.shard(1, 2)),
}


@pytest.mark.parametrize("parts", PARTS)
def test_parts_of_a_query_never_overlap(parts):
    order = list(range(100))
    first, second = PARTS[parts](query(order, order))
    assert not set(ids(first)) & set(ids(second))

    swapped = [{70: 91, 91: 70}.get(i, i) for i in order]
    first, second = PARTS[parts](query(order, swapped))
    ids(first)
    with pytest.raises(st.InvalidArgument, match="row 70 .* may overlap. Sort the query"):
        ids(second)


def test_a_stream_may_grow_and_an_undivided_one_may_change():
    rows = query(range(4), range(6)).skip(2)
    assert (ids(rows), ids(rows)) == ([2, 3], [2, 3, 4, 5])
    rows = query(range(4), range(5, 9), range(9, 11))
    assert (ids(rows.take(2)), ids(rows.take(2)), ids(rows)) == ([0, 1], [5, 6], [9, 10])
