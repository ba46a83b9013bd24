"""An example of each class that can be saved or pickled."""

import contextlib
import functools
import inspect
import os
import pickle
import random
import re
import tempfile

import numpy as np
from native_layers import LAYERS, make_layer

import spiraltorch as st
from spiraltorch import _core as core
from spiraltorch import nn
from spiraltorch.embed import Hierarchy, HierarchyEmbedding

LONG = os.environ.get("SPIRALTORCH_LONG_TESTS") == "1"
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


def recorded_module(size):
    model = nn.Sequential(nn.Linear(3, size), lambda x: x * size)
    with tempfile.TemporaryDirectory() as folder:
        model.save(f"{folder}/model", example=st.Tensor(2, 3))
        return nn.open(f"{folder}/model")[1]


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


def header_of(rng, size):
    with tempfile.TemporaryDirectory() as folder:
        st.save_safetensors({"x": tensor_of(rng, size)}, f"{folder}/file", {"key": "text"})
        return st.load_safetensors_header(f"{folder}/file")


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
    zspace_results, training_results, header_of,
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
    lambda rng, n: [nn.ManifoldMap(st.Lorentz(-1 / n), "lift"), recorded_module(n)],
    lambda rng, n: nn.TiedLinear(nn.Embedding(n, 3)),
    lambda rng, n: nn.ModuleList([nn.Linear(3, 2, name=f"l{i}") for i in range(n // 20)]),
    lambda rng, n: nn.ZSpaceProjector(TOPOS, WAVES, scale=0.5, inverse=True),
    lambda rng, n: nn.ZSpaceProjector(TOPOS, WAVES).project_spiral(st.sot.generate_plan(9)),
    lambda rng, n: [st.sot.generate_plan(9), st.sot.generate_plan(9).grow_biome(TOPOS)],
    lambda rng, n: nn.Packed(nn.Residual(nn.TransformerBlock(4, 2, n, dropout=0.1)), padding=-1),
    lambda rng, n: nn.MultiheadAttention(4, 2, causal=True),
    lambda rng, n: [TOPOS, WAVES, st.plan_topk(4, n, 3), st.Hypergrad(-0.5, 0.1, n, 3)],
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
    return make_layer(kind.__name__, size, 4) if kind.__name__ in LAYERS else None


OF_MATRICES = "T", "mT", "rows", "cols"


def properties(thing):
    for name, member in inspect.getmembers(type(thing), inspect.isdatadescriptor):
        if isinstance(member, property) and not name.startswith("_") and name not in OF_MATRICES:
            # A prediction has classes or values, and only some layers know their `output_dim`.
            with contextlib.suppress(st.Unsupported, AttributeError):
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
        if callable(getattr(thing, method, None)):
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
    tensors = [*other.named_parameters(), *other.named_buffers()]
    other.load_state_dict({name: value.detach() * 0 for name, value in tensors})
    other.load(path)
    return other
