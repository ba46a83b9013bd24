"""Shards from Python, and the files that they are read from and stored in."""

import gzip
import json
import random
import warnings

import numpy as np
import pytest

import spiraltorch as st
from spiraltorch import dist

EDGES = [(f"n{i}", f"n{random.Random(i).randrange(i)}") for i in range(1, 1500)]
OPTIONS = {"dim": 5, "epochs": 3, "burn_in": 1}
KEYED = "".join(json.dumps({"id": c, "parent": p}) + "\n" for c, p in ("ab", "cb", "br"))


def read(folder, texts, **options):
    if dist.rank() == 0:
        (folder / "in").mkdir()
        for name, text in texts.items():
            (folder / "in" / name).parent.mkdir(exist_ok=True)
            data = text.encode()
            (folder / "in" / name).write_bytes(
                gzip.compress(data) if name.endswith(".gz") else data
            )
    return dist.ShardedHierarchy.read(folder / "in", **options)


@pytest.fixture
def shards(folder):
    lines = [f"{child}\t{parent}\n" for child, parent in EDGES]
    return read(folder, {f"part-{i}": "".join(lines[500 * i : 500 * i + 500]) for i in range(3)})


def test_selections_and_neighbours(comm):
    x = np.random.default_rng(0).integers(0, 50, (3, 3000)).astype(np.float32)
    own = [None, *np.array_split(x, comm.world_size - 1, axis=1)][comm.rank]
    rising = np.argsort(x, kind="stable")
    assert dist.topk(own, 5).indices.tolist() == np.argsort(-x, kind="stable")[:, :5].tolist()
    assert dist.bottomk(own, 5, comm=comm).indices.tolist() == rising[:, :5].tolist()
    assert dist.midk(own, 4).indices.tolist() == rising[:, 1498:1502].tolist()
    found = dist.nearest(None if own is None else st.search.Index(own.T / 99), x.T[:9] / 100, 4)
    expected = st.search.Index(x.T / 99).nearest(x.T[:9] / 100, 4)
    assert [part.tolist() for part in found] == [part.tolist() for part in expected]


def test_shards_resume_at_another_world_size(comm, folder, shards):
    tree, whole = st.Hierarchy.from_edges(EDGES), st.HierarchyEmbedding(**OPTIONS)
    whole.fit(tree)
    assert (
        dist.evaluate(whole, tree, relation="parents").map
        == whole.evaluate(tree, relation="parents").map
    )
    embedding = dist.ShardedEmbedding(shards, **OPTIONS)
    assert f"Ranks: {comm.world_size}." in embedding.plan()
    assert len(shards.local_names()) <= len(shards) / comm.world_size + 256
    embedding.fit(lambda p: embedding.save(folder / "out") or p.epoch < 2)
    parts = [st.HierarchyEmbedding.load(path) for path in (folder / "out").glob("*.safetensors")]
    assert sorted(name for part in parts for name in part.names) == sorted(whole.names)
    with comm.split(min(comm.rank, 1)) as fewer, dist.Scope(fewer):
        again = dist.ShardedEmbedding.load(
            folder / "out", dist.ShardedHierarchy.read(folder / "in")
        )
        assert again.epochs_done == 2 and again.resume()
        assert again.gather().vectors.tolist() == whole.vectors.tolist()
        assert again.gather(["n9", "n7"]).distance("n7", "n9") == whole.distance("n7", "n9")
        assert again.nearest_many(["n9", "n7"], 3) == [whole.nearest(n, 3) for n in ("n9", "n7")]
        assert again.evaluate().map == whole.evaluate(tree).map


def test_a_save_that_fails_or_is_damaged(comm, folder, shards):
    embedding, out = dist.ShardedEmbedding(shards, **OPTIONS), folder / "out"
    embedding.fit(lambda p: False)
    embedding.save(out)
    embedding.resume()
    (out / "shard-2-1-0.safetensors").mkdir(exist_ok=True)
    with pytest.raises(st.IoError, match="on rank 1"):
        embedding.save(out)
    assert dist.ShardedEmbedding.load(out, shards).epochs_done == 1
    with pytest.raises(st.InvalidArgument, match="other names or edges"):
        dist.ShardedEmbedding.load(out, dist.ShardedHierarchy.read([folder / "in" / "part-0"]))
    listing = json.loads((out / "shards.json").read_text())
    for change in (
        {"files": listing["files"][1:]},
        {"epochs_done": 2},
        {"world_size": 0},
        {"save": "x"},
    ):
        comm.barrier()
        if comm.rank == 0:
            (out / "shards.json").write_text(json.dumps(listing | change))
        with pytest.raises(st.FormatError):
            dist.ShardedEmbedding.load(out, shards)


