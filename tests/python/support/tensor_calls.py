"""A call of each function that takes a tensor. `TAKES` finds these functions in the stubs."""

import ast
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from functools import partial
from importlib import import_module
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import numpy as np
from native_layers import LAYERS, make_layer

import spiraltorch as st

X = [[0.1, 0.2], [0.3, -0.4], [-0.2, 0.1]]
Y = [[0.25, -0.1], [0.0, 0.5], [0.3, 0.3]]
V = [[0.5, 0.125], [-0.25, 0.5], [1.0, -0.5]]
M = [[0.5, -1.0], [0.25, 0.75]]
T = [[0.25], [0.5], [1.0]]
P, Q = [[0.7, 0.3]], [[0.2, 0.8]]

ball, lorentz = st.PoincareBall(-1.0), st.Lorentz(-1.0)
H, K = (lorentz.from_poincare(st.Tensor.from_rows(x)).tolist() for x in (X, Y))
HV = lorentz.from_poincare_tangent(st.Tensor.from_rows(X), st.Tensor.from_rows(V)).tolist()


class Several(list):
    """Matrices, each an argument of its own."""


def tensor():
    return st.Tensor.from_rows(X)


def tracked():
    return st.Tensor.from_rows(X, requires_grad=True)


def tape():
    return st.Hypergrad(-1.0, 0.1, 3, 2)


def full_tape():
    out = tape()
    out.accumulate_wave(st.Tensor.from_rows(V))
    return out


def trace():
    return st.SpiralSession(device="cpu").trace(st.Tensor.from_rows(P))


def mixed(started):
    densities = [st.Tensor.from_rows(P), st.Tensor.from_rows(Q)]
    return started.with_barycenter_from([0.5, 0.5], densities)


def moved(started):
    start, end, kernel = (st.Tensor.from_rows(x) for x in (Q, P, M))
    return mixed(started.deform(start, end).via(kernel))


def deformed():
    return moved(trace())


def resonance(found):
    return found.resonate().as_dict()


def module():
    layer = st.nn.Linear(2, 2)
    layer.load_state_dict({"linear::weight": [[1, 2], [3, 4]], "linear::bias": [[5, 6]]})
    return layer


def embedding():
    tree = st.Hierarchy.from_edges([("b", "a"), ("c", "a"), ("d", "b")])
    out = st.HierarchyEmbedding(dim=2, epochs=1, seed=0)
    out.fit(tree)
    return out


def table_model():
    rows = {"a": [1.0, 2.0, 3.0, 4.0], "b": ["x", "y", "x", "y"]}
    return st.fit_table(rows, "b", epochs=1, holdout=0.25).model.eval()


def layer(make):
    def made():
        st.manual_seed(3)
        return make().eval()

    return made


def barycenter():
    return st.SpiralSession(device="cpu").barycenter([st.Tensor(1, 3, [0.2, 0.3, 0.5])])


def schedule():
    return st.SpiralSession(device="cpu").roundtable(3, 2)


@dataclass
class Case:
    """A call: what it belongs to, its tensors, its other arguments, and what tells what it did."""

    subject: Callable[[], Any]
    tensors: dict[str, Any]
    others: dict[str, Any] = field(default_factory=dict)
    seen: Callable[[Any], Any] | None = None  # of the subject; a constructor's result


