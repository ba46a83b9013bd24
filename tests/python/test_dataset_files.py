import base64
import gzip
import json
import lzma
import os
import resource
import subprocess
import sys

import pytest

import spiraltorch as st
from spiraltorch import dataset


@pytest.fixture(scope="module")
def golden(root):
    with open(root / "tests" / "golden" / "learning.json", encoding="utf-8") as file:
        return json.load(file)


def whole(loader):
    [(x, y)] = loader.batched(1000)
    return x.tolist(), y.tolist()


@pytest.mark.parametrize("depth", [0, 2])
def test_golden_files(golden, tmp_path, depth):
    case = golden["csv"]
    path = tmp_path / "a.csv"
    path.write_bytes(case["text"].encode())
    loader = dataset.from_csv(path, case["inputs"], case["targets"], case["delimiter"])
    assert whole(loader.prefetch(depth)) == (case["input"], case["target"])
    assert whole(dataset.from_csv(str(path), 2, "label")) == (
        [row[1:] for row in case["input"]],
        case["target"],
    )
    case = golden["jsonl"]
    path = tmp_path / "a.jsonl"
    path.write_bytes(case["text"].encode())
    assert whole(dataset.from_jsonl(path).prefetch(depth)) == (case["input"], case["target"])
    for case in golden["npy"]:
        path = tmp_path / "a.npy"
        path.write_bytes(base64.b64decode(case["base64"]))
        inputs, targets = whole(dataset.from_npy(path, path).prefetch(depth))
        assert st.tensor(inputs).reshape(len(inputs), -1).tolist() == case["rows"]
        assert targets == inputs


def test_npy_types(tmp_path):
    np = pytest.importorskip("numpy")
    for name in ["b1", "i1", "i2", "i4", "i8", "u1", "u2", "u4", "u8", "f2", "f4", "f8", "f16"]:
        if not hasattr(np, "float128") and name == "f16":
            continue
        for order in "<>":
            for version in ((1, 0), (2, 0), (3, 0)):
                values = np.array([[0, 1, 100], [2, 3, 0.5]]).astype(order + name)
                with open(tmp_path / "a.npy", "wb") as file:
                    np.lib.format.write_array(file, values, version=version)
                x, _ = whole(dataset.from_npy(tmp_path / "a.npy", tmp_path / "a.npy"))
                assert x == values.astype("f4").tolist(), values.dtype
    halves = np.arange(65536, dtype="u2").view("f2")
    np.save(tmp_path / "half.npy", halves)
    [(x, _)] = dataset.from_npy(tmp_path / "half.npy", tmp_path / "half.npy").batched(65536)
    assert np.array_equal(np.asarray(x), halves.astype("f4"), equal_nan=True)
    cube = np.arange(60, dtype="f4").reshape(3, 4, 5)
    np.save(tmp_path / "f.npy", np.asfortranarray(cube))
    x, _ = whole(dataset.from_npy(tmp_path / "f.npy", tmp_path / "f.npy"))
    assert x == cube.tolist()
    np.save(tmp_path / "c.npy", np.ones((2, 3), "c8"))
    np.save(tmp_path / "empty.npy", np.ones((0, 3)))
    with pytest.raises(st.FormatError, match=r"c\.npy"):
        dataset.from_npy(tmp_path / "c.npy", tmp_path / "c.npy")
    assert dataset.from_npy(tmp_path / "empty.npy", tmp_path / "empty.npy").is_empty()


