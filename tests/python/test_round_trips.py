"""Whatever is saved or pickled loads again, and what a writer writes reads back equal.

Classes and formats are discovered, so a new one fails here until it has a maker or a reader below.
"""

import contextlib
import csv
import functools
import inspect
import json
import os
import pickle
import random
import re
import struct
import tempfile

import numpy as np
import pytest
from cli_walk import arguments

import spiraltorch as st
from spiraltorch import _core as core
from spiraltorch import nn
from spiraltorch.embed import Hierarchy, HierarchyEmbedding

LONG = os.environ.get("SPIRALTORCH_LONG_TESTS") == "1"
SIZES = [200, 2000] + ([20_000] if LONG else [])
ODD = ["a b", "a,b", 'a"b', "a;=1", "=1+1", "#a", "é", "名前", "a'b", "a\\b", "<a>&", "a:b", "(a)"]
ODD += ["NA", "null", "a|b", "a/b", "-a", "c\nd", "e\tf", "1e5", "007", "0.5", "id", "a 1"]
WEIGHTS = [1.0, 2.0, 0.1, 1e-4, 1e-6, 1e5, 1e22, 1 / 3, 1e-300, 123456789.125]


def names_of(rng, size, odd=ODD):
    names = [f"{rng.choice(odd)}n{i}" for i in range(size - len(odd))] + list(odd)
    rng.shuffle(names)
    return names


def hierarchy_of(rng, size, odd=("a b", "é"), weighted=True, merges=0):
    names = names_of(rng, size, odd)
    pairs = {(i, rng.randrange(i)) for i in [*range(1, size), *rng.sample(range(1, size), merges)]}
    return Hierarchy.from_edges(
        [(names[c], names[p], rng.choice(WEIGHTS) if weighted else 1) for c, p in sorted(pairs)]
    )


def embedding_of(rng, size, odd=ODD, **options):
    embedding = HierarchyEmbedding(**{"dim": 3, "epochs": 1, "burn_in": 0} | options)
    embedding.fit(hierarchy_of(rng, size, odd, weighted=False))
    return embedding


def tensor_of(rng, size):
    return st.Tensor.randn(size, 3, seed=rng.randrange(99)) * 0.1


def rows_of(rng, size):
    kinds = ["a b", "é", "x,y"]
    return [
        {"size": rng.random(), "town": rng.choice(ODD[:12]), "kind": rng.choice(kinds)}
        for _ in range(size)
    ]


def classifier_of(rng, size):
    classifier = core.PathClassifier(dim=32, epochs=1)
    labels = [rng.choice(["a > é", "a > c", "d"]) for _ in range(size)]
    classifier.fit(names_of(rng, size), labels)
    return classifier


