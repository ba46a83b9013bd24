"""Finds the parameters that take a sequence, a mask or a table, and calls each with an example."""

import functools
import inspect
import math
import pathlib
import pickle
import re
from typing import NamedTuple

import pyarrow as pa
from boolean_parameters import overloads, public
from tiny_encoder import tiny_model

import spiraltorch as st
from spiraltorch import _core as core
from spiraltorch import nn

# Sequences of the library's own objects and of paths are no data.
NOT_DATA = re.compile(
    r"(Callable|Mapping)\[.*\]|Sequence\[[\w.]*(TensorLike|TensorLike \| float|AnyPath)\]"
)
DATA = re.compile(
    r"TensorLike|ArrayLike|Numbers|Rows|Points|Indices|ListLike|\bKey\b|Columns|BandWeights|Metrics"
    r"|Frame|Edges|ArrowStream|(Sequence|Iterable)\[(str|int|float|Any)|^tuple\[(int|float)"
    r"|Hierarchy \| AnyPath"
)


class Parameter(NamedTuple):
    owner: type | None
    function: str
    name: str
    signature: tuple  # (name, annotation, whether it is required) of the function's parameters

    @property
    def where(self):
        return f"{self.owner.__name__}.{self.function}" if self.owner else self.function

    @property
    def annotation(self):
        return next(annotation for name, annotation, _ in self.signature if name == self.name)

    def __str__(self):
        return f"{self.where}-{self.name}"


def public_things():
    found = {name: thing for name, thing in vars(core).items() if inspect.isclass(thing)}
    for module in (st, *filter(inspect.ismodule, public(st).values())):
        prefix = f"{module.__name__}.".removeprefix("spiraltorch.")
        found |= {prefix + name: thing for name, thing in public(module).items() if callable(thing)}
    names = {thing: name for name, thing in reversed(found.items()) if not name.startswith("_")}
    return {name: thing for thing, name in names.items()}


THINGS = public_things()


def discover():
    for name, thing in THINGS.items():
        owner = thing if inspect.isclass(thing) else None
        members = {n: getattr(thing, n, None) for n in vars(thing)} if owner else {name: thing}
        for function, member in members.items():
            if function == "__setstate__" or re.match(r"_[a-z]", function):
                continue
            for found in overloads(member):
                signature = tuple((n, re.sub(r"(\w+\.)+", "", a), must) for n, a, must in found)
                for parameter, annotation, _ in signature:
                    is_element = parameter == "key" and annotation == "tuple[int, int]"
                    if DATA.search(NOT_DATA.sub("", annotation)) and not is_element:
                        yield Parameter(owner, function, parameter, signature)


