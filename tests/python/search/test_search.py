"""Exact search, points from elsewhere, and exports, against NumPy in double."""

import json
import pickle
import subprocess
import sys

import numpy as np
import pytest

import spiraltorch as st
from spiraltorch.embed import HierarchyEmbedding


def points(count, dim, seed=0, dtype=np.float32):
    rng = np.random.default_rng(seed)
    x = rng.normal(size=(count, dim))
    gap = 2e-6 * (0.5 / 2e-6) ** rng.random((count, 1))
    x *= np.sqrt(1 - gap) / np.linalg.norm(x, axis=1, keepdims=True)
    return x.astype(dtype)


def distances(x, u):
    x, u = x.astype(np.float64), np.asarray(u, np.float64)
    gaps = (1 - (x**2).sum(1)) * (1 - (u**2).sum())
    return 2 * np.arcsinh(np.sqrt(((x - u) ** 2).sum(1) / gaps))


@pytest.fixture(scope="module")
def x():
    return points(5000, 4)


@pytest.fixture(scope="module")
def embedding(x):
    return HierarchyEmbedding.from_points([f"n{i}" for i in range(len(x))], x)


def test_nearest_of_points_are_those_of_numpy(x):
    index = st.search.Index(x)
    asked = points(20, 4, seed=1, dtype=np.float64) * 0.9
    rows, found = index.nearest(asked, 7)
    for i, u in enumerate(asked):
        d = distances(x, u)
        np.testing.assert_allclose(np.asarray(found)[i], np.sort(d)[:7], rtol=1e-6)
        assert set(np.asarray(rows)[i]) == set(np.argsort(d)[:7])
    assert index.nearest(asked[0].tolist(), 7)[0].tolist() == [rows.tolist()[0]]
    assert index.nearest(st.Tensor(1, 4, x[3]), 1)[0].item() == 3


def test_an_index_over_an_embedding_knows_its_names(x, embedding):
    index = st.search.Index(embedding)
    d = distances(x, x[5])
    radius = float(np.sort(d)[31])
    found = index.within("n5", radius * (1 + 1e-12))
    assert [name for name, _ in found] == [f"n{i}" for i in np.argsort(d)[1:32]]
    assert index.nearest("n5", 3) == embedding.nearest("n5", 3)
    rows, _ = index.nearest(["n5", "n6"], 3)
    assert rows.tolist()[0] == np.argsort(d)[1:4].tolist()
    inner = index.nearest("n5", 5, ancestors=True)
    assert all(np.linalg.norm(x[index.row(n)]) < np.linalg.norm(x[5]) for n, _ in inner)
    assert {n for n, _ in index.nearest("n5", 9, rows=[7, 2])} == {"n7", "n2"}
    with pytest.raises(st.OutOfRange, match="n5000"):
        index.within("n5000", 1)


def test_rows_that_were_found_are_asked_for_again(x):
    index = st.search.Index(x[:, :1] * 0.9)  # one number a point, so a row could be taken for it
    rows, _ = index.nearest([[0.1]], 5)
    first = np.asarray(rows)[0, 0]
    assert index.nearest(first, 3) == index.nearest(int(first), 3)
    assert index.within(first, 0.01) == index.within(int(first), 0.01)
    again, _ = index.nearest([[0.1]], 5, rows=rows)
    assert again.tolist() == rows.tolist()
    few, _ = index.nearest([[0.1]], 3, rows=[7])
    assert index.nearest([[0.1]], 2, rows=few)[0].tolist() == [[7, -1]]


def test_new_points_and_files(x, tmp_path):
    index = st.search.Index(x[:4000], names=[f"n{i}" for i in range(4000)])
    assert index.add(x[4000:], [f"n{i}" for i in range(4000, 5000)]) == 4000
    assert len(index) == 5000
    index.save(tmp_path / "index")
    back = st.search.Index.load(tmp_path / "index")
    whole = st.search.Index(x)
    for i in (0, 4500):
        want = [(f"n{name}", d) for name, d in whole.nearest(i, 5)]
        assert index.nearest(f"n{i}", 5) == back.nearest(f"n{i}", 5) == want


