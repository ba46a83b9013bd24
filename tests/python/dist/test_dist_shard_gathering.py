"""A gathered embedding answers queries and grows like the embedding of one process."""

import random

import pytest

import spiraltorch as st

TRAINING = {"dim": 5, "mode": "tiles", "epochs": 20}


def write(path, edges):
    path.write_text("child,parent\n" + "".join(f"n{child},n{parent}\n" for child, parent in edges))
    return path


def fit(path, options):
    sharded = st.dist.ShardedEmbedding(st.dist.ShardedHierarchy.read(path), **options)
    sharded.fit()
    whole = st.HierarchyEmbedding(**options)
    whole.fit(st.Hierarchy.read(path))
    return sharded, whole


@pytest.fixture
def dag(tmp_path):
    draw = random.Random(0).randrange
    edges = {(i, parent) for i in range(1, 80) for parent in (draw(i), draw(i // 4 + 1))}
    return write(tmp_path / "dag.csv", sorted(edges))


@pytest.mark.parametrize("options", [TRAINING, {"dim": 5, "method": "construct"}])
def test_extend_moves_a_node_that_has_another_parent(tmp_path, options):
    parents = {i: (i - 1) // 3 for i in range(1, 40)}
    sharded, whole = fit(write(tmp_path / "old.csv", parents.items()), options)
    changed = st.Hierarchy.read(write(tmp_path / "new.csv", (parents | {39: 4, 40: 5}).items()))
    gathered = sharded.gather()
    assert gathered.extend(changed).moved == whole.extend(changed).moved == ["n39"]
    assert gathered.numpy().tolist() == whole.numpy().tolist()


def test_gathering_all_nodes_by_name_keeps_their_ancestors(dag):
    sharded, whole = fit(dag, TRAINING)
    gathered = sharded.gather(whole.names)
    for name in whole.names:
        assert gathered.ancestors(name).names == whole.ancestors(name).names


def test_a_gathered_subtree_has_the_ancestors_of_the_hierarchy(root):
    path = root / "data" / "wordnet_mammals.tsv"
    tree = st.Hierarchy.read(path)
    sharded = st.dist.ShardedEmbedding(st.dist.ShardedHierarchy.read(path), dim=5)
    sharded.fit()
    names = {"carnivore.n.01", *tree.descendants("carnivore.n.01")}
    part = sharded.gather(sorted(names))
    right = sum(set(part.ancestors(n).names) == set(tree.ancestors(n)) & names for n in names)
    assert right > 0.9 * len(names)


@pytest.mark.parametrize("options", [TRAINING, TRAINING | {"manifold": "lorentz", "curvature": -2}])
def test_a_saved_shard_has_the_ancestors_of_one_process(dag, tmp_path, options):
    sharded, whole = fit(dag, options)
    sharded.save(tmp_path / "shards")
    (path,) = (tmp_path / "shards").glob("*.safetensors")
    shard = st.HierarchyEmbedding.load(path)
    for name in whole.names:
        assert shard.ancestors(name).names == whole.ancestors(name).names