# No example is sorted or symmetric, so that another order gives another result.
MATRIX = [
    [0.1, 0.2, 0.05, 0.3],
    [0.3, 0.1, 0.2, 0.15],
    [0.25, 0.4, 0.1, 0.05],
    [0.05, 0.3, 0.4, 0.2],
]
HYPERBOLOID = [[math.hypot(1, *row[1:]), *row[1:]] for row in MATRIX]
NUMBERS = [0.4, 0.1, 0.3, 0.2]
COLUMN = [[number] for number in NUMBERS]
ROWS = [2, 0, 3, 1]
MASK = [False, True, True, True]
LINKS = [[0, 1], [2, 0], [3, 1], [1, 2]]
NAMES = ["dog", "eel", "cat", "fish"]
OTHER_NAMES = ["cat", "fish", "mammal", "dog"]
TEXTS = ["a dog barks", "the eel swims", "a cat purrs", "fish swim"]
LABELS = ["land", "water", "land", "water"]
PAIRS = [("dog", "mammal"), ("eel", "fish"), ("cat", "mammal"), ("fish", "all"), ("mammal", "all")]
EDGES = {"child": [5, 1, 3, 2, 4, 6], "parent": [2, 0, 1, 0, 1, 2]}  # the root 0 has no row
TABLE = {
    "size": [float(i * i % 7) for i in range(12)],
    "colour": ["red", "green", "red"] * 4,
    "y": [i * 5 % 11 + 0.5 for i in range(12)],
}
NAMED_EDGES = {"child": [a for a, _ in PAIRS], "parent": [b for _, b in PAIRS]}
FILE_COLUMNS = {"text": ["title", "body"], "label": ["top", "leaf"]}
DENSE = st.Tensor, st.IndexTensor, st.Mask
LEAF = st.Tensor(MATRIX)
NODES = {"id": NAMES, "size": NUMBERS}
FILES = {
    "edges.csv": "child,parent,name,kind\n"
    + "".join(f"{a},{b},{a.upper()},{'part_of' if a == 'cat' else 'is_a'}\n" for a, b in PAIRS),
    "numbers.csv": "a,b,c\n1,2,3\n4,5,6\n",
    "texts.csv": "title,body,top,leaf,f,g\n"
    + "".join(f"{NAMES[i]},{TEXTS[i]},{LABELS[i]},{NAMES[i]},{i},{i * i}\n" for i in range(4)),
    "tree.json": '{"name": "all", "kids": [{"name": "a", "more": [{"name": "b"}]}]}',
    "points.csv": "".join(",".join(map(str, row)) + "\n" for row in MATRIX),
    "vocabulary.txt": "\n".join(["[PAD]", "[UNK]", "[CLS]", "[SEP]", *NAMES, "a", "the", ""]),
}


def tensor():
    return st.Tensor(MATRIX)


def tree():
    return st.Hierarchy.from_edges(PAIRS)


def embedding():
    return tree().embed(dim=4, epochs=2, progress=False)


def session():
    return st.SpiralSession(device="cpu", seed=0)


def topos():
    return st.OpenTopos(-1.0)


def text_encoder():
    return st.LanguageWaveEncoder(-1.0, 0.5)


def graph():
    return st.SparseMatrix.from_edges(LINKS)


def index():
    return st.search.Index(MATRIX, NAMES)


def batches():
    return [(tensor(), tensor())]


def table_encoding():
    return st.dataset.from_table(TABLE, "y").loader().encoding


def cache():
    made = nn.KVCache()
    nn.MultiheadAttention(4, 2, causal=True)(st.Tensor.randn(14, 4), [5, 2, 4, 3], cache=made)
    return made


def blank_classifier():
    return st.PathClassifier(dim=32, epochs=1, ngrams=1000)


def classifier(texts=TEXTS, **options):
    made = blank_classifier()
    made.fit(texts, LABELS, **options)
    return made


def file_classifier(**options):
    made = blank_classifier()
    made.fit_file("texts.csv", text=["title", "body"], label=["top", "leaf"], **options)
    return made


def multilabel_classifier(**options):
    made = st.PathClassifier(dim=32, epochs=1, ngrams=1000, multilabel=True)
    made.fit(TEXTS, [[label, name] for label, name in zip(LABELS, NAMES, strict=True)], **options)
    return made


@functools.cache
def sentence_encoder():
    tiny_model(pathlib.Path("encoder").absolute(), pathlib.Path("vocabulary.txt"))
    return st.semantic.SentenceEncoder(pathlib.Path("encoder").absolute())


def sharded_embedding():
    made = core.ShardedEmbedding(core.ShardedHierarchy.read("edges.csv", [0, 1]), dim=4, epochs=1)
    made.fit(progress=False)
    return made


def trace(seed=MATRIX):
    return session().trace(seed).compared_with(st.Tensor(seed) * 2)


def taken_gradient(_):
    gradient, LEAF.grad = LEAF.grad, None
    return gradient


def settings_compared(comparison):
    return [(row.dim, row.objective) for row in comparison.settings]


def for_each(names, **arguments):
    return dict.fromkeys(names.split(), arguments)