def test_an_index_from_a_file_knows_labels(tmp_path):
    (tmp_path / "table.csv").write_text("id,label,parent\n1,Animal,\n2,Dog,1\n3,Cat,1\n")
    embedding = HierarchyEmbedding(dim=2, epochs=2)
    embedding.fit(st.embed.Hierarchy.read(tmp_path / "table.csv"))
    embedding.save(tmp_path / "embedding", index=True)
    index = st.search.Index(embedding)
    index.add([[0.1, 0.2]], ["new"])
    index.save(tmp_path / "index")
    for file, rows in (("embedding", 3), ("index", 4)):
        back = st.search.Index.load(tmp_path / file)
        assert len(back) == rows and back.row("Dog") == embedding.index("Dog") == 1


def test_points_of_the_hyperboloid(x):
    unit = x[:50].astype(np.float64) * 0.9
    square = (unit**2).sum(1, keepdims=True)
    lifted = np.hstack([1 + square, 2 * unit]) / (1 - square)
    index = st.search.Index(lifted, manifold="lorentz")
    _, found = index.nearest(lifted[:1], 50)
    np.testing.assert_allclose(
        np.asarray(found)[0], np.sort(distances(unit, unit[0])), rtol=1e-5, atol=1e-6
    )


def test_an_embedding_from_points_supports_the_usual_calls(x, embedding, tmp_path):
    assert len(embedding) == 5000 and embedding.options["dtype"] == "float32"
    np.testing.assert_array_equal(np.asarray(embedding.vectors), x)
    tree = st.embed.Hierarchy.from_edges([("n1", "n0"), ("n2", "n0")])
    small = HierarchyEmbedding.from_points(["n0", "n1", "n2"], [[0, 0], [0.5, 0], [0, 0.5]])
    assert small.evaluate(tree).map == 1.0
    small.view(tmp_path / "view.html")
    assert pickle.loads(pickle.dumps(small)).nearest("n1") == small.nearest("n1")
    wide = HierarchyEmbedding.from_points(["a", "b"], np.array([[0.1, 0], [0, 1 - 1e-9]]))
    assert wide.options["dtype"] == "float64"
    with pytest.raises(st.InvalidArgument, match="twice"):
        HierarchyEmbedding.from_points(["a", "a"], [[0.1], [0.2]])
    with pytest.raises(st.InvalidArgument, match="outside the ball"):
        HierarchyEmbedding.from_points(["a"], [[1.0, 0.0]])


def test_flat_points_far_out_are_ranked_by_their_distance():
    names = [str(i) for i in range(4500)]
    x = np.random.default_rng(0).integers(-20, 21, size=(4500, 2)) * 30000.0
    embedding = HierarchyEmbedding.from_points(names, x, manifold="euclidean")
    squares = ((x - x[3]) ** 2).sum(1)
    near = [names[i] for i in np.lexsort((np.arange(4500), squares)) if i != 3][:30]
    assert [name for name, _ in embedding.nearest("3", 30)] == near
    assert [name for name, _ in st.search.Index(embedding).nearest("3", 30)] == near
    with pytest.raises(st.InvalidArgument, match="row 1 far from the origin"):
        HierarchyEmbedding.from_points(["a", "b"], [[0, 0], [3e6, 0]], manifold="euclidean")


def test_points_from_files_and_gensim(x, embedding, tmp_path):
    embedding.export_word2vec(tmp_path / "w2v.txt")
    embedding.save(tmp_path / "own")
    for file in ("w2v.txt", "own"):
        back = HierarchyEmbedding.read_points(tmp_path / file)
        assert back.names == embedding.names
        np.testing.assert_array_equal(np.asarray(back.vectors), x)

    far = [[1e-9, 0.1], [0, 0.5 - 1e-9]]  # in float64, of a ball of radius 0.5
    own = HierarchyEmbedding.from_points(["a", "b"], far, curvature=-4.0)
    own.save(tmp_path / "own")
    assert HierarchyEmbedding.read_points(tmp_path / "own").nearest("a") == own.nearest("a")
    renamed = HierarchyEmbedding.read_points(tmp_path / "own", names=["c", "d"])
    assert renamed.nearest("c")[0][1] == pytest.approx(own.nearest("a")[0][1])

    class Vectors:
        index_to_key = ["a", "b"]
        vectors = np.array([[0.1, 0.2], [0.3, 0.4]])

    class Model:
        kv = Vectors()

    assert HierarchyEmbedding.from_gensim(Model()).names == ["a", "b"]
    with pytest.raises(TypeError, match="PoincareModel"):
        HierarchyEmbedding.from_gensim(3)


