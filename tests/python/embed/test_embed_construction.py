"""Exact embeddings by construction. Expected values come from NetworkX and NumPy."""

import json
import pickle
import random
import subprocess
import sys
import warnings

import networkx as nx
import numpy as np
import pytest
from construction_cases import graph_of, random_edges, true_ancestors

import spiraltorch as st
from spiraltorch.embed import HierarchyEmbedding, smallest_exact_dim
from spiraltorch.hierarchy import Hierarchy


def unit_points(e):
    return e.numpy().astype(np.float64)


def decoded_ancestors(e):
    """The formula of the guide: entry (u, v) says whether v is above u."""
    x = unit_points(e)
    squares = (x * x).sum(1)
    decoded = (2 * x / (1 + squares)[:, None]) @ x.T >= squares
    np.fill_diagonal(decoded, False)
    return decoded


def exact_rows(e):
    return (decoded_ancestors(e) == true_ancestors(e.hierarchy)).all(1)


def run(*arguments):
    command = [sys.executable, "-m", "spiraltorch", *map(str, arguments)]
    return subprocess.run(command, capture_output=True, text=True, check=True)


@pytest.mark.parametrize("seed", range(30))
@pytest.mark.filterwarnings("ignore:.*construction is not exact")
def test_the_certificate_agrees_with_the_formula_and_the_evaluator(seed):
    chance = random.Random(seed)
    shape = {
        "joins": chance.choice([0, 0, 0.02, 0.3]),
        "roots": chance.choice([0, 0, 0.02]),
        "power": chance.choice([0.2, 1, 3]),
    }
    tree = Hierarchy.from_edges(random_edges(chance.choice([2, 30, 300, 700]), seed, **shape))
    dtype = chance.choice(["float32", "float64"])
    e = tree.embed(chance.choice([5, 6, 10, 17]), method="construct", dtype=dtype, seed=seed)
    assert e.exact_nodes == exact_rows(e).sum()
    score = e.evaluate()
    assert score.map >= 1 - (len(e) - e.exact_nodes) / score.nodes
    if not shape["joins"] and e.options["dim"] >= 10:
        assert e.exact_nodes == len(e)


@pytest.mark.filterwarnings("ignore:.*construction is not exact")
def test_the_certificate_counts_inexact_nodes():
    e = Hierarchy.from_edges(random_edges(800, joins=0.5)).embed(5, method="construct")
    assert 0 < e.exact_nodes == exact_rows(e).sum() < len(e)


@pytest.mark.parametrize(
    "edges",
    [
        random_edges(20_000, chain=100),
        [(str(i), "root") for i in range(20_000)],
        [(str(i), str(i - 1)) for i in range(1, 300)],
        [(str(i), str(i - 1 if i < 100 else i % 100)) for i in range(1, 1000)],
    ],
    ids=["chain above a tree", "star", "chain", "caterpillar"],
)
def test_extreme_trees_are_exact(edges):
    e = Hierarchy.from_edges(edges).embed()
    assert e.exact_nodes == len(e)
    assert e.evaluate(sample=1000).map == 1


def test_a_closure_is_embedded_like_its_tree():
    tree = Hierarchy.from_edges(random_edges(500))
    assert np.array_equal(tree.closure().embed().numpy(), tree.embed().numpy())


@pytest.mark.parametrize(
    "options",
    [{}, {"dtype": "float64"}, {"curvature": -3.0}, {"manifold": "lorentz"}],
    ids=str,
)
def test_queries_decode_the_hierarchy(options):
    tree = Hierarchy.from_edges(random_edges(200, 1, joins=0.05, roots=0.01))
    e, names = tree.embed(**options), tree.nodes
    assert e.exact_nodes == len(names)
    graph = nx.transitive_reduction(graph_of(tree))
    for node, name in enumerate(names):
        above, parents = nx.ancestors(graph, node), set(graph.predecessors(node))
        assert {n for n in names if e.is_ancestor(n, name)} == {names[i] for i in above}
        assert set(map(e.index, e.ancestors(name).names)) == above
        assert set(map(e.index, e.descendants(name).names)) == nx.descendants(graph, node)
        assert set(map(e.index, e.children(name).names)) == set(graph.successors(node))
        if parents:
            assert set(map(e.index, e.closest_parents(name, len(parents)).names)) == parents