@pytest.mark.parametrize(
    ("texts", "options"),
    [
        ({"1": "a,b\nc,b\n", "2.gz": "b,r\nr,\na,b\n", "3": "", "_SUCCESS": "x"}, {}),
        ({"0": "parent_id;id\n", "1": "parent_id;id\nb;a\n", "2": "id;parent_id\nc;b\nb;r\n"}, {}),
        ({"1": "child\tparent\nr s\na\tb\n", "2": "c\tb\nchild\tparent\nb\tr s", "3": "r s"}, {}),
        ({"1": "x,up,n\n1,b,a\n", "2": "n,up\nc,b\nb,r\n"}, {"columns": ["n", "up"]}),
        ({"1": "u|v\nb|a\n", "2": "b|c\nr|b\n"}, {"columns": [1, 0], "header": True}),
        ({"0": "child,parent\n", "1": "a,b\nc,b\nb,r\n"}, {}),
        ({"0": "u,v\n", "1": "a,b\nc,b\nb,r\n"}, {"header": True}),
        ({"0": "up;n\n", "1": "", "2": "b;a\n", "3": "b;c\nr;b\n"}, {"columns": ["n", "up"]}),
        ({"0": "parent,child\n", "1": "b,a\n", "2": "b,c\n", "3": "r,b\n"}, {}),
        ({"0": "r,\n", "1": "child,parent\na,b\nc,b\nb,r\n"}, {}),
        ({"1": "child,parent\na,Child\nc,Child\n", "2": "Child,Parent\n"}, {}),
        ({"1": "# child,parent\na,b\nc,b\n", "2": "# Parent,Child\nr,b\n"}, {}),
        ({"1": "id,parent_id,children\n5,,1\n6,5.0,2\n", "2": "7,6,0\n8,6,0\n"}, {}),
        ({"1.csv": "# parent,child\n1,2\n2,3\n", "x=1/2.csv": "2,4\n", "1.csv.md5": "ab 1"}, {}),
        ({"1": "child,parent\n#a,#b\n", "2": "#c,#b\n#b,r\n"}, {}),
        ({"1": "#a,#b\n", "2": "child,parent\nc,#b\n#b,r\n"}, {}),
        ({"1": "child parent\na b\n", "2": "c,_d  b\n", "3": "b r|1\n"}, {}),
        ({"1": "child parent\na b\n", "2": "c d\tb\n", "3": "b,r\n"}, {}),
        ({"1": "n,n,parent\nA,a,b\nC,c,b\n", "2": "parent,n,n\nr,B,b\n"}, {"columns": [1, 2]}),
        ({"1": "id,x,id\na,1,b\nc,2,b\n", "2": "b,3,r\n"}, {"columns": [0, 2]}),
        ({"1": "child\tparent\n1\ta\tb\n2\tc\tb\n", "2": "parent\tchild\n1\tr\tb\n"}, {}),
        ({"1": ",child,parent\n0,a,b\n1,c,b\n", "2": "child,parent\nb,r\n"}, {}),
        ({"1": "child,parent\n", "2": "parent,child\nb,a\nb,c\n", "3": "b,r\n"}, {}),
        ({"1": "# Child,Parent\n", "2": "parent,child\nb,a\nb,c\n", "3": "b,r\n"}, {}),
        ({"1": "u,v\n", "2": "v,u\nb,a\nb,c\n", "3": "b,r\n"}, {"columns": [0, 1], "header": True}),
        ({"1": "# parent,child\n", "2": "r,b\nb,a\n", "3": "b,c\n"}, {}),
        ({"1": "# parent,child\nb,c\n", "2": "# part 2\nr,b\nb,a\n"}, {}),
        ({"1": "child\tparent\tnote\na\tb\tx\nc\tb\ty\n", "2": "# parent\tchild\nr\tb\n"}, {}),
        ({"1": '{"id":"r"}\n{"id":"r"}\n', "2": KEYED}, {}),
        ({"1": '{"id":"r","x":1}\n{"id":"r"}\n', "2": KEYED}, {"columns": ["id", "parent"]}),
        ({"1": "child,parent\na,\u00e9\n", "2": "c,e\u0301\ne\u0301,r\n"}, {}),
        (
            {"1": '{"n":"a","up":"b"}\n{"n":"b","up":"r"}\n', "2": '{"n":"r"}\n{"up":"b","n":"c"}'},
            {"columns": ["n", "up"]},
        ),
    ],
)
def test_files_as_they_are_written(folder, texts, options):
    tree = read(folder, texts, **options)
    assert "nodes=4, edges=3, roots=1," in repr(tree) and tree.pairs == 5


