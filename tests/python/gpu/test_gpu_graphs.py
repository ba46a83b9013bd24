"""Formulas, sparse matrices, graph layers and the hyperboloid on a GPU, against the CPU.

The GPU is WebGPU's adapter, unless SPIRALTORCH_TEST_CARD names another back end.
"""

import os

import numpy as np
import pytest

import spiraltorch as st
from spiraltorch import nn, optim

NODES = 40
slow = pytest.mark.tier("gpu")  # a software adapter compiles each kernel for seconds


@pytest.fixture
def gpu(request):
    name = os.environ.get("SPIRALTORCH_TEST_CARD", "wgpu")
    return request.getfixturevalue("wgpu") if name == "wgpu" else name


def assert_equal_on_both(program, gpu, tolerance=1e-4):
    """Strict sessions refuse to fall back to the CPU."""
    results = []
    for device in ("cpu", gpu):
        with st.SpiralSession(device=device, strict=True, seed=0):
            tensors = program()
            assert {x.device for x in tensors} == {device}
            results.append([x.numpy() for x in tensors])
    for expected, found in zip(*results, strict=True):
        scale = np.abs(expected).max()
        assert scale > 0
        np.testing.assert_allclose(found, expected, rtol=tolerance, atol=tolerance * scale)


def uniform(rows, cols, low=-1.0, high=1.0, seed=0, **options):
    return st.Tensor(np.random.default_rng(seed).uniform(low, high, (rows, cols)), **options)


def weighted_sum(x):
    return (x * uniform(1, x.numel(), seed=9).reshape(x.shape)).sum()


def adjacency(**options):
    """With repeated edges, a hub, and an isolated last node."""
    edges = np.random.default_rng(1).integers(0, NODES - 1, (90, 2)).tolist()
    edges += edges[:5] + [(0, node) for node in range(1, NODES - 1)]
    return st.SparseMatrix.from_edges(edges, NODES, **options)


def test_sparse_product_and_softmax_with_gradients(gpu):
    def program():
        matrix, x = adjacency(), uniform(NODES, 5, requires_grad=True)
        scores = uniform(matrix.nnz, 1, -30, 30, seed=2, requires_grad=True)
        product = matrix.with_values(scores).softmax() @ x
        weighted_sum(product).backward()
        return product, x.grad, scores.grad

    assert_equal_on_both(program, gpu)


@pytest.mark.parametrize("kind", ["row", "symmetric"])
def test_normalisation_and_transpose_of_learned_weights(gpu, kind):
    def program():
        matrix = adjacency()
        weights = uniform(matrix.nnz, 1, 0.1, 2, requires_grad=True)
        values = matrix.with_values(weights).normalize(kind).transpose().values()
        weighted_sum(values).backward()
        return values, weights.grad

    assert_equal_on_both(program, gpu)


@pytest.mark.parametrize(
    ("nodes", "heads", "width", "dropout"),
    [
        (400, 3, 2, 0.3),  # more entries than a workgroup sorts
        pytest.param(400, 3, 2100, 0.0, marks=slow),  # a head exceeds WebGPU's intermediate results
    ],
)
def test_attention_by_heads_with_gradients(gpu, nodes, heads, width, dropout):
    def program():
        edges = np.random.default_rng(0).integers(0, nodes, (4500, 2))
        layer = nn.GraphAttention(5, heads * width, heads=heads, dropout=dropout)
        x = uniform(nodes, 5, requires_grad=True)
        output = layer(x, st.SparseMatrix.from_edges(edges, nodes))
        weighted_sum(output).backward()
        return output, x.grad, *(p.grad for p in layer.parameters())

    assert_equal_on_both(program, gpu)


@pytest.mark.parametrize("sizes", [(7, 11, 3), pytest.param((130, 129, 1024), marks=slow)])
def test_distances_of_all_pairs_on_the_hyperboloid_with_gradients(gpu, sizes):
    """The larger pairs exceed WebGPU's intermediate results."""

    def program():
        space = st.Lorentz(-0.7)
        x, y = (uniform(n, sizes[2] + 1, seed=n, requires_grad=True) for n in sizes[:2])
        distances = space.dist_matrix(x, y)
        (weighted_sum(distances) + weighted_sum(space.dist_matrix(y[:5]))).backward()
        return distances, x.grad, y.grad

    assert_equal_on_both(program, gpu)


