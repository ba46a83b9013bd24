"""The table of operations: each public operation is recorded exactly, or is refused by name.

Operations are discovered, so a new one fails here until it has a row in
src/nn/recorded/operations.cpp or axis_operations.cpp and a case below, or a refusal in
spiraltorch/_recorded_calls.py.
"""

import copy
import inspect
import json
import re

import numpy as np
import pytest
from recorded_models import BALL, Linear, Model, bits, features, flat, ids, ring, shipped, weights

import spiraltorch as st
from spiraltorch import _core as core
from spiraltorch import _recorded_calls as calls
from spiraltorch import nn

CLASSES = [st.Tensor, nn.Parameter, st.IndexTensor, st.Mask, st.SparseMatrix, nn.Euclidean]
CLASSES += [st.PoincareBall, st.Lorentz, nn.LearnableBall, nn.LearnableLorentz]
WITHOUT_TENSORS = {"__new__", "__hash__", "__reduce__", "__init__"}  # of manifolds and masks


def public_operations():
    for kind in CLASSES:
        for name, member in vars(kind).items():
            is_function = callable(member) or isinstance(member, property) or name == "shape"
            # A member that is written in Python only calls those of the core.
            in_python = inspect.isfunction(getattr(member, "fget", member))
            if (
                is_function
                and not in_python
                and (name not in WITHOUT_TENSORS or calls.refusal_of(kind.__name__, name))
            ):
                yield kind.__name__, name

    # Functions that return tensors and take some.
    for module in st, nn, st.geometry:
        for name in module.__all__:
            for signature, *_ in getattr(getattr(module, name), "__nb_signature__", []):
                arguments, _, result = signature.partition(") -> ")
                if "Tensor" in arguments and ("Tensor" in result or "RankResult" in result):
                    yield "", name


def test_every_public_operation_is_in_the_table_or_is_refused_by_name():
    found = set(public_operations())
    assert {("Tensor", "relu"), ("Tensor", "T"), ("", "topk"), ("Lorentz", "lift")} <= found
    for owner, name in sorted(found):
        meanings = [calls.operation_of(owner, name), calls.refusal_of(owner, name)]
        is_comparison = meanings[0] in ("equal", "not_equal")  # that of manifolds is a fact
        meanings.append(name in calls.SIZES | calls.ALIASES | calls.FACTS and not is_comparison)
        assert sum(map(bool, meanings)) == 1, (owner, name, meanings)


def expressions_in(text):
    return [case.strip() for case in text.strip().replace("\n", ";").split(";")]


UNARY = "abs acos asin asinh atanh cos cosh exp expm1 log log1p relu sigmoid sin sinh softplus sqrt"
UNARY += " tanh clone detach transpose leaky_relu softmax log_softmax"
REDUCTIONS = "sum mean max min amax amin var std argmax argmin"
BINARY = "add sub hadamard maximum minimum atan2 eq ne"

