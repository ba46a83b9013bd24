"""A trained embedding's answers against NumPy in float64, on the embedding's own coordinates."""

import copy
import pickle
import threading

import numpy as np
import pytest
from conftest import ROOT

import spiraltorch as st
from spiraltorch.embed import Hierarchy, HierarchyEmbedding


def distances(x, u):
    """From row u of points of the unit ball to all rows."""
    gap = 1 - (x * x).sum(1)
    return 2 * np.arcsinh(np.sqrt(((x - x[u]) ** 2).sum(1) / (gap * gap[u])))


def check_neighbours(e, queries, k=10):
    """Ten of ten, but for nodes that NumPy itself has at the same distance, to rounding."""
    x = e.numpy()
    found = e.nearest_many([e.names[u] for u in queries], k).indices.tolist()
    for u, got in zip(queries, found, strict=True):
        d = distances(x, u)
        d[u] = np.inf
        want = np.sort(d)[:k]
        # 1 − |x|² carries the rounding of the sum of squares, 2⁻⁵³ of 1.
        slack = 1e-15 / (1 - (x * x).sum(1)).min() + 1e-12
        assert len(set(got)) == k and np.abs(d[got] - want).max() <= slack


@pytest.mark.parametrize("dtype", ["float32", "float64"])
def test_nearest_finds_the_true_neighbours_far_out_in_two_dimensions(dtype):
    mammals = Hierarchy.from_csv(ROOT / "data" / "wordnet_mammals.tsv")
    e = HierarchyEmbedding(dim=2, dtype=dtype, epochs=60, seed=0)
    e.fit(mammals)
    assert (distances(e.numpy(), e.index("mammal.n.01")) > 12.3).sum() > 100
    check_neighbours(e, range(0, len(e), 8))