DOMAINS = {
    **dict.fromkeys(["sinh", "cosh", "asinh", "softplus", "expm1", "leaky_relu"], (-8, 8)),
    **dict.fromkeys(["atanh", "asin", "acos", "log1p"], (-0.99, 0.99)),
    "acosh": (1.01, 50),
}


@slow
@pytest.mark.parametrize("name", [*DOMAINS, "atan2", "maximum", "minimum"])
def test_elementwise_functions_with_gradients(gpu, name):
    def program():
        x = uniform(9, 33, *DOMAINS.get(name, (-2, 2)), requires_grad=True)
        others = [] if name in DOMAINS else [uniform(9, 33, seed=1, requires_grad=True)]
        y = getattr(x, name)(*others)
        weighted_sum(y).backward()
        return y, x.grad, *(other.grad for other in others)

    assert_equal_on_both(program, gpu, 1e-5)


def hyperbolic(kind):
    return lambda: kind(5, 4, nn.LearnableBall(), euclidean_input=True)


GRAPH_LAYERS = {
    "GraphConv": lambda: nn.GraphConv(5, 4),
    "GraphAttention": lambda: nn.GraphAttention(5, 4, heads=2),
    "HyperbolicGraphConv": hyperbolic(nn.HyperbolicGraphConv),
    "HyperbolicGraphAttention": hyperbolic(nn.HyperbolicGraphAttention),
}


def after_three_steps(model, optimizer, *inputs):
    for _ in range(3):
        optimizer.zero_grad()
        output = model(*inputs)
        weighted_sum(output).backward()
        optimizer.step()
    return [output]


@slow
@pytest.mark.parametrize("name", GRAPH_LAYERS)
def test_graph_layers_train(gpu, name):
    def program():
        layer = GRAPH_LAYERS[name]()
        matrix = adjacency(self_loops=True, normalize="row")
        optimizer = optim.SGD(layer.parameters(), 0.01)
        return after_three_steps(layer, optimizer, uniform(NODES, 5), matrix)

    assert_equal_on_both(program, gpu)


@slow
@pytest.mark.parametrize("name", GRAPH_LAYERS)
def test_graph_layers_train_on_sampled_blocks_with_sparse_features(gpu, name):
    def program():
        layer = GRAPH_LAYERS[name]()
        matrix = adjacency(self_loops=True, normalize="row")
        nodes, (block,) = matrix.sample_neighbors([0, 7, 7, NODES - 1], [3], seed=0)
        rows = list(range(len(nodes)))
        features = st.SparseMatrix.from_coo(
            rows, [row % 5 for row in rows], uniform(len(rows), 1, 0.2, 1), (len(rows), 5)
        )
        return after_three_steps(layer, optim.SGD(layer.parameters(), 0.01), features, block)

    assert_equal_on_both(program, gpu)


class Classifier(nn.Module):
    """A table of points on the hyperboloid, and two layers."""

    def __init__(self):
        super().__init__()
        ball, space = st.PoincareBall(), st.Lorentz()
        self.points = nn.Parameter(ball.to_lorentz(uniform(NODES, 3, -0.4, 0.4)), space)
        self.linear, self.head = nn.LorentzLinear(3, 4), nn.LorentzMLR(4, 2)

    def forward(self, rows):
        return self.head(self.linear(self.points.index_select(st.IndexTensor(rows))))


@slow
@pytest.mark.parametrize("rule", [optim.SGD, optim.RiemannianAdam])
def test_parameters_and_layers_on_the_hyperboloid_train(gpu, rule):
    def program():
        model = Classifier()
        output = after_three_steps(model, rule(model.parameters(), 0.02), [0, 3, 3, 7])
        return *output, model.points.detach()

    assert_equal_on_both(program, gpu)