# x is the (r, 4) input and h = x * m.w, both in (0, 0.45). i has (r, 2) indices, and g is a graph.
CASES = [
    *(f"h.{name}()" for name in UNARY.split()),
    *(f"h.{name}({axis})" for name in REDUCTIONS.split() for axis in ("", "0", "axis=1", "dim=-2")),
    *(f"h.{name}({other})" for name in BINARY.split() for other in ("x", "0.25", "[[1, 2, 3, 4]]")),
    *(f"h {sign} {other}" for sign in ("+", "-", "*", "/", "<", "<=", ">", ">=") for other in "x3"),
    *(f"0.3 {sign} h" for sign in ("+", "-", "*", "/", "<")),
    *"""
    h.norm(); h.norm(dim=0); h.norm(p=1); h.norm(2, 1, keepdim=True); h.norm(float('inf'), dim=1)
    h[0] @ m.m; h @ m.w[0]; h[0] @ h[1]; h[0].dot(x[0]); h[:, 0].outer(h[0]); h * x[0, 0]
    h - h.sum(1)[:, None]; h[0][None]; h[..., 0]; h[0].sum(0); h[0].cumsum(0); h[:, 0].softmax(0)
    h.flatten(); h.view(-1); h[:, :1].squeeze(1); h[0].unsqueeze(1); h[0].unsqueeze(0)
    st.stack([h[0], x[1]]); st.stack([h[0], x[1]], 1); st.cat([h[0], x[:, 0]]); h[0][i]; g @ h[:, 0]
    st.stack([h.sum(), x.mean()]); h[st.arange(x.rows), i[:, 0]]; h[:, 0].index_select([1, 0])
    (9 * h).floor(); (9 * h).ceil(); (9 * h).round(); (9 * h).long(); h.sum(1).argmax()
    st.topk(h[0], 2); st.where(h[0] > 0.1, h, 0); h.clone().add_(x); h.clone().mul_(2); i.flatten()
    (h + 1).acosh(); -h; abs(h); h.T; h ** 2; h ** 0.3; h ** m.s; h.scale(0.1); h.scale(m.s)
    h * np.sqrt(2); h * np.float32(0.1); h.add(np.ones((1, 4))); h.to('cpu'); copy.copy(h)
    h @ m.m; h.matmul(m.m); [[1.0, 2.0, 3.0, 4.0]] @ m.m; h.leaky_relu(0.3); h.leaky_relu(2)
    h.clamp(0.1); h.clamp(max=0.2); h.clamp(0.1, float('inf')); h.project_to_poincare(-0.5)
    h.softmax(0); h.log_softmax(axis=0); h.var(1, ddof=1); h.std(ddof=1); h.sum(1, keepdim=True)
    h.cumsum(0); st.cumsum(h, dim=1); st.cumsum(input=h, axis=-1); h.gather(1, i)
    h.gather(i, axis=1); st.gather(h, 0, [[0, 1, 1, 0]]); h.gather(1, i.to_tensor())
    h.reshape(-1, 2); h.reshape(x.rows * 2, 2); h.reshape(len(x), -1); h.reshape(2, 2 * x.rows)
    h.reshape(1 + x.rows - 1, 13 % (x.cols + 5)); (g @ h).reshape(g.rows, -1)
    h.reshape((0 - 4 * x.rows) // -2, 2); (h @ x.T).reshape(x.rows * i.rows, 1)
    h.reshape(*x.shape); h / x.cols; h[:, : x.shape[1] // 2]; sum(row for row in m.m) * h
    h / x.rows; x.rows - h; h ** (x.rows % 2); h.clamp(max=x.rows - 3); h[x.rows - 1]
    h[-x.rows + 1 :: x.rows - 2]; h[:, [0, x.cols - 1]]; h + st.Tensor.zeros(x.rows, 4); h > x.rows
    st.Tensor.ones(rows=x.rows, cols=x.cols, device=x.device); st.Tensor.full(2, 1, x.rows).sqrt()
    st.Tensor.eye(x.rows) @ h; st.Tensor.eye(2, x.rows); st.Tensor(x.rows, 2); features(9)[: x.rows]
    st.Tensor.zeros(x.rows + 4, 4).index_add(i[:, 0], h); st.topk(h.T, x.rows - 1)
    st.attention(h, h, h, lengths=x.rows); nn.positions(h, [1, x.rows - 1])
    h * (x.shape == h.shape); i[: x.rows - 1]; h * x.rows**-0.5; h.scale(0.1 + 1 / x.rows)
    st.Tensor.full(x.rows, 1, -(1.5 - 0.3 * x.rows)); h[:, : int(x.cols / 2)]
    st.Tensor.cat_cols([h, x]); st.Tensor.cat_rows((h, m.w, [[1, 2, 3, 4]]))
    h[0]; h[-1]; h[1:]; h[::-1]; h[:, 1]; h[:, -2:]; h[0, 1:]; h[[1, -1]]; h[:, [3, 0]]
    h[[0, 1], [2, 3]]; h[[1, 0], 1:]; h[1:, np.array([3, -1])]; m.m[i.flatten()]
    h[:, i[0]]; h[h > 0.05]; h[h[:, 0] > 0]; i[:, 0] == 1
    h[:, m.w[0] > 0]; h[:, [True, False, True, True]]; m.m[[True, False, True, True]]
    m.m.index_select(i[:, 0]); h.index_select([1, 0]); m.m.index_add(i[:, :1], h)
    st.where(h > 0.1, h, 0); st.where(h > 0.1, float('-inf'), h); st.where([[True] * 4], h, x)
    st.topk(h, 2); st.topk(h, 2).values; st.bottomk(h, k=3, sorted=False)[1]; st.midk(h, 2, dim=1)
    st.topk(h, 1, nan='largest').indices; h.gather(1, st.topk(x, 2).indices)
    st.IndexTensor(i.to_tensor()); st.IndexTensor(i); i[1:]; i[:, -1]; i[[1, 0]]; i.to('cpu')
    ~(h > 0.1); (h > 0.1) & (x < 0.3); (h > 0.1) | (x < 0.3); (h > 0.1) ^ (x < 0.3)
    h == x; h != 0.25; 1 == i; i != i[:, :1]; (h > 0.1) == (x < 0.3); h[i[:, 0] == 1]; i < 2; i.T
    (i == 1) & (i != 2); (i == 1) | (i > 2); h * (x != 0); (h > 0.1).T; (h > 0.1).sum(1); h.data
    (h > 0.1).any(dim=0); (h > 0.1).all(1); (h > 0.1).float(); i.long(); i.data; h.pow(2); +h
    h.transpose(0, 1); h.reshape(x.size(0), -1); h.reshape(x.numel(), 1); st.cat([h, x], dim=1)
    st.tanh(h); st.sum(h > 0.1); nn.functional.softmax(h, dim=1); h.cpu(); h + st.ones(x.size())
    st.zeros_like(h) + h; st.zeros(x.size(0), 4) + h; st.eye(x.size(0)) @ h
    h * (x > 0.2); h[:, :2] + i; st.Tensor.cat_cols([h, i]); nn.Tanh()(x > 0.2); h / np.sqrt(x.cols)
    h * 2 ** x.cols; h * isinstance(x.cols, int); x.cols * h; h + st.Tensor.ones(1, x.cols)
    (h > 0.1).to_tensor(); g @ h; g.matmul(h); h.T @ g; g.T; g.transpose(); g.softmax()
    g.normalize(); g.normalize('row'); g.with_self_loops(); g.to_dense(); g.index_select([1, 0])
    g.with_values(g.values() * m.s); g.row_indices(); g.col_indices(); ring(4) @ m.m
    st.attention(h, x[:, :2], h[:, :2], heads=2, kv_heads=1, causal=True, lengths=x.rows)
    st.attention(h, h, h, lengths=1, key_lengths=1); nn.positions(m.m, [1, 3])
    nn.fermi_dirac(h); nn.fermi_dirac(h, 1, temperature=0.5); nn.entailment_energy(h, x)
    nn.entailment_energy(h, x, m.ball, 0.05); nn.entailment_energy(h, x, st.PoincareBall(-0.5))
    st.sampled_products(h, m.m, i); st.geometry.sampled_dist(h, m.m / 9, i, st.PoincareBall(), True)
    nn.Euclidean.dist(h, x, squared=True); nn.Euclidean().dist_matrix(h); nn.Euclidean.expmap0(h)
    nn.Euclidean.logmap0(h); st.geometry.expmap0(h, st.PoincareBall(-2.0, 0.5)); nn.Gelu('tanh')(h)
    """.replace("\n", ";").split(";"),
]

