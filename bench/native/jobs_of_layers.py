"""The jobs of bench_jobs.py that train the library's own layers."""

# mypy: disable-error-code="import-not-found, import-untyped, misc"

import pathlib
import sys
from typing import Any

import numpy as np
import torch
from torch.nn import functional

import spiraltorch as st
from spiraltorch import nn, optim
from spiraltorch.torch import state_to_torch

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "common"))
from job_parts import (
    Run,
    adam,
    batches_of,
    classes,
    cross_entropy,
    fitting,
    integers,
    loop,
    mlp,
    normal,
    tensor,
    weights,
)


def narrow_mlp(ours: bool, scale: int) -> Run:
    """`fit` of 20-64-64-3 in batches of 32."""
    model, rows = mlp(ours, 20, 64, 64, 3), 4096 * scale
    batches = batches_of(ours, normal(0, rows, 20), integers(0, 3, rows), 32)
    return fitting(ours, model, adam(ours, model.parameters()), batches)


def wide_mlp(ours: bool, scale: int) -> Run:
    """`fit` of 784-2048-2048-10 in batches of 128."""
    model, rows = mlp(ours, 784, 2048, 2048, 10), 256 * scale
    batches = batches_of(ours, normal(0, rows, 784), integers(0, 10, rows), 128)
    return fitting(ours, model, adam(ours, model.parameters(), 1e-4), batches)


def apply_step(ours: bool, scale: int) -> Run:
    """500 steps of 8-16-3 on 8 rows by `apply_step`. The peer is our optimiser's own step."""
    model, loss = mlp(True, 8, 16, 3), nn.CrossEntropy()
    x, y = st.Tensor(normal(0, 8, 8)), classes(True, integers(0, 3, 8))
    optimizer = adam(True, model.parameters(), 1e-5)
    trainer = st.ModuleTrainer(optimizer=optimizer)

    def steps() -> float:
        for _ in range(500 * scale):
            value = loss(model(x), y)
            value.backward()
            if ours:
                trainer.apply_step(model)
            else:
                optimizer.step()
                optimizer.zero_grad()
        return value.item()

    return steps


def language_model(ours: bool, scale: int) -> Run:
    """`fit` of two causal blocks of 128 columns, 4,000 words and 8 sequences of 128 tokens."""
    length, size, words = 128 * scale, 8, 4000
    options: dict[str, Any] = {"activation": "gelu", "norm_first": True, "dropout": 0.0}
    st.manual_seed(0)
    own: list[nn.Module] = [nn.Embedding(words, 128, std=0.02), nn.LearnedPositions(length, 128)]
    own += [nn.TransformerBlock(128, 4, causal=True, **options) for _ in range(2)]
    own += [nn.LayerNorm(128), nn.Linear(128, words)]
    tokens = integers(0, words, size * length + 1)
    if ours:
        model = nn.Packed(nn.Sequential(own))
        batches = st.dataset.from_tokens(tokens, length).shuffle(0).batched(size)
        return fitting(ours, model, adam(ours, model.parameters()), batches)

    table, positions = torch.nn.Embedding(words, 128), torch.nn.Embedding(length, 128)
    one, two = (
        torch.nn.TransformerEncoderLayer(128, 4, 512, batch_first=True, **options) for _ in range(2)
    )
    norm, head = torch.nn.LayerNorm(128), torch.nn.Linear(128, words)
    layers = torch.nn.ModuleList([table, positions, one, two, norm, head])
    for layer, source in zip(layers, own, strict=True):
        layer.load_state_dict(state_to_torch(source))
    mask = torch.nn.Transformer.generate_square_subsequent_mask(length)

    def loss_of(x: Any, y: Any) -> Any:
        x = two(one(table(x) + positions.weight, mask, is_causal=True), mask, is_causal=True)
        return functional.cross_entropy(head(norm(x)).flatten(0, 1), y.flatten())

    batches = batches_of(ours, tokens[:-1].reshape(size, -1), tokens[1:].reshape(size, -1), size)
    return loop(adam(ours, layers.parameters()), loss_of, batches)