CASES = {
    "Tensor.cat_rows": Case(lambda: st.Tensor, {"tensors": Several([X, P])}),
    "Tensor.cat_cols": Case(lambda: st.Tensor, {"tensors": Several([X, T])}),
    "Tensor.allclose": Case(tensor, {"other": X}),
    "Tensor.hyperbolic_distance": Case(tensor, {"other": Y}, {"curvature": -1.0}),
    "Tensor.add": Case(tensor, {"other": Y}),
    "Tensor.sub": Case(tensor, {"other": Y}),
    "Tensor.hadamard": Case(tensor, {"other": T}),
    "Tensor.matmul": Case(tensor, {"other": M}),
    "Tensor.add_scaled_inplace": Case(tensor, {"other": Y}, {"scale": 0.5}, lambda x: x),
    "Tensor.copy_": Case(tensor, {"other": Y}, {}, lambda x: x),
    "Tensor.grad": Case(tracked, {"grad": Y}, {}, lambda x: x.grad),
    "Tensor.backward": Case(tracked, {"gradient": Y}, {}, lambda x: x.grad),
    "Tensor.eq": Case(tensor, {"other": Y}),
    "Tensor.ne": Case(tensor, {"other": X}),
    "Tensor.index_add": Case(tensor, {"source": Q}, {"rows": [1]}),
    "where": Case(lambda: st, {"a": X, "b": Y}, {"mask": [[True], [False], [True]]}),
    "ComplexTensor.from_tensor": Case(lambda: st.ComplexTensor, {"tensor": X}),
    "Lorentz.lift": Case(lambda: lorentz, {"t": X}),
    "Lorentz.drop": Case(lambda: lorentz, {"t": H}),
    "Lorentz.from_poincare": Case(lambda: lorentz, {"p": X}),
    "Lorentz.to_poincare": Case(lambda: lorentz, {"x": H}),
    "Lorentz.from_poincare_tangent": Case(lambda: lorentz, {"p": X, "w": V}),
    "Lorentz.to_poincare_tangent": Case(lambda: lorentz, {"x": H, "v": HV}),
    "PoincareBall.product_dist": Case(lambda: ball, {"x": X, "y": Y}),
    "PoincareBall.to_lorentz": Case(lambda: ball, {"x": X}),
    "PoincareBall.view": Case(lambda: ball, {"points": X}, {"path": Path}),
    "OpenTopos.guard_tensor": Case(lambda: st.OpenTopos(-1.0), {"tensor": X}, {"label": "x"}),
    "OpenTopos.saturate_tensor": Case(lambda: st.OpenTopos(-1.0), {"tensor": X}),
    "OpenTopos.rewrite": Case(lambda: st.OpenTopos(-1.0), {"tensor": X}, {"label": "x"}),
    "TensorBiome.absorb": Case(
        lambda: st.TensorBiome(st.OpenTopos(-1.0)),
        {"tensor": X},
        {"label": "x"},
        lambda biome: biome.stack(),
    ),
    "TensorBiome.absorb_weighted": Case(
        lambda: st.TensorBiome(st.OpenTopos(-1.0)),
        {"tensor": X},
        {"label": "x", "weight": 2.0},
        lambda biome: biome.stack(),
    ),
    "ZSpaceBarycenter.view": Case(
        barycenter, {"colors": [[0, 0, 1], [0, 1, 0], [1, 0, 0]]}, {"path": Path}
    ),
    "z_space_barycenter": Case(
        lambda: st,
        {"densities": Several([P, Q]), "coupling": [[1, 0.5], [0.5, 1]]},
        {"beta_j": 0.1},
    ),
    "Hypergrad.accumulate_wave": Case(tape, {"tensor": X}, {}, lambda x: x.gradient()),
    "Hypergrad.accumulate_pair": Case(
        tape, {"prediction": X, "target": Y}, {}, lambda x: x.gradient()
    ),
    "Hypergrad.apply": Case(full_tape, {"weights": X}),
    "SpiralDifferentialTrace.deform": Case(
        trace,
        {"generator": P, "direction": Q},
        {},
        lambda x: resonance(mixed(x.via(st.Tensor.from_rows(M)))),
    ),
    "SpiralDifferentialTrace.via": Case(deformed, {"kernel": M, "source": P}, {}, resonance),
    "SpiralDifferentialTrace.compared_with": Case(deformed, {"reference": Q}, {}, resonance),
    "SpiralDifferentialTrace.with_barycenter_from": Case(
        deformed,
        {"densities": Several([P, Q])},
        {"weights": [0.5, 0.5]},
        resonance,
    ),
    "SpiralDifferentialTrace.with_barycenter_with": Case(
        deformed,
        {"densities": Several([P, Q]), "coupling": [[1, 0.5], [0.5, 1]]},
        {"weights": [0.5, 0.5]},
        resonance,
    ),
    "SpiralDifferentialTrace.with_infinity": Case(
        deformed, {"levels": Several([P, Q])}, {}, resonance
    ),
    "topk": Case(lambda: st, {"tensor": X}, {"k": 1}),
    "midk": Case(lambda: st, {"tensor": X}, {"k": 1}),
    "bottomk": Case(lambda: st, {"tensor": X}, {"k": 1}),
    "rank": Case(lambda: st, {"tensor": X}, {"plan": st.plan("topk", 3, 2, 1, device="cpu")}),
    "compact_range": Case(lambda: st, {"tensor": X}, {"low": 0.0, "high": 0.25}),
    "band_split": Case(lambda: st, {"gradient": V}, {"above": 2, "beneath": 2}),
    "Parameter.__init__": Case(lambda: st.nn, {"tensor": X}),
    "Module.backward": Case(module, {"input": X, "grad_output": Y}),
    "Module.load_state_dict": Case(
        module, {"state": {"linear::weight": M, "linear::bias": P}}, {}, lambda x: x.state_dict()
    ),
    "Module.register_buffer": Case(
        module, {"buffer": X}, {"name": "b"}, lambda x: x.named_buffers()
    ),
    "PoincareEmbedding.from_pretrained": Case(lambda: st.nn.PoincareEmbedding, {"points": X}),
    "fermi_dirac": Case(lambda: st.nn, {"distance": T}),
    "from_tensors": Case(lambda: st.dataset, {"inputs": X, "targets": Y, "weights": T}),
    "from_vec": Case(lambda: st.dataset, {"samples": Several([Several([X, Y])])}),
    "from_text": Case(
        lambda: st.dataset,
        {"targets": Y},
        {"texts": ["tea"] * len(Y), "encoder": st.NgramEncoder(4)},
    ),
    "RoundtableSchedule.split": Case(schedule, {"gradient": V}),
    "RoundtableSchedule.band_energy": Case(schedule, {"gradient": V}),
    "SpiralSession.__init__": Case(
        lambda: st,
        {"coupling": [[1, 0.5], [0.5, 1]]},
        {"device": "cpu", "beta_j": 0.1},
        lambda x: x.barycenter([st.Tensor.from_rows(P), st.Tensor.from_rows(Q)]).density,
    ),
    "SpiralSession.barycenter": Case(
        lambda: st.SpiralSession(device="cpu"),
        {"densities": Several([P, Q]), "coupling": [[1, 0.5], [0.5, 1]]},
        {"beta_j": 0.1},
    ),
    "SpiralSession.trace": Case(lambda: st.SpiralSession(device="cpu"), {"seed": P}),
    "SpiralSessionBuilder.coupling": Case(
        lambda: st.SpiralSessionBuilder("cpu"),
        {"tensor": [[1, 0.5], [0.5, 1]]},
        {},
        lambda x: x.build().barycenter([st.Tensor.from_rows(P), st.Tensor.from_rows(Q)]).density,
    ),
    "HierarchyEmbedding.nearest": Case(embedding, {"point": P}, {"k": 2}),
}