# p and q are points of the manifold s, and v is a tangent vector at p.
SHARED = """
    expmap0(t); logmap0(p); project(p); expmap(p, v); logmap(p, q); mobius_add(p, q); dist(p, q)
    dist(p, q, True); dist(y=p, x=q, squared=True); dist_matrix(p); dist_matrix(p, q)
    geodesic(p, q, 0.3); geodesic(p, q, h[:, :1]); mobius_scalar(2, p); mobius_scalar(m.s, p)
    mobius_matvec(m.m, p); gyration(p, q, v); parallel_transport(p, q, v); conformal_factor(p)
    egrad2rgrad(p, v); gyromidpoint(p); gyromidpoint(p, x[:, :1]); gyromidpoint(p[:2], [0.1, 0.7])
    frechet_mean(p); frechet_mean(p[:2], np.array([1, 2]), tol=1e-7, max_iter=90)"""
OF_BALLS = "; to_lorentz(p); group_means(p[:2], [1, 0]); group_means(p, x[:, :1] * 0, x[:, 1:2])"
OF_HYPERBOLOIDS = """; lift(h); drop(p); from_poincare(h); to_poincare(p)
    from_poincare_tangent(h, x); to_poincare_tangent(p, v)"""
OF_LEARNABLE = "; to_unit(p); from_unit(p); curvature(); radius()"
METHODS = {
    "st.PoincareBall(-0.7)": SHARED + OF_BALLS,
    "st.Lorentz(-0.7)": SHARED + OF_HYPERBOLOIDS,
    "m.ball": SHARED + OF_BALLS + OF_LEARNABLE,
    "m.lorentz": SHARED + OF_HYPERBOLOIDS + OF_LEARNABLE,
}
CASES = [("None", case.strip()) for case in CASES if case.strip()]
for space, methods in METHODS.items():
    CASES += [(space, f"s.{call}") for call in expressions_in(methods)]

