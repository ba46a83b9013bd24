"""Whatever is saved or pickled loads again, and what a writer writes reads back equal.

Classes and formats are discovered, so a new one fails here until it has a maker or a reader below.
"""

import csv
import json
import pickle
import random
import re
import struct

import numpy as np
import pytest
from cli_walk import arguments
from native_layers import TABLE
from stored_objects import (
    LONG,
    ODD,
    classes,
    classifier_of,
    embedding_of,
    facts,
    hierarchy_of,
    is_pickled,
    loaded,
    names_of,
    objects,
    tensor_of,
)

import spiraltorch as st
from spiraltorch import _core as core
from spiraltorch import nn
from spiraltorch.embed import Hierarchy, HierarchyEmbedding

SIZES = [200, 2000] + ([20_000] if LONG else [])


BASES = {"Module", "Loss", "Optimizer", "Scheduler"}
# Their files are tested below.
OTHERWISE = {"ShardedEmbedding", "PathReport"}
# These are pickled as their base classes.
OTHERWISE |= {"_Comparison", "_IndexData", "_TensorData"}


# Objects with state or resources. All others are plain data.
NOT_PICKLED = """CallProgress Communicator DataIterator FitState KVCache Metric
ModuleTrainer ParamGroup ProgressScope Scope Server ShardedEmbedding ShardedHierarchy
SpiralDifferentialTrace SpiralSession Table TableFit TextEncoder _ProgressLine _ReadLock
skip_init"""


def test_every_plain_result_can_be_pickled():
    assert {kind.__name__ for kind in classes() if not is_pickled(kind)} <= set(NOT_PICKLED.split())


def test_every_class_that_is_stored_has_an_example():
    stored = {kind.__name__ for kind in classes() if is_pickled(kind) or hasattr(kind, "save")}
    missing = stored - {type(thing).__name__ for thing in objects(SIZES[0])} - BASES - OTHERWISE
    assert not missing, (
        f"{sorted(missing)}: a layer needs a row in {TABLE}, "
        "and any other class one in MAKERS of tests/python/support/stored_objects.py"
    )


@pytest.mark.parametrize("size", SIZES)
def test_what_is_pickled_or_saved_loads_again(size, tmp_path):
    for thing in objects(size):
        if not is_pickled(type(thing)) and not hasattr(thing, "load"):
            continue
        before = facts(thing)
        if is_pickled(type(thing)):
            assert facts(pickle.loads(pickle.dumps(thing))) == before, type(thing)
        if hasattr(thing, "save"):
            thing.save(tmp_path / "file")
            after = facts(loaded(thing, tmp_path / "file"))
            # Files hold no hierarchy and no device, and a parameter's holds its tensor.
            unsaved = {HierarchyEmbedding: ["hierarchy", "options"], nn.Parameter: ["text"]}
            for name in unsaved.get(type(thing), []):
                del before[name], after[name]
            assert after == before, type(thing)


@pytest.mark.parametrize("size", SIZES)
def test_shards_checkpoints_and_reports_load_again(size, tmp_path):
    rng = random.Random(size)
    hierarchy_of(rng, size, weighted=False).write_tsv(tmp_path / "tree.tsv")
    tree = core.ShardedHierarchy.read(tmp_path / "tree.tsv")
    sharded = core.ShardedEmbedding(tree, dim=3, epochs=1, burn_in=0)
    sharded.fit()
    sharded.save(tmp_path / "shards")
    again = core.ShardedEmbedding.load(tmp_path / "shards", tree)
    assert facts(again.gather())["numpy"] == facts(sharded.gather())["numpy"]

    nets = [nn.Linear(size, 3, name="layer") for _ in range(2)]
    first, second = (st.ModuleTrainer(optimizer=st.optim.Adam(n.parameters())) for n in nets)
    first.train_epoch(nets[0], nn.MeanSquaredError(), [(tensor_of(rng, size).T, st.Tensor.eye(3))])
    first.checkpoint(tmp_path / "checkpoint", nets[0])
    second.resume(tmp_path / "checkpoint", nets[1])
    assert facts(nets[1].state_dict()) == facts(nets[0].state_dict())

    report = classifier_of(rng, size).evaluate(names_of(rng, size), ["d"] * size)
    report.save(tmp_path / "report.json")
    assert json.loads((tmp_path / "report.json").read_bytes()) == json.loads(report.json())
    assert pickle.loads(pickle.dumps(report)).json() == report.json()