@pytest.mark.parametrize(
    ("text", "names", "rows"),
    [
        ("0 0.5\n1 -0.25\n", ["0", "1"], [[0.5], [-0.25]]),
        ("ice cream 0.5 0\ndog 0 0.25\n", ["ice cream", "dog"], [[0.5, 0], [0, 0.25]]),
        ("2 2\nchannel 4 0.5 0\ndog 0 0.25\n", ["channel 4", "dog"], [[0.5, 0], [0, 0.25]]),
    ],
)
def test_a_text_file_keeps_all_its_points_and_names(text, names, rows, tmp_path):
    (tmp_path / "w2v").write_text(text)
    read = HierarchyEmbedding.read_points(tmp_path / "w2v")
    assert read.names == names and read.vectors.tolist() == rows


@pytest.mark.parametrize(
    ("text", "wrong"),
    [
        (b"3 2\na 0.1 0.2\nb 0.3 0.4\n", "got 2 points, expected 3"),  # cut
        (b"a 0.1 0.2\nb 0.3\n", "w2v, line 2: got 1 numbers behind 'b', expected 2"),
        ("a 0.1\né 0.2\n".encode("latin-1"), "line 2: got text that is not UTF-8"),
    ],
)
def test_a_text_file_that_is_damaged_is_refused(text, wrong, tmp_path):
    (tmp_path / "w2v").write_bytes(text)
    with pytest.raises(st.IoError, match=wrong):
        HierarchyEmbedding.read_points(tmp_path / "w2v")


@pytest.mark.parametrize("engine", ["numpy", "faiss", "qdrant", "milvus", "pgvector"])
def test_exports_hold_the_points_and_a_query_that_finds_them(x, engine, tmp_path):
    names = ['a "quoted", name', *map(str, range(1, 5000))]
    embedding = HierarchyEmbedding.from_points(names, x)
    path = tmp_path / "out"
    guide = embedding.export_vectors(path, for_=engine)
    if engine in ("numpy", "faiss"):
        vectors = np.load(path)
    elif engine == "qdrant":
        rows = [json.loads(line) for line in path.read_text().splitlines()]
        assert rows[0]["payload"]["name"] == names[0]
        vectors = np.array([row["vector"] for row in rows], np.float32)
    elif engine == "milvus":
        rows = json.loads(path.read_text())
        assert rows[0]["name"] == names[0]
        vectors = np.array([row["vector"] for row in rows], np.float32)
    else:
        import csv

        rows = list(csv.DictReader(path.read_text().splitlines()))
        assert rows[0]["name"] == names[0]
        vectors = np.array([json.loads(row["embedding"]) for row in rows], np.float32)
    assert guide.metric == "l2"
    np.testing.assert_array_equal(vectors, x)
    right = 0
    for i in range(0, 5000, 100):
        query = np.asarray(guide.queries(x[i]))[0]
        candidates = np.argsort(((vectors - query) ** 2).sum(1))[: guide.candidates + 1]
        right += len(set(candidates) & set(np.argsort(distances(x, x[i]))[1:11]))
    assert right / 500 == pytest.approx(guide.recall, abs=0.1)


def test_points_of_one_depth_are_exported_for_inner_products(tmp_path):
    x = np.random.default_rng(0).normal(size=(3000, 5))
    x *= 0.9 / np.linalg.norm(x, axis=1, keepdims=True)
    embedding = HierarchyEmbedding.from_points(list(map(str, range(3000))), x)
    guide = embedding.export_vectors(tmp_path / "out.npy")
    vectors = np.load(tmp_path / "out.npy")
    assert guide.metric == "ip" and guide.recall > 0.99
    best = np.argsort(-vectors @ np.asarray(guide.queries(x[7]))[0])[:11]
    assert set(best) == set(np.argsort(distances(x, x[7]))[:11])


def test_the_program_exports(embedding, tmp_path):
    embedding.save(tmp_path / "own", index=True)
    program = [sys.executable, "-m", "spiraltorch", "export", tmp_path / "own", tmp_path / "out"]
    done = subprocess.run([*program, "--for", "faiss", "--json"], capture_output=True, text=True)
    assert json.loads(done.stdout)["metric"] == "l2", done.stderr
    wrong = subprocess.run([*program, "--for", "excel"], capture_output=True, text=True)
    assert wrong.returncode != 0 and "excel" in wrong.stderr
