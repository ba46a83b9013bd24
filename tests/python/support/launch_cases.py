"""Counts the kernel launches of operations and layers with their gradients, on an emulated GPU.

A case takes a number of rows, and returns a function whose result is differentiated.
"""

import ctypes
import functools
import os

import numpy as np
from native_layers import LAYERS, make_layer

import spiraltorch as st
from spiraltorch import nn, optim

DIM = 4
BALL, HYPERBOLOID = st.PoincareBall(), st.Lorentz()
CASES = {}


def calls(*names):
    driver = ctypes.CDLL(os.environ["SPIRALTORCH_LIB_CUDA"])
    return sum(driver.fakeCalls(name.encode()) for name in names)


def launches(case, *sizes):
    """With copies, of a second call: tables that are made once do not count."""
    names = "cuLaunchKernel", "cuMemcpyHtoDAsync_v2", "cuMemcpyDtoDAsync_v2", "cuMemcpyDtoHAsync_v2"
    with st.SpiralSession(device="cuda", strict=True):
        function = case(*sizes)
        for _ in range(2):
            before, result = calls(*names), function()
            if getattr(result, "requires_grad", False):
                result.sum().backward()
        return calls(*names) - before


def tensor(rows, cols=DIM):
    return st.Tensor.full(rows, cols, 0.1).requires_grad_()


def indices(rows, count=3):
    return st.IndexTensor([row % count for row in range(rows)])


def ring(nodes):
    return st.SparseMatrix.from_edges([(i, (i + 1) % nodes) for i in range(nodes)], self_loops=True)


OPERANDS = {
    "x": tensor,
    "p": lambda rows: tensor(rows, DIM - 1),
    "t": lambda rows: tensor(rows, 1),
    "m": lambda rows: tensor(DIM),
    "c": lambda rows: st.Tensor([[row % 2] for row in range(rows)]),
    "i": lambda rows: indices(rows),
    "A": ring,
    "v": lambda rows: tensor(3 * rows, 1),
    "2": lambda rows: 2,
}


def add(name, function, kinds):
    CASES[name] = lambda rows: functools.partial(function, *(OPERANDS[k](rows) for k in kinds))


TENSOR = {
    "x": "abs acos acosh amax amin argmax argmin asin asinh atanh clone cos cosh exp expm1 "
    "leaky_relu log log1p log_softmax max mean min norm relu sigmoid sin sinh softmax softplus "
    "sqrt squared_l2_norm std sum sum_axis0 tanh transpose var ceil floor round trunc",
    "xx": "add atan2 eq hadamard maximum minimum ne sub",
    "xm": "matmul",
    "x2": "scale",
    "xi": "index_select",
    "xix": "index_add",
}
for kinds, names in TENSOR.items():
    for name in names.split():
        add(f"Tensor.{name}", getattr(st.Tensor, name), kinds)
add("Tensor.clamp", lambda x: x.clamp(0, 1), "x")
add("Tensor.reshape", lambda x: x.reshape(-1, 2), "x")
add("Tensor.cat_cols", lambda *parts: st.Tensor.cat_cols(parts), "xx")
add("Tensor.cat_rows", lambda *parts: st.Tensor.cat_rows(parts), "xx")
add("Tensor.project_to_poincare", lambda x: x.project_to_poincare(-1.0), "x")
add("slices and operators", lambda x, t: x[::2, 1:] ** 2 / t[::2], "xt")
add("where", lambda x: st.where(x > 0, x, -x), "x")
add("attention", lambda q, k, v: st.attention(q[None], k[None], v[None]), "xxx")
add("Tensor.masked_fill", lambda x: x.masked_fill(x > 0, 1.0), "x")
ON_THREE_AXES = {
    "chunk": (2, 1), "contiguous": (), "expand": (2, -1, -1, -1), "flip": ([0, 1],),
    "permute": (1, 0, 2), "repeat": (2, 1, 2), "split": (1, 1), "topk": (1,), "tril": (),
    "triu": (), "unbind": (1,), "normal_": (), "uniform_": (),
}  # fmt: skip


def on_three_axes(name, x):
    x = x.detach().clone() if name.endswith("_") else x
    result = getattr(x.reshape(-1, 2, 2), name)(*ON_THREE_AXES[name])
    return result if isinstance(result, st.Tensor) else result[0]


for name in ON_THREE_AXES:
    add(f"Tensor.{name}", functools.partial(on_three_axes, name), "x")
add(
    "cross-attention",
    lambda x, m: st.attention(m, x, x, lengths=2, key_lengths=[1, x.rows - 1]),
    "xm",
)
add("Tensor.cumsum", lambda x: x.cumsum(0) + x.cumsum(1), "x")
add("Tensor.gather", lambda x, i: x.gather(0, [[row] for row in i.data()]), "xi")
add("Tensor.multinomial", lambda x: (x.multinomial(), x.multinomial(2)), "x")
add("sample_logits", lambda x: st.sample_logits(x, top_k=3, top_p=0.9), "x")
add("Euclidean.dist_matrix", nn.Euclidean.dist_matrix, "xm")
for name in ("topk", "bottomk", "midk"):
    add(name, lambda x, k, name=name: getattr(st, name)(x, k).values, "x2")

