"""Files in Fortran order, other libraries' readers, and folders that grow."""

import pathlib

import numpy as np
import pytest

from spiraltorch import dataset

ORDERS = {
    "plain": lambda loader: loader,
    "mapped": lambda loader: loader.map(lambda x, y: (x, y)),
    "shuffled": lambda loader: loader.shuffle(1),
    "window": lambda loader: loader.shuffle(1, window=100),
    "part": lambda loader: loader.skip(7).take(900),
    "shard": lambda loader: loader.shard(1, 3),
}


def saved(folder, shape, dtype):
    x = np.arange(np.prod(shape)).reshape(shape).astype(dtype)
    np.save(folder / "c.npy", x)
    np.save(folder / "fortran.npy", np.asfortranarray(x))
    np.save(folder / "y.npy", np.arange(len(x)))
    return x.reshape(len(x), -1).astype(np.float32)


@pytest.mark.parametrize("order", ORDERS)
@pytest.mark.parametrize(
    ("shape", "dtype"),
    [((1000, 70), "<f4"), ((1000, 5, 7), ">f8"), ((70_000, 2), "<f4"), ((999, 3), "u1")],
)
def test_a_file_in_fortran_order_gives_the_batches_of_one_in_c_order(tmp_path, order, shape, dtype):
    rows = saved(tmp_path, shape, dtype)
    in_c, in_fortran = (
        list(ORDERS[order](dataset.from_npy(tmp_path / name, tmp_path / "y.npy")).batched(333))
        for name in ("c.npy", "fortran.npy")
    )
    assert [y.data() for _, y in in_fortran] == [y.data() for _, y in in_c] != []
    for x, y in in_fortran:
        assert np.array_equal(x.numpy(), rows.reshape(shape)[y.numpy().astype(int).ravel()])


def read_calls():
    if not (counters := pathlib.Path("/proc/self/io")).exists():
        pytest.skip("this system does not count a process's reads")
    return int(counters.read_text().partition("syscr:")[2].split()[0])


@pytest.mark.parametrize("order", ORDERS)
def test_a_file_in_fortran_order_is_read_in_blocks(tmp_path, order):
    saved(tmp_path, (1000, 70), "<f4")
    loader = ORDERS[order](dataset.from_npy(tmp_path / "fortran.npy", tmp_path / "y.npy"))
    before = read_calls()
    assert len(list(loader.batched(8))) > 40
    assert read_calls() - before < 4 * 70  # each column for the first batch, and for the rest


def test_a_function_may_return_any_librarys_reader():
    pa = pytest.importorskip("pyarrow")
    table = pa.table({"a": [1.0, 2.0], "y": [3.0, 4.0]})

    class Reader:  # with the methods of arro3's, which Delta Lake returns
        schema = object()

        def __arrow_c_stream__(self, requested_schema=None):
            return table.__arrow_c_stream__(requested_schema)

        def read_next_batch(self):
            raise NotImplementedError

    for source in (lambda: Reader(), Reader()):
        loader = dataset.from_arrow(source, "a", "y").batched(2)
        epochs = [(x.data(), y.data()) for _ in range(2) for x, y in loader]
        assert epochs == [([1, 2], [3, 4])] * 2


def test_a_folder_is_listed_when_its_epoch_starts(tmp_path):
    pa, parquet = pytest.importorskip("pyarrow"), pytest.importorskip("pyarrow.parquet")
    parquet.write_table(pa.table({"a": [0]}), tmp_path / "0.parquet")
    loader = dataset.from_arrow(tmp_path, "a", "a")
    for count in (1, 2):
        parquet.write_table(pa.table({"a": [count]}), tmp_path / f"{count}.parquet")
        assert [x.item() for x, _ in loader] == list(range(count + 1))