def history_of(rng, size):
    x, model = tensor_of(rng, size), nn.Linear(3, 3)
    data = st.dataset.from_tensors(x, x).batched(size // 2)
    trainer = st.ModuleTrainer(optimizer=st.optim.SGD(model.parameters(), 1e-3))
    schedule = st.RoundtableSchedule(size // 2, 3)
    return trainer.fit(
        model, nn.MeanSquaredError(), data, 2, data, schedule=schedule, progress=False
    )


def embedding_results(rng, _):
    e, events = embedding_of(rng, 60), []
    h = e.hierarchy
    e.fit(h, events.append)
    report = e.report(h)
    name = e.names[9]
    results = [e.evaluate(h), e.evaluate_distances(h), e.nearest_many([name]), e.ancestors(name)]
    with tempfile.TemporaryDirectory() as folder:
        results.append(e.export_vectors(f"{folder}/points.npy"))
    return [*results, report, e.extend(h), h.diff(h.closure()), events[0]]


def zspace_results(rng, _):
    images = [tensor_of(rng, 4).abs() for _ in range(2)]
    session = st.SpiralSession(device="cpu")
    results = [session.barycenter(images, mode=mode) for mode in ("geometric", "transport")]
    trace = session.trace(images[0]).compared_with(images[1]).via(st.Tensor.eye(3))
    plan = st.sot.generate_plan(9)
    steps = [plan.steps()[4], plan.macro_summaries()[0]]
    return [*results, results[0].intermediates()[1], trace.resonate(), *steps]


def training_results(rng, size):
    rows, x, layer, events = rows_of(rng, 200), tensor_of(rng, size), nn.Linear(3, 3), []
    fit = st.fit_table(rows, "kind", epochs=2)
    trainer = st.ModuleTrainer(optimizer=st.optim.SGD(layer.parameters(), 1e-3))
    history = trainer.fit(layer, nn.MeanSquaredError(), [(x, x)], 2, progress=events.append)
    loaded = layer.load_state_dict({"linear::bias": x[:1], "other": x}, strict=False)
    results = [fit.report, fit.model.predict(rows), st.learning_curve(history), events[0], loaded]
    return [*results, st.dataset.from_table(rows, "kind").columns, fit.model.encoding]


TOPOS, WAVES = st.OpenTopos(-0.5), st.LanguageWaveEncoder(-0.5, 0.25)

# Each gives objects of its classes; what their properties hold counts too.
MAKERS = [
    tensor_of, hierarchy_of, embedding_of, classifier_of, history_of, embedding_results,
    zspace_results, training_results,
    lambda rng, n: st.topk(tensor_of(rng, n), 2),
    lambda rng, n: st.split_edges([(i, (i + s) % 50) for i in range(50) for s in range(1, 9)]),
    lambda rng, n: embedding_of(rng, n, manifold="lorentz", dtype="float64", curvature=-0.3),
    lambda rng, n: embedding_of(rng, n, manifold="euclidean"),
    lambda rng, n: tensor_of(rng, n) > 0,
    lambda rng, n: tensor_of(rng, n).argmax(1),
    lambda rng, n: nn.Parameter(tensor_of(rng, n)),
    lambda rng, n: WAVES.encode_wave(" ".join(names_of(rng, 30))),
    lambda rng, n: core.Index(tensor_of(rng, n), names_of(rng, n)),
    lambda rng, n: core.Index(embedding_of(rng, n)),
    lambda rng, n: core.SemanticIndex(hierarchy_of(rng, n)),
    lambda rng, n: st.dataset.from_tensors(tensor_of(rng, n), tensor_of(rng, n)).shuffle(1),
    lambda rng, n: st.fit_table(rows_of(rng, n), "kind", epochs=1).model,
    lambda rng, n: classifier_of(rng, 200).predict("a b"),
    lambda rng, n: classifier_of(rng, 200).predict_many(names_of(rng, n)),
    lambda rng, n: core.SemanticIndex(hierarchy_of(rng, 30)).match(hierarchy_of(rng, 30)),
    lambda rng, n: nn.Sequential([nn.Embedding(n, 3), nn.Linear(3, n)]),
    lambda rng, n: nn.ModuleList([nn.Linear(3, 2, name=f"l{i}") for i in range(n // 20)]),
    lambda rng, n: nn.ZSpaceProjector(TOPOS, WAVES, scale=0.5, inverse=True),
    lambda rng, n: nn.ZSpaceProjector(TOPOS, WAVES).project_spiral(st.sot.generate_plan(9)),
    lambda rng, n: [st.sot.generate_plan(9), st.sot.generate_plan(9).grow_biome(TOPOS)],
    lambda rng, n: nn.Packed(nn.Residual(nn.TransformerBlock(4, 2, n, dropout=0.1)), padding=-1),
    lambda rng, n: nn.MultiheadAttention(4, 2, causal=True),
    lambda rng, n: [TOPOS, WAVES, st.plan_topk(4, n, 3)],
    lambda rng, n: [st.dist.cost("training", 4), st.ModuleTrainer().traffic],
    lambda rng, n: st.SparseMatrix.from_edges([(i, rng.randrange(n)) for i in range(n)]),
    lambda rng, n: core.WrappedNormal(tensor_of(rng, n), 0.5),
]  # fmt: skip


def classes():
    return [
        thing
        for thing in vars(core).values()
        if isinstance(thing, type) and not issubclass(thing, BaseException)
    ]


def is_pickled(kind):
    return getattr(kind.__reduce__, "__name__", "") != "_refuse"


def constructed(kind, size):
    """Layers, losses, optimisers, schedules and settings take one of a few lists of arguments."""
    parameters = nn.Linear(3, size).parameters()
    for given in ((size, 3), (size,), (parameters,), ()):
        try:
            return kind(*given)
        except (TypeError, st.Error):
            continue
    return None


def properties(thing):
    for name, member in inspect.getmembers(type(thing), inspect.isdatadescriptor):
        if isinstance(member, property) and not name.startswith("_") and name not in ("T", "mT"):
            with contextlib.suppress(st.Unsupported):  # a prediction has classes or values
                yield name, getattr(thing, name)


def parts(thing, depth=0):
    """It, and the library's objects in it."""
    if isinstance(thing, dict):
        thing = list(thing.values())
    if isinstance(thing, core.History):
        yield from parts(list(thing))
    if isinstance(thing, list | tuple):
        for item in thing[:20]:
            yield from parts(item, depth)
    elif type(thing) in classes() and depth < 3:
        yield thing
        for _, value in properties(thing):
            yield from parts(value, depth + 1)


def facts(thing):
    """All that can be seen of an object, as plain values."""
    if isinstance(thing, dict):
        return {key: facts(value) for key, value in thing.items()}
    if isinstance(thing, list | tuple):
        return [facts(item) for item in thing]
    if type(thing) not in classes():
        return thing if isinstance(thing, str) else repr(thing)
    seen = {"text": re.sub(r"0x\w+", "", repr(thing))}
    if hasattr(thing, "tolist"):
        return seen | {"values": repr(thing.tolist())}
    for method in ("state_dict", "metadata", "to_json", "to_columns", "numpy"):
        if hasattr(thing, method):
            value = getattr(thing, method)()
            seen[method] = value.tobytes() if isinstance(value, np.ndarray) else facts(value)
    if isinstance(thing, core.SparseMatrix):
        seen["entries"] = facts([thing.row_indices(), thing.col_indices(), thing.values()])
    if isinstance(thing, core.Index):
        seen["nearest"] = [thing.nearest(thing.name(row), 3) for row in range(0, len(thing), 37)]
    if isinstance(thing, core.SemanticIndex):
        seen["found"] = thing.search(thing.hierarchy.nodes[:5])
    if isinstance(thing, core.PathClassifier) and thing.is_fitted:
        seen["predicted"] = facts(list(thing.predict_many(ODD)))
    if isinstance(thing, core.DataLoader):
        seen["first"] = facts(next(iter(thing.at_epoch(0))))
    return seen | {name: facts(value) for name, value in properties(thing)}


@functools.cache
def objects(size):
    rng = random.Random(size)
    made = [part for make in MAKERS for part in parts(make(rng, size))]
    for kind in set(classes()) - {type(thing) for thing in made}:
        if is_pickled(kind) and (thing := constructed(kind, size)) is not None:
            made.append(thing)
    return made


def loaded(thing, path):
    if isinstance(thing, core.TableModel):
        return core.TableModel.open(path)
    if not isinstance(thing, core.Module):
        return type(thing).load(path)
    other = pickle.loads(pickle.dumps(thing))
    other.load_state_dict({name: value * 0 for name, value in other.state_dict().items()})
    other.load(path)
    return other


BASES = {"Module", "Loss", "Optimizer", "Scheduler"}
# Their files are tested below.
OTHERWISE = {"ShardedEmbedding", "PathReport"}


# Objects with state or resources. All others are plain data.
NOT_PICKLED = """CallProgress Communicator DataIterator FitState Hypergrad Metric ModuleTrainer
ParamGroup ProgressScope RoundtableSchedule Scope Server ShardedEmbedding
ShardedHierarchy SpiralDifferentialTrace SpiralSession SpiralSessionBuilder Table TableFit
TextEncoder _ProgressLine"""


def test_every_plain_result_can_be_pickled():
    assert {kind.__name__ for kind in classes() if not is_pickled(kind)} <= set(NOT_PICKLED.split())


def test_every_class_that_is_stored_has_an_example():
    stored = {kind.__name__ for kind in classes() if is_pickled(kind) or hasattr(kind, "save")}
    assert stored - {type(thing).__name__ for thing in objects(SIZES[0])} <= BASES | OTHERWISE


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
