"""The jobs of bench_jobs.py that train models written in tensor operations.

PyTorch gets its faster spelling where it has one, such as `split` in place of slices.
"""

# mypy: disable-error-code="import-not-found"

import pathlib
import sys
from typing import Any

import numpy as np
import torch
from torch.nn import functional

import spiraltorch as st

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "common"))
from job_parts import (
    Run,
    adam,
    batches_of,
    classes,
    cross_entropy,
    integers,
    loop,
    normal,
    parameter,
    tensor,
    weights,
)


def indices(ours: bool, array: Any) -> Any:
    return st.IndexTensor(array) if ours else torch.from_numpy(array)


def row_blocks(ours: bool, x: Any, size: int) -> Any:
    return [x[i : i + size] for i in range(0, x.rows, size)] if ours else x.split(size)


def column_blocks(ours: bool, x: Any, size: int) -> Any:
    return [x[:, j : j + size] for j in range(0, x.cols, size)] if ours else x.split(size, 1)


def convnet(ours: bool, scale: int) -> Run:
    """Two 3×3 convolutions with pooling, on images of 30 × 30.

    Natively a row is a pixel, and `index_select` gathers the windows.
    """
    size, loss = 32 * scale, cross_entropy(ours)
    w1, w2, w3, b1, b2 = w = weights(ours, (9, 32), (288, 64), (2304, 10), (1, 32), (1, 64))

    def windows(side: int, width: int, step: int) -> Any:
        pixels = np.arange(size * side * side).reshape(size, side, side)
        view = np.lib.stride_tricks.sliding_window_view(pixels, (1, width, width))
        return view[:, ::step, ::step].reshape(-1, width * width)

    first, second = (st.IndexTensor(windows(side, 3, 1).ravel()) for side in (30, 14))
    pools = [[st.IndexTensor(c.copy()) for c in windows(side, 2, 2).T] for side in (28, 12)]

    def pooled(x: Any, corners: list[st.IndexTensor]) -> Any:
        a, b, c, d = (x.index_select(corner) for corner in corners)
        return a.maximum(b).maximum(c.maximum(d))

    def native(x: Any, y: Any) -> Any:
        x = (x.reshape(-1, 1).index_select(first).reshape(-1, 9) @ w1 + b1).relu()
        x = (pooled(x, pools[0]).index_select(second).reshape(-1, 288) @ w2 + b2).relu()
        return loss(pooled(x, pools[1]).reshape(size, -1) @ w3, y)

    def peer(x: Any, y: Any) -> Any:
        x = x.view(-1, 30, 30, 1).permute(0, 3, 1, 2)
        for weight, bias in ((w1, b1), (w2, b2)):
            kernel = weight.view(3, 3, -1, weight.shape[1]).permute(3, 2, 0, 1)
            kernel = kernel.contiguous(memory_format=torch.channels_last)
            x = functional.max_pool2d(functional.conv2d(x, kernel, bias[0]).relu(), 2)
        return loss(x.permute(0, 2, 3, 1).flatten(1) @ w3, y)

    batches = batches_of(ours, normal(0, 3 * size, 900), integers(0, 10, 3 * size), size)
    return loop(adam(ours, w), native if ours else peer, batches)


def lstm(ours: bool, scale: int) -> Run:
    """An LSTM of 128 units over 100 steps of 32 sequences, with the inputs projected at once."""
    size, n = 32, 128
    wx, wh, b, out = w = weights(ours, (32, 4 * n), (n, 4 * n), (1, 4 * n), (n, 10))
    x, y = tensor(ours, normal(0, 100 * scale * size, 32)), classes(ours, integers(0, 10, size))

    def loss_of() -> Any:
        h = c = tensor(ours, np.zeros((size, n), np.float32))
        for inputs in row_blocks(ours, x @ wx + b, size):
            i, f, g, o = column_blocks(ours, inputs + h @ wh, n)
            c = f.sigmoid() * c + i.sigmoid() * g.tanh()
            h = o.sigmoid() * c.tanh()
        return cross_entropy(ours)(h @ out, y)

    return loop(adam(ours, w), loss_of)


def gru(ours: bool, scale: int) -> Run:
    """A GRU of the same sizes, with a prediction at every step."""
    size, n, rows = 32, 128, 3200 * scale
    wx, wh, b, out = w = weights(ours, (32, 3 * n), (n, 3 * n), (1, 3 * n), (n, 10))
    x, y = tensor(ours, normal(0, rows, 32)), classes(ours, integers(0, 10, rows))

    def loss_of() -> Any:
        h, states = tensor(ours, np.zeros((size, n), np.float32)), []
        for inputs in row_blocks(ours, x @ wx + b, size):
            xr, xz, xn = column_blocks(ours, inputs, n)
            hr, hz, hn = column_blocks(ours, h @ wh, n)
            new = (xn + (xr + hr).sigmoid() * hn).tanh()
            h = new + (xz + hz).sigmoid() * (h - new)
            states.append(h)
        stacked = st.Tensor.cat_rows(states) if ours else torch.cat(states)
        return cross_entropy(ours)(stacked @ out, y)

    return loop(adam(ours, w), loss_of)