# An argument for each annotation, by the first word that fits. A function is called for its value.
BY_TYPE = {
    "Sequence[TensorLike]": lambda: [st.Tensor([row]) for row in MATRIX],
    "Iterable[Parameter": lambda: nn.Linear(4, 4).parameters(),
    "Sequence[Any]": ROWS,
    "TableRows": TABLE,
    "AnyRows": MATRIX,
    "Edges": EDGES,
    "Hierarchy | AnyPath": EDGES,
    "ComplexNumbers": [[1j, 2.0], [3.0, 4j]],
    "TensorLike": MATRIX,
    "ArrayLike": MATRIX,
    "Points": MATRIX,
    "RowNumbers": LINKS,
    "Rows": MATRIX,
    "Numbers": NUMBERS,
    "Indices": ROWS,
    "Mask": MASK,
    "BandWeights": [3.0, 1.0, 2.0],
    "Metrics": ["r2", "mean_absolute_error"],
    "Iterable[int]": [3, 1],
    "ListLike[int]": [3, 2],
    "Sequence[int]": ROWS,
    "Sequence[float]": NUMBERS,
    "Sequence[str | int]]": TEXTS,
    "Iterable[Any]": LABELS,
    "Iterable[str": NAMES,
    "Sequence[str": NAMES,
    "tuple[float, float]": [0.8, 0.6],
    "AnyPath": "out.html",
    "AnyLoss": nn.MeanSquaredError,
    "Batches": batches,
    "SparseMatrix": graph,
    "TableEncoding": table_encoding,
    "TextEncoder": text_encoder,
    "OpenTopos": topos,
    "RankPlan": lambda: st.plan_topk(4, 4, 2, device="cpu"),
    "Hierarchy": tree,
    "Index": index,
    "Module": lambda: nn.Linear(4, 4),
    "Ball": st.PoincareBall,
    "Lorentz": st.Lorentz,
    "str": "dog",
    "int": 4,
    "float": 0.5,
}
BY_NAME = {"k": 2, "heads": 2, "curvature": -1.0, "epochs": 1, "b": OTHER_NAMES}

# The objects whose methods are called. Other classes are constructed from the arguments above.
INSTANCES = {
    "Tensor": tensor,
    "Mask": lambda: tensor() > 0.15,
    "IndexTensor": lambda: st.IndexTensor(LINKS),
    "SparseMatrix": graph,
    "Module": lambda: nn.Linear(4, 4),
    "Sequential": lambda: nn.Sequential(nn.Linear(4, 4), nn.MeanPooling()),
    "Residual": lambda: nn.Residual(nn.MultiheadAttention(4, 2)),
    "Packed": lambda: nn.Packed(nn.Linear(2, 2), token_dim=2),
    "KVCache": cache,
    "Loss": nn.MeanSquaredError,
    "TextEncoder": text_encoder,
    "LanguageWaveEncoder": text_encoder,
    "OpenTopos": topos,
    "Hypergrad": lambda: st.Hypergrad(-1.0, 0.1, 4, 4),
    "WrappedNormal": lambda: st.geometry.WrappedNormal(MATRIX[:1], 0.5),
    "ZSpaceBarycenter": lambda: session().barycenter(BY_TYPE["Sequence[TensorLike]"]()),
    "SpiralDifferentialTrace": trace,
    "DifferentialResonance": lambda: trace([NUMBERS]).via(MATRIX).resonate(),
    "SpiralSession": session,
    "SpiralSessionBuilder": lambda: session().builder(),
    "Table": lambda: st.dataset.from_table(TABLE, "y"),
    "TableEncoding": table_encoding,
    "Hierarchy": tree,
    "HierarchyEmbedding": embedding,
    "VectorGuide": lambda: embedding().export_vectors("vectors.npy"),
    "Index": index,
    "Communicator": st.dist.current,
    "ShardedEmbedding": sharded_embedding,
    "SentenceEncoder": sentence_encoder,
    "SemanticIndex": lambda: st.SemanticIndex(tree(), False),
    "PathClassifier": classifier,
}

