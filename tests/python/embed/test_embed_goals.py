"""What `HierarchyEmbedding(goal=…)` trains for."""

import json

import numpy as np
import pytest

import spiraltorch as st
from spiraltorch.embed import Hierarchy, HierarchyEmbedding

PARENTS = [-1] + [(i - 1) // 4 for i in range(1, 300)]


def tree() -> Hierarchy:
    edges = [(str(i), str(p)) for i, p in enumerate(PARENTS) if p >= 0]
    return Hierarchy.from_edges([*edges, ("40", "3"), ("41", "5")])  # two have a second parent


def average_precision(distances: list[float], wanted: set[int], own: int) -> float:
    order = sorted((d, i) for i, d in enumerate(distances) if i != own)
    hits, total = 0, 0.0
    for rank, (_, i) in enumerate(order, 1):
        if i in wanted:
            hits += 1
            total += hits / rank
    return total / len(wanted)


def parents_map(embedding: HierarchyEmbedding, hierarchy: Hierarchy) -> float:
    """By plain loops over acosh distances."""
    x = np.asarray(embedding)
    gap = 1 - (x**2).sum(1)
    parents: dict[int, set[int]] = {}
    for child, parent, _ in hierarchy.edges:
        parents.setdefault(child, set()).add(parent)
    found = []
    for u, wanted in parents.items():
        distances = [
            float(np.arccosh(1 + 2 * ((x[u] - x[v]) ** 2).sum() / (gap[u] * gap[v])))
            for v in range(len(x))
        ]
        found.append(average_precision(distances, wanted, u))
    return float(np.mean(found))


def test_the_parent_is_nearest_and_the_other_ancestors_are_found():
    hierarchy = tree()
    maps = {}
    for goal in ("ancestors", "parent"):
        embedding = HierarchyEmbedding(dim=5, goal=goal, dtype="float64")
        embedding.fit(hierarchy)
        maps[goal] = embedding.evaluate(hierarchy, relation="parents").map
        assert maps[goal] == pytest.approx(parents_map(embedding, hierarchy), abs=1e-9)
        assert embedding.evaluate(hierarchy).map > 0.95
    assert maps["parent"] > 0.8 > maps["ancestors"] + 0.2


def test_a_file_without_a_goal_is_for_ancestors(tmp_path):
    embedding = HierarchyEmbedding(dim=3, epochs=4, burn_in=1)
    embedding.fit(tree(), lambda p: p.epoch < 3)
    embedding.save(tmp_path / "new")
    raw = (tmp_path / "new").read_bytes()
    length = int.from_bytes(raw[:8], "little")
    header = json.loads(raw[8 : 8 + length])
    metadata = header["__metadata__"]
    options = json.loads(metadata["options"])
    assert options.pop("goal") == "ancestors"
    metadata["options"] = json.dumps(options)
    del metadata["spiraltorch.checksum"]
    text = json.dumps(header).encode()
    text += b" " * (-len(text) % 8)
    (tmp_path / "old").write_bytes(len(text).to_bytes(8, "little") + text + raw[8 + length :])
    old = HierarchyEmbedding.load(tmp_path / "old")
    assert old.options["goal"] == "ancestors"
    assert old.resume(tree()) and embedding.resume(tree())
    assert old.vectors.data() == embedding.vectors.data()


@pytest.mark.parametrize(
    ("options", "words"),
    [
        ({"goal": "children"}, "goal: got 'children', expected one of 'ancestors', 'parent'"),
        ({"goal": "links", "mode": "batch"}, "expected mode 'pools' on the cpu"),
        ({"goal": "parent", "grouped": False}, "expected grouped true"),
    ],
)
def test_goals_that_cannot_be_reached(options, words):
    with pytest.raises(st.Error, match=words):
        HierarchyEmbedding(**options)


def test_an_unknown_relation_is_named():
    embedding = HierarchyEmbedding(dim=2, epochs=1, burn_in=0)
    embedding.fit(tree())
    with pytest.raises(st.Error, match="got 'child', expected 'ancestors' or 'parents'"):
        embedding.evaluate(tree(), relation="child")