def graph_network(ours: bool, scale: int) -> Run:
    """Two GraphConv layers, 128-64-16, on 20,000 nodes with 100,000 edges."""
    nodes, loss = 20_000 * scale, cross_entropy(ours)
    edges = integers(0, nodes, 5 * nodes, 2)
    graph = st.SparseMatrix.from_edges(edges, nodes, self_loops=True, normalize="symmetric")
    batches = [(tensor(ours, normal(0, nodes, 128)), classes(ours, integers(1, 16, nodes)))] * 2
    st.manual_seed(0)
    one, two = nn.GraphConv(128, 64), nn.GraphConv(64, 16)
    own = [*one.parameters(), *two.parameters()]
    if ours:
        return loop(
            adam(ours, own), lambda x, y: loss(two(one(x, graph).relu(), graph), y), batches
        )

    w1, b1, w2, b2 = w = [torch.tensor(p.numpy(), requires_grad=True) for p in own]
    csr = graph.to_scipy()
    matrix = torch.sparse_csr_tensor(csr.indptr, csr.indices, csr.data, csr.shape)

    class Symmetric(torch.autograd.Function):  # PyTorch's own gradient transposes the matrix
        forward = backward = staticmethod(lambda _, x: matrix @ x)

    def loss_of(x: Any, y: Any) -> Any:
        return loss(Symmetric.apply((Symmetric.apply(x @ w1) + b1).relu() @ w2) + b2, y)

    return loop(adam(ours, w), loss_of, batches)


def word_vectors(ours: bool, scale: int) -> Run:
    """Skip-gram with 10 negatives, 50,000 words of 128 columns and batches of 1,024, by SGD."""
    words = 50_000 * scale
    inner, outer = w = weights(ours, (words, 128), (words, 128))
    labels = np.tile(np.eye(1, 11, dtype=np.float32), (1024, 1))
    batches = [(integers(i, words, 1024), integers(99 + i, words, 1024, 11)) for i in range(10)]

    def native(centres: Any, others: Any) -> Any:
        scores, _ = st.sampled_products(inner[centres], outer, others)
        return nn.BinaryCrossEntropy()(scores, labels)

    def peer(centres: Any, others: Any) -> Any:
        u = functional.embedding(torch.from_numpy(centres), inner, sparse=True)
        v = functional.embedding(torch.from_numpy(others), outer, sparse=True)
        scores = (v @ u[:, :, None])[:, :, 0]
        return functional.binary_cross_entropy_with_logits(scores, torch.from_numpy(labels))

    optimizer = optim.SGD(w, lr=1.0) if ours else torch.optim.SGD(w, lr=1.0)
    return loop(optimizer, native if ours else peer, batches)


def hyperbolic_classifier(ours: bool, scale: int) -> Run:
    """Linear, expmap0, PoincareLinear and PoincareMLR with tapes, beside geoopt.

    The default step has no counterpart, so only the loss before training is compared.
    """
    x, y = normal(0, 4096 * scale, 128, 0.2), integers(0, 20, 4096 * scale)
    batches, session = batches_of(ours, x, y, 256), st.SpiralSession(device="cpu", seed=0)
    layers = nn.Linear(128, 64), nn.PoincareLinear(64, 64), nn.PoincareMLR(64, 20)
    model = nn.Sequential(layers[0], st.PoincareBall().expmap0, *layers[1:])
    if ours:
        first = nn.CrossEntropy()(model(x[:256]), y[:256]).item()
        prepared, trainer = session.prepare_module(model), session.trainer()

        def epoch() -> object:
            return trainer.fit(prepared, nn.CrossEntropy(), batches, 1, progress=False)

    else:
        import geoopt  # noqa: PLC0415

        ball = geoopt.PoincareBall()
        w1, b1, w2, b2, z, r = (
            torch.tensor(p.numpy(), requires_grad=True) for p in model.parameters()
        )
        b2 = geoopt.ManifoldParameter(b2.detach(), ball)

        def loss_of(x: Any, y: Any) -> Any:
            x = ball.mobius_add(ball.mobius_matvec(w2.T, ball.expmap0(torch.addmm(b1, x, w1))), b2)
            factor, length = ball.lambda_x(x, keepdim=True), z.norm(dim=0)
            inside = factor * (x @ (z / length)) * (2 * r).cosh() - (factor - 1) * (2 * r).sinh()
            return functional.cross_entropy(2 * length * inside.asinh(), y)

        first = loss_of(torch.from_numpy(x[:256]), torch.from_numpy(y[:256])).item()
        epoch = loop(geoopt.optim.RiemannianSGD([w1, b1, w2, b2, z, r], 0.05), loss_of, batches)

    def run() -> float:
        epoch()
        return first

    return run


JOBS = [
    narrow_mlp,
    wide_mlp,
    apply_step,
    language_model,
    graph_network,
    word_vectors,
    hyperbolic_classifier,
]
