"""Constructed points in exports, indexes, views and models. Expected values come from NetworkX."""

import csv
import json
import pickle
import re
import signal
import sqlite3
import subprocess
import sys

import networkx as nx
import numpy as np
import pytest
from construction_cases import graph_of, random_edges, true_ancestors

from spiraltorch.embed import HierarchyEmbedding
from spiraltorch.hierarchy import Hierarchy
from spiraltorch.search import Index

SPACES = [
    {},
    {"dtype": "float64"},
    {"curvature": -3.0},
    {"manifold": "lorentz", "curvature": -0.5},
]


@pytest.fixture(scope="module")
def tree():
    return Hierarchy.from_edges(random_edges(1000, 1, joins=0.01))


@pytest.fixture(scope="module")
def embedding(tree):
    out = tree.embed()
    assert out.exact_nodes == len(out)
    return out


def decoded(points, manifold="poincare", curvature=-1.0, **_):
    """The rules of the guide: entry (u, v) says whether v is above u."""
    x, root = np.asarray(points).astype(np.float64), np.sqrt(-curvature)
    x = x[:, 1:] / (x[:, :1] + 1 / root) if manifold == "lorentz" else x * root
    squares = (x * x).sum(1)
    return (2 * x @ x.T >= np.outer(1 + squares, squares)) & ~np.eye(len(x), dtype=bool)


def test_the_query_of_the_guide_in_sqlite(root, tmp_path, mammals):
    mammals = Hierarchy.read(mammals)
    guide = (root / "docs/construction.md").read_text(encoding="utf-8")
    query = re.search(r"```sql\n(.*?)```", guide, re.DOTALL)[1]
    mammals.embed(dim=5).export_table(tmp_path / "points.csv")
    header, *rows = csv.reader((tmp_path / "points.csv").read_text().splitlines())
    database = sqlite3.connect(":memory:")
    database.execute(f"CREATE TABLE points (id TEXT, {' REAL, '.join(header[1:])} REAL)")
    database.executemany("INSERT INTO points VALUES (?, ?, ?, ?, ?, ?)", rows)
    graph = nx.DiGraph(mammals.edges_by_name())
    for node in mammals.nodes[::3]:
        found = [name for (name,) in database.execute(query, {"node": node})]
        assert set(found) == nx.descendants(graph, node)
        assert not found or graph.has_edge(node, found[0])
    database.close()


@pytest.mark.parametrize("space", SPACES, ids=str)
@pytest.mark.filterwarnings("ignore:.*cannot record the curvature")
def test_text_exports_keep_the_certified_numbers(tree, space, tmp_path):
    e = tree.embed(**space)
    e.export_csv(tmp_path / "e.csv")
    e.export_word2vec(tmp_path / "e.vec")
    for points in (
        np.loadtxt(tmp_path / "e.csv", delimiter=",")[:, 1:],
        np.loadtxt(tmp_path / "e.vec", skiprows=1)[:, 1:],
    ):
        assert np.array_equal(points, e.numpy())
        assert np.array_equal(decoded(points, **space), true_ancestors(tree))


def read_vectors(path, engine):
    if engine == "faiss":
        return np.load(path)
    text = path.read_text()
    if engine == "pgvector":
        rows = [json.loads(row["embedding"]) for row in csv.DictReader(text.splitlines())]
    else:
        records = json.loads(text) if engine == "milvus" else map(json.loads, text.splitlines())
        rows = [record["vector"] for record in records]
    return np.array(rows, np.float32)


@pytest.mark.parametrize("engine", ["faiss", "qdrant", "milvus", "pgvector"])
def test_vectors_for_databases_are_exact(tree, engine, tmp_path):
    flat = Hierarchy.from_edges([("a", "root"), *((str(i), "a") for i in range(300))])
    for hierarchy in (tree, flat):
        e = hierarchy.embed(manifold="lorentz", curvature=-2.0)
        guide = e.export_vectors(tmp_path / "vectors", for_=engine)
        points = read_vectors(tmp_path / "vectors", engine)
        assert np.array_equal(decoded(points), true_ancestors(hierarchy))
        assert guide.recall >= 0.9
        assert "half precision" in str(guide)


def test_float64_points_for_a_database_warn(tree, tmp_path):
    with pytest.warns(Warning, match="float32 vectors cannot hold"):
        tree.embed(dtype="float64").export_vectors(tmp_path / "e.npy", for_="faiss")