# Functions of points and vectors have the same names for them everywhere.
POINTS = {"x": X, "y": Y, "a": X, "b": Y, "v": V, "g": V, "m": M, "t": T}
ON_LORENTZ = {**POINTS, "x": H, "y": K, "a": H, "b": K, "v": HV, "g": HV}
for name in [
    *("project", "expmap0", "logmap0", "mobius_add", "mobius_scalar", "mobius_matvec", "expmap"),
    *("logmap", "gyration", "parallel_transport", "geodesic", "dist", "dist_matrix"),
    *("conformal_factor", "egrad2rgrad", "gyromidpoint", "frechet_mean"),
]:
    CASES[f"PoincareBall.{name}"] = Case(lambda: ball, POINTS)
    CASES[f"Lorentz.{name}"] = Case(lambda: lorentz, ON_LORENTZ)
for name in [
    *("to_unit", "from_unit", "project", "expmap0", "logmap0", "expmap", "logmap", "mobius_add"),
    *("geodesic", "dist", "dist_matrix"),
]:
    CASES[f"LearnableBall.{name}"] = Case(lambda: st.nn.LearnableBall(-0.5), POINTS)
CASES["Lorentz.expmap0"] = Case(lambda: lorentz, {"v": lorentz.lift(V).tolist()})
CASES["PoincareBall.group_means"] = Case(lambda: ball, {"x": X}, {"groups": [0, 1, 0]})

