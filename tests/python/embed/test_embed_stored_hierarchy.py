"""A saved embedding contains its hierarchy, and calls that need one default to it."""

import json
import pathlib
import struct

import numpy as np
import pytest
from cli_walk import run

import spiraltorch as st
from spiraltorch.embed import HierarchyEmbedding
from spiraltorch.hierarchy import Hierarchy

EDGES = [(f"n{i}", f"n{(i - 1) // 3}") for i in range(1, 30)] + [("n20", "n2")]
TREE = Hierarchy.from_edges(EDGES)
WEIGHTED = Hierarchy.from_edges([(c, p, 1 + i / 7) for i, (c, p) in enumerate(EDGES)])
LABELLED = "id,parent_id,name\n1,,Animals\n2,1,Dogs\n3,1,Cats\n4,2,Pugs\n"
MERGED = Hierarchy.from_edges([("a", "b"), ("b", "a"), ("c", "a")]).without_cycles("collapse")


@pytest.fixture(autouse=True)
def in_a_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    TREE.write("tree.csv")


def read(table):
    pathlib.Path("table.csv").write_text(table)
    return Hierarchy.read("table.csv")


def contents_of(hierarchy):
    return hierarchy.nodes, hierarchy.edges, hierarchy.labels


def fitted(hierarchy=TREE, stop=None, **options):
    embedding = HierarchyEmbedding(**{"dim": 3, "epochs": 6, "burn_in": 0} | options)
    embedding.fit(hierarchy, lambda progress: progress.epoch != stop)
    return embedding


def reloaded(embedding, **options):
    embedding.save("e.safetensors", **options)
    return HierarchyEmbedding.load("e.safetensors")


def parts_of(path):
    """Metadata, and each tensor's type, shape and bytes, by the safetensors specification."""
    content = pathlib.Path(path).read_bytes()
    start = 8 + int.from_bytes(content[:8], "little")
    header = json.loads(content[8:start])
    metadata = header.pop("__metadata__")
    body = content[start:]
    return metadata, {
        name: (entry["dtype"], entry["shape"], body[slice(*entry["data_offsets"])])
        for name, entry in header.items()
    }


def write_parts(path, metadata, tensors):
    header = {"__metadata__": {k: v for k, v in metadata.items() if k != "spiraltorch.checksum"}}
    body = b""
    for name, (dtype, shape, content) in tensors.items():
        offsets = [len(body), len(body) + len(content)]
        header[name] = {"dtype": dtype, "shape": shape, "data_offsets": offsets}
        body += content
    text = json.dumps(header).encode()
    pathlib.Path(path).write_bytes(len(text).to_bytes(8, "little") + text + body)


@pytest.mark.parametrize(
    "hierarchy",
    [TREE, WEIGHTED, LABELLED, MERGED, Hierarchy.from_edges([("a", "b"), ("alone", None)])],
    ids=["graph", "weights", "labels", "aliases", "isolated"],
)
@pytest.mark.parametrize("index", [False, True])
def test_the_hierarchy_is_restored(hierarchy, index):
    hierarchy = read(hierarchy) if isinstance(hierarchy, str) else hierarchy
    stored = reloaded(fitted(hierarchy), index=index).hierarchy
    assert contents_of(stored) == contents_of(hierarchy)
    assert ("b" in stored) == ("b" in hierarchy)
    assert HierarchyEmbedding.read_points("e.safetensors").names == hierarchy.nodes
    if index:
        assert len(st.search.Index.load("e.safetensors")) == len(hierarchy)


def test_other_programs_read_the_edges():
    package = pytest.importorskip("safetensors.numpy")
    names = reloaded(fitted(WEIGHTED)).names
    tensors = package.load_file("e.safetensors")
    assert [(names[c], names[p]) for c, p in tensors["hierarchy.edges"]] == EDGES
    assert tensors["hierarchy.weights"].tolist() == [1 + i / 7 for i in range(len(EDGES))]