def attention_by_hand(ours: bool, scale: int) -> Run:
    """Self-attention of 4 heads of 32 columns, on 16 sequences of 128 tokens.

    Natively it loops over sequences and heads. PyTorch multiplies all of them in one batch.
    """
    size, length, heads, width = 16 * scale, 128, 4, 32
    dim, rows = heads * width, size * length
    projection, out = w = weights(ours, (dim, 3 * dim), (dim, 10))
    x, y = tensor(ours, normal(0, rows, dim)), classes(ours, integers(0, 10, rows))

    def attend(q: Any, k: Any, v: Any) -> Any:
        return (q @ (k.T if ours else k.mT) * width**-0.5).softmax(-1) @ v

    def native(qkv: Any) -> Any:
        sequences = []
        for i in range(0, rows, length):
            parts = [qkv[i : i + length, j : j + width] for j in range(0, 3 * dim, width)]
            sequences.append(st.Tensor.cat_cols([attend(*parts[h::heads]) for h in range(heads)]))
        return st.Tensor.cat_rows(sequences)

    def peer(qkv: Any) -> Any:
        parts = qkv.view(size, length, 3, heads, width).permute(2, 0, 3, 1, 4)
        return attend(*parts).transpose(1, 2).reshape(rows, dim)

    mixed = native if ours else peer
    return loop(adam(ours, w), lambda: cross_entropy(ours)(mixed(x @ projection) @ out, y))


def contrastive(ours: bool, scale: int) -> Run:
    """Two trained towers of 64 columns, with 511 negatives and CLIP's logit scale of 100."""
    x, turn = normal(0, 1024 * scale, 64), normal(1, 64, 64, 0.125)
    y = x @ turn + normal(2, len(x), 64)
    a, b = w = [parameter(ours, turn), parameter(ours, np.eye(64, dtype=np.float32))]
    labels = classes(ours, np.arange(512))

    def loss_of(x: Any, y: Any) -> Any:
        u, v = (z / z.norm(dim=1, keepdim=True) for z in (x @ a, y @ b))
        return cross_entropy(ours)(100 * u @ v.T, labels)

    return loop(adam(ours, w, 1e-5), loss_of, batches_of(ours, x, y, 512))


def autoencoder(ours: bool, scale: int) -> Run:
    """A variational autoencoder, 784-400-20-400-784, in batches of 128 with given noise."""
    w1, w2, w3, w4 = w = weights(ours, (784, 400), (400, 40), (20, 400), (400, 784))
    pixels = (normal(0, 512 * scale, 784) > 0.5).astype(np.float32)

    def loss_of(x: Any, noise: Any) -> Any:
        mean, log_variance = column_blocks(ours, (x @ w1).relu() @ w2, 20)
        p = (((mean + (0.5 * log_variance).exp() * noise) @ w3).relu() @ w4).sigmoid()
        likelihood = (x * (p + 1e-7).log() + (1 - x) * (1 + 1e-7 - p).log()).sum()
        divergence = 0.5 * (mean**2 + log_variance.exp() - 1 - log_variance).sum()
        return (divergence - likelihood) / 128

    return loop(adam(ours, w), loss_of, batches_of(ours, pixels, normal(1, len(pixels), 20), 128))


def mixture_of_experts(ours: bool, scale: int) -> Run:
    """A router sends each of 2,048 rows to one of 16 experts, 128-256-128."""
    rows, count = 2048 * scale, 16
    router, out, *experts = w = weights(
        ours, (128, count), (128, 10), *[(128, 256), (256, 128)] * count
    )
    x, y = tensor(ours, normal(0, rows, 128)), classes(ours, integers(0, 10, rows))

    def loss_of() -> Any:
        gates = (x @ router).softmax(1)
        chosen = gates.argmax(1, keepdim=True)
        gate, mixed = gates.gather(1, chosen), x
        for e in range(count):
            own = indices(ours, np.flatnonzero(chosen.numpy() == e))
            answer = (x[own] @ experts[2 * e]).relu() @ experts[2 * e + 1] * gate[own]
            mixed = mixed.index_add(own, answer) if ours else mixed.index_add(0, own, answer)
        return cross_entropy(ours)(mixed @ out, y)

    return loop(adam(ours, w), loss_of)


def neural_ode(ours: bool, scale: int) -> Run:
    """200 midpoint steps of a learned field, 4-32-4, which are written into one trajectory."""
    steps, size = 200 * scale, 16
    w1, b1, w2 = w = weights(ours, (4, 32), (1, 32), (32, 4))
    start, target = tensor(ours, normal(0, size, 4)), tensor(ours, normal(1, steps * size, 4))

    def field(x: Any) -> Any:
        return (x @ w1 + b1).tanh() @ w2

    def loss_of() -> Any:
        x, trajectory = start, tensor(ours, np.zeros((steps * size, 4), np.float32))
        for t in range(steps):
            x = x + 0.01 * field(x + 0.005 * field(x))
            trajectory[t * size : (t + 1) * size] = x
        return ((trajectory - target) ** 2).mean()

    return loop(adam(ours, w), loss_of)


def factorisation(ours: bool, scale: int) -> Run:
    """Ratings of 6,000 users for 4,000 items, by 32 factors and biases, with dense Adam."""
    users, items = 6000 * scale, 4000 * scale
    u, v, user_bias, item_bias = w = weights(ours, (users, 32), (items, 32), (users, 1), (items, 1))
    batches = [
        (
            indices(ours, integers(i, users, 4096)),
            indices(ours, integers(50 + i, items, 4096)),
            tensor(ours, normal(i, 4096, 1)),
        )
        for i in range(10)
    ]

    def look_up(table: Any, rows: Any) -> Any:
        return table[rows] if ours else functional.embedding(rows, table)

    def loss_of(user: Any, item: Any, rating: Any) -> Any:
        p, q = look_up(u, user), look_up(v, item)
        biases = look_up(user_bias, user) + look_up(item_bias, item)
        error = (p * q).sum(dim=1, keepdim=True) + biases - rating
        return (error**2).mean() + 0.1 * ((p**2).mean() + (q**2).mean())

    return loop(adam(ours, w), loss_of, batches)


JOBS = [
    convnet,
    lstm,
    gru,
    attention_by_hand,
    contrastive,
    autoencoder,
    mixture_of_experts,
    neural_ode,
    factorisation,
]