# Arguments of one function, or of the calls for one parameter, where the above do not fit. "self"
# is the instance, "first" has positional arguments, and
# "then" a function of the result that shows the arguments' effect.
EXAMPLES = {
    "Tensor.__init__": {"rows": 2, "cols": 2, "data": NUMBERS},
    "Tensor.backward": {"self": lambda: LEAF.requires_grad_() * 2, "then": taken_gradient},
    **for_each("Tensor.dot Tensor.outer", self=lambda: st.Tensor(NUMBERS), other=NUMBERS),
    "Tensor.__getitem__": {"key": MASK},
    "Tensor.__setitem__": {"key": ROWS, "value": MATRIX},
    "ComplexTensor.__init__": {"rows": 2, "cols": 2, "data": [1j, 2 + 0j, 3 + 0j, 4j]},
    **for_each("gather Tensor.gather", dim=1, axis=1),
    "Tensor.masked_fill": {"mask": MASK, "value": 0.5},
    **for_each("Tensor.argmax-axis Tensor.argmin-axis", axis=[1]),
    **for_each("Tensor.argmax-dim Tensor.argmin-dim", dim=[1]),
    "cumsum": {"dim": 0},
    "where": {"b": HYPERBOLOID},
    "compact_range": {"low": 0.1, "high": 0.3},
    **for_each("attention MultiheadAttention.forward", lengths=[3, 1], key_lengths=[1, 3]),
    **for_each("BatchNorm.__init__", num_features=4, input_shape=[7, 6, 4]),
    **for_each("Flatten.__init__ GlobalAvgPool2d.__init__", input_shape=[7, 6, 4]),
    **for_each(
        "AvgPool2d.__init__ Conv2d.__init__ ConvTranspose2d.__init__ MaxPool2d.__init__",
        **{"in_channels": 4, "out_channels": 2, "input_shape": [7, 6, 4], "kernel_size": [3, 2]},
        **{"stride": [2, 1], "padding": [1, 0], "dilation": [2, 1], "output_padding": [1, 0]},
    ),
    "Upsample.__init__-size": {"size": [7, 6]},
    "Upsample.__init__-scale_factor": {"scale_factor": [2.0, 1.5]},
    "Conv1d.forward": {"self": lambda: nn.Conv1d(4, 2, 3, padding=1)},
    "GRU.forward-hx": {"hx": [MATRIX[:2]]},
    "KVCache.truncate": {"lengths": [4, 1, 3, 2], "then": lambda cache: cache.lengths},
    "KVCache.select": {"indices": ROWS, "then": lambda cache: cache.lengths},
    "Lambda.forward": {"self": lambda: nn.Sequential(st.Tensor.tanh)[0]},
    "Loss.weighted": {"weight": COLUMN},
    "filtered_ranks": {"score": lambda: lambda queries: tensor()[queries.data()]},
    **for_each(
        "Lorentz.expmap0 LearnableLorentz.expmap0", v=[[0.0, 0.5, -0.25], [0.0, 0.125, 1.0]]
    ),
    **for_each("Lorentz.mobius_matvec LearnableLorentz.mobius_matvec", m=MATRIX[:3]),
    **for_each(
        "geometry.group_means PoincareBall.group_means LearnableBall.group_means",
        groups=[1, 0, 1, 1],
        count=2,
    ),
    # Graphs.
    "SparseMatrix.from_edges-weights": {"weights": NUMBERS},
    "SparseMatrix.from_edge_index": {"edge_index": [ROWS, [1, 1, 0, 2]], "weights": NUMBERS},
    "SparseMatrix.from_edge_index-nodes": {"nodes": [5, 4]},
    "SparseMatrix.from_coo": {"cols": [1, 1, 0, 2], "values": NUMBERS, "shape": [5, 4]},
    "SparseMatrix.from_csr": {"indptr": [0, 1, 4], "values": NUMBERS, "shape": [2, 4]},
    "SparseMatrix.with_values": {"values": COLUMN * 2},
    "SparseMatrix.sample_neighbors": {"targets": [2, 0], "fanouts": [2, 1], "seed": 0},
    "split_edges": {"test": 0.25, "validation": 0.0},
    # Z-space.
    **for_each("z_space_barycenter-positions SpiralSession.barycenter-positions", mode="transport"),
    "ZSpaceBarycenter.view": {"colors": [row[:3] for row in MATRIX]},
    "SpiralDifferentialTrace.deform": {"self": lambda: trace(st.Tensor(MATRIX) / 4)},
    "SpiralDifferentialTrace.with_infinity": {
        "levels": lambda: [tensor()] * 4,
        "curvatures": [-x for x in NUMBERS],
    },
    **for_each(
        "SpiralDifferentialTrace.with_barycenter_from SpiralDifferentialTrace.with_barycenter_with",
        self=lambda: trace([NUMBERS]),
    ),
    "SpiralSession.trace": {"then": lambda made: made.compared_with(HYPERBOLOID)},
    "DifferentialResonance.view-shape": {"shape": [1, 4]},
    # Data and training.
    "dataset.from_tensors": {"weights": NUMBERS},
    "dataset.from_tokens": {"tokens": ROWS, "seq_len": 2},
    "dataset.from_csv": {"path": "numbers.csv", "inputs": ["c", "a"], "targets": [2, 1]},
    "dataset.from_arrow": {
        "source": lambda: pa.table(TABLE),
        "inputs": [2, 0],
        "targets": ["y", "size"],
    },
    "dataset.from_arrow-source": {"source": TABLE, "inputs": ["y", "size"]},
    "dataset.from_table": {"target": "y"},
    "dataset.from_table-skip": {"rows": TABLE | {"z": TABLE["y"]}, "skip": ["z", "colour"]},
    "dataset.from_table-gaps": {"gaps": ["green", "4"]},
    "Table.parts": {"train": [7, 2, 9, 4]},
    "fit_table": {"target": "y", "epochs": 1, "then": lambda fit: fit.model.predict(TABLE).values},
    "TableModel.predict": {"rows": TABLE},
    "TableModel.forward": {"input": [row[:3] for row in MATRIX]},
    "class_weights": {"targets": [1, 0, 1, 1]},
    "confusion_matrix": {
        "prediction": lambda: st.Prediction(MATRIX, NAMES),
        "targets": ["cat", "dog", "dog", "eel"],
    },
    "ModuleTrainer.fit": {"progress": False, "then": lambda history: history[0][0].metrics},
    "ModuleTrainer.evaluate": {"then": lambda stats: stats.metrics},
    # Hierarchies and embeddings.
    "Hierarchy.from_csv": {"path": "edges.csv", "columns": [1, 0]},
    "Hierarchy.from_arrow": {"source": EDGES},
    "Hierarchy.from_parents": {"parents": [-1, 0, 0, 2]},
    "Hierarchy.read": {"path": "edges.csv"},
    "Hierarchy.read-path": {"path": EDGES},
    "Hierarchy.read-columns": {"columns": ["parent", "child"]},
    "Hierarchy.read-parents": {"id": "child", "parents": ["parent"]},
    "Hierarchy.read-relation": {"relation": ["part_of", "is_a"]},
    "Hierarchy.read-label": {"label": ["name", "child"]},
    "Hierarchy.read-children": {"path": "tree.json", "children": ["more", "kids"]},
    "Hierarchy.is_ancestor": {"ancestor": ["mammal", "cat", "all", "dog"]},
    **for_each(
        "Hierarchy.view Hierarchy.view_html HierarchyEmbedding.view HierarchyEmbedding.view_html",
        table=NODES,
        size="size",
    ),
    "ShardedHierarchy.read": {"paths": "edges.csv", "columns": ["parent", "child"]},
    "HierarchyEmbedding.nearest": {"point": MATRIX[:1]},
    "HierarchyEmbedding.add": {"name": "bat"},
    "HierarchyEmbedding.read_points": {"path": "points.csv"},
    "embed.compare_settings": {
        "dims": [3, 2],
        "objectives": ["focused", "papers"],
        "like": lambda: st.HierarchyEmbedding(epochs=1),
        "progress": False,
        "then": settings_compared,
    },
    "Index.nearest": {"row": 1},
    "Index.nearest-rows": {"self": lambda: st.search.Index(MATRIX), "name": "0", "rows": MASK},
    "Index.within": {"point": NUMBERS, "radius": 9.0},
    "Index.within-rows": {"rows": [3, 1]},
    "Index.add": {"names": list("wxyz")},
    **for_each(
        "SemanticIndex.__init__",
        hierarchy=NAMED_EDGES,
        encoder=False,
        then=lambda index: index.search("dog"),
    ),
    **for_each(
        "SemanticIndex.match SemanticIndex.evaluate_match",
        other=NAMED_EDGES,
        confirmed=[(name, name) for name in NAMES],
    ),
    "Server.__init__": {"port": 0, "first": ["edges.csv"]},
    "Server.__init__-allow_origins": {"allow_origins": ["https://b.example", "https://a.example"]},
    # Classifiers.
    "PathClassifier.__init__": {"then": lambda made: made.options["column_weights"]},
    "PathClassifier.fit": {
        "self": blank_classifier,
        "texts": TEXTS,
        "labels": LABELS,
        "then": lambda fitted: fitted.predict_proba(TEXTS),
    },
    "PathClassifier.fit-features": {
        "then": lambda fitted: fitted.predict_proba(TEXTS, features=MATRIX)
    },
    "PathClassifier.fit_file": {"self": blank_classifier, "path": "texts.csv", **FILE_COLUMNS},
    "PathClassifier.fit_file-features": {"features": ["g", "f"]},
    **for_each(
        "PathClassifier.fit-unlabelled PathClassifier.fit_file-unlabelled",
        self=lambda: st.PathClassifier(
            dim=32, epochs=1, ngrams=1000, head="flat", encoder=sentence_encoder()
        ),
    ),
    "PathClassifier.evaluate_file": {"self": file_classifier, "path": "texts.csv", **FILE_COLUMNS},
    "PathClassifier.label_file": {
        "self": lambda: file_classifier(features=["g", "f"]),
        "path": "texts.csv",
        "out": "out.csv",
        "text": ["title", "body"],
        "features": ["g", "f"],
    },
    **for_each(
        "PathClassifier.predict PathClassifier.top PathClassifier.why",
        self=lambda: classifier(list(zip(NAMES, TEXTS, strict=True)), features=MATRIX),
        text=["eel", "a cat purrs"],
        features=NUMBERS,
    ),
    **for_each(
        "PathClassifier.predict_many PathClassifier.predict_proba PathClassifier.evaluate",
        self=lambda: classifier(features=MATRIX),
        features=MATRIX,
    ),
    "PathClassifier.predict_labels": {
        "self": lambda: multilabel_classifier(features=MATRIX),
        "features": MATRIX,
    },
}