@pytest.mark.parametrize(
    ("texts", "message"),
    [
        ({"1": "child,parent\nx,a\na,b\n", "2": "b,a\n"}, "a cycle through '[ab]'"),
        ({"1": "child,parent\na,b\n", "2": "c,b\n,b\n"}, "line 2.*an empty name.*on rank 1"),
        ({"1": "foo,bar\na,b\nc,b\n", "2": "foo,bar\nb,r\n"}, "the option header"),
        ({"1": "n8,n9\nn1,n2\nn3,n2\n", "2": "n2,n0\n"}, "header"),
        ({"1": "child,parent\na,b\n", "2": "Parent,Child\nr,b\n"}, "2: first.*'Parent', 'Child'"),
        ({"1": "child,parent\n", "2": "", "3": "Child,Parent\n"}, "3: first"),
        ({"1": "xq,parent\na,b\nc,b\n", "2": "Parent,XQ\nr,b\n"}, "2: first"),
        ({"1": "id,parent_id,x,y\n1,2,a,b\n", "2": "X,Y,ID,Parent ID\nc,d,2,9\n"}, "2: first"),
        ({"1": "Export\nchild,parent\na,b\n", "2": "Export\nParent,Child\nr,b\n"}, "2: first"),
        ({"1": "child\tparent\na\tb\n", "2": "Export\nParent\tChild\nr\tb\n"}, "2: first"),
        ({"1": "child,parent\na,b\n", "2": "# child,parent\nParent,Child\nr,b\n"}, "2: first"),
        ({"1": "child\tparent\na\tb\n", "2": "Part 2\nparent\tchild\nr\tb\n"}, "no other record"),
        ({"1": "child,parent\na,b\n", "2": "1,c,b\n"}, "3 columns"),
        ({"1": "child,parent\na,b\n", "2": '{"child": "c"}'}, "format of the first file"),
        ({"1": "level1,level2,level3\nr,b,a\nr,b,c\n", "2": "r,b,d\n"}, "the option columns"),
        ({"1": ""}, "no edges"),
        ({}, "files must not be empty"),
    ],
)
def test_every_rank_refuses_what_one_cannot_read(folder, texts, message):
    with pytest.raises(st.InvalidArgument, match=message):
        read(folder, texts)


@pytest.mark.parametrize(
    ("first", "later", "options", "is_doubted"),
    [
        ("id,parent", "x,y\nb,r", {}, False),
        ("id,parent", "cat_1,cat_0\nb,r", {}, False),
        ("id,parent", "b,r\nsource,target", {}, False),
        ("id,parent", "id,parent\nBoise,ID\nb,r", {}, False),
        ("a,b", "child,parent\nb,r", {"header": False}, False),
        ("id,parent", "Boise,ID\nb,r", {}, True),
        ("id,parent", "ParentAccount,Account\nb,r", {}, True),
        ("a,b", "source,target\nb,r", {}, True),
    ],
)
def test_a_pair_apart_from_the_others_is_a_tree(folder, first, later, options, is_doubted):
    with warnings.catch_warnings(record=True) as seen:
        warnings.simplefilter("always")
        tree = read(folder, {"1": f"{first}\na,b\n", "2": later}, **options)
    assert "nodes=5, edges=3, roots=2," in repr(tree)
    assert ["2: first record" in str(warning.message) for warning in seen] == [True] * is_doubted


@pytest.mark.parametrize(
    "texts",
    [
        {"1": "# parent,child\n8,9\n1,2\n", "2": "# parent,child\n2,3\n"},
        {"1": "r,\na,r\nc,d\ne,d\nd,\n"},
        {"1": "id,parent,x,y\n2,1,a,b\n3,1,a,b\n", "2": "7,8,ID,Parent\n"},
    ],
)
@pytest.mark.filterwarnings("error")
def test_a_first_pair_that_cannot_be_a_header(folder, texts):
    assert "nodes=5, edges=3, roots=2," in repr(read(folder, texts))


def test_sharded_embedding_refuses_unsupported_options(shards):
    for options in (
        {"mode": "pools"},
        {"manifold": "euclidean"},
        {"grouped": False},
        {"sampling_power": 0.75},
        {"goal": "distances"},
        {"closure": False},
        {"init": "uniform"},
    ):
        with pytest.raises(st.Unsupported):
            dist.ShardedEmbedding(shards, **options)
    with pytest.raises(st.OutOfMemory, match="a plan of"):
        dist.ShardedEmbedding(shards, dim=10**11).fit()


FIRST, SECOND = "child,parent\na,r\n", "child,parent\nb,r\n"


@pytest.mark.parametrize(
    ("first", "second"),
    [
        ("a.csv", name)
        for name in ("b.csv", "b.tsv.gz", "part-00000", "part-00000.gz", "edges.csv.00", "x/b.csv")
    ]
    + [("animals.txt", "licenses.txt"), ("a.csv", "shards.json.txt")],
)
def test_every_file_of_a_folder_is_read_or_named_in_a_warning(folder, first, second):
    with warnings.catch_warnings(record=True) as heard:
        warnings.simplefilter("always")
        size = len(read(folder, {first: FIRST, second: SECOND}))
    assert (size, [second in str(w.message) for w in heard]) in [(3, []), (2, [True])]