def test_packed_and_encoded_files(tmp_path):
    rows = [[i / 4, -i] for i in range(900)]
    text = "x;y\n" + "".join(f"{x};{y}\n" for x, y in rows)
    zstd = pytest.importorskip("pyarrow").compress(text.encode(), "zstd", asbytes=True)
    files = {
        "a.csv.gz": gzip.compress(text.encode()),
        "a.csv.xz": lzma.compress(text.encode()),
        "a.csv.zst": zstd,
        "zstd by another name.csv": zstd,
        "a.txt": text.encode("utf-16"),
    }
    for name, content in files.items():
        path = tmp_path / name
        path.write_bytes(content)
        loader = dataset.from_csv(path, ["x"], ["y"])
        x, y = whole(loader)
        assert [a + b for a, b in zip(x, y, strict=True)] == rows, name
        assert len(loader) == 900
        shuffled = [a.item() for a, _ in loader.shuffle(1)]
        assert shuffled != [r[0] for r in rows] and sorted(shuffled) == [r[0] for r in rows]
    path.write_text("größe,y\n1,2\n", encoding="cp850")
    assert whole(dataset.from_csv(path, "größe", "y", encoding="cp850")) == ([[1]], [[2]])
    with pytest.raises(ValueError, match="klingon"):
        dataset.from_csv(path, 0, 1, encoding="klingon")


def test_a_pipe_is_read_more_than_once(tmp_path):
    source = """
import spiraltorch as st
loader = st.dataset.from_csv("-", "x", "y")
print([[x.item() for x, _ in loader] for _ in range(2)], len(loader))
"""
    done = subprocess.run(
        [sys.executable, "-c", source],
        input="x,y\n1,2\n3,4\n",
        capture_output=True,
        text=True,
        timeout=60,
    )
    assert done.stdout == "[[1.0, 3.0], [1.0, 3.0]] 2\n", done.stderr


def test_a_header_of_numbers_is_warned_of(tmp_path):
    path = tmp_path / "a.csv"
    path.write_text("0.5,1.25\n3,4\n")
    with pytest.warns(RuntimeWarning, match="header=False reads it"):
        assert len(dataset.from_csv(path, 0, 1)) == 1
    assert len(dataset.from_csv(path, 0, 1, header=False)) == 2


def test_tables_as_people_write_them(tmp_path):
    """The tables that from_csv can read without asking what a column is."""

    def read(text, inputs, targets, **options):
        path = tmp_path / "a.csv"
        path.write_text(text, encoding="utf-8")
        x, y = whole(dataset.from_csv(path, inputs, targets, **options))
        return [[round(v, 6) for v in row] for row in x], y

    money = 'price,share,y\n"1,250",45%,0\n$980,7%,1\n'
    assert read(money, ["price", "share"], "y") == ([[1250, 0.45], [980, 0.07]], [[0], [1]])
    assert read("# measured by hand\na,b,y\n1,2,0\n", ["a", "b"], "y") == ([[1, 2]], [[0]])
    cars = '18.0   8   307.0      130.0\t"ford"\n 9.5   6   98.00      90    \t"fiat"\n'
    assert read(cars, [1, 2, 3], 0, delimiter=" ", header=False) == (
        [[8, 307, 130], [6, 98, 90]],
        [[18], [9.5]],
    )
    with pytest.raises(ValueError, match="'x', which columns 0 and 1 are named"):
        read("x,x,y\n1,2,0\n", "x", "y")
    with pytest.raises(st.FormatError, match="from_table"):
        read("5.0,1.4,blue\n", [0, 1], 2, header=False)
    gaps = "age, hours, rich\n39, 40, 0\n50, ?, 1\n38, , 0\n"
    with pytest.warns(RuntimeWarning, match=r"a\.csv: 2 of 3 rows are skipped.*line 3"):
        assert read(gaps, ["age", "hours"], "rich", bad_rows="skip") == ([[39, 40]], [[0]])
    with pytest.raises(ValueError, match="bad_rows: got 'drop'"):
        read(gaps, "age", "rich", bad_rows="drop")
    path = tmp_path / "a.jsonl"
    path.write_text('{"size": {"w": 1, "h": 2}, "y": 0}\n{"size": {"w": null}, "y": 0}\n')
    with pytest.warns(RuntimeWarning, match="1 of 2 rows"):
        assert whole(dataset.from_jsonl(path, "size.w", "y", bad_rows="skip")) == ([[1]], [0])


