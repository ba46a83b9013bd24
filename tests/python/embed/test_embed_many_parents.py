"""Graphs whose nodes have many parents: the method, the radius of ancestors, and the advice."""

import json
import pickle
import random
import re
import warnings

import numpy as np
import pytest
from cli_walk import run
from safetensors import safe_open
from safetensors.numpy import load_file, save_file

import spiraltorch as st
from spiraltorch.embed import Hierarchy, HierarchyEmbedding


def dependencies(count, most):
    """Each package needs up to `most` earlier ones."""
    chance = random.Random(0)
    pairs = {
        (i, chance.randrange(i)) for i in range(1, count) for _ in range(chance.randint(1, most))
    }
    return Hierarchy.from_edges([(f"p{child}", f"p{parent}") for child, parent in sorted(pairs)])


def commits(count):
    """Every fifth commit merges a branch of one commit."""
    edges = [(i, i - (2 if i % 5 == 4 else 1)) for i in range(1, count)]
    edges += [(i, i - 2) for i in range(5, count, 5)]
    return Hierarchy.from_edges([(f"c{child}", f"c{parent}") for child, parent in edges])


def said_by(function):
    with warnings.catch_warnings(record=True) as caught:
        warnings.simplefilter("always")
        return function(), [str(one.message) for one in caught]


def metadata_of(path):
    with safe_open(path, "numpy") as file:
        return file.metadata()


def all_ancestors(embedding):
    return {name: set(embedding.ancestors(name).names) for name in embedding.names}


def nearest_inner(embedding, graph):
    """By NumPy: as many of the nearest nodes with a smaller norm as each node has ancestors."""
    x, names = embedding.numpy(), np.array(embedding.names)
    squares = (x * x).sum(1)
    out = {}
    for i, name in enumerate(embedding.names):
        order = np.argsort(((x - x[i]) ** 2).sum(1) / (1 - squares))
        out[name] = set(names[order[squares[order] < squares[i]]][: len(graph.ancestors(name))])
    return out


@pytest.fixture(scope="module")
def trained():
    return commits(150).embed(dim=10, method="train")


def check_many_ancestors(embedding):
    graph = embedding.hierarchy
    found, expected = all_ancestors(embedding), nearest_inner(embedding, graph)
    for name in graph.nodes:
        # The search for a few ancestors ends at 1.4 times the node's own radius.
        is_limited = len(graph.ancestors(name)) <= 20
        assert found[name] <= expected[name] if is_limited else found[name] == expected[name]


def test_the_ancestors_are_as_many_nearest_nodes_as_a_node_has(trained):
    check_many_ancestors(trained)
    found = all_ancestors(trained)
    for name in trained.names[::15]:
        below = {other for other in found if name in found[other]}
        assert set(trained.descendants(name).names) == below
        assert {other for other in found if trained.is_ancestor(name, other)} == below


def test_the_radii_are_stored_even_without_the_hierarchy(trained, tmp_path):
    trained.save(tmp_path / "e.safetensors", hierarchy=False)
    counts = json.loads(metadata_of(tmp_path / "e.safetensors")["ancestor_counts"])
    assert counts == [len(trained.hierarchy.ancestors(n)) for n in trained.names]
    loaded = HierarchyEmbedding.load(tmp_path / "e.safetensors")
    for copy in loaded, pickle.loads(pickle.dumps(trained)):
        assert all_ancestors(copy) == all_ancestors(trained)

    # A new node's count is unknown then, and is estimated.
    loaded.add("new", parents=["c149"])
    loaded.save(tmp_path / "e.safetensors")
    assert HierarchyEmbedding.load(tmp_path / "e.safetensors").ancestors("new").names


def test_growth_counts_the_ancestors_again(trained):
    grown = pickle.loads(pickle.dumps(trained))
    grown.add("between", parents=["c99"], children=["c101"])
    check_many_ancestors(grown)
    grown.extend(commits(160))
    check_many_ancestors(grown)


@pytest.mark.parametrize(
    "options", [{"closure": False}, {"manifold": "euclidean"}, {"goal": "distances"}]
)
def test_other_trainings_store_no_radii(tmp_path, options):
    commits(20).embed(dim=3, epochs=2, **options).save(tmp_path / "e.safetensors")
    assert "ancestor_counts" not in metadata_of(tmp_path / "e.safetensors")


@pytest.mark.parametrize("counts", [[-1] * 150, [150] * 150, [1] * 151])
def test_impossible_counts_are_refused(trained, tmp_path, counts):
    path = tmp_path / "e.safetensors"
    trained.save(path)
    metadata = {key: text for key, text in metadata_of(path).items() if "checksum" not in key}
    save_file(load_file(path), path, metadata | {"ancestor_counts": json.dumps(counts)})
    with pytest.raises(st.FormatError, match="impossible numbers of ancestors"):
        HierarchyEmbedding.load(path)