def test_is_ancestor_of_a_trained_embedding_follows_its_ancestors():
    e = Hierarchy.from_edges(random_edges(60)).embed(5, epochs=30)
    assert e.exact_nodes is None
    for name in e.names:
        assert {n for n in e.names if e.is_ancestor(n, name)} == set(e.ancestors(name).names)


@pytest.mark.parametrize(
    ("edges", "dim", "reason", "objective"),
    [
        (random_edges(300), 2, "2 dimensions in float32", "papers"),
        (random_edges(500, chain=499), 8, "depth 499", "focused"),
        (random_edges(300, joins=1, power=8), 8, "MAP is .* against", "focused"),
    ],
    ids=["flat", "deep", "dense"],
)
def test_auto_falls_back_to_training_and_says_why(edges, dim, reason, objective):
    tree = Hierarchy.from_edges(edges)
    with pytest.warns(Warning, match=f"'{objective}'.*{reason}") as caught:
        e = tree.embed(dim)
    assert len(caught) == 1
    assert e.exact_nodes is None
    assert np.array_equal(e.numpy(), tree.embed(dim, objective=objective).numpy())


@pytest.mark.filterwarnings("ignore:.*(using training|is approximate)")
@pytest.mark.parametrize(("dim", "joins"), [(4, 0.1), (4, 0.4), (8, 0.5)])
def test_auto_keeps_the_better_result(dim, joins):
    tree = Hierarchy.from_edges(random_edges(500, joins=joins))
    trained = tree.embed(dim, objective="focused" if dim >= 8 else "papers")
    assert tree.embed(dim).evaluate().map >= trained.evaluate().map - 0.002


@pytest.mark.filterwarnings("ignore:.*using training")
def test_a_stopped_fallback_resumes(tmp_path):
    tree = Hierarchy.from_edges(random_edges(500, chain=499))
    tree.embed(progress=lambda p: p.epoch < 5).save(tmp_path / "e.safetensors")
    e = HierarchyEmbedding.load(tmp_path / "e.safetensors")
    assert e.epochs_done == 5
    assert e.resume()
    assert np.array_equal(e.numpy(), tree.embed().numpy())


def test_what_cannot_be_constructed_is_refused():
    tree = Hierarchy.from_edges(random_edges(1000, chain=999))
    with pytest.raises(st.Unsupported, match="depth 999"):
        tree.embed(method="construct")
    for options in ({"goal": "links"}, {"manifold": "euclidean"}, {"closure": False}):
        with pytest.raises(st.Unsupported, match="'construct' needs"):
            HierarchyEmbedding(method="construct", **options)
    with pytest.raises(ValueError, match="'auto', 'construct', 'train'"):
        tree.embed(method="exact")
    with pytest.raises(ValueError, match="cycle"):
        Hierarchy.from_edges([("a", "b"), ("b", "a")]).embed()


def test_training_options_select_the_method_train():
    tree = Hierarchy.from_edges(random_edges(30))
    assert HierarchyEmbedding().options["method"] == "train"
    for options in ({"objective": "papers"}, {"lr": 0.1}, {"goal": "parent"}, {"method": "train"}):
        assert tree.embed(3, **options).exact_nodes is None
    with pytest.warns(Warning, match="epochs is ignored with the method 'construct'"):
        assert tree.embed(method="construct", epochs=3).exact_nodes == 30


def test_link_prediction_names_its_goal():
    train, test = Hierarchy.from_edges(random_edges(100)).split(0.1)
    with pytest.warns(Warning, match="goal 'links'"):
        train.embed().evaluate_links(train, test)


def test_files_and_pickles_keep_the_certificate(tmp_path, root):
    e = Hierarchy.from_edges(random_edges(100)).embed()
    e.save(tmp_path / "e.safetensors", hierarchy=False)
    for copy in (
        HierarchyEmbedding.load(tmp_path / "e.safetensors"),
        pickle.loads(pickle.dumps(e)),
    ):
        assert (copy.exact_nodes, copy.options) == (100, e.options)
        assert copy.resume(e.hierarchy)
        assert np.array_equal(copy.numpy(), e.numpy())
    stored = HierarchyEmbedding.load(root / "tests/compat/embedding/constructed.safetensors")
    assert stored.exact_nodes == exact_rows(stored).sum() == 40


