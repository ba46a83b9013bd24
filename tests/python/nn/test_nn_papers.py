"""Models from the descriptions of papers open in C++ with equal bits, or `save` refuses them."""

import math

import numpy as np
import pytest
from recorded_models import (
    BALL,
    Linear,
    Model,
    bits,
    cat,
    compile_opener,
    dense,
    features,
    flat,
    ids,
    outputs_in_cpp,
    ring,
    weights,
)

import spiraltorch as st
from spiraltorch import nn

pytestmark = pytest.mark.xdist_group("open_recorded")


def mlp(*sizes):
    layers = [Linear(a, b) for a, b in zip(sizes, sizes[1:], strict=False)]
    return nn.Sequential([x for layer in layers for x in (layer, nn.Relu())][:-1])


def neural_collaborative_filtering():
    """NeuMF (He et al. 2017): a product of embeddings beside a perceptron of other ones."""

    def forward(m, user, item):
        product = m.tables[0](user) * m.tables[1](item)
        hidden = m.tower(cat([m.tables[2](user), m.tables[3](item)])).relu()
        return m.head(cat([product, hidden])).sigmoid()

    tables = nn.ModuleList(nn.Embedding(6, 4) for _ in range(4))
    model = Model(forward, tables=tables, tower=mlp(8, 6, 4), head=Linear(8, 1))
    return model, lambda n: (st.IndexTensor(ids(n, 1)[:, 0]), st.IndexTensor(ids(n + 1, 1)[1:, 0]))


def personalised_propagation():
    """APPNP (Gasteiger et al. 2019): predictions are propagated with restarts."""

    def forward(m, x, graph):
        z = local = m.predict(m.dropout(x))
        for _ in range(10):
            z = 0.9 * (graph.with_values(m.dropout(graph.values())) @ z) + 0.1 * local
        return z.log_softmax()

    model = Model(forward, predict=mlp(4, 8, 3), dropout=nn.Dropout())
    return model, lambda n: (features(n), ring(n))


def graph_isomorphism_network():
    """GIN (Xu et al. 2019): a learnt weight of the node itself, and a sum of each layer's nodes."""

    def forward(m, h, graph):
        readouts = [h.sum(axis=0, keepdim=True)]
        for k, layer in enumerate(m.layers):
            h = layer((1 + m.epsilon[k]) * h + graph @ h)
            readouts.append(h.sum(axis=0, keepdim=True))
        return m.head(cat(readouts))

    layers = nn.ModuleList(mlp(4, 4, 4) for _ in range(3))
    model = Model(forward, layers=layers, epsilon=weights(3, 1), head=Linear(16, 2))
    return model, lambda n: (features(n), ring(n))


def multi_relational_poincare():
    """MuRP (Balažević et al. 2019): a diagonal Möbius product and a Möbius translation."""

    def forward(m, triples):
        head, relation, tail = (st.IndexTensor(triples[:, i]) for i in range(3))
        stretched = BALL.expmap0(BALL.logmap0(m.points[head]) * m.diagonal[relation])
        moved = BALL.mobius_add(m.points[tail], m.shift[relation])
        return m.bias[head, 0] + m.bias[tail, 0] - BALL.dist(stretched, moved) ** 2

    points, shift = (nn.Parameter(0.1 * st.Tensor.randn(6, 4), BALL) for _ in range(2))
    model = Model(forward, points=points, shift=shift, diagonal=weights(6, 4), bias=weights(6, 1))
    return model, lambda n: (ids(n, 3),)


def hyperbolic_recurrent_network():
    """The RNN of Ganea et al. (2018), whose first state is the origin."""

    def forward(m, words):
        h = st.Tensor(1, 3)
        for t in range(words.cols):
            x = m.ball.mobius_matvec(m.u, m.ball.from_unit(m.table(words[:, t])))
            h = m.ball.mobius_add(m.ball.mobius_add(m.ball.mobius_matvec(m.w, h), x), m.b)
            h = m.ball.expmap0(m.ball.logmap0(h).tanh())
        return m.head(m.ball.to_unit(h))

    parts = {"u": weights(3, 3), "w": weights(3, 3), "b": weights(1, 3, 0.01)}
    table = nn.PoincareEmbedding(6, 3, init_radius=0.5)
    model = Model(forward, ball=nn.LearnableBall(), table=table, head=nn.PoincareMLR(3, 2), **parts)
    return model, lambda n: (ids(n, 5),)


def sparsely_gated_experts():
    """Shazeer et al. (2017): a softmax over the two largest gates."""

    def forward(m, x):
        logits = m.gate(x)
        values, chosen = st.topk(logits, 2)
        gates = st.where(logits >= values[:, -1:], logits, -math.inf).softmax()
        return sum(gates[:, i, None] * expert(x) for i, expert in enumerate(m.experts)), chosen

    experts = nn.ModuleList(mlp(4, 6, 2) for _ in range(4))
    return Model(forward, gate=Linear(4, 4), experts=experts), lambda n: (features(n),)