GEOMETRY = {
    "x": "conformal_factor expmap0 logmap0 project gyromidpoint",
    "xx": "dist dist_matrix egrad2rgrad expmap logmap mobius_add",
    "xxx": "gyration parallel_transport",
    "xxt": "geodesic",
    "tx": "mobius_scalar",
}
for space in (BALL, HYPERBOLOID):
    for kinds, names in GEOMETRY.items():
        for name in names.split():
            add(f"{type(space).__name__}.{name}", getattr(space, name), kinds)
add("PoincareBall.mobius_matvec", BALL.mobius_matvec, "mx")
add("PoincareBall.to_lorentz", BALL.to_lorentz, "x")
add("PoincareBall.product_dist", lambda x: BALL.product_dist(x.detach(), x.detach()), "x")
add("Lorentz.mobius_matvec", lambda m, x: HYPERBOLOID.mobius_matvec(m[1:, 1:], x), "mx")
add("Lorentz.from_poincare_tangent", HYPERBOLOID.from_poincare_tangent, "pp")
add("Lorentz.to_poincare_tangent", HYPERBOLOID.to_poincare_tangent, "xx")
for name in ("drop", "lift", "from_poincare", "to_poincare"):
    add(f"Lorentz.{name}", getattr(HYPERBOLOID, name), "x")


def candidates(x):
    return np.zeros((x.rows, 3), int)


add("sampled_products", lambda x, y: st.sampled_products(x, y, candidates(x))[0], "xx")
add("sampled_dist", lambda x, y: st.geometry.sampled_dist(x, y, candidates(x), BALL), "xx")
add("SparseMatrix.matmul", lambda a, v, x: a.with_values(v) @ x, "Avx")
add("SparseMatrix.softmax", lambda a, v: a.with_values(v).softmax().values(), "Av")
add("SparseMatrix.normalize", lambda a, v: a.with_values(v).normalize("symmetric").values(), "Av")
add("SparseMatrix.transpose", lambda a, v: a.with_values(v).transpose().values(), "Av")


def layer_case(name, rows):
    row = LAYERS[name]
    width = DIM - (row.takes == "hyperboloid")
    kinds = ("i" if row.takes == "indices" else "x") + "A" * row.on_graph
    layer = make_layer(name, width, width, {"max_len": 512})
    if name == "Upsample":  # it takes no packed rows
        return functools.partial(lambda x: layer(x[None]), tensor(rows))
    length = 2 if name in ("GRU", "LSTM") else rows  # these launch kernels for each step
    lengths = {"lengths": length} if row.on_sequences else {}
    return functools.partial(layer, *(OPERANDS[k](rows) for k in kinds), **lengths)


for name, row in LAYERS.items():
    if not row.is_container:
        CASES[f"nn.{name}"] = functools.partial(layer_case, name)


def add_loss(name, kinds):
    def case(rows):
        return functools.partial(getattr(nn, name)(), *(OPERANDS[k](rows) for k in kinds))

    CASES[f"nn.{name}"] = case


for name in (
    "MeanSquaredError",
    "MeanAbsoluteError",
    "Huber",
    "BinaryCrossEntropy",
    "FermiDiracLoss",
):
    add_loss(name, "tc")
for name in ("CrossEntropy", "EntailmentConeLoss"):
    add_loss(name, "xc")
add_loss("PoincareDistanceLoss", "xx")
add_loss("HyperbolicCrossEntropy", "tc")


def decoding(rows):
    """Each row is a sequence, and the second call moves the cache."""
    model, cache = nn.TransformerBlock(DIM, 2, causal=True), nn.KVCache(1)
    return functools.partial(model, tensor(rows), 1, cache=cache)


def selecting(rows):
    step = decoding(rows)
    cache = step.keywords["cache"]
    return lambda: (step(), cache.select(range(rows)[::-1]), cache.copy())[0]


CASES["nn.KVCache"] = decoding
CASES["nn.KVCache.select"] = selecting


def step_of(rule, space):
    def case(rows):
        points = nn.Parameter(space.project(tensor(rows)).detach(), space)
        optimizer = rule([points], 0.01)
        return lambda: (points.sum().backward(), optimizer.step())

    return case


for rule in (optim.RiemannianSGD, optim.RiemannianAdam):
    for space in (BALL, HYPERBOLOID):
        CASES[f"{rule.__name__} in {space}"] = step_of(rule, space)

# These check the results of their kernels, which must therefore run.
CHECKING = [name for name in CASES if name.startswith("Riemannian")]
CHECKING += ["SparseMatrix.normalize", "nn.ZSpaceProjector"]


def growth(checking):
    names = (name for name in CASES if (name in CHECKING) == checking)
    return {name: [launches(CASES[name], rows) for rows in (8, 512)] for name in names}


def growth_on_graphs():
    """Beyond the 2,048 entries that one launch sorts."""
    names = (name for name in CASES if "Graph" in name or "Sparse" in name)
    dry = (name for name in names if name not in CHECKING)
    return {name: [launches(CASES[name], rows) for rows in (512, 20_000)] for name in dry}


# Real sizes.


def distances(points, dim):
    x, y = tensor(points, dim + 1), tensor(points, dim + 1)
    return lambda: HYPERBOLOID.dist_matrix(x, y)


def on_large_graph(make, dim):
    """170,000 nodes and 2.4 million entries. One node has 10,000 neighbours."""
    edges = np.random.default_rng(0).integers(170_000, size=(1_200_000, 2))
    edges[:10_000, 0] = 0
    matrix, x = st.SparseMatrix.from_edges(edges, 170_000), st.Tensor(170_000, dim)
    return functools.partial(make(), x, matrix)
