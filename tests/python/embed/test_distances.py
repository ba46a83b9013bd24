"""The goal "distances": figures against plain loops, graphs, Newick's lengths, the command line."""

import itertools
import json
import math
import random
import subprocess
import sys

import numpy as np
import pytest

from spiraltorch._cli import main
from spiraltorch.embed import Hierarchy, HierarchyEmbedding


def weighted_tree(nodes, seed=0):
    rng = random.Random(seed)
    return [(f"n{i}", f"n{rng.randrange(i)}", rng.uniform(0.2, 2)) for i in range(1, nodes)]


def lengths_of(edges):
    """Of all paths, by Floyd and Warshall's loops."""
    names = sorted({name for edge in edges for name in edge[:2]})
    lengths = {(a, b): 0.0 if a == b else math.inf for a in names for b in names}
    for a, b, weight in edges:
        lengths[a, b] = lengths[b, a] = min(weight, lengths[a, b])
    for middle, a, b in itertools.product(names, repeat=3):
        lengths[a, b] = min(lengths[a, b], lengths[a, middle] + lengths[middle, b])
    return {(a, b): length for (a, b), length in lengths.items() if a < b}


def check_figures(embedding, edges):
    found = embedding.evaluate_distances(Hierarchy.from_edges(edges))
    ratios = [embedding.distance(a, b) / length for (a, b), length in lengths_of(edges).items()]
    off = [abs(ratio / found.scale - 1) for ratio in ratios]
    assert found.average_distortion == pytest.approx(sum(off) / len(off), rel=1e-4)
    assert found.worst_distortion == pytest.approx(max(ratios) / min(ratios), rel=1e-5)
    assert found.pairs == len(ratios) and not found.sampled
    return found


def test_a_weighted_tree():
    edges = weighted_tree(40)
    embedding = HierarchyEmbedding(dim=8, goal="distances")
    assert embedding.fit(Hierarchy.from_edges(edges))
    found = check_figures(embedding, edges)
    assert found.average_distortion < 0.05
    assert "average_distortion=" in repr(found)


def test_an_undirected_graph():
    nx = pytest.importorskip("networkx", reason="pip install networkx")
    graph = nx.cycle_graph(["a", "b", "c", "d", "e", "f"])
    graph.add_weighted_edges_from([("f", "g", 2.5), ("g", "h", 0.5), ("a", "i", 1.5)])
    h = Hierarchy.from_edges(graph.to_directed())
    with pytest.raises(TypeError, match='to_directed.*goal="distances"'):
        HierarchyEmbedding(dim=5).fit(graph)
    for given in (h, graph.to_directed()):
        with pytest.raises(ValueError, match="cycle.*the goal 'distances'"):
            HierarchyEmbedding(dim=5).fit(given)
    assert HierarchyEmbedding(dim=5, closure=False, epochs=5).fit(h)
    embedding = HierarchyEmbedding(dim=5, goal="distances")
    assert embedding.fit(h)
    found = check_figures(
        embedding, [(a, b, w) for a, b, w in graph.edges(data="weight", default=1)]
    )
    assert found.average_distortion < 0.15  # a ring has no place in a tree-like space
    assert dict(nx.all_pairs_dijkstra_path_length(graph))["h"]["d"] == 5.0


@pytest.mark.parametrize(("radius", "dim"), [(1, 2), (6, 2), (9, 2), (6, 3)])
def test_exact_distances_of_points_of_the_disk_are_recovered(radius, dim):
    draw = np.random.default_rng(radius)
    radii = np.arccosh(1 + (np.cosh(radius) - 1) * draw.random(70))
    angles = 2 * np.pi * draw.random(70)
    # The hyperbolic law of cosines.
    products = np.outer(np.cosh(radii), np.cosh(radii))
    products -= np.outer(np.sinh(radii), np.sinh(radii)) * np.cos(angles[:, None] - angles)
    edges = [(str(i), str(j), np.arccosh(products[i, j])) for i in range(70) for j in range(i)]
    embedding = Hierarchy.from_edges(edges).embed(dim, goal="distances")
    assert embedding.evaluate_distances().average_distortion < 0.02