@pytest.fixture(scope="module")
def graph():
    return dependencies(560, 4)


@pytest.fixture(scope="module")
def default(graph):
    return said_by(lambda: graph.embed(dim=10))


def test_auto_is_no_worse_than_either_method(graph, default):
    scores = [said_by(lambda m=m: graph.embed(dim=10, method=m))[0] for m in ("construct", "train")]
    assert default[0].evaluate().map >= max(one.evaluate().map for one in scores)


def test_an_inexact_result_says_so(graph, default):
    embedding, [warning] = default
    found = all_ancestors(embedding)
    exact = sum(found[name] == set(graph.ancestors(name)) for name in graph.nodes)
    assert embedding.exact_nodes <= exact < 0.99 * len(graph)
    assert f"{len(graph) - embedding.exact_nodes} of {len(graph)} nodes get wrong" in warning
    assert f"exact_nodes={embedding.exact_nodes})" in repr(embedding)
    tree, said = said_by(lambda: dependencies(300, 1).embed(dim=10))
    assert not said and "exact_nodes" not in repr(tree)


def f1_of(found, graph):
    true = {name: set(graph.ancestors(name)) for name in graph.nodes}
    hits = sum(len(found[name] & true[name]) for name in true)
    return 2 * hits / sum(len(found[name]) + len(true[name]) for name in true)


def test_an_inexact_construction_answers_by_the_numbers_of_ancestors(graph, default, tmp_path):
    default[0].save(tmp_path / "e.safetensors")
    embedding = HierarchyEmbedding.load(tmp_path / "e.safetensors")
    check_many_ancestors(embedding)
    found = all_ancestors(embedding)
    for name in embedding.names[::70]:
        below = {other for other in found if name in found[other]}
        assert set(embedding.descendants(name).names) == below
        assert set(embedding.children(name).names) <= below
        assert {other for other in found if embedding.is_ancestor(name, other)} == below
    said_by(lambda: embedding.add("new", parents=["p558", "p559"]))
    check_many_ancestors(embedding)


def test_an_exact_construction_stores_no_numbers(tmp_path):
    dependencies(50, 1).embed().save(tmp_path / "e.safetensors")
    assert "ancestor_counts" not in metadata_of(tmp_path / "e.safetensors")


def test_the_report_has_the_f1_of_the_ancestors(default, trained):
    for embedding in (default[0], trained):
        report = embedding.report(compare=False)
        expected = f1_of(all_ancestors(embedding), embedding.hierarchy)
        assert report.ancestors_f1 == report.to_dict()["ancestors_f1"] == pytest.approx(expected)
        assert f"F1 of ancestors {expected:.4f}" in str(report).splitlines()[0]
    flat = commits(20).embed(dim=3, epochs=2, manifold="euclidean")
    assert flat.report(compare=False).ancestors_f1 is None


def test_the_fallback_names_the_smallest_dimension_that_is_constructed():
    def reason(dim):
        return " ".join(said_by(lambda: dense.embed(dim=dim, progress=lambda _: False))[1])

    dense = dependencies(250, 40)
    smallest = int(re.search(r"needs at least (\d+)", reason(4))[1])
    assert f"needs at least {smallest}" in reason(smallest - 1)
    assert "needs at least" not in reason(smallest)


def test_the_fallback_blames_the_depth_where_no_dimension_helps():
    _, [warning] = said_by(lambda: commits(1500).embed(dim=10, progress=lambda _: False))
    assert re.search(r"depth 1\d\d\d do not fit in any dimension", warning)


def test_the_report_measures_what_embed_returns(graph, default):
    comparison, said = said_by(lambda: default[0].report().comparison)
    assert not said and not comparison.sampled
    assert [s.dim for s in comparison.settings][:2] == [10, 20]
    for setting in comparison.settings[:2]:
        embedding, _ = said_by(lambda dim=setting.dim: graph.embed(dim=dim))
        assert (setting.method, setting.map) == ("auto", embedding.evaluate().map)
    assert "dimensions would raise MAP" in comparison.advice
    assert pickle.loads(pickle.dumps(comparison)).to_dict() == comparison.to_dict()


def test_dim_auto_measures_what_embed_returns(tmp_path):
    dense = dependencies(600, 6)
    dense.write(tmp_path / "graph.csv")
    out = str(tmp_path / "e.safetensors")
    done = run("embed", str(tmp_path / "graph.csv"), "--dim", "auto", "-o", out, "--eval", "--json")
    scores = dict(re.findall(r"(\d+): ([01]\.\d+)", done.err.partition("MAP by dimensions")[2]))
    result = json.loads(done.out)
    assert "32" in scores
    assert scores[str(result["options"]["dim"])] == f"{result['evaluation']['map']:.3f}"