# Here x is the (b, t, 4) input and h = x * m.w. i has (b, t) indices, k = x > 0.2 is a mask, and z
# is a batch of b images of t × (t + 1) pixels. Each of these rearrangements applies to h, i and k.
REARRANGED = """
    v[:, -1]; v[..., 1:3]; v[1:, None, ::2]; v[[1, 0], :, None]; v[:, i[0]]; v[x[:, 0, 0] > 0]
    v[:, : t - 1]; v[st.arange(b), i[:, 0]]; v[None].expand(b, *v.shape); v.flatten()
    v.flatten(0, 1); v.flip(1); v.flip([0, -1]); v.split([1, t - 1], 1); v[:, :4].chunk(2, dim=1)
    v[:2].unbind(); v[:, :4].split(3, 1); v[None].permute(2, 0, 1, *range(3, v.ndim + 1))
    v.transpose(0, 1); v.repeat(2, *[1] * (v.ndim - 1)); v.reshape(b * t, -1)
    v.reshape((t, 1, b, -1)); v.unsqueeze(-1); v[:, :1].squeeze(1); v[None, :1].squeeze((0, 1))
    st.cat([v, v], 1); st.stack([v, v], dim=-1); v.transpose(0, 1).contiguous().view(t, -1)"""
ALONG_AXES = """
    h.sum((0, 2), keepdim=True); h.mean((1, 2)); h.amax((0, 1)); h.var((1, 2), ddof=1)
    h.norm(dim=1); h.norm(1, dim=(1, 2)); h.softmax(1); h.softmax(-1); h.log_softmax(0)
    h.cumsum(1); h.topk(2); h.topk(2, dim=1); st.bottomk(h, 2, dim=0); h.gather(2, i[..., None])
    h.gather(1, i[..., None]); k.any(1); k.all((0, 2)); k.sum(-1); k & (i[..., None] > 1)
    k.tril(); k.triu(1); h[k]; h[i > 1]; h @ m.m; h @ m.w; h @ x.transpose(1, 2)
    st.bmm(h, x.transpose(-2, -1)); h[:, None] - x[None]; h * i[..., None]
    h / h.sum(-1, keepdim=True); st.where(k, h, m.w); h.masked_fill(k, -1)
    h.masked_fill(k, m.w[0]); h.tril(); h.triu(-1); h + st.ones(t, 4).tril()
    h + st.zeros(b, t, 4); h * st.ones_like(x); h + st.Tensor(np.ones((1, 1, 4))); h / t
    h.view(b, t, 2, 2); h.reshape(*x.shape[:2], -1); F.pad(h, (0, 0, 2, 1))
    F.pad(h, (1, t), value=0.5); F.normalize(h, dim=-1); F.gelu(h); F.silu(h)
    F.scaled_dot_product_attention(h, x, h, is_causal=True); st.attention(h, x, h, heads=2)
    st.attention(h, x[:, 1:], h[:, 1:]); nn.positions(h); m.table(i); m.table(i[0]) + h; m.m[i]
    BALL.dist(h, x); BALL.dist(h[:, :, None], m.m / 9); BALL.expmap0(h); m.ball.logmap0(h)
    nn.entailment_energy(h, x); m.linear(h); m.block(h); m.conv(h); m.gru(h); m.lstm(h)
    m.gru(h, m.gru(x)[1]); m.lstm(h, m.lstm(x)[1])
    m.lstm(input=h, hx=(h[None, :, 0], x[None, :, 1])); m.gru(h.flatten(0, 1), lengths=t)
    m.lstm(h[0], lengths=[1, t - 1]); nn.MeanPooling()(h); m.image(z); m.back(z)
    nn.Flatten()(m.image(z)); F.max_pool2d(z * m.w, 2); F.avg_pool2d(z * m.w, 2)
    F.interpolate(z * m.w, scale_factor=2, mode='bilinear'); F.interpolate(h, scale_factor=1.5)
    F.interpolate(z * m.w, size=(3, 4)); nn.GlobalAvgPool2d()(z * m.w)"""