def listed(command, option):
    value = next(one.value for one in arguments(command) if option in one.names)
    return value.strip("{}").split(",")


def test_every_writer_is_read_back():
    writers = {
        f"{kind.__name__}.{name}"
        for kind in classes()
        for name in vars(kind)
        if name.startswith(("write", "export"))
    }
    assert writers == {"Hierarchy.write", "Hierarchy.write_tsv", "HierarchyMapping.write"} | {
        f"HierarchyEmbedding.export_{what}" for what in ("csv", "table", "word2vec", "vectors")
    }


def edges_of(h):
    names = h.nodes
    return sorted(names), sorted((names[c], names[p], weight) for c, p, weight in h.edges)


@pytest.mark.parametrize("form", sorted({*listed("convert", "--to"), "write_tsv"} - {"skos"}))
def test_a_hierarchy_reads_back_or_is_refused(form, tmp_path):
    """SKOS turns names into IRIs: test_hierarchy_frames.py reads it back."""
    rng, path, written = random.Random(form), tmp_path / "file", 0
    cases = [(size, ["a b", "é"], form != "jsontree", 0) for size in SIZES]
    cases += [(30, rng.sample(ODD, 2), rng.random() < 0.5, rng.choice([0, 3])) for _ in range(60)]
    for size, odd, weighted, merges in cases:
        h = hierarchy_of(rng, size, odd, weighted, merges)
        try:
            h.write_tsv(path) if form == "write_tsv" else h.write(path, form)
        except st.InvalidArgument:
            assert size not in SIZES
            continue
        written += 1
        assert edges_of(Hierarchy.read(path)) == edges_of(h), odd
    assert written > 10


SPACES = [{}, {"dtype": "float64"}, {"manifold": "lorentz"}, {"manifold": "euclidean"}]
TEXT_WRITERS = {
    "export_csv": lambda e, path: e.export_csv(path),
    "csv": lambda e, path: e.export_table(path, "csv"),
    "tsv": lambda e, path: e.export_table(path, "tsv"),
    "word2vec": lambda e, path: e.export_word2vec(path),
}


@pytest.mark.parametrize("space", SPACES, ids=str)
@pytest.mark.parametrize("form", TEXT_WRITERS)
def test_points_read_back(form, space, tmp_path):
    rng, manifold = random.Random(form), space.get("manifold", "poincare")
    refused = {"word2vec": r"\s", "tsv": r"\t"}.get(form, "^$")
    odd = [name for name in ODD if not re.search(refused, name)]
    whole = [embedding_of(rng, size, odd, **space) for size in SIZES]
    points = whole[0].numpy()[:2]
    firsts = [HierarchyEmbedding.from_points([n, "0.25"], points, manifold) for n in odd]
    for name in set(ODD) - set(odd):
        with pytest.raises(st.InvalidArgument, match="name"):
            TEXT_WRITERS[form](
                HierarchyEmbedding.from_points([name], points[:1], manifold), tmp_path / "no"
            )
    for e in whole + firsts:
        TEXT_WRITERS[form](e, tmp_path / "points.csv")
        back = HierarchyEmbedding.read_points(tmp_path / "points.csv", manifold=manifold)
        assert back.names == e.names
        if manifold == "lorentz":  # whose time is computed again
            np.testing.assert_allclose(back.numpy(), e.numpy(), rtol=1e-6, atol=1e-7)
        else:
            kind = e.options["dtype"]
            assert np.array_equal(back.numpy().astype(kind), e.numpy().astype(kind))