def test_branch_lengths_are_weights_where_asked(tmp_path):
    path = tmp_path / "tree.nwk"
    path.write_text("((dog:1.5,cat:0)mammal:2e-1,bird)animal;")
    assert {weight for *_, weight in Hierarchy.read(path).edges} == {1.0}
    h = Hierarchy.read(path, lengths=True)
    weights = {h.nodes[child]: weight for child, _, weight in h.edges}
    assert weights == {"dog": 1.5, "cat": 1e-307, "mammal": 0.2, "bird": 1.0}


@pytest.mark.parametrize(
    ("length", "weight"),
    [("nan", 1.0), ("-nan", 1.0), ("inf", 1.0), ("-inf", 1.0), ("-2", 1e-307), ("1e-400", 1e-307)],
)
def test_a_length_that_is_no_number_counts_as_none(tmp_path, length, weight):
    (tmp_path / "tree.nwk").write_text(f"(a:{length},b:3)c;")
    edges = Hierarchy.read(tmp_path / "tree.nwk", lengths=True).edges
    assert [w for *_, w in edges] == [weight, 3.0]


def test_scales_of_long_branches_are_shown(tmp_path, capfd):
    tree, out = str(tmp_path / "tree.nwk"), str(tmp_path / "tree.safetensors")
    (tmp_path / "tree.nwk").write_text("((a:1e7,b:3e7)c:2e7,d:1e7)e;")
    assert main(["embed", tree, "--goal", "distances", "--out", out, "--eval", "--report"]) == 0
    shown = capfd.readouterr().out
    scale = (
        HierarchyEmbedding.load(out).evaluate_distances(Hierarchy.read(tree, lengths=True)).scale
    )
    assert 0 < scale < 1e-6
    assert float(shown.split("scale")[1].split()[0]) == pytest.approx(scale, rel=1e-4)
    assert "trained on" not in shown  # no comparison by ranks of ancestors


def test_the_command_line(tmp_path, capfd):
    tree, out = str(tmp_path / "tree.nwk"), str(tmp_path / "tree.safetensors")
    (tmp_path / "tree.nwk").write_text("((a:1,b:3)c:2,(d:1,e:0.5)f:2.5)g;")
    goal = ["--goal", "distances", "--dim", "6"]
    assert main(["embed", tree, *goal, "--out", out, "--eval", "--json"]) == 0
    trained = json.loads(capfd.readouterr().out)
    assert trained["options"]["goal"] == "distances"
    assert main(["eval", out, tree, "--distances", "--json"]) == 0
    found = json.loads(capfd.readouterr().out)
    found.pop("hierarchy")
    assert found == trained["evaluation"]
    embedding = HierarchyEmbedding.load(out)
    assert embedding.distance("b", "g") / found["scale"] == pytest.approx(5, rel=0.1)
    assert main(["eval", out, tree, "--distances"]) == 0
    assert "distortion" in capfd.readouterr().out
    assert main(["eval", out, tree, "--distances", "--per-depth"]) == 2


ALL_PAIRS = """
import pathlib, sys
from spiraltorch.embed import Hierarchy, HierarchyEmbedding

def peak():
    return 1024 * int(pathlib.Path("/proc/self/status").read_text().split("VmHWM:")[1].split()[0])

names = [f"n{i}" for i in range(int(sys.argv[1]))]
chain = Hierarchy.from_edges(list(zip(names[1:], names)))
points = [[i * i / 1024, 0.0] for i in range(len(names))]
embedding = HierarchyEmbedding.from_points(names, points, "euclidean")
before = peak()
found = embedding.evaluate_distances(chain, sample=len(names))
print(peak() - before, found.pairs, found.scale, found.average_distortion, found.worst_distortion)
"""


@pytest.mark.skipif(sys.platform != "linux", reason="reads /proc")
def test_memory_does_not_grow_with_the_pairs():
    """Node i of a chain lies at i², so distance over length is i + j."""
    nodes = 9100  # 41 million pairs
    printed = subprocess.check_output([sys.executable, "-c", ALL_PAIRS, str(nodes)], text=True)
    grown, *found = map(float, printed.split())
    ratios = np.arange(1, 2 * nodes - 2)
    counts = (np.minimum(ratios, ratios[::-1]) + 1) // 2
    sums = np.cumsum(ratios * counts)
    scale = ratios[np.searchsorted(sums, sums[-1] / 2)]
    average = np.average(abs(ratios / scale - 1), weights=counts)
    wanted = [math.comb(nodes, 2), scale / 1024, average, ratios[-1]]
    assert found == pytest.approx(wanted, rel=1e-8)
    assert grown < 120e6