@pytest.mark.parametrize("manifold", ["poincare", "lorentz"])
def test_float64_precision_is_kept_throughout(tmp_path, manifold):
    tree = Hierarchy.from_parents([-1] + [(i - 1) // 3 for i in range(1, 400)])
    # Leaves start at radius 23.7, where float32 has no points.
    options = {"dim": 2, "dtype": "float64", "manifold": manifold, "init_radius": 1 - 1e-10}
    e = HierarchyEmbedding(**options, epochs=4, burn_in=0)
    e.fit(tree, lambda p: e.save(tmp_path / f"{p.epoch}"))
    back = HierarchyEmbedding.load(tmp_path / "2")
    back.resume(tree)
    assert (back.numpy() == e.numpy()).all() and e.numpy().dtype == np.float64
    assert np.asarray(back).shape == (400, 2 if manifold == "poincare" else 3)
    ball = np.array(e.to_poincare().tolist())
    assert ((ball * ball).sum(1) < 1).all()
    lorentz = np.array(e.to_lorentz().tolist())
    assert (lorentz[:, 0] >= 1).all() and np.arccosh(lorentz[:, 0]).max() > 20
    e.export_csv(tmp_path / "e.csv")
    assert (np.loadtxt(tmp_path / "e.csv", delimiter=",")[:, 1:] == e.numpy()).all()
    e.export_word2vec(tmp_path / "e.vec")
    assert (np.loadtxt(tmp_path / "e.vec", skiprows=1)[:, 1:] == e.numpy()).all()
    if manifold == "poincare":
        check_neighbours(e, range(0, 400, 20))
    e.view(tmp_path / "e.html", tree)
    assert e.evaluate(tree).map > 0


def test_an_embedding_acts_as_a_container():
    e = HierarchyEmbedding(dim=2, epochs=5, seed=0)
    with pytest.raises(BufferError, match="fit it first"):
        memoryview(e)
    e.fit(Hierarchy.from_edges([("dog.n.01", "animal"), ("cat.n.01", "animal")]))
    assert "dog.n.01" in e and "dog" not in e and 3 not in e
    assert list(e) == e.names
    assert e["cat.n.01"].tolist() == [e.vectors.tolist()[e.index("cat.n.01")]]
    assert len(e.nearest("animal")) == 2 and e.nearest_many(["animal"]).indices.shape() == (1, 2)
    with pytest.raises(IndexError, match="did you mean 'dog.n.01'"):
        e["dog"]
    with pytest.raises(IndexError, match="did you mean 'cat.n.01'"):
        e.nearest("cta")


def test_copies():
    tree = Hierarchy.from_edges([(str(i), str((i - 1) // 2)) for i in range(1, 40)])
    for dtype in ("float32", "float64"):
        e = HierarchyEmbedding(dim=3, epochs=4, burn_in=0, curvature=-2.0, threads=1, dtype=dtype)
        for twin in (pickle.loads(pickle.dumps(e)), copy.copy(e), copy.deepcopy(e)):
            assert not twin.is_fitted and twin.options == e.options
        e.fit(tree, lambda p: p.epoch < 2)
        twins = [pickle.loads(pickle.dumps(e)), copy.copy(e), copy.deepcopy(e)]
        before = e.numpy()
        e.resume(tree)
        for twin in twins:
            assert twin.options == e.options and twin.names == e.names
            assert (twin.numpy() == before).all() and twin.epochs_done == 2
            twin.resume(tree)
            assert (twin.numpy() == e.numpy()).all()
    result, near = e.evaluate(tree), e.nearest_many(["3", "4"], 5)
    for again in (lambda x: pickle.loads(pickle.dumps(x)), copy.copy, copy.deepcopy):
        twin = again(result)
        assert repr(twin) == repr(result) and twin.sampled == result.sampled
        assert {d: v.map for d, v in twin.per_depth.items()} == {
            d: v.map for d, v in result.per_depth.items()
        }
        assert again(near).indices.tolist() == near.indices.tolist()
        assert again(near).distances.tolist() == near.distances.tolist()


def test_balls_with_a_custom_boundary():
    x = st.Tensor(1, 1, [0.999998], requires_grad=True)
    wide = st.PoincareBall(-1.0, rim=0.999999)
    d = wide.dist(st.Tensor(1, 1), x)
    d.sum().backward()
    at = float(np.float32(0.999998))
    assert d.item() == pytest.approx(2 * np.arctanh(at), rel=1e-6)
    assert x.grad.item() == pytest.approx(2 / (1 - at * at), rel=1e-6)
    assert st.PoincareBall().dist(st.Tensor(1, 1), x.detach()).item() == pytest.approx(12.2060676)
    assert pickle.loads(pickle.dumps(wide)) == wide != st.PoincareBall()
    with pytest.raises(ValueError, match="rim: got 1"):
        st.PoincareBall(rim=1)


def test_a_module_keeps_every_point():
    e = HierarchyEmbedding(dim=2, epochs=40, seed=0)
    e.fit(Hierarchy.from_parents([-1] + [(i - 1) // 3 for i in range(1, 1000)]))
    module = e.to_module()
    assert module.weight.tolist() == e.vectors.tolist()
    assert module.ball() == module.weight.manifold == st.PoincareBall(-1.0, 0.999999)
    a, b = int(np.linalg.norm(e.numpy(), axis=1).argmax()), 0
    assert module.distance(a, b) == pytest.approx(e.distance(e.names[a], e.names[b]), rel=1e-9)


def test_queries_run_during_training():
    tree = Hierarchy.from_parents([-1] + [(i - 1) // 3 for i in range(1, 300)])
    e = HierarchyEmbedding(dim=2, dtype="float64", burn_in=0, epochs=150, seed=0)
    e.fit(tree, lambda p: False)
    before = e.evaluate(tree).mean_rank
    training = threading.Thread(target=e.resume, args=(tree,))
    training.start()
    while training.is_alive():
        assert len(e.nearest("5", 3)) == 3
        assert e.evaluate(tree).mean_rank < 1.5 * before
    training.join()


def test_copies_keep_what_a_subclass_adds():
    class Mine(HierarchyEmbedding):
        pass

    globals()["Mine"] = Mine
    Mine.__qualname__ = "Mine"
    e = Mine(dim=2)
    e.source = ["wordnet"]
    for again in (copy.copy, copy.deepcopy, lambda x: pickle.loads(pickle.dumps(x))):
        twin = again(e)
        assert type(twin) is Mine and twin.source == ["wordnet"]
        assert (twin.source is e.source) == (again is copy.copy)


def test_without_vectors_there_is_no_array():
    e = HierarchyEmbedding(dim=2)
    for array in (e.numpy, lambda: np.asarray(e)):
        with pytest.raises(BufferError, match="fit it first"):
            array()
    assert "\ud800" not in e


def test_files_keep_the_rim(tmp_path):
    points = st.Tensor.from_rows([[0.999998, 0], [0.1, 0.1]])
    wide = st.nn.PoincareEmbedding.from_pretrained(points, rim=0.999999)
    wide.save(tmp_path / "wide")
    narrow, other = st.nn.PoincareEmbedding(2, 2), st.nn.PoincareEmbedding(2, 2, rim=0.999999)
    with pytest.raises(ValueError, match="make the module with that rim"):
        narrow.load(tmp_path / "wide")
    other.load(tmp_path / "wide")
    assert other.distance(0, 1) == wide.distance(0, 1) and "rim=0.999999" in repr(other)
    with pytest.raises(ValueError, match="beyond the ball's rim"):
        narrow.load_state_dict(wide.state_dict())
    loss = st.nn.PoincareDistanceLoss(-1.0, rim=0.999999)
    value = loss.forward(other.weight, st.Tensor(2, 2))
    value.backward()
    right = 2 * np.arctanh(float(np.float32(0.999998)))
    near = 2 * np.arctanh(np.hypot(0.1, 0.1))
    assert value.item() == pytest.approx((right**2 + near**2) / 2, rel=1e-5)
    assert other.weight.grad.tolist()[0][0] > 1e4


@pytest.mark.parametrize("manifold", [st.nn.Euclidean(), st.PoincareBall(-2.0, rim=0.999999)])
def test_parameters_keep_their_manifold(manifold):
    p = st.nn.Parameter(st.Tensor(1, 2, [0.25, 0.5]), manifold, requires_grad=False)
    for again in (copy.copy, copy.deepcopy, lambda x: pickle.loads(pickle.dumps(x))):
        twin = again(p)
        assert repr(twin) == repr(p) and twin.manifold == manifold and not twin.requires_grad


def asked(edges):
    e = HierarchyEmbedding(dim=2, epochs=1)
    e.fit(edges if isinstance(edges, Hierarchy) else Hierarchy.from_edges(edges))
    return e


def test_whole_numbers_are_names():
    e = asked([(2, 1), (3, 1), (4, 2)])
    for three in (3, "3", 3.0, np.int64(3)):
        assert three in e and e.index(three) == e.names.index("3")
        assert e[three].tolist() == e["3"].tolist() and e.nearest(three) == e.nearest("3")
        assert e.distance(three, 1) == e.distance("3", "1") == e.distance(1, three)
        assert e.score(three, 1) == e.score("3", "1")
        assert e.ancestors_guess(three) == e.ancestors_guess("3")
    for names in ([3, "1"], np.array([3, 1]), ("3", 1)):
        found = e.nearest_many(names, 2).indices.tolist()
        assert found == e.nearest_many(["3", "1"], 2).indices.tolist()
    for absent in (5, None, True, 2.5, b"3", "\ud800", e):
        assert absent not in e
    for wrong in (True, b"3", 2.5):
        with pytest.raises(TypeError, match="name: got .*expected a string or an integer"):
            e.nearest(wrong)


def test_labels_beside_names(tmp_path):
    table = "id,name,parent_id\n1,Animals,\n2,Dogs,1\n3,Dup,1\n4,Dup,2\n"
    (tmp_path / "t.csv").write_text(table)
    e = asked(Hierarchy.read(tmp_path / "t.csv"))
    e.save(tmp_path / "e")
    for one in (e, HierarchyEmbedding.load(tmp_path / "e"), copy.deepcopy(e)):
        assert one.names == ["1", "2", "3", "4"]
        assert one.labels == ["Animals", "Dogs", "Dup", "Dup"]
        assert one.label(2) == one.label("Dogs") == "Dogs" and one.index("Dogs") == 1
        assert [one.label(name) for name, _ in one.nearest("Animals", 3)].count("Dup") == 2
        with pytest.raises(
            IndexError, match="'Dup' is a label that several nodes have.*'3' .*'4' "
        ):
            one.nearest("Dup")
    composed = asked([("caf\u00e9", "b")])
    assert "cafe\u0301" in composed and composed.index("cafe\u0301") == 0
    plain = asked([("a", "b")])
    assert plain.labels == plain.names == ["a", "b"] and plain.label("a") == "a"