def read_database_file(engine, path):
    """Names and vectors, by Python's own readers."""
    if engine in ("numpy", "faiss"):
        return None, np.load(path)
    with open(path, encoding="utf-8", newline="") as file:
        if engine == "pgvector":
            rows = [(row["name"], json.loads(row["embedding"])) for row in csv.DictReader(file)]
        elif engine == "milvus":
            rows = [(row["name"], row["vector"]) for row in json.load(file)]
        else:
            assert engine == "qdrant"
            rows = [(row["payload"]["name"], row["vector"]) for row in map(json.loads, file)]
    return [name for name, _ in rows], np.float32([vector for _, vector in rows])


TABLES = {*TEXT_WRITERS, "parquet", "feather"}  # the last two: test_formats_parquet.py


@pytest.mark.parametrize("engine", [e for e in listed("export", "--for") if e not in TABLES])
def test_vectors_for_a_database_read_back(engine, tmp_path):
    rng = random.Random(engine)
    for size in SIZES:
        points = np.float32([[rng.uniform(-0.57, 0.57) for _ in range(3)] for _ in range(size)])
        e = HierarchyEmbedding.from_points(names_of(rng, size), points)
        assert e.export_vectors(tmp_path / "file", engine).metric == "l2"
        names, vectors = read_database_file(engine, tmp_path / "file")
        assert names in (None, e.names) and np.array_equal(vectors, points)


HEADER_LIMIT = 100_000_000  # of the safetensors format


def header_length(path):
    with open(path, "rb") as file:
        return struct.unpack("<Q", file.read(8))[0]


def test_names_beyond_the_limit_of_a_header(tmp_path):
    names = [f"{i:03}" + "\x01" * 170_000 for i in range(100)]  # JSON takes six bytes for each
    e = HierarchyEmbedding.from_points(names, np.zeros((100, 2), "float32"))
    e.save(tmp_path / "e", index=True)
    assert header_length(tmp_path / "e") < HEADER_LIMIT < (tmp_path / "e").stat().st_size
    assert HierarchyEmbedding.load(tmp_path / "e").names == names
    if LONG:
        assert core.Index.load(tmp_path / "e").name(99) == names[99]
        assert pickle.loads(pickle.dumps(e)).names == names
        assert pickle.loads(pickle.dumps(core.Index(e))).name(99) == names[99]
        layer = nn.Linear(1, 1)
        layer.set_metadata("classes", "".join(names))
        layer.save(tmp_path / "layer")
        assert loaded(layer, tmp_path / "layer").metadata() == layer.metadata()


def test_stored_files_with_names_in_a_tensor_and_a_checksum_of_edges(root):
    folder = root / "tests" / "compat" / "embedding"
    assert HierarchyEmbedding.load(folder / "names-in-a-tensor.safetensors").names == ["é", "b"]
    e = HierarchyEmbedding.load(folder / "edges-checksum.safetensors")
    with pytest.raises(st.InvalidArgument, match="other edges"):
        e.resume(Hierarchy.from_parents([-1, 0, 0, 2]))
    assert e.resume(Hierarchy.from_parents([-1, 0, 0, 1]))


def test_stored_pickles_of_plain_results_open(root):
    stored = pickle.loads((root / "tests" / "compat" / "results" / "plain.pickle").read_bytes())
    assert stored["barycenter"].density.data() == pytest.approx([0, 1, 0])  # between the two ends
    assert len(stored["barycenter"].intermediates()) == 5
    assert stored["prediction"].labels == ["dog", "cat"]
    assert stored["confusion"].counts == [[1, 1], [0, 0]]
    assert (stored["report"].tested, stored["report"].accuracy) == (2, 1.0)
    assert [part.rows for part in (stored["split"].train, stored["split"].test)] == [170, 20]
    assert stored["subtree"].path_text("Jigsaws") == "Saws > Jigsaws"
