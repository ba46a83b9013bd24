"""Questions about a node's relatives, answered from the geometry."""

import json
import math
import pickle
import subprocess
import sys
import threading

import numpy as np
import pytest

import spiraltorch as st
from spiraltorch.embed import Hierarchy, HierarchyEmbedding

# A ray from the origin through radii 1, 3 and 4, and a node on the other side.
RADII = {"animal": 0.0, "dog": 1.0, "poodle": 3.0, "toy poodle": 4.0, "cat": -3.0}
TREE = [("dog", "animal"), ("poodle", "dog"), ("toy poodle", "poodle"), ("toy poodle", "small")]


@pytest.fixture(scope="module")
def placed():
    points = np.array([[math.tanh(r / 2), 0.0] for r in RADII.values()])
    return HierarchyEmbedding.from_points(list(RADII), points)


@pytest.fixture(scope="module")
def trained(root, tmp_path_factory):
    h = Hierarchy.read(root / "data" / "wordnet_mammals.tsv")
    e = HierarchyEmbedding(dim=5, objective="focused", epochs=60)
    e.fit(h)
    path = tmp_path_factory.mktemp("relatives") / "m.safetensors"
    e.save(path)
    return e, h, path


def test_answers_are_pairs_of_name_and_distance(placed):
    found = placed.ancestors("toy poodle")
    assert found.names == ["poodle", "dog", "animal"] and found.best == "poodle"
    assert [d for _, d in found] == pytest.approx([1, 3, 4])
    assert list(found) == found.nodes == found[:] and found[-1] == found.nodes[-1]
    assert len(found) == 3 and found[::2] == [found[0], found[2]]
    with pytest.raises(IndexError):
        found[3]
    assert placed.closest_parents("toy poodle", 9).names == [*found.names, "cat"]
    assert placed.closest_parents("toy poodle", 2).names == found.names[:2]
    assert placed.children("dog").names == ["poodle"]
    assert placed.descendants("dog").names == ["poodle", "toy poodle"]
    assert placed.lowest_common_ancestor("toy poodle", "cat").names == ["animal"]
    assert placed.lowest_common_ancestor("toy poodle", "poodle").best == "poodle"
    assert placed.lowest_common_ancestor("toy poodle", "poodle", "dog").best == "dog"
    assert placed.ancestors("animal").best is None and not placed.ancestors("animal")


def test_true_relatives_are_shown_beside_predictions(placed):
    tree = Hierarchy.from_edges(TREE)
    found = placed.ancestors("toy poodle", hierarchy=tree)
    assert found.in_hierarchy == [True, True, True] and found.missing == ["small"]
    assert str(found).splitlines()[1:] == [
        "  1.0000  both       poodle",
        "  3.0000  both       dog",
        "  4.0000  both       animal",
        "          hierarchy  small",
    ]
    assert placed.closest_parents("poodle", 2, tree).in_hierarchy == [True, False]
    assert placed.ancestors("poodle").in_hierarchy is None
    assert placed.ancestors("poodle").missing is None
    told = found.to_dict()
    assert told["guessed"][0] == {
        "name": "poodle", "distance": found[0][1], "label": "poodle", "in_hierarchy": True
    }  # fmt: skip
    assert told["missing"] == ["small"]
    copied = pickle.loads(pickle.dumps(found))
    assert (copied.nodes, copied.missing, str(copied)) == (found.nodes, found.missing, str(found))
    with pytest.raises(st.OutOfRange, match="cat"):
        placed.ancestors("cat", tree)


def test_printed_results_show_labels(placed, tmp_path):
    """Whoever says so: the geometry, or the hierarchy alone."""
    table = tmp_path / "shop.csv"
    table.write_text("id,name,parent_id\n1,All,\n2,Pets,1\n3,Dogs,2\n4,Pugs,3\n5,Cats,2\n")
    tree = Hierarchy.read(table)
    points = np.array([[math.tanh(r / 2), 0.0] for r in (0, -1, 3, 4, -3)])  # Pets aside
    e = HierarchyEmbedding(dim=2, epochs=1, burn_in=0)
    e.fit(tree)
    found = e.ancestors("Pugs", tree)
    assert (found.of, found.of_labels) == (["4"], ["Pugs"])
    assert str(found).startswith("ancestors of Pugs (4), inferred")
    shown = {name: f"{label} ({name})" for name, label in zip(tree.nodes, tree.labels, strict=True)}
    e = HierarchyEmbedding.from_points(tree.nodes, points)
    found = e.ancestors("4", tree)
    assert found.missing == ["2"] and found.missing_labels == ["Pets"]
    assert str(found).splitlines()[-1] == f"          hierarchy  {shown['2']}"
    assert found.to_dict()["missing_labels"] == ["Pets"]
    old = found.__getstate__()[:6]  # as pickled before there were these labels
    again = type(found).__new__(type(found))
    again.__setstate__(old)
    assert (again.nodes, again.missing_labels) == (found.nodes, [])