def test_numbers_that_float32_cannot_tell_apart(tmp_path):
    np = pytest.importorskip("numpy")
    pa = pytest.importorskip("pyarrow")
    days = [20230114, 20230115, 20230116]
    (tmp_path / "d.csv").write_text("day,n\n" + "".join(f"{d},1\n" for d in days))
    (tmp_path / "d.jsonl").write_text("".join(f'{{"day": {d}, "n": 1}}\n' for d in days))
    np.save(tmp_path / "d.npy", np.array(days))
    np.save(tmp_path / "n.npy", np.ones(3))
    for loader, name in (
        (dataset.from_csv(tmp_path / "d.csv", "day", "n"), r"d\.csv, column 'day'"),
        (dataset.from_jsonl(tmp_path / "d.jsonl", "day", "n"), r"d\.jsonl, 'day'"),
        (dataset.from_npy(tmp_path / "d.npy", tmp_path / "n.npy"), r"d\.npy, column 0"),
        (dataset.from_arrow(pa.table({"day": days, "n": [1] * 3}), "day", "n"), "column 0 'day'"),
    ):
        with pytest.warns(RuntimeWarning, match=name + ": 20230115 becomes 20230116") as told:
            for _ in range(2):
                list(loader.batched(2))
        assert len(told) == 1


def test_batches_are_counted_only_where_that_reads_no_file(tmp_path):
    path = tmp_path / "a.csv"
    path.write_text("x,y\n" + "1,2\n" * 10)
    loader = dataset.from_csv(path, "x", "y").batched(4)
    assert loader.known_num_batches() is None
    assert loader.num_batches() == 3 == loader.known_num_batches()
    x = st.Tensor(10, 1)
    assert dataset.from_tensors(x, x).batched(4).known_num_batches() == 3


def test_format_errors(tmp_path):
    assert issubclass(st.FormatError, st.IoError) and issubclass(st.FormatError, ValueError)
    assert issubclass(st.FormatError, st.InvalidArgument)
    path = tmp_path / "bad.csv"
    path.write_text("x,y\n1,2\n3,four\n")
    for depth in (0, 1, 4):
        batches = iter(dataset.from_csv(path, ["x"], ["y"]).prefetch(depth))
        assert next(batches)[1].item() == 2
        with pytest.raises(st.FormatError, match=r"bad\.csv, line 3, column 2: got 'four'") as e:
            next(batches)
        assert e.value.code == "io" and list(batches) == []
    with pytest.raises(IndexError, match="'z'"):
        dataset.from_csv(path, ["z"], ["y"])
    with pytest.raises(ValueError, match="delimiter"):
        dataset.from_csv(path, ["x"], ["y"], delimiter="::")
    with pytest.raises(OSError, match="absent"):
        dataset.from_jsonl(tmp_path / "absent")
    with pytest.raises(OSError):
        dataset.from_csv(tmp_path, ["x"], ["y"])


def test_texts(tmp_path):
    encoder = st.LanguageWaveEncoder(-1.0, 0.5)
    [(x, y)] = dataset.from_text(["spiral", "wave"], encoder).batched(2)
    assert x.shape() == (2, 12) and x.tolist() == y.tolist()
    path = tmp_path / "a.txt"
    path.write_text("spiral\nwave\n")
    for source in (str(path), path):
        loader = dataset.from_text(source, encoder, [1, st.Tensor(1, 1, [2])], width=12)
        assert len(loader) == 2
        [(z, y)] = loader.batched(2)
        assert z.tolist() == x.tolist() and y.tolist() == [1, 2]
    with pytest.raises(ValueError, match="width"):
        dataset.from_text(path, encoder)
    with pytest.raises(ValueError, match="surrogate"):
        dataset.from_text(["\udc00"], encoder)
    with pytest.raises(TypeError):
        dataset.from_text([3], encoder)


def test_a_large_file_needs_little_memory(tmp_path):
    path = tmp_path / "large.csv"
    line = b"1.5,2.5," + b"0" * 1000 + b"\n"
    with open(path, "wb") as file:
        file.write(b"x,y,z\n")
        for _ in range(100):
            file.write(line * 1000)
    assert os.path.getsize(path) > 1e8
    before = resource.getrusage(resource.RUSAGE_SELF).ru_maxrss
    loader = dataset.from_csv(path, ["x"], ["y"]).batched(1000)
    assert sum(x.shape()[0] for x, _ in loader.take(20000).prefetch(2)) == 20000
    assert loader.num_samples() == 100000
    assert sum(x.shape()[0] for x, _ in loader.shuffle(1).take(2000)) == 2000
    assert resource.getrusage(resource.RUSAGE_SELF).ru_maxrss - before < 20000  # KiB