# A learnable manifold has the operations of the fixed one.
for name, case in list(CASES.items()):
    kind, _, method = name.partition(".")
    if learnable := {"PoincareBall": "LearnableBall", "Lorentz": "LearnableLorentz"}.get(kind):
        CASES[f"{learnable}.{method}"] = Case(getattr(st.nn, learnable), case.tensors, case.others)
for name in ("to_unit", "from_unit"):
    CASES[f"LearnableLorentz.{name}"] = Case(st.nn.LearnableLorentz, ON_LORENTZ)
CASES["LearnableLorentz.forward"] = Case(st.nn.LearnableLorentz, {"input": X})
for name in ("LorentzLinear", "LorentzMLR"):
    CASES[f"{name}.forward"] = Case(layer(partial(getattr(st.nn, name), 2, 3)), {"input": H})
for name in ("atan2", "maximum", "minimum", "add_", "sub_", "mul_"):
    CASES[f"Tensor.{name}"] = Case(tensor, {"other": Y})
CASES["Tensor.div_"] = Case(tensor, {"other": V})
for name in ("dot", "outer"):
    CASES[f"Tensor.{name}"] = Case(lambda: st.tensor(P[0]), {"other": Q[0]})
CASES["entailment_energy"] = Case(lambda: st.nn, {"parent": X, "child": Y})

# Graphs.
CYCLE = [(0, 1), (1, 2), (2, 0)]
SAMPLED = {"queries": X, "table": Y}, {"rows": CYCLE}
CASES["sampled_products"] = Case(lambda: st, *SAMPLED)
CASES["sampled_dist"] = Case(lambda: st.geometry, SAMPLED[0], {**SAMPLED[1], "manifold": ball})
ranker = SimpleNamespace(filtered_ranks=lambda score: st.filtered_ranks(lambda _: score, CYCLE))
CASES["filtered_ranks"] = Case(lambda: ranker, {"score": np.hstack([X, T]).tolist()})

graph = st.SparseMatrix.from_edges(CYCLE, directed=True)
for name in ("GraphConv", "GraphAttention", "HyperbolicGraphConv", "HyperbolicGraphAttention"):
    CASES[f"{name}.forward"] = Case(
        layer(partial(getattr(st.nn, name), 2, 3)), {"input": X}, {"adjacency": graph}
    )
CASES["SparseMatrix.matmul"] = Case(lambda: graph, {"x": X})
CASES["SparseMatrix.__matmul__"] = Case(lambda: graph, {"x": X})
CASES["SparseMatrix.__rmatmul__"] = Case(lambda: graph, {"x": [[1.0, 2.0, 3.0]]})
CASES["SparseMatrix.with_values"] = Case(lambda: graph, {"values": T})
CASES["SparseMatrix.from_edge_index"] = Case(
    lambda: st.SparseMatrix, {"weights": T}, {"edge_index": np.transpose(CYCLE).tolist()}
)
CASES["SparseMatrix.from_edges"] = Case(lambda: st.SparseMatrix, {"weights": T}, {"edges": CYCLE})
CASES["SparseMatrix.from_coo"] = Case(
    lambda: st.SparseMatrix, {"values": T}, {"rows": [0, 1, 2], "cols": [1, 2, 0], "shape": (3, 3)}
)
CASES["SparseMatrix.from_csr"] = Case(
    lambda: st.SparseMatrix,
    {"values": T},
    {"indptr": [0, 1, 2, 3], "indices": [1, 2, 0], "shape": (3, 3)},
)
CASES["WrappedNormal.__init__"] = Case(
    lambda: st.geometry,
    {"mean": X, "scale": P},
    {},
    lambda found: [found.mean, found.scale],
)
CASES["WrappedNormal.log_prob"] = Case(
    lambda: st.geometry.WrappedNormal(st.Tensor.from_rows(X), 0.5), {"x": Y}
)