AXIS_CASES = [
    *(re.sub(r"\bv\b", own, case) for case in expressions_in(REARRANGED) for own in "hik"),
    *(f"h.{name}({axis})" for name in REDUCTIONS.split() for axis in ("", "1", "dim=-1")),
    *expressions_in(ALONG_AXES),
]


def model_with_axes(expression):
    def forward(m, x, i, z):
        names = {"st": st, "nn": nn, "np": np, "F": nn.functional, "BALL": BALL, "m": m}
        names |= {"x": x, "i": i, "z": z, "h": x * m.w, "k": x > 0.2}
        return eval(expression, names | {"b": x.shape[0], "t": x.shape[1]})  # noqa: S307

    st.manual_seed(0)
    members = {
        "w": nn.Parameter(0.5 + 0.4 * st.rand(4)),
        "m": weights(4, 4),
        "ball": nn.LearnableBall(-0.7),
        "table": nn.Embedding(4, 4),
        "linear": Linear(4, 3),
        "block": nn.TransformerBlock(4, 2),
        "conv": nn.Conv1d(4, 3, 2),
        "gru": nn.GRU(4, 3, 2, batch_first=True, bidirectional=True),
        "lstm": nn.LSTM(4, 4, batch_first=True),
        "image": nn.Conv2d(4, 3, 2),
        "back": nn.ConvTranspose2d(4, 2, 3, 2),
    }
    used = {name: x for name, x in members.items() if name == "w" or f"m.{name}" in expression}
    return Model(forward, **used).eval()


def inputs_with_axes(count, length):
    indices = st.IndexTensor(np.arange(count * length).reshape(count, length) % 4)
    x = 0.05 + 0.4 * st.rand(count, length, 4, seed=count)
    return x, indices, st.rand(count, length, length + 1, 4, seed=length)


def model_of(space, expression):
    def forward(m, x, i, g):
        names = {"st": st, "nn": nn, "np": np, "copy": copy, "ring": ring, "features": features}
        names |= {"m": m, "x": x, "i": i, "g": g, "h": x * m.w}
        if s := eval(space, names):  # noqa: S307
            lift = getattr(s, "lift", lambda v: v)
            p, q = s.expmap0(lift(names["h"])), s.expmap0(lift(x))
            names |= {"s": s, "p": p, "q": q, "v": s.logmap(p, q), "t": lift(x)}
        return eval(expression, names)  # noqa: S307

    st.manual_seed(0)
    return Model(
        forward,
        w=nn.Parameter(0.5 + 0.4 * st.Tensor.rand(1, 4)),
        m=weights(4, 4),
        s=nn.Parameter(st.Tensor([[0.7]])),
        ball=nn.LearnableBall(-0.7),
        lorentz=nn.LearnableLorentz(-0.7),
    )