# These take no lists: they change an array in place, need a tuple, a number or tracked tensors, or
# are left to subclasses.
WITHOUT_LISTS = re.compile(
    r"(dist|Communicator)\.(broadcast|all_reduce)|Hypergrad.apply|OpenTopos.saturate_tensor"
    r"|Metric.update|autograd.gradcheck|set_rng_state|LSTM.forward-hx|Tensor.masked_fill-value"
)


def shared_example(parameter):
    """Arguments that many functions share: the lengths of packed rows, and lists of axes."""
    if parameter.name in ("axis", "axes", "dim") and parameter.owner in DENSE:
        sizes = (1, 8 if parameter.owner is st.IndexTensor else 16, 1)
        rest = {"self": lambda: INSTANCES[parameter.owner.__name__]().reshape(sizes)}
        return rest | {parameter.name: [2, 0, 1] if parameter.name == "axes" else [2, 0]}
    if parameter.name == "split_size":
        return {"split_size": [3, 1]}
    is_of_rows = parameter.function in ("forward", "nn.positions") and parameter.name != "lengths"
    return {"lengths": [3, 1]} if is_of_rows and parameter.owner is not nn.Packed else {}


def example_of(parameter):
    """All arguments of a call, with the discovered one as plain lists."""
    own = shared_example(parameter) | EXAMPLES.get(parameter.where, {})
    own |= EXAMPLES.get(str(parameter), {})
    found = {}
    for name, annotation, is_required in parameter.signature:
        if name in own or is_required or name == parameter.name:
            found[name] = own[name] if name in own else default_of(parameter, name, annotation)
    return found | {key: own[key] for key in ("self", "first", "then") if key in own}