def test_a_data_frame_takes_answers(placed):
    pandas = pytest.importorskip("pandas")
    frame = pandas.DataFrame(placed.ancestors("toy poodle"), columns=["name", "distance"])
    assert frame["name"].tolist() == ["poodle", "dog", "animal"]


def test_ancestors_are_the_nearest_of_smaller_norm(trained):
    """However many they are, none that is left out is nearer than one that is named."""
    e, _, _ = trained
    x = np.asarray(e)
    square = (x**2).sum(1)
    for row in range(0, len(x), 7):
        apart = ((x - x[row]) ** 2).sum(1)
        distance = np.arccosh(1 + 2 * apart / (1 - square) / (1 - square[row]))
        inner = np.flatnonzero(square < square[row])
        found = [e.index(name) for name in e.ancestors(e.names[row]).names]
        nearest = inner[np.argsort(distance[inner], kind="stable")][: len(found)]
        assert found == sorted(nearest, key=lambda v: -square[v])


def test_queries_agree_with_each_other(trained):
    e, h, _ = trained
    above = {name: e.ancestors(name).names for name in e.names}
    below = {name: set() for name in e.names}
    for name, ancestors in above.items():
        for one in ancestors:
            below[one].add(name)
    for name in e.names[::50]:
        assert set(e.descendants(name).names) == below[name]
        children = {child for child in e.names if above[child][:1] == [name]}
        assert set(e.children(name).names) == children
    both = own = 0
    for name in e.names:
        found = e.ancestors(name, h)
        both += sum(found.in_hierarchy)
        own += sum(found.in_hierarchy) + len(found.missing)
    assert own == len(h.closure("drop").edges) and both / own > 0.85


def test_unknown_names_and_flat_space(placed):
    with pytest.raises(st.OutOfRange, match="did you mean 'poodle'"):
        placed.ancestors("poodel")
    with pytest.raises(TypeError, match="ancestors"):
        placed.ancestors(1.5)
    with pytest.raises(ValueError, match="names must not be empty"):
        placed.lowest_common_ancestor()
    flat = HierarchyEmbedding(dim=2, manifold="euclidean", epochs=1, burn_in=0)
    flat.fit(Hierarchy.from_edges(TREE))
    with pytest.raises(st.Unsupported, match="euclidean"):
        flat.descendants("dog")


def test_results_come_from_one_consistent_state():
    """While another thread fits other trees, each answer has names of one of them alone."""
    trees = [
        Hierarchy.from_edges([(f"{letter}{i}", f"{letter}{(i - 1) // 3}") for i in range(1, 60)])
        for letter in "ab"
    ]
    e = HierarchyEmbedding(dim=2, epochs=3, burn_in=0)
    e.fit(trees[0])
    done = threading.Event()

    def fit():
        for i in range(40):
            e.fit(trees[i % 2])
        done.set()

    thread = threading.Thread(target=fit)
    thread.start()
    while not done.is_set():
        for letter in "ab":
            try:
                found = e.descendants(f"{letter}0").names
            except st.OutOfRange:
                continue  # the other tree's turn
            assert all(name.startswith(letter) for name in found)
    thread.join()


def command(*arguments):
    return subprocess.run(
        [sys.executable, "-m", "spiraltorch", *map(str, arguments)],
        capture_output=True, text=True, check=False, timeout=300,
    )  # fmt: skip


def test_commands_give_the_same_results(root, trained):
    e, h, path = trained
    tree = root / "data" / "wordnet_mammals.tsv"
    dog, cat = "dog.n.01", "cat.n.01"
    for arguments, want in (
        (("parents", path, dog, "-k", 3), e.closest_parents(dog, 3)),
        (("ancestors", path, dog, "--edges", tree), e.ancestors(dog, h)),
        (("children", path, dog, "--infer"), e.children(dog)),
        (("descendants", path, dog, "--infer"), e.descendants(dog)),
        (("common", path, dog, cat, "--infer"), e.lowest_common_ancestor(dog, cat)),
    ):
        shown = command(*arguments)
        assert shown.returncode == 0, shown.stderr
        assert len(shown.stdout.splitlines()) == 1 + len(want) + len(want.missing or ())
        assert shown.stdout.splitlines()[:9] == str(want).splitlines()[:9]
        assert json.loads(command(*arguments, "--json").stdout) == want.to_dict()
    for words in (("ancestors", path, "dog.n"), ("common", path, cat, "dog.n")):  # Tab
        assert command("__complete", *words).stdout.split() == [dog]
    refused = command("ancestors", path, dog, "--reverse")
    assert refused.returncode == 2 and "expected --edges" in refused.stderr
    assert "did you mean" in command("common", path, dog, "cat.n.02").stderr