@pytest.mark.filterwarnings("error")
def test_metadata_files_are_skipped_without_a_warning(folder):
    others = dict.fromkeys(("README", "x/LICENSE.txt", "a.csv.md5", "_SUCCESS"), SECOND)
    assert len(read(folder, {"a.csv": FIRST} | others)) == 2


def test_links_to_folders_are_followed_once(comm, folder):
    if comm.rank == 0:
        for name, text in (("in", FIRST), ("elsewhere", SECOND)):
            (folder / name).mkdir()
            (folder / name / "part.csv").write_text(text)
        (folder / "in" / "2025").symlink_to("../elsewhere")
        (folder / "elsewhere" / "back").symlink_to("../in")
    assert len(dist.ShardedHierarchy.read(folder / "in")) == 3


@pytest.mark.parametrize("below", [".", "shards"])
def test_a_save_in_the_input_folder_is_not_read_as_edges(folder, shards, below):
    embedding = dist.ShardedEmbedding(shards, **OPTIONS)
    embedding.fit(lambda p: False)
    embedding.save(folder / "in" / below)
    again = dist.ShardedHierarchy.read(folder / "in")
    assert dist.ShardedEmbedding.load(folder / "in" / below, again).epochs_done == 1


def test_a_failed_save_in_a_callback_leaves_the_group_usable(folder, shards):
    embedding = dist.ShardedEmbedding(shards, **OPTIONS)
    with pytest.raises(st.IoError):
        embedding.fit(lambda p: embedding.save(folder / "in" / "part-0" / "out"))
    embedding.save(folder / "out")
    assert dist.ShardedEmbedding.load(folder / "out", shards).epochs_done == 1


def test_a_folder_holds_the_shards_of_one_save(comm, folder, shards):
    def files():
        comm.barrier()
        names = {path.name for path in out.glob("*.safetensors") if path.is_file()}
        listed = {file["name"] for file in json.loads((out / "shards.json").read_text())["files"]}
        comm.barrier()
        return names, listed

    embedding, out = dist.ShardedEmbedding(shards, **OPTIONS), folder / "out"
    embedding.fit(lambda p: False)
    embedding.save(out)
    before = files()
    (out / "shard-2-1-0.safetensors").mkdir(exist_ok=True)  # rank 1 cannot write
    with pytest.raises(st.IoError):
        embedding.save(out)
    assert files() == before
    if comm.rank == 0:
        (out / "shard-2-1-0.safetensors").rmdir()
        (out / "shard-2-99-0.safetensors").write_text("of a killed job with more ranks")
        (out / "mine.safetensors").write_text("a user's")
    embedding.save(out)
    names, listed = files()
    assert names == listed | {"mine.safetensors"}


def test_unfinished_shards_warn_when_they_are_loaded(folder, shards):
    embedding = dist.ShardedEmbedding(shards, epochs=4, burn_in=0)
    embedding.fit(lambda progress: progress.epoch < 2)
    embedding.save(folder / "unfinished")
    with pytest.warns(RuntimeWarning, match="unfinished, at 2 of 4 epochs") as caught:
        dist.ShardedEmbedding.load(folder / "unfinished", shards)
    assert len(caught) == 1


def test_an_option_without_effect_warns(shards):
    with pytest.warns(RuntimeWarning, match="batch"):
        dist.ShardedEmbedding(shards, batch=7, **OPTIONS).fit(lambda p: False)


def test_labels_weights_and_root_marks_across_ranks(folder, tmp_path):
    header = "id,parent_id,name,weight\n"
    rows = [f"{i},{i // 3 or 'NULL'},Item {i // 2 or 'top'},{i % 4 + 1}\n" for i in range(1, 1200)]
    parts = {"1": header + "".join(rows[:500]), "2": "".join(rows[500:]), "3": "".join(rows[3:9])}
    tree = read(folder, parts)
    (tmp_path / "all.csv").write_text("".join(parts.values()))
    whole = st.Hierarchy.read(tmp_path / "all.csv")
    gathered = tree.gather()
    assert gathered.nodes == whole.nodes == [str(i) for i in range(1, 1200)]
    assert gathered.labels == whole.labels
    assert sorted(gathered.edges) == sorted(whole.edges)
    embedding = dist.ShardedEmbedding(tree, **OPTIONS)
    embedding.fit(lambda p: False)
    assert embedding.nearest("Item top", 3) == embedding.nearest("1", 3)
    with pytest.raises(st.OutOfRange, match="several nodes"):
        embedding.nearest("Item 7")