def test_names_and_labels_are_not_stored_again():
    reloaded(fitted(read(LABELLED)))
    assert set(parts_of("e.safetensors")[1]) == {"vectors", "hierarchy.edges"}


def test_labels_that_differ_from_those_of_the_embedding():
    embedding = fitted(read(LABELLED), stop=2)
    embedding.resume(read(LABELLED.replace("Pugs", "Collies")))
    loaded = reloaded(embedding)
    assert "Pugs" in loaded and "Collies" in loaded.hierarchy


def test_calls_default_to_the_stored_hierarchy():
    loaded = reloaded(fitted(stop=2))
    assert loaded.resume() and loaded.numpy().tobytes() == fitted().numpy().tobytes()
    assert repr(loaded.evaluate(sample=9, seed=2)) == repr(loaded.evaluate(TREE, 9, 2))
    assert repr(loaded.evaluate_distances()) == repr(loaded.evaluate_distances(TREE))
    test = Hierarchy.from_edges([("n29", "n0")])
    assert repr(loaded.evaluate_links(test)) == repr(loaded.evaluate_links(TREE, test))
    assert loaded.report(compare=False).to_dict() == loaded.report(TREE, compare=False).to_dict()
    assert loaded.view_html() == loaded.view_html(TREE) != loaded.without_hierarchy().view_html()


def test_a_loaded_embedding_grows_as_the_saved_one():
    embedding = fitted()
    loaded = reloaded(embedding)
    changed = Hierarchy.from_edges([*EDGES[:-2], ("n29", "n1"), ("new", "n5")])
    assert "n29" in loaded.extend(changed).moved
    embedding.extend(changed)
    assert np.array_equal(loaded.numpy(), embedding.numpy())


def test_a_cycle_is_stored_and_not_drawn():
    loaded = reloaded(fitted(Hierarchy.from_edges([*EDGES, ("n0", "n9")]), closure=False))
    assert len(loaded.hierarchy.edges) == len(EDGES) + 1
    assert loaded.view_html() == loaded.without_hierarchy().view_html()


def test_without_a_hierarchy_the_error_says_what_to_pass():
    loaded = reloaded(fitted(stop=2), hierarchy=False)
    assert loaded.hierarchy is None and set(parts_of("e.safetensors")[1]) == {"vectors"}
    for call in (loaded.resume, loaded.evaluate, loaded.evaluate_distances, loaded.report):
        with pytest.raises(st.InvalidArgument, match="contains no hierarchy: pass the one"):
            call()
    for words, remedy in [
        (["eval", "e.safetensors"], "eval e.safetensors EDGES"),
        (["embed", "--resume", "e.safetensors"], "embed EDGES --resume e.safetensors"),
        (["parents", "e.safetensors", "n5", "--compare"], "--edges EDGES"),
    ]:
        done = run(*words)
        assert done.code == 1 and "contains no hierarchy" in done.err and remedy in done.err
    with pytest.raises(st.InvalidArgument, match="other edges"):
        fitted(stop=2).without_hierarchy().resume(Hierarchy.from_edges(EDGES[:-1]))


def edges(*rows):
    return "I32", [len(rows), 2], struct.pack(f"<{2 * len(rows)}i", *sum(rows, ()))