@slow
def test_entailment_cones_with_gradients(gpu):
    def program():
        pairs = uniform(NODES, 6, -0.5, 0.5, requires_grad=True)
        loss = nn.EntailmentConeLoss()(pairs, st.Tensor([[row % 2] for row in range(NODES)]))
        loss.backward()
        return loss, pairs.grad

    assert_equal_on_both(program, gpu)


@slow
def test_each_query_against_its_own_rows_of_a_table(gpu):
    def program():
        queries, table = (uniform(n, 5, -0.3, 0.3, n, requires_grad=True) for n in (7, 200))
        rows = np.random.default_rng(0).integers(200, size=(7, 3))
        results = [
            *st.sampled_products(queries, table, rows),
            st.geometry.sampled_dist(queries, table, rows, st.PoincareBall()),
            st.geometry.sampled_dist(queries, table, rows, st.Lorentz(), squared=True),
            queries[:, :1] * table[:1, :3],  # a column against a row
        ]
        sum(x.sum() for x in results).backward()
        return [*results, queries.grad, table.grad]

    assert_equal_on_both(program, gpu)


@slow
def test_generation_and_cross_attention(gpu):
    def program():
        tokens, cache = nn.Embedding(300, 8), nn.KVCache(4)
        layers = nn.LearnedPositions(9, 8), nn.TransformerBlock(8, 2, causal=True)
        model = nn.Sequential(tokens, *layers, nn.LastTokenPooling(), nn.TiedLinear(tokens))
        logits = [model([[1], [2], [3], [4]], [3, 1], cache=cache)]
        for options in ({}, {"top_k": 20, "top_p": 0.9}, {"temperature": 0}):
            drawn = st.sample_logits(logits[-1] / 9, **options)
            logits.append(model([[token] for token in drawn.data()], 1, cache=cache))

        x, memory = uniform(3, 8, requires_grad=True), uniform(40, 8, seed=1, requires_grad=True)
        attention = nn.MultiheadAttention(8, 2)
        mixed, _ = attention(x, memory, memory, lengths=[1, 2], key_lengths=[35, 5])
        picked = mixed.cumsum(1).gather(1, st.multinomial(x.detach().abs(), 3))
        weighted_sum(nn.Euclidean.dist_matrix(picked)).backward()
        return *logits, picked, x.grad, memory.grad

    assert_equal_on_both(program, gpu)


@slow
def test_a_modern_decoder_with_gradients_and_a_cache(gpu):
    def program():
        options = {"norm": "rms", "gated": True, "kv_heads": 2, "rotary_base": 100.0}
        block = nn.TransformerBlock(24, 6, activation="silu", causal=True, bias=False, **options)
        cross, memory = nn.MultiheadAttention(24, 6, kv_heads=3), uniform(9, 24, seed=1)
        x, cache = uniform(40, 24, requires_grad=True), nn.KVCache()
        whole, _ = cross(block(x), memory, memory)
        weighted_sum(whole).backward()
        gradients = [p.grad for p in (x, *block.parameters(), *cross.parameters())]

        model = nn.Sequential(block, lambda y: cross(y, memory, memory)[0])
        model(x.detach(), cache=cache)
        fork = cache.copy()
        fork.truncate(37)
        tokens = [model(x[i : i + 1].detach(), cache=fork) for i in (37, 38, 39)]
        assert st.Tensor.cat_rows(tokens).allclose(whole[37:].detach(), atol=1e-4)
        return whole.detach(), *tokens, *gradients

    assert_equal_on_both(program, gpu)


@slow
@pytest.mark.parametrize("kind", [nn.Embedding, nn.PoincareEmbedding])
def test_default_steps_of_a_table_whose_tape_holds_rows(gpu, kind):
    def program():
        model = nn.Sequential(kind(NODES, 3), lambda x: x / 4, nn.PoincareMLR(3, 2, gain=5))
        session = st.SpiralSession(device=model[0].weight.device)
        batches = [(st.Tensor([[1], [7], [1]]), st.Tensor([[0], [1], [1]]))] * 3
        session.trainer().train_epoch(session.prepare_module(model), nn.CrossEntropy(), batches)
        return [p.detach() + p.grad for p in model.parameters()]

    assert_equal_on_both(program, gpu)