SINGLES = {"lengths": 1}  # which fits any number of rows
CASES["MultiheadAttention.forward"] = Case(
    layer(lambda: st.nn.MultiheadAttention(2, 1, batch_first=True)),
    {"query": X, "key": Y, "value": V},
    SINGLES | {"key_lengths": 1},
)
for name in ("dist", "dist_matrix"):
    CASES[f"Euclidean.{name}"] = Case(st.nn.Euclidean, {"x": X, "y": Y})
CASES["Euclidean.expmap0"] = Case(st.nn.Euclidean, {"v": V})
CASES["Euclidean.logmap0"] = Case(st.nn.Euclidean, {"y": Y})
CASES["cumsum"] = Case(lambda: st, {"input": X}, {"dim": 1})
CASES["gather"] = Case(lambda: st, {"input": X}, {"dim": 1, "index": [[1], [0], [1]]})
CASES["multinomial"] = Case(lambda: st, {"input": P}, {"num_samples": 2, "seed": 0})
CASES["sample_logits"] = Case(lambda: st, {"logits": X}, {"seed": 0})
CASES["save_safetensors"] = Case(lambda: st, {"tensors": {"x": X}}, {"path": Path})
CASES["from_tokens"] = Case(lambda: st.dataset, {"tokens": [[3, 1, 2, 0]]}, {"seq_len": 2})
CASES["positions"] = Case(lambda: st.nn, {"tokens": X}, SINGLES)
CASES["attention"] = Case(lambda: st, {"q": X, "k": Y, "v": X}, SINGLES)
CASES["Canvas.__init__"] = Case(
    lambda: st, {"points": X, "spiral": Y}, {"curvature": -1.0}, lambda canvas: canvas.svg()
)
CASES["TableModel.forward"] = Case(table_model, {"input": T})
for name in ("forward", "__call__", "backward", "weighted"):
    CASES[f"Loss.{name}"] = Case(
        st.nn.MeanSquaredError, {"prediction": X, "target": Y, "weight": T}
    )

FILED = {"texts": ["saw"] * 3, "labels": ["a", "b", "c"]}


def classifier(**options):
    out = st.classify.PathClassifier(**options)
    out.fit(**FILED, features=X)
    return out


CASES["PathClassifier.fit"] = Case(
    st.classify.PathClassifier, {"features": X}, FILED, lambda c: c.predict("saw", features=P)
)
CASES["PathClassifier.evaluate"] = Case(classifier, {"features": Y}, FILED)
CASES["PathClassifier.predict_many"] = Case(classifier, {"features": Y}, {"texts": FILED["texts"]})
CASES["PathClassifier.predict_proba"] = CASES["PathClassifier.predict_many"]
CASES["PathClassifier.predict_labels"] = Case(
    lambda: classifier(multilabel=True), {"features": Y}, {"texts": FILED["texts"]}
)
for name in ("predict", "top", "why"):
    CASES[f"PathClassifier.{name}"] = Case(classifier, {"features": P}, {"text": "saw"})

for name in ("all_reduce", "broadcast", "all_gather", "reduce_scatter"):
    CASES[f"Communicator.{name}"] = Case(st.dist.Communicator, {"tensor": X})
for name in ("topk", "midk", "bottomk"):
    CASES[f"sharded_{name}"] = Case(
        lambda: import_module("spiraltorch._core"), {"local": X}, {"k": 1}
    )