def inputs(rows):
    indices = st.IndexTensor([[n % 4, (3 * n + 1) % 4] for n in range(rows)])
    return 0.05 + 0.4 * st.Tensor.rand(rows, 4, seed=rows), indices, ring(rows)


def gradients(model, outputs):
    """The gradient of each parameter, or None."""
    tracked = [x.values() if isinstance(x, st.SparseMatrix) else x for x in flat(outputs)]
    for x in tracked:
        if isinstance(x, st.Tensor) and x.requires_grad:
            x.backward(st.rand(x.shape, seed=0), retain_graph=True)
    return [None if p.grad is None else bits(p.grad) for p in model.parameters()]


@pytest.mark.parametrize(("space", "expression"), CASES)
def test_an_operation_is_replayed_with_equal_values_and_gradients(space, expression, tmp_path):
    model = model_of(space, expression)
    opened = shipped(model, tmp_path / "model", inputs(3))
    expected, found = model(*inputs(7)), opened(*inputs(7))
    assert bits(found) == bits(expected)
    assert gradients(opened, found) == gradients(model, expected)


@pytest.mark.parametrize("expression", AXIS_CASES)
def test_an_operation_along_axes_is_replayed_with_other_sizes(expression, tmp_path):
    model = model_with_axes(expression)
    opened = shipped(model, tmp_path / "model", inputs_with_axes(3, 5))
    for sizes in (2, 7), (4, 4):
        expected, found = model(*inputs_with_axes(*sizes)), opened(*inputs_with_axes(*sizes))
        assert bits(found) == bits(expected)
        assert gradients(opened, found) == gradients(model, expected)


def test_a_size_that_becomes_the_setting_of_a_layer_is_fixed(tmp_path):
    model = model_with_axes("F.interpolate(z[:, ::2, ::2], size=z.shape[1:3])")
    opened = shipped(model, tmp_path / "model", inputs_with_axes(3, 5))
    assert bits(opened(*inputs_with_axes(2, 5))) == bits(model(*inputs_with_axes(2, 5)))
    with pytest.raises(st.InvalidArgument, match="got 7, expected == 5"):
        opened(*inputs_with_axes(2, 7))


def test_a_split_into_another_number_of_parts_is_refused(tmp_path):
    model = model_with_axes("sum(h.unbind(1))")
    opened = shipped(model, tmp_path / "model", inputs_with_axes(3, 5))
    with pytest.raises(st.InvalidArgument, match="got 6 parts, expected 5"):
        opened(*inputs_with_axes(3, 6))


def test_the_cases_use_every_operation(tmp_path):
    used = set()
    models = [(model_of(*case), inputs(3)) for case in CASES]
    models += [(model_with_axes(case), inputs_with_axes(3, 5)) for case in AXIS_CASES]
    for model, example in models:
        model.save(path := tmp_path / "model", example=example)
        layers = json.loads(st.load_safetensors_header(path).metadata["layers"])["layers"]
        used |= {step[0] for step in layers[-1]["settings"]["program"]["steps"]}
    assert used == set(json.loads(core._operations()))


def of_last_rows(function):
    return lambda m, x, i: function(m, x[-3:])


def by_size(x):
    return x.sum(axis=0) / x.rows


