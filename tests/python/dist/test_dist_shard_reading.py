"""`ShardedHierarchy.read` gives the hierarchy, labels and weights of `Hierarchy.read`."""

import json
import shutil

import pytest
from conftest import ROOT

import spiraltorch as st

TREE = [("b", "r"), ("c", "r"), ("d", "b"), ("e", "b"), ("f", "c"), ("g", "c")]


def table(header, rows):
    return [header, *(",".join(map(str, row)) for row in rows)]


def numbered(mark, parent=str):
    return [
        (1, mark),
        (2, parent(1)),
        (3, parent(1)),
        (4, parent(2)),
        (5, parent(4)),
        (6, parent(3)),
    ]


TABLES = {
    **{
        f"root mark {mark}": table("id,parent_id", numbered(mark))
        for mark in ("NULL", "None", "0", "-1", "-", "NA")
    },
    **{
        f"root mark {mark} beside parents of another file": table(
            "id,parent_id", [*reversed(TREE[2:]), ("h", "d"), ("r", mark), *TREE[:2], ("i", "g")]
        )
        for mark in ("-1", "0", "NA")
    },
    "floats": table("id,parent_id", numbered("", float)),
    "labels": table("id,parent_id,name", [(*row, f"Item {row[0]}") for row in numbered("NULL")]),
    "weights": table("child,parent,weight", [(*e, i / 2 + 0.5) for i, e in enumerate(TREE + TREE)]),
    "repeated edges": table("child,parent", [*TREE, TREE[0], TREE[0], TREE[1]]),
    "lists": table("child,parent", [("x", "b|c"), *TREE]),
    "two parents": table("id,father,mother", ["cab", "dab", "ecd", "fcd", "gef", "hef"]),
    "relations": table(
        "child,relation,parent",
        [(c, kind, p if kind == "is_a" else "z") for c, p in TREE for kind in ("is_a", "part_of")],
    ),
    "decomposed accents": table("child,parent", [(c + "e\u0301", p + "e\u0301") for c, p in TREE]),
    "a root called 0": table(
        "id,parent_id", [(0, ""), *((i, i % 2 * (i - 1)) for i in range(1, 9))]
    ),
}


def contents(tree):
    names = tree.nodes
    return (
        list(zip(names, tree.labels, strict=True)),
        sorted((names[e[0]], names[e[1]], e[2]) for e in tree.edges),
    )


def write(folder, *parts):
    paths = [folder / f"part-{i}.txt" for i in range(len(parts))]
    for path, lines in zip(paths, parts, strict=True):
        path.write_text("".join(line + "\n" for line in lines), encoding="utf-8")
    return paths


@pytest.mark.parametrize("repeats_header", [False, True])
@pytest.mark.parametrize("name", TABLES)
def test_parts_give_the_hierarchy_of_the_whole_table(tmp_path, name, repeats_header):
    lines = TABLES[name]
    whole = st.Hierarchy.read(*write(tmp_path, lines))
    assert contents(st.dist.ShardedHierarchy.read(tmp_path).gather()) == contents(whole)
    cut = len(lines) // 2 + 1
    write(tmp_path, lines[:cut], lines[:repeats_header] + lines[cut:])
    shards = st.dist.ShardedHierarchy.read(tmp_path)
    assert len(shards) == len(whole)
    assert contents(shards.gather()) == contents(whole)


def test_labels_and_weights_follow_their_columns(tmp_path):
    paths = write(
        tmp_path,
        ["id,parent_id,name,weight", "1,NULL,Animal,", "2,1,Mammal,2", "3,1,Bird,0.5"],
        ["weight,name,parent_id,id", "3,Dog,2,4", "1,Cat,2,5"],
    )
    expected = (
        list(zip("12345", ["Animal", "Mammal", "Bird", "Dog", "Cat"], strict=True)),
        [("2", "1", 2), ("3", "1", 0.5), ("4", "2", 3), ("5", "2", 1)],
    )
    assert contents(st.dist.ShardedHierarchy.read(paths).gather()) == expected
    assert contents(st.Hierarchy.read(paths)) == expected


@pytest.mark.parametrize(
    "lines",
    [
        ["level1,level2,level3", "r,b,a", "r,b,c"],
        ["animal", "  mammal", "    dog", "  bird"],
        [
            json.dumps({"id": i, "parents": parents, "name": f"N{i}"})
            for i, parents in enumerate([[], [0], [0], [1, 2]])
        ],
    ],
)
def test_a_single_file_may_have_any_layout(tmp_path, lines):
    (path,) = write(tmp_path, lines)
    assert contents(st.dist.ShardedHierarchy.read(path).gather()) == contents(
        st.Hierarchy.read(path)
    )


def test_an_embedding_has_the_labels_and_the_points_of_one_process(tmp_path):
    lines, options = TABLES["labels"], {"dim": 3, "epochs": 2, "burn_in": 0}
    whole = st.HierarchyEmbedding(mode="tiles", **options)
    whole.fit(st.Hierarchy.read(*write(tmp_path, lines)))
    tree = st.dist.ShardedHierarchy.read(write(tmp_path, lines[:4], lines[4:]))
    sharded = st.dist.ShardedEmbedding(tree, **options)
    sharded.fit()
    sharded.save(tmp_path / "out")
    again = st.dist.ShardedEmbedding.load(tmp_path / "out", tree)
    assert again.gather().vectors.tolist() == whole.vectors.tolist()
    assert again.nearest("Item 4", 2) == whole.nearest("4", 2)
    (shard,) = map(st.HierarchyEmbedding.load, (tmp_path / "out").glob("*.safetensors"))
    assert shard.label("4") == again.gather(["Item 4"]).label("4") == "Item 4"


def test_a_save_with_a_root_mark_among_its_nodes_loads(tmp_path):
    folder = shutil.copytree(ROOT / "tests" / "compat" / "shards_with_null", tmp_path / "old")
    tree = st.dist.ShardedHierarchy.read(folder / "tree.csv")
    with pytest.warns(RuntimeWarning, match="rows without a node: 1"):
        loaded = st.dist.ShardedEmbedding.load(folder, tree).gather()
    (stored,) = map(st.HierarchyEmbedding.load, folder.glob("*.safetensors"))
    points = dict(zip(stored.names, stored.vectors.tolist(), strict=True))
    assert (
        points.pop("NULL")
        and dict(zip(loaded.names, loaded.vectors.tolist(), strict=True)) == points
    )


def test_files_that_label_one_id_differently_give_a_warning(tmp_path):
    (tmp_path / "a.csv").write_text("id,parent,label\nr,,Shop\na,r,Chairs\n")
    (tmp_path / "b.csv").write_text("id,parent,label\nr,,Shop\na,r,Phones\ne,a,Cases\n")
    with pytest.warns(st.DataWarning, match="different labels to one id.*: 'a'$"):
        tree = st.dist.ShardedHierarchy.read(tmp_path).gather()
    assert tree.labels == ["Shop", "Chairs", "Cases"]