# Positions belong to another mode, which has a test of its own.
TRANSPORT = ["z_space_barycenter", "SpiralSession.barycenter"]
# They change their argument, so they need one that can be changed.
IN_PLACE = {
    "OpenTopos.saturate_tensor",
    "Hypergrad.apply",
    "Communicator.all_reduce",
    "Communicator.broadcast",
}


def stubs():
    """The parameters that take tensors, for each function."""
    source = Path(st.__file__).with_name("_core.pyi").read_text()

    def found(body, prefix=""):
        for node in body:
            if isinstance(node, ast.ClassDef):
                yield from found(node.body, f"{node.name}.")
            elif isinstance(node, ast.FunctionDef):
                arguments = [*node.args.posonlyargs, *node.args.args, *node.args.kwonlyargs]
                takes = [
                    a.arg
                    for a in arguments
                    if a.annotation is not None and "TensorLike" in ast.unparse(a.annotation)
                ]
                if takes and node.name not in ("__setstate__", "__setitem__"):
                    yield prefix + node.name, takes

    return dict(found(ast.parse(source).body))


TAKES = stubs()

CASES["Upsample.forward"] = Case(lambda: st.nn.Upsample(scale_factor=2), {"input": [X]})

for name, state in ("GRU", [V]), ("LSTM", Several([[V], [Y]])):
    recurrent = layer(partial(getattr(st.nn, name), 2, 2, batch_first=True))
    CASES[f"{name}.forward"] = Case(recurrent, {"input": X, "hx": state}, SINGLES)

# Layers without a case above get one from the table of layers.
for name, row in LAYERS.items():
    if f"{name}.forward" in TAKES.keys() - CASES.keys():
        others = SINGLES if row.on_sequences else {}
        CASES[f"{name}.forward"] = Case(
            layer(partial(make_layer, name, 2, 3)),
            {"input": H if row.takes == "hyperboloid" else X},
            {"adjacency": st.SparseMatrix.from_edges(CYCLE)} if row.on_graph else others,
        )


def values(result):
    """Numbers and texts of anything, to be compared."""
    if result is None or isinstance(result, (bool, int, float, str, bytes)):
        return result
    if isinstance(result, np.ndarray):
        return result.tolist()
    if hasattr(result, "tolist"):
        return result.tolist()
    if hasattr(result, "as_tuple"):
        return values(result.as_tuple())
    if hasattr(result, "as_dict"):
        return values(result.as_dict())
    if isinstance(result, st.SpiralDifferentialTrace):
        return values(resonance(moved(result)))
    if isinstance(result, st.classify.PathAnswer):
        return [result.path, result.confidences]
    if isinstance(result, st.classify.PathReport):
        return result.text()
    if isinstance(result, st.SparseMatrix):
        return values(result.to_dense())
    if isinstance(result, st.Prediction):
        return values(result.outputs)
    if isinstance(result, st.nn.Module):
        return values(result.state_dict())
    if isinstance(result, Mapping):
        return {name: values(value) for name, value in result.items()}
    if type(result).__name__ == "BandEnergy":
        return [result.above, result.here, result.beneath]
    return [values(part) for part in result]


def each(make, given):
    if isinstance(given, Several):
        return [each(make, part) for part in given]
    if isinstance(given, dict):
        return {name: make(part) for name, part in given.items()}
    return make(given)


def outcome(name, make, tmp_path, case=None):
    case = case or CASES[name]
    owner = case.subject()
    tensors = {p: each(make, case.tensors[p]) for p in TAKES[name] if p in case.tensors}
    others = {p: tmp_path / "file.svg" if v is Path else v for p, v in case.others.items()}
    last = name.split(".")[-1]
    if last == "grad":
        owner.grad = tensors["grad"]
        result = None
    else:
        function = getattr(owner, name.split(".")[0] if last == "__init__" else last)
        result = function(**tensors, **others)
    if Path in case.others.values():
        result = (tmp_path / "file.svg").read_bytes()
    if case.seen is not None:
        result = case.seen(result if last == "__init__" else owner)
    return values(result), values(tensors)
