"""Embeddings that follow a hierarchy as it changes."""

import copy
import json
import pickle
import subprocess
import sys

import numpy as np
import pytest

import spiraltorch as st
from spiraltorch.embed import Hierarchy, HierarchyEmbedding

EDGES = [(str(i), str((i - 1) // 3)) for i in range(1, 121)]


@pytest.fixture(scope="module")
def trained():
    e = HierarchyEmbedding(dim=5, objective="focused", epochs=60, burn_in=10)
    e.fit(Hierarchy.from_edges(EDGES))
    return e


@pytest.fixture
def grown(trained):
    return copy.deepcopy(trained)


def points(e):
    return dict(zip(e.names, e.numpy().tolist(), strict=True))


def test_add_inserts_nodes_one_by_one(grown):
    before = points(grown)
    assert grown.add("new", parents=[13]) == 121
    assert grown.add("between", "4", children=("13", 14)) == 122
    assert grown.names[-2:] == ["new", "between"]
    assert {n: p for n, p in points(grown).items() if n in before} == before
    assert grown.nearest("new", 1)[0][0] == "13"
    h = grown.hierarchy
    assert {h.nodes[p] for c, p, _ in h.edges if h.nodes[c] in ("13", "14")} == {"between"}
    assert grown.evaluate(h).map > 0.95
    assert pickle.loads(pickle.dumps(grown)).numpy().tolist() == grown.numpy().tolist()


def test_place_returns_the_point_that_add_would_give(grown):
    point = grown.place(parents=["20"])
    assert grown.nearest(point, 1)[0][0] == "20"
    assert len(grown) == 121
    grown.add("x", parents=["20"])
    assert grown["x"].tolist() == point.tolist()
    with pytest.raises(st.OutOfRange, match="did you mean"):
        grown.place(parents=["1200"])
    with pytest.raises(TypeError):
        grown.place(parents=[1.5])


def test_extend_takes_a_whole_hierarchy(grown, tmp_path):
    before = points(grown)
    # 40 leaves go, a branch of its own comes, 39 and its children move from 12 to 1.
    edges = [(c, "1" if c == "39" else p) for c, p in EDGES if int(c) < 81]
    edges += [(f"new {i}", f"new {(i - 1) // 3}") for i in range(1, 40)]
    now = Hierarchy.from_edges([("new 0", "2"), *edges])
    growth = grown.extend(now)
    assert len(growth.added) == 40 and len(growth.removed) == 40
    assert growth.moved == ["39"]
    assert repr(growth) == "EmbeddingGrowth(added=40, removed=40, moved=1)"
    assert grown.names == now.nodes
    after = points(grown)
    assert all(after[n] == before[n] for n in after if n in before and n != "39")
    assert grown.evaluate(now).map > 0.9
    grown.save(tmp_path / "grown.safetensors", index=True)
    back = HierarchyEmbedding.load(tmp_path / "grown.safetensors")
    assert points(back) == after and back.nearest("new 5", 3) == grown.nearest("new 5", 3)
    back.view(tmp_path / "grown.html", now)
    rough = HierarchyEmbedding(dim=5, epochs=3, burn_in=0)
    rough.fit(now)
    rank = rough.evaluate(now).mean_rank
    assert rough.extend(now, refine="all", epochs=2).moved
    assert rough.evaluate(now).mean_rank < rank
    with pytest.raises(st.InvalidArgument, match="'near'"):
        grown.extend(now, refine="some")


def test_search_finds_added_nodes():
    """Above 4,096 nodes: the embedding keeps an index, and new rows join it."""
    rng = np.random.default_rng(3)
    names = [str(i) for i in range(5000)]
    directions = rng.normal(size=(5000, 3))
    directions /= np.linalg.norm(directions, axis=1, keepdims=True)
    e = HierarchyEmbedding.from_points(names, directions * rng.uniform(0, 0.95, (5000, 1)))
    e.nearest_many(names[:400], 3)  # now it has one
    for i in range(3):
        e.add(f"new {i}", parents=[names[i]])
        x = e.numpy()
        gaps = 1 - (x**2).sum(1)
        for node in ("7", names[i], f"new {i}"):
            row = e.index(node)
            order = ((x - x[row]) ** 2).sum(1) / gaps
            order[row] = np.inf
            want = [e.names[j] for j in np.argsort(order, kind="stable")[:5]]
            assert [name for name, _ in e.nearest(node, 5)] == want
    index = st.search.Index(e)
    assert [n for n, _ in index.nearest("new 2", 4)] == [n for n, _ in e.nearest("new 2", 4)]


def test_extend_command(trained, tmp_path):
    file, old, new = (tmp_path / n for n in ("e.safetensors", "old.csv", "new.csv"))
    trained.save(file, hierarchy=False)
    old.write_text("child,parent\n" + "".join(f"{c},{p}\n" for c, p in EDGES))
    moved = [(c, "2" if c == "40" else p) for c, p in EDGES]
    new.write_text("child,parent\n" + "".join(f"{c},{p}\n" for c, p in [*moved, ("x", "9")]))

    def extend(*arguments):
        words = [sys.executable, "-m", "spiraltorch", "extend", str(file), str(new), *arguments]
        return subprocess.run(words, capture_output=True, text=True, check=False, timeout=100)

    out = tmp_path / "out.safetensors"
    done = extend("--before", str(old), "--out", str(out), "--json")
    assert done.returncode == 0, done.stderr
    facts = json.loads(done.stdout)
    assert (facts["added"], facts["removed"], facts["moved"]) == (["x"], [], ["40"])
    assert facts["nodes"] == 122 and facts["out"] == str(out)
    assert points(HierarchyEmbedding.load(file)) == points(trained)
    done = extend()
    assert "1 nodes added" not in done.stderr and "1 node added" in done.stderr
    kept = points(HierarchyEmbedding.load(file))
    assert {n: p for n, p in kept.items() if n != "x"} == points(trained)
    assert extend("--refine", "some").returncode == 1
    assert extend("--before", str(new)).returncode == 0
    new.write_text("child,parent\na,b\n")
    wrong = extend("--before", str(new))
    assert wrong.returncode == 1 and "--before" in wrong.stderr
    before = file.read_bytes()
    wrong = extend()  # another hierarchy's file
    assert wrong.returncode == 1 and "none of the embedding's 122 nodes" in wrong.stderr
    assert file.read_bytes() == before


def pickled(e):
    return pickle.loads(pickle.dumps(e))


@pytest.mark.parametrize("copied", [copy.copy, copy.deepcopy, pickled])
def test_a_copy_grows_as_its_original(grown, copied):
    grown.add("first", "7")
    twin = copied(grown)
    changed = Hierarchy.from_edges([*EDGES[:-1], ("120", "4"), ("second", "20")])
    for e in (grown, twin):
        e.add("second", "20")
        assert e.extend(changed).moved == ["120"]
    assert points(twin) == points(grown)


def test_a_pickle_holds_the_whole_hierarchy(tmp_path):
    table = tmp_path / "labels.csv"
    table.write_text("# a comment\nid,parent_id,name\n1,,all\n2,1,other\n3,2,other\n4,1,dog\n")
    ring = Hierarchy.from_edges([("a", "b"), ("b", "a"), ("c", "a")])
    weighted = Hierarchy.from_edges([("a", "b", 0.1), ("a", "b", 2), ("c", "b", 3), ("d", "d", 1)])
    for h in (Hierarchy.read(table), ring.without_cycles("collapse"), weighted):
        e = HierarchyEmbedding(dim=2, epochs=2, burn_in=0)
        e.fit(h)
        assert pickled(e).hierarchy.__getstate__() == h.__getstate__()


@pytest.mark.parametrize("name", ["embedding", "embedding-with-hierarchy"])
def test_stored_pickles_grow(root, name):
    """Both were fitted to the first four edges."""
    e = pickle.loads((root / "tests" / "files" / f"{name}.pickle").read_bytes())
    growth = e.extend(Hierarchy.from_edges([*EDGES[:3], ("4", "2"), ("5", "1")]))
    assert (growth.added, growth.moved) == (["5"], [] if name == "embedding" else ["4"])


def test_a_cycle_is_refused_with_advice_that_fits_the_call(grown):
    for call in (grown.place, lambda *links: grown.add("new", *links)):
        with pytest.raises(ValueError, match="children: got '1', an ancestor of the parent '40'"):
            call(["2", "40"], ["1", "12"])
    for call in (grown.extend, grown.fit):
        with pytest.raises(ValueError, match="without_cycles"):
            call(Hierarchy.from_edges([*EDGES, ("1", "40")]))


@pytest.mark.parametrize("seed", [2, 3])
def test_points_at_the_rim_of_one_dimension_stay_finite(seed):
    edges = [(str(i), str(max(i - 1 - i % 3, 0))) for i in range(1, 100)]
    options = {"dtype": "float64", "goal": "parent", "objective": "focused", "seed": seed}
    e = HierarchyEmbedding(dim=1, **options)
    e.fit(Hierarchy.from_edges(edges[:-10]))
    e.extend(Hierarchy.from_edges(edges), refine="all")
    assert np.isfinite(np.asarray(e.vectors)).all()