def default_of(parameter, name, annotation):
    is_tensor = "TensorLike" in annotation and not annotation.startswith("Sequence")
    if name == "t" and "float" in annotation:
        return COLUMN
    if name == "t":  # a tangent vector without its time coordinate
        return MATRIX
    if name in BY_NAME and not (is_tensor and name in ("k", "b")):
        return BY_NAME[name]
    words = [word for word in BY_TYPE if word in annotation]
    assert words, f"add an example of {annotation} to BY_TYPE, or of {parameter} to EXAMPLES"
    on_hyperboloid = "Lorentz" in parameter.where or ("manifold", "Lorentz", True) in (
        parameter.signature
    )
    return HYPERBOLOID if is_tensor and on_hyperboloid else BY_TYPE[words[0]]


def made(value):
    is_factory = inspect.isfunction(value) or inspect.isclass(value) or hasattr(value, "cache_info")
    return value() if is_factory else value


def instance_of(parameter):
    if parameter.owner.__name__ in INSTANCES:
        return INSTANCES[parameter.owner.__name__]()
    signature = [
        (n, re.sub(r"(\w+\.)+", "", a), must)
        for n, a, must in next(overloads(parameter.owner.__init__))
    ]
    required = {n: made(default_of(parameter, n, a)) for n, a, must in signature if must}
    return parameter.owner(**required)