def test_lorentz_coordinates_and_modules_are_exact(tree, embedding):
    truth = true_ancestors(tree)
    assert np.array_equal(decoded(embedding.to_lorentz(), "lorentz"), truth)
    assert np.array_equal(decoded(embedding.to_module()(list(range(len(truth)))).detach()), truth)


def test_the_nearest_nodes_are_the_ancestors():
    tree = Hierarchy.from_edges(random_edges(6000))
    e, graph = tree.embed(), graph_of(tree)
    index = Index(e)
    for node in range(2, 6000, 20):
        above = {tree.nodes[i] for i in nx.ancestors(graph, node)}
        for query in (index.nearest, e.nearest, e.ancestors_guess):
            assert {name for name, _ in query(tree.nodes[node], len(above))} == above


def test_the_report_finds_nothing_to_improve(embedding):
    report = embedding.report()
    assert (report.evaluation.map, report.worst_nodes, report.comparison) == (1, [], None)
    assert "guess" not in str(embedding.ancestors("500", embedding.hierarchy))


@pytest.mark.parametrize("options", [{}, {"dim": 2, "dtype": "float64"}], ids=str)
@pytest.mark.filterwarnings("ignore:.*construction is not exact")
def test_the_view_has_finite_points(mammals, options):
    page = Hierarchy.read(mammals).embed(method="construct", **options).view_html()
    assert "beagle.n.01" in page
    assert ("A constructed embedding in 10 dimensions" in page) == (not options)
    assert not re.search(r"[\[,:]-?(nan|inf)\b", page)


def test_the_encoder_takes_the_method(tree, embedding):
    pytest.importorskip("sklearn")
    from spiraltorch.sklearn import HierarchyEncoder

    rows = [[name] for name in tree.nodes]
    encoder = HierarchyEncoder(tree, method="auto")
    tangents = encoder.fit_transform(rows)
    lengths = np.linalg.norm(tangents, axis=1, keepdims=True)
    points = tangents * np.tanh(lengths) / np.maximum(lengths, 1e-300)
    assert np.array_equal(decoded(points), true_ancestors(tree))
    del encoder.method  # as in a pickle of an earlier release
    assert pickle.loads(pickle.dumps(encoder)).get_params()["method"] == "train"
    with pytest.warns(RuntimeWarning, match="method has no effect"):
        HierarchyEncoder(embedding=embedding, method="construct").fit(rows)


def test_a_refinement_that_is_not_exact_warns():
    edges = random_edges(300)
    e, forest = Hierarchy.from_edges(edges).embed(), Hierarchy.from_edges([*edges, ("b", "a")])
    with pytest.warns(Warning, match="not exact.*refine 'all'"):
        e.extend(forest, refine="near")
    e.extend(forest, refine="all")
    assert e.exact_nodes == 302


# Takes about a second, while reports come every 0.1 s.
SLOW_EDGES = random_edges(6000, joins=0.15)


@pytest.mark.parametrize("one_call", [True, False])
@pytest.mark.usefixtures("late_bars")
@pytest.mark.filterwarnings("ignore:.*construction is not exact")
def test_the_bar_shows_a_construction(one_call, caplog):
    tree = Hierarchy.from_edges(SLOW_EDGES)
    if one_call:
        tree.embed(method="construct", threads=1, progress=True)
    else:
        HierarchyEmbedding(method="construct", threads=1).fit(tree, progress=True)
    lines = caplog.messages
    assert "construct  100 %" in lines
    assert len(set(lines)) == len(lines)
    assert lines[-1].endswith("100 %")


@pytest.mark.skipif(sys.platform == "win32", reason="needs SIGINT")
def test_ctrl_c_during_a_construction_keeps_the_old_file(tmp_path):
    Hierarchy.from_edges(random_edges(30_000, joins=0.15)).write(tmp_path / "h.tsv")
    (tmp_path / "e.safetensors").write_text("old")
    command = ["embed", "h.tsv", "--out", "e.safetensors", "--method", "construct"]
    with subprocess.Popen(
        [sys.executable, "-m", "spiraltorch", *command],
        cwd=tmp_path,
        stderr=subprocess.PIPE,
        text=True,
        preexec_fn=lambda: signal.signal(signal.SIGINT, signal.SIG_DFL),
    ) as process:
        assert "nodes" in process.stderr.readline()
        process.send_signal(signal.SIGINT)
        assert "nothing" in process.stderr.read()
    assert process.returncode == 130
    assert sorted(path.name for path in tmp_path.iterdir()) == ["e.safetensors", "h.tsv"]
    assert (tmp_path / "e.safetensors").read_text() == "old"