def affine_coupling_flow():
    """Real NVP (Dinh et al. 2017), with masks from NumPy and the logarithm of the determinant."""

    def forward(m, x):
        log_determinant = 0.0
        for k, (scale, shift) in enumerate(zip(m.scales, m.shifts, strict=True)):
            mask = st.Tensor(np.float32([(np.arange(4) + k) % 2]))
            s = scale(x * mask).tanh() * (1 - mask)
            x = x * s.exp() + shift(x * mask) * (1 - mask)
            log_determinant += s.sum(axis=1)
        return {"z": x, "log_density": log_determinant - 0.5 * (x**2).sum(axis=1)}

    scales, shifts = (nn.ModuleList(mlp(4, 5, 4) for _ in range(3)) for _ in range(2))
    return Model(forward, scales=scales, shifts=shifts), lambda n: (features(n),)


def feature_tokenizer_transformer():
    """FT-Transformer (Gorishniy et al. 2021): a token for each feature, behind a class token."""

    def forward(m, x):
        tokens = [x[:, j, None] * m.weight[j, None] + m.bias[j] for j in range(x.shape[1])]
        first = 0 * tokens[0] + m.class_token
        rows = cat([first, *tokens]).reshape(x.rows * (len(tokens) + 1), -1)
        hidden = m.block(rows, lengths=len(tokens) + 1).reshape(x.rows, -1)[:, :8]
        return m.head(nn.Gelu()(m.norm(hidden)))

    parts = {"weight": weights(4, 8), "bias": weights(4, 8), "class_token": weights(1, 8)}
    block = nn.TransformerBlock(8, 2, norm_first=True)
    model = Model(forward, block=block, norm=nn.LayerNorm(8), head=Linear(8, 1), **parts)
    return model, lambda n: (features(n),)


def hyperbolic_image_text_model():
    """MERU (Desai et al. 2023): two encoders into a hyperboloid, and all pairs' distances."""

    def forward(m, images, texts):
        a = m.space(m.images(images) * m.log_scales[:, :1].exp())
        b = m.space(m.texts(texts) * m.log_scales[:, 1:].exp())
        return -m.space.dist_matrix(a, b) / m.log_temperature.exp().clamp(0.01)

    pooled = nn.Sequential(nn.Embedding(6, 4), nn.TransformerBlock(4, 2), nn.MeanPooling())
    parts = {"log_scales": weights(1, 2), "log_temperature": weights(1, 1)}
    encoders = {"images": mlp(4, 6, 4), "texts": nn.Packed(pooled, padding=0)}
    model = Model(forward, space=nn.LearnableLorentz(), **encoders, **parts)
    return model, lambda n: (features(n), ids(n + 1, 3))


def adaptive_computation_time():
    """Graves (2016): a cell is repeated until every row has halted."""

    def forward(m, h):
        total, output = 0 * h[:, :1], 0 * h
        while (total < 0.99).any():
            h = m.cell(h).tanh()
            weight = m.halt(h).sigmoid().minimum(1 - total)
            total, output = total + weight, output + weight * h
        return output

    return Model(forward, cell=Linear(4, 4), halt=Linear(4, 1)), lambda n: (features(n),)


@pytest.fixture(scope="module")
def opener(root, tmp_path_factory):
    return compile_opener(root, tmp_path_factory.mktemp("opener"))


@pytest.mark.parametrize(
    "make",
    [
        *(neural_collaborative_filtering, personalised_propagation, graph_isomorphism_network),
        *(multi_relational_poincare, hyperbolic_recurrent_network, sparsely_gated_experts),
        *(affine_coupling_flow, feature_tokenizer_transformer, hyperbolic_image_text_model),
    ],
)
def test_cpp_computes_what_python_does(make, opener, tmp_path):
    st.manual_seed(0)
    model, inputs = make()
    model.save(path := tmp_path / "model", example=inputs(4))
    for rows in 3, 40:
        outputs = map(dense, flat(model.eval()(*inputs(rows))))
        expected = [x if x.ndim == 2 else x.reshape(-1, 1) for x in outputs]
        assert bits(outputs_in_cpp(opener, path, inputs(rows))) == bits(expected)
    assert (tmp_path / "model.copy").read_bytes() == path.read_bytes()


def test_a_loop_that_ends_by_values_is_refused(tmp_path):
    model, inputs = adaptive_computation_time()
    with pytest.raises(st.Unsupported, match=r"while \(total < 0.99\).any\(\).*values"):
        model.save(tmp_path / "model", example=inputs(4))