def test_the_smallest_exact_dimension():
    tree = Hierarchy.from_edges(random_edges(2000))
    dim = smallest_exact_dim(tree)
    assert tree.embed(dim).exact_nodes == 2000
    with warnings.catch_warnings():
        warnings.simplefilter("ignore")
        assert tree.embed(dim - 1).exact_nodes != 2000
    assert smallest_exact_dim(Hierarchy.from_edges(random_edges(1000, chain=999))) is None


@pytest.mark.parametrize("dtype", ["float32", "float64"])
@pytest.mark.parametrize("knows_hierarchy", [True, False])
def test_added_nodes_are_exact_and_old_ones_stay(dtype, knows_hierarchy):
    edges = random_edges(400)
    e = Hierarchy.from_edges(edges[:299]).embed(dtype=dtype)
    old = unit_points(e)
    if not knows_hierarchy:
        e = e.without_hierarchy()
    for child, parent in edges[299:]:
        e.add(child, parents=parent)
    assert np.array_equal(unit_points(e)[:300], old)
    assert np.array_equal(decoded_ancestors(e), true_ancestors(Hierarchy.from_edges(edges)))
    assert e.exact_nodes == 400


def test_extend_follows_new_moved_and_removed_nodes():
    edges = random_edges(600)
    e = Hierarchy.from_edges([*edges[:399], ("gone", "5")]).embed()
    edges[299] = ("300", "0" if edges[299][1] != "0" else "1")
    growth = e.extend(Hierarchy.from_edges(edges))
    assert (len(growth.added), growth.removed) == (200, ["gone"])
    assert set(growth.moved) <= set(e.hierarchy.subtree("300").nodes) | {"300"}
    assert exact_rows(e).all()
    assert e.exact_nodes == 600


@pytest.mark.parametrize("refine", [None, "near", "all"])
def test_a_node_is_added_above_existing_ones(refine):
    leaves = [(str(i), "a") for i in range(200)]
    e = Hierarchy.from_edges([("a", "root"), ("b", "root"), *leaves]).embed()
    regrouped = [(leaf, "even" if int(leaf) % 2 == 0 else "a") for leaf, _ in leaves]
    whole = Hierarchy.from_edges([("a", "root"), ("b", "root"), ("even", "a"), *regrouped])
    with warnings.catch_warnings(record=True) as caught:
        warnings.simplefilter("always")
        growth = e.extend(whole, refine=refine)
    assert len(caught) == (refine is None)
    assert e.exact_nodes == exact_rows(e).sum()
    # No cap holds a random half of 200 points and nothing else.
    assert (e.exact_nodes == len(e)) == (refine is not None)
    if refine != "all":
        assert len(growth.moved) == (100 if refine else 0)


def test_the_command_constructs_unless_training_is_asked_for(tmp_path, root):
    def embed(*flags):
        source, out = root / "data/wordnet_mammals.tsv", tmp_path / "e.safetensors"
        return json.loads(run("embed", source, "--out", out, "--json", *flags).stdout)

    facts = embed("--eval", "--seed", 1, "--threads", 1, "--report")
    assert (facts["exact_nodes"], facts["epochs"], facts["evaluation"]["map"]) == (1182, 0, 1)
    facts = embed("--dim", "auto")
    assert facts["exact_nodes"] == 1182
    assert facts["options"]["dim"] <= 5
    for flags in (["--objective", "papers"], ["--checkpoint-every", 500], ["--method", "train"]):
        facts = embed(*flags)
        assert facts["exact_nodes"] is None
        assert facts["epochs"] > 0


def test_a_former_leaf_makes_room_for_a_subtree():
    edges = [(f"old{child}", f"old{parent}") for child, parent in random_edges(300)]
    e = Hierarchy.from_edges([*edges, ("0", "old0")]).embed()
    growth = e.extend(Hierarchy.from_edges(random_edges(400)), add=True, refine="near")
    assert growth.moved == ["0"]
    assert exact_rows(e).all()