def outcome(parameter, value):
    """All that a call with this value returns, changes and writes."""
    st.manual_seed(0)
    for path in pathlib.Path().glob("out.*"):
        path.unlink()
    example = example_of(parameter)
    then, instance = example.pop("then", lambda result: result), example.pop("self", None)
    first = example.pop("first", [])
    arguments = {name: made(given) for name, given in example.items()} | {parameter.name: value}

    function = getattr(parameter.owner, parameter.function, None) or THINGS[parameter.function]
    if parameter.function == "__init__":
        function = parameter.owner
    elif parameter.owner and type(function).__name__ != "nb_func":  # no static method
        instance = instance() if instance else instance_of(parameter)
        function = getattr(instance, parameter.function)
    is_operator = parameter.function.startswith("__") and parameter.function != "__init__"
    result = function(*arguments.values()) if is_operator else function(*first, **arguments)

    written = [path.read_bytes() for path in sorted(pathlib.Path().glob("out.*"))]
    is_changed = result is None or parameter.function in ("add", "extend", "fit", "fit_file")
    shown = instance if is_changed and parameter.owner is not st.ModuleTrainer else result
    return plain(then(shown)), written


def plain(result):
    """A result as values that can be compared."""
    if result is None or isinstance(result, str | bytes | int | float | complex):
        return repr(result)
    if hasattr(result, "tolist"):
        return plain(result.tolist())
    if isinstance(result, dict):
        return plain(list(result.items()))
    if isinstance(result, list | tuple | core.DataLoader | core.DataIterator):
        return [plain(item) for item in result]
    if isinstance(result, st.Hierarchy):
        return sorted(result.edges_by_name()), result.labels
    if isinstance(result, core.PathAnswers):  # it also keeps the index of a frame
        return plain([result.paths, result.confidences])
    if isinstance(result, core.HierarchyMapping | core.HierarchyDiff):
        return plain(result.to_columns())
    if isinstance(result, st.HierarchyEmbedding):  # it also stores how its hierarchy was read
        return list(result.names), plain(result.vectors)
    if isinstance(result, core.Table):
        return plain(result.loader())
    if isinstance(result, core.SpiralDifferentialTrace):
        return plain(result.resonate())
    try:
        return pickle.dumps(result)
    except TypeError:
        return re.sub(r" at 0x\w+", "", repr(result))