@pytest.mark.parametrize(
    "function",
    [
        of_last_rows(lambda m, last: by_size(last)),
        of_last_rows(lambda m, last: by_size(m.a(last).tanh())),
        of_last_rows(lambda m, last: last / last.T.cols),
        of_last_rows(lambda m, last: last / BALL.dist_matrix(BALL.expmap0(last)).cols),
        lambda m, x, i: by_size(x[::10]),
        lambda m, x, i: x / x.T[:, :3].cols,
        lambda m, x, i: x / i[:3].rows,
        lambda m, x, i: by_size(m.last(x)),
        lambda m, x, i: by_size(BALL.group_means(BALL.expmap0(x), i)),
    ],
)
def test_a_size_that_is_equal_only_in_the_examples_is_followed(function, tmp_path):
    def rows(n):
        return features(n), st.IndexTensor([[k % max(n // 4, 2)] for k in range(n)])

    model = Model(function, a=Linear(4, 4), last=nn.Sequential(lambda x: x[-3:]))
    opened = shipped(model, tmp_path / "model", rows(4), other_example=rows(6))
    for n in 2, 20:
        assert bits(opened(*rows(n))) == bits(model(*rows(n)))


def causal_mean(m, x):
    """Writes a tensor of a size in place, which fixes that size."""
    last = x[-3:]
    mixer = st.Tensor.zeros(last.rows, last.rows)
    mixer[1:, :2] = 0.5
    return mixer @ last


@pytest.mark.parametrize(
    ("function", "good", "bad", "said"),
    [
        (lambda m, x: x if x.rows < 10 else -x, 9, 10, "got 10, expected < 10"),
        (lambda m, x: -x if x.rows == 1 else x, 2, 1, "got 1, expected != 1"),
        (lambda m, x: x if x.rows - 2 else -x, 1, 2, "got 0, expected != 0"),
        (lambda m, x: x[: min(3, x.rows)], 3, 2, "got 2, expected >= 3"),
        (lambda m, x: x if x.rows >= x.cols else -x, 4, 3, "got 3, expected >= 4"),
        (lambda m, x: x / len(x[-3:]), 3, 2, "got 2, expected == 3"),
        (lambda m, x: x / np.sqrt(x[-3:].rows), 3, 2, "got 2, expected == 3"),
        (lambda m, x: x * np.sum(st.Tensor.eye(x[-3:].rows).numpy()), 3, 2, "expected == 3"),
        (lambda m, x: x * st.ones(x[-3:].rows).sum().item(), 3, 2, "expected == 3"),
        (lambda m, x: x if 1 / x.rows < 0.5 else -x, 3, 2, "got 0.5, expected < 0.5"),
        (causal_mean, 3, 2, "got 2, expected == 3"),
    ],
)
def test_a_size_that_is_compared_or_read_refuses_other_inputs(function, good, bad, said, tmp_path):
    opened = shipped(model := Model(function), tmp_path / "model", features(4))
    assert bits(opened(features(good))) == bits(model(features(good)))
    with pytest.raises(st.InvalidArgument, match=said):
        opened(features(bad))


def test_a_loop_over_a_fixed_number_of_rows_is_unrolled(tmp_path):
    model = Model(lambda m, x: sum(i * x[i] for i in range(x.rows)))
    opened = shipped(model, tmp_path / "model", features(3), other_example=2 * features(3))
    assert bits(opened(-features(3))) == bits(model(-features(3)))
    with pytest.raises(st.InvalidArgument, match="got 4, expected == 3"):
        opened(features(4))


def test_a_size_in_a_text_fixes_the_width(tmp_path):
    model = Model(lambda m, x: x * {"4": 1, "5": 2}[f"{x.cols}"] * bool(str(x.shape)))
    opened = shipped(model, tmp_path / "model", features(3))
    assert bits(opened(features(9))) == bits(features(9))
    with pytest.raises(st.InvalidArgument, match=r"got shape \(9, 5\), expected \(9, 4\)"):
        opened(features(9, 5))


def test_an_assertion_of_equal_shapes_holds_in_the_opened_model(tmp_path):
    def forward(m, a, b):
        assert a.shape == b.shape
        return a - b

    opened = shipped(Model(forward), tmp_path / "model", (features(2), features(2)))
    assert opened([[3.0]], [[1.0]]).item() == 2
    with pytest.raises(st.InvalidArgument, match="got 5, expected == 1"):
        opened(features(5), features(1))


def test_the_width_of_one_example_is_followed_into_lengths_and_slices(tmp_path):
    def forward(m, tokens):
        h = m.table(tokens.reshape(-1, 1)).reshape(tokens.rows, -1) + m.places[:, : 4 * tokens.cols]
        return m.block(h.reshape(-1, 4), lengths=tokens.cols)

    parts = {"table": nn.Embedding(6, 4), "places": weights(1, 40)}
    model = Model(forward, block=nn.TransformerBlock(4, 2), **parts).eval()
    opened = shipped(model, tmp_path / "model", ids(2, 3))
    assert bits(opened(ids(3, 7))) == bits(model(ids(3, 7)))


def test_the_other_size_of_a_slice_is_used_and_its_rows_are_reshaped(tmp_path):
    def forward(m, last):
        h = m.a(last[:, :4])
        return h.reshape(1, h.rows * h.cols) / h.cols

    model = Model(lambda m, x: forward(m, x[-3:]), a=Linear(4, 4))
    opened = shipped(model, tmp_path / "model", features(4))
    for rows in 1, 2, 9:
        assert bits(opened(features(rows))) == bits(model(features(rows)))


def test_the_width_of_a_product_or_a_reshape_of_a_slice_is_used(tmp_path):
    def forward(m, x):
        h, pairs = (x @ x[-3:].T).softmax() @ x[-3:], x[-3:].reshape(-1, 2)
        return h / h.cols, pairs / pairs.cols

    opened = shipped(model := Model(forward), tmp_path / "model", features(4))
    assert bits(opened(features(2))) == bits(model(features(2)))


def in_chunks(m, x):
    n = len(x)
    x = x.reshape(n, -1)
    return st.Tensor.cat_rows([x[i : i + 256] for i in range(0, n, 256)])


@pytest.mark.parametrize(
    "function",
    [
        in_chunks,
        lambda m, x: x.reshape(len(x), -1) if len(x) < 1000 else x,
        lambda m, x: x.reshape(n := len(x), -1) * (n < 1000),
        lambda m, x: x.reshape(min(len(x), 1000), -1),
        lambda m, x: x.reshape(len(x) % 16, -1),
        lambda m, x: x + st.Tensor.zeros(len(x), 4),
        lambda m, x: (len(x) < 1000) * x.reshape(len(x), -1),
    ],
)
def test_a_reshape_excuses_no_other_use_of_len(function, tmp_path):
    with pytest.raises(st.Unsupported, match=r"len\(x\).*Write x.shape\[0]"):
        Model(function).save(tmp_path / "model", example=features(3))


def test_len_is_an_argument_of_reshape_also_in_code_that_python_has_specialised(tmp_path):
    model = Model(
        lambda m, x: x.reshape(len(x), x.cols).reshape(rows=len(x) * (5 % m.k), cols=-1), k=3
    )
    for _ in range(100):
        expected = model(features(7))
    assert bits(shipped(model, tmp_path / "model", features(3))(features(7))) == bits(expected)


@pytest.mark.parametrize(
    "attempt",
    [
        lambda m, x: st.bottomk(x.T, 10).values,
        lambda m, x: x[9],
        lambda m, x: x.reshape(x.rows // 10 + 5, -1),
        lambda m, x: m.a(x.T),
    ],
)
def test_a_caught_exception_is_refused(attempt, tmp_path):
    def forward(m, x):
        try:
            return attempt(m, x)
        except Exception:  # fewer than 10 rows
            return x

    with pytest.raises(st.Unsupported, match="lambda m, x.*catches the"):
        Model(forward, a=Linear(10, 2)).save(tmp_path / "model", example=features(3))
    with pytest.raises((st.InvalidArgument, IndexError)):
        Model(attempt, a=Linear(10, 2)).save(tmp_path / "model", example=features(3))