@pytest.mark.parametrize(
    ("name", "tensor"),
    [
        ("edges", edges((1, 0), (2, 0), (3, 4))),
        ("edges", edges((1, 0), (2, 0), (-1, 1))),
        ("edges", edges((1, 0), (2, 0), (3, 2))),
        ("edges", edges((1, 0), (2, 0), (3, 1), (3, 1))),
        ("edges", edges((1, 0), (2, 0), (3, 1), (3, 3))),
        ("edges", edges()),
        ("edges", ("F32", [3, 2], bytes(24))),
        ("edges", ("I32", [6], bytes(24))),
        ("weights", ("F64", [2], struct.pack("<2d", 1, 2))),
        ("weights", ("F64", [3], struct.pack("<3d", 1, 2, float("nan")))),
        ("texts", ("U8", [1], b"{")),
        ("texts", ("U8", [21], b'{"aliases":[["x",9]]}')),
        ("texts", ("U8", [16], b'{"labels":["x"]}')),
    ],
)
def test_a_damaged_hierarchy_is_one_error(name, tensor):
    reloaded(fitted(Hierarchy.from_parents([-1, 0, 0, 1])))
    metadata, tensors = parts_of("e.safetensors")
    write_parts("e.safetensors", metadata, tensors)
    assert len(HierarchyEmbedding.load("e.safetensors").hierarchy) == 4
    write_parts("e.safetensors", metadata, tensors | {f"hierarchy.{name}": tensor})
    with pytest.raises(st.IoError, match=r"e.safetensors': got a damaged hierarchy \("):
        HierarchyEmbedding.load("e.safetensors")


def test_commands_need_no_second_file():
    fitted(Hierarchy.read("tree.csv"), stop=2).save("e.safetensors")
    assert run("embed", "--resume", "e.safetensors").code == 0
    assert HierarchyEmbedding.load("e.safetensors").epochs_done == 6
    for words, stored, given in [
        (["eval", "e.safetensors"], [], ["tree.csv"]),
        (["ancestors", "e.safetensors", "n20"], ["--compare"], ["--edges", "tree.csv"]),
        (["view", "e.safetensors"], [], ["--edges", "tree.csv"]),
    ]:
        assert run(*words, *stored).out == run(*words, *given).out != ""
        assert run(*words, "--reverse").code == 2
    assert "30 edges" in run("view", "e.safetensors").out
    assert " 0 edges" in run("view", "e.safetensors", "--no-hierarchy").out


def test_extend_moves_a_node_whose_parent_changed():
    fitted().save("e.safetensors")
    Hierarchy.from_edges([*EDGES[:-2], EDGES[-1], ("n29", "n1")]).write("new.csv")
    extend = ["extend", "e.safetensors", "new.csv", "--out", "out.safetensors", "--json"]
    assert json.loads(run(*extend).out)["moved"] == ["n29"]
    assert json.loads(run(*extend, "--before", "new.csv").out)["moved"] == []


def test_an_update_keeps_the_choice_of_the_file():
    def has_hierarchy_after(*words):
        assert run(*words).code == 0
        return HierarchyEmbedding.load("e.safetensors").hierarchy is not None

    embed = ["embed", "tree.csv", "--epochs", "2", "--out", "e.safetensors"]
    extend = ["extend", "e.safetensors", "tree.csv"]
    assert has_hierarchy_after(*embed) and has_hierarchy_after(*extend)
    assert not has_hierarchy_after(*embed, "--no-hierarchy")
    assert not has_hierarchy_after(*extend)
    assert not has_hierarchy_after("embed", "tree.csv", "--resume", "e.safetensors")
    assert has_hierarchy_after(*extend, "--hierarchy")
    assert not has_hierarchy_after(*extend, "--no-hierarchy")


def test_the_stored_file_with_a_hierarchy(root):
    loaded = HierarchyEmbedding.load(root / "tests/compat/embedding/with-hierarchy.safetensors")
    stored = loaded.hierarchy
    edges = [(1, 0, 2.5), (2, 0, 1), (3, 1, 0.25)]
    assert contents_of(stored) == (["1", "2", "3", "4"], edges, ["Animals", "Dogs", "Cats", "Pugs"])
    assert stored.index("5") == stored.index("2")
    assert loaded.resume() and loaded.epochs_done == 6


@pytest.mark.parametrize("hierarchy", [TREE, WEIGHTED, MERGED])
def test_the_file_loads_as_the_tensor_of_its_vectors(hierarchy):
    embedding = fitted(hierarchy)
    embedding.save("e.safetensors")
    assert st.Tensor.load("e.safetensors").tolist() == embedding.vectors.tolist()