@pytest.mark.parametrize("order", ["loader", "loader.shuffle(1)"])
def test_a_large_array_needs_little_memory(tmp_path, order):
    path = tmp_path / "large.npy"
    header = b"{'descr': '<f4', 'fortran_order': False, 'shape': (100000, 1000), }"
    with open(path, "wb") as file:  # sparse
        file.write(b"\x93NUMPY\x01\x00" + bytes([119, 0]) + header.ljust(118) + b"\n")
        file.truncate(129 + 4 * 10**8)
    source = f"""
import spiraltorch as st
def peak():
    with open("/proc/self/status") as file:
        return next(int(line.split()[1]) for line in file if line.startswith("VmHWM"))
loader = st.dataset.from_npy({str(path)!r}, {str(path)!r}).batched(100)
next(iter(loader))
before = peak()
print(sum(x.shape()[0] for x, _ in {order}), peak() - before)
"""
    done = subprocess.run(
        [sys.executable, "-c", source], capture_output=True, text=True, check=False, timeout=60
    )
    assert done.returncode == 0, done.stderr
    rows, growth = map(int, done.stdout.split())
    assert rows == 100000
    assert growth < 70000  # KiB: a block of 32 MiB, and the shorter last one


@pytest.mark.parametrize("layout", ["C", "F"])
@pytest.mark.parametrize("dtype", ["<f4", ">f4", "<i2"])
@pytest.mark.parametrize("shape", [(3000, 3), (40, 5, 700)])
def test_a_shuffled_array_has_the_batches_of_tensors(tmp_path, shape, dtype, layout):
    np = pytest.importorskip("numpy")
    x = np.random.default_rng(0).integers(0, 1000, shape).astype(dtype, order=layout)
    y = np.arange(len(x))
    np.save(tmp_path / "x.npy", x)
    np.save(tmp_path / "y.npy", y)
    files = dataset.from_npy(tmp_path / "x.npy", tmp_path / "y.npy")
    tensors = dataset.from_tensors(x.astype("f4"), y.astype("f4"))
    for adapt in (
        lambda loader: loader.shuffle(1).batched(7),
        lambda loader: loader.shuffle(1).take(9).map(lambda x, y: (x, y)).batched(2, True),
    ):
        for found, expected in zip(adapt(files), adapt(tensors), strict=True):
            assert all(map(np.array_equal, found, expected))


# With 20,000 inputs, the last rows exceed the memory for parsed rows.
@pytest.mark.parametrize("repeats", [1, 20_000])
def test_every_shuffled_epoch_of_a_csv_file_has_its_rows(tmp_path, repeats):
    path = tmp_path / "rows.csv"
    path.write_text("x,y,w\n" + "".join(f"{i},{-i},{i % 3}\n\n" for i in range(1000)))
    loader = dataset.from_csv(path, [0] * repeats, "y", weights="w").shuffle(0).batched(64)
    for _ in range(2):
        batches = [(x[:, -1].tolist(), y.data(), w.data()) for x, y, w in loader]
        rows = [row for batch in batches for row in zip(*batch, strict=True)]
        assert rows != sorted(rows) == [(i, -i, i % 3) for i in range(1000)]


def test_a_bad_row_of_a_csv_file_does_not_spoil_its_neighbours(tmp_path):
    path = tmp_path / "rows.csv"
    path.write_text("x,y\n" + "".join(f"{'?' if i == 50 else i},0\n" for i in range(100)))
    loader = dataset.from_csv(path, "x", "y")
    for part, expected in (loader.take(50), range(50)), (loader.skip(51), range(51, 100)):
        assert sorted(x.item() for x, _ in part.shuffle(0)) == list(expected)
    with pytest.raises(st.FormatError, match="line 52"):
        list(loader.shuffle(0))
